package document

import (
	"context"
	"slices"

	"gatehouse/engine/document/mrz"
	"gatehouse/engine/picture"
)

// mrzSearch looks for the MRZ of one picture, and keeps the best reading.
type mrzSearch struct {
	work  *work
	scene *scene
	whole *area
	best  *candidate
}

// area is a view of the picture, with the stacks of lines in it that may be an MRZ.
type area struct {
	*stackReader
	toWhole  picture.Transform
	mirrored bool
	stacks   [][]box
}

// findMRZ searches the dark bands of a picture, which needs no detector. The fast model tries the picture as it is, and then each
// clear outline, where neither perspective nor a printed background disturbs it. The general model reads what remains doubtful.
func findMRZ(ctx context.Context, w *work, in *scene) *mrzSearch {
	s := &mrzSearch{work: w, scene: in}
	s.whole = s.newArea(ctx, in.view, findBands(in.p, true)...)
	s.readQuickly(ctx, s.whole)
	if page := s.searchOutlines(ctx); page != nil {
		s.readThoroughly(ctx, page, cropVariants)
	}
	s.readThoroughly(ctx, s.whole, cropVariants)
	return s
}

// searchOutlines reads the rectified outlines quickly, and returns the one that most likely has the MRZ, or nil.
func (s *mrzSearch) searchOutlines(ctx context.Context) (likeliest *area) {
	if s.isOver(ctx) {
		return nil
	}
	outlines := s.outlinesToSearch()
	for i := 0; i < len(outlines) && !s.isOver(ctx); i++ {
		v := s.scene.rectify(outlines[i], pageWidth(outlines[i]))
		v.p = evenLight(v.p)
		page, before := s.newArea(ctx, v, findBands(v.p, false)...), s.best
		s.readQuickly(ctx, page)
		if s.best != before || likeliest == nil && len(page.stacks) > 0 {
			likeliest = page
		}
		if before == nil && s.best != nil {
			searched := func(q quad) bool { return q.facing(outlines[i].right()) == outlines[i] }
			outlines = append(outlines[:i+1], slices.DeleteFunc(s.outlinesToSearch(), searched)...)
		}
	}
	return likeliest
}

// outlinesToSearch returns the areas in which an MRZ may be. A doubtful reading shows where to look. If it has a short format, it may
// be a part of a longer MRZ, and what lies beside it is searched too.
func (s *mrzSearch) outlinesToSearch() (areas []quad) {
	doubtful := s.best
	if doubtful == nil {
		return s.scene.alone(minToSearch)
	}
	if around := s.scene.aroundMRZ(doubtful.place, doubtful.Format); len(around) > 0 {
		areas = append(areas, around[0].quad)
	}
	if len(areas) == 0 || doubtful.Format.Length() < mrz.TD3.Length() {
		right := doubtful.place.right().times(1.6) // 36 characters, and 11 more at each end
		down := right.normal().times(1 / passportAspect)
		corner := doubtful.place.centre().sub(right.times(0.5)).sub(down.times(0.8))
		areas = append(areas, quad{corner, corner.add(right), corner.add(right).add(down), corner.add(down)})
	}
	return areas
}

// tryVariants searches the picture without its coloured ink, such as a stamp, and its mirror image, which webcam programs often save.
func (s *mrzSearch) tryVariants(ctx context.Context) {
	for _, mirrored := range []bool{true, false} {
		if s.isLocated() || s.isOver(ctx) || mirrored && len(s.whole.stacks) == 0 {
			continue
		}
		v := s.scene.view
		if mirrored {
			v.p = v.p.Mirror()
		} else {
			v.p = removeColouredInk(v.p)
		}
		a := s.newArea(ctx, v, findBands(v.p, true)...)
		a.mirrored = mirrored
		s.readQuickly(ctx, a)
		s.readThoroughly(ctx, a, cropVariants[:1])
	}
}

// tryLines searches the lines that the text detector has found in a view.
func (s *mrzSearch) tryLines(ctx context.Context, v view, lines []box) {
	a := s.newArea(ctx, v, lines)
	s.readQuickly(ctx, a)
	s.readThoroughly(ctx, a, cropVariants)
}

// result returns the best reading, or nil if there is none.
func (s *mrzSearch) result() *candidate {
	if s.best == nil || s.best.hasty {
		return nil
	}
	return s.best
}

// isLocated reports whether the MRZ's lines have been found, so that searching on would only find them again.
func (s *mrzSearch) isLocated() bool {
	c := s.result()
	return c != nil && (c.Trusted || c.gridFound && c.ValidFraction() >= 0.5)
}

// hasTrace reports whether anything has looked like an MRZ.
func (s *mrzSearch) hasTrace() bool { return s.best != nil || len(s.whole.stacks) > 0 }

func (s *mrzSearch) isOver(ctx context.Context) bool {
	return s.work.isOver(ctx) || s.best != nil && s.best.Trusted
}

// newArea groups each list of boxes into stacks.
func (s *mrzSearch) newArea(ctx context.Context, v view, lists ...[]box) *area {
	a := &area{stackReader: newStackReader(s.work, v.p), toWhole: v.toWhole}
	for _, boxes := range lists {
		for _, lines := range findStacks(joinIntoLines(boxes)) {
			if a.mayBeMRZ(ctx, lines) {
				a.stacks = append(a.stacks, lines)
			}
		}
	}
	return a
}

func (s *mrzSearch) readQuickly(ctx context.Context, a *area) {
	for _, lines := range a.stacks {
		if !s.isOver(ctx) {
			s.keep(a, a.readQuickly(ctx, lines))
		}
	}
}

func (s *mrzSearch) readThoroughly(ctx context.Context, a *area, crops []crop) {
	for _, lines := range a.stacks {
		if s.isOver(ctx) || s.work.isHalfSpent() || a.readThoroughly(ctx, lines, crops) {
			break
		}
	}
	if a.best != nil && len(a.best.Hidden) > 0 && a.p == s.scene.p {
		a.best = newStackReader(s.work, removeColouredInk(a.p)).rereadHidden(ctx, a.best)
	}
	s.keep(a, a.best)
}

func (s *mrzSearch) keep(a *area, c *candidate) {
	if c != nil && c.isPlausible() && c.isBetterThan(s.best) && (c.gridFound || !a.mirrored) {
		c.place, c.mirrored = c.location().through(a.toWhole), a.mirrored
		s.best = c
	}
}
