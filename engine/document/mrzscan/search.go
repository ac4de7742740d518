// Package mrzscan finds a machine-readable zone (MRZ) in a picture, and reads it character by character.
package mrzscan

import (
	"context"
	"slices"

	"gatehouse/engine/document/geom"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/document/ocr"
	"gatehouse/engine/document/outline"
	"gatehouse/engine/picture"
)

// Search looks for the MRZ of one picture, and keeps the best reading.
type Search struct {
	work  *ocr.Work
	scene *outline.Scene
	whole *area
	best  *Candidate
	// located is true if the lines of an MRZ were found in the picture as it lies.
	located    bool
	transcript transcript
}

// area is a view of the picture, with the stacks of lines in it that may be an MRZ.
type area struct {
	*stackReader
	toWhole  picture.Transform
	mirrored bool
	stacks   [][]geom.Box
	others   []geom.Vec // where the other stacks are
}

// Find searches the dark bands of a picture, which needs no detector. The fast model tries the picture as it is, and then each
// clear outline, where neither perspective nor a printed background disturbs it. The general model reads what remains doubtful.
func Find(ctx context.Context, w *ocr.Work, in *outline.Scene) *Search {
	s := &Search{work: w, scene: in}
	s.whole = s.newArea(ctx, in.View, findBands(in.Picture, true)...)
	s.readQuickly(ctx, s.whole)
	if page := s.searchOutlines(ctx); page != nil {
		s.readThoroughly(ctx, page, cropVariants)
	}
	s.readThoroughly(ctx, s.whole, cropVariants)
	return s
}

// searchOutlines reads the rectified outlines quickly, and returns the one that most likely has the MRZ, or nil.
func (s *Search) searchOutlines(ctx context.Context) (likeliest *area) {
	if s.isOver(ctx) {
		return nil
	}
	outlines := s.outlinesToSearch()
	for i := 0; i < len(outlines) && !s.isOver(ctx); i++ {
		v := s.scene.Rectify(outlines[i], outline.PageWidth(outlines[i]))
		v.Picture = evenLight(v.Picture)
		page, before := s.newArea(ctx, v, findBands(v.Picture, false)...), s.best
		s.readQuickly(ctx, page)
		if s.best != before || likeliest == nil && len(page.stacks) > 0 {
			likeliest = page
		}
		if before == nil && s.best != nil {
			searched := func(q geom.Quad) bool { return q.Facing(outlines[i].Right()) == outlines[i] }
			outlines = append(outlines[:i+1], slices.DeleteFunc(s.outlinesToSearch(), searched)...)
		}
	}
	return likeliest
}

// outlinesToSearch returns the areas in which an MRZ may be. A doubtful reading shows where to look. If it has a short format, it may
// be a part of a longer MRZ, and what lies beside it is searched too.
func (s *Search) outlinesToSearch() (areas []geom.Quad) {
	doubtful := s.best
	if doubtful == nil {
		return s.scene.Alone(outline.MinToSearch)
	}
	if around := s.scene.AroundMRZ(doubtful.Place, doubtful.Format); len(around) > 0 {
		areas = append(areas, around[0].Quad)
	}
	if len(areas) == 0 || doubtful.Format.Length() < mrz.TD3.Length() {
		right := doubtful.Place.Right().Times(1.6) // 36 characters, and 11 more at each end
		down := right.Normal().Times(1 / outline.PassportAspect)
		corner := doubtful.Place.Centre().Sub(right.Times(0.5)).Sub(down.Times(0.8))
		areas = append(areas, geom.Quad{corner, corner.Add(right), corner.Add(right).Add(down), corner.Add(down)})
	}
	return areas
}

// Widen searches the mirror image, which webcam programs often save, the picture without coloured ink, such as a stamp, and the
// lines that detect finds. The general model goes first where the fast one has seen something.
func (s *Search) Widen(ctx context.Context, detect func(context.Context) []geom.Box) {
	isOpen := func() bool { return !s.IsLocated() && !s.isOver(ctx) }
	var unlikely []*area
	tryVariant := func(p *picture.Picture, mirrored bool) {
		a, before := s.newArea(ctx, outline.View{Picture: p, ToWhole: s.scene.ToWhole}, findBands(p, true)...), s.best
		a.mirrored = mirrored
		if s.readQuickly(ctx, a); s.best != before {
			s.readThoroughly(ctx, a, cropVariants[:1])
		} else {
			unlikely = append(unlikely, a)
		}
	}
	if isOpen() && len(s.whole.stacks) > 0 {
		tryVariant(s.scene.Picture.Mirror(), true)
	}
	if isOpen() {
		tryVariant(removeColouredInk(s.scene.Picture), false)
	}
	if isOpen() {
		a := s.newArea(ctx, s.scene.View, detect(ctx))
		s.readQuickly(ctx, a)
		s.readThoroughly(ctx, a, cropVariants)
	}
	for _, a := range slices.Backward(unlikely) {
		if isOpen() {
			s.readThoroughly(ctx, a, cropVariants[:1])
		}
	}
}

// Result returns the best reading, or nil if there is none.
func (s *Search) Result() *Candidate {
	if s.best == nil || s.best.hasty {
		return nil
	}
	return s.best.withoutInvented()
}

// IsLocated reports whether the MRZ's lines have been found, so that searching on would only find them again.
func (s *Search) IsLocated() bool {
	c := s.Result()
	return c != nil && (c.Trusted || s.best.Presumed != nil || s.located)
}

// HasTrace reports whether anything has looked like an MRZ.
func (s *Search) HasTrace() bool { return s.best != nil || len(s.whole.stacks) > 0 }

// HasTextBeside reports whether the picture has long lines outside an outline, which may be an MRZ that is too small for the fast model.
func (s *Search) HasTextBeside(q geom.Quad) bool {
	return slices.ContainsFunc(s.whole.others, func(at geom.Vec) bool { return !q.Contains(at) })
}

func (s *Search) isOver(ctx context.Context) bool {
	return s.work.IsOver(ctx) || s.best != nil && s.best.Trusted
}

// newArea groups each list of boxes into stacks.
func (s *Search) newArea(ctx context.Context, v outline.View, lists ...[]geom.Box) *area {
	a := &area{stackReader: newStackReader(s.work, v.Picture), toWhole: v.ToWhole}
	for _, boxes := range lists {
		for _, lines := range findStacks(joinIntoLines(boxes)) {
			if a.mayBeMRZ(ctx, lines) {
				a.stacks = append(a.stacks, lines)
			} else {
				a.others = append(a.others, longestLine(lines).Centre)
			}
		}
	}
	return a
}

func (s *Search) readQuickly(ctx context.Context, a *area) {
	for _, lines := range a.stacks {
		if !s.isOver(ctx) {
			s.keep(a, a.readQuickly(ctx, lines))
		}
	}
}

// readThoroughly stops at half the budget if there is an MRZ to check. Without one it goes on, because a stack that was left unread
// must not pass for the absence of an MRZ.
func (s *Search) readThoroughly(ctx context.Context, a *area, crops []ocr.Crop) {
	for _, lines := range a.stacks {
		if s.isOver(ctx) || s.work.IsHalfSpent() && (s.Result() != nil || a.best != nil && a.best.isPlausible()) || a.readThoroughly(ctx, lines, crops) {
			break
		}
	}
	if a.best != nil && len(a.best.Hidden) > 0 && a.p == s.scene.Picture {
		a.best = newStackReader(s.work, removeColouredInk(a.p)).rereadHidden(ctx, a.best)
	}
	s.keep(a, a.best)
	s.located = s.located || a.toWhole == s.scene.ToWhole && a.best != nil && a.best.gridFound && a.best.ValidFraction() >= 0.5
}

func (s *Search) keep(a *area, c *Candidate) {
	s.transcript.keepBetter(a.transcript)
	if c != nil && c.isPlausible() && c.isBetterThan(s.best) && (c.gridFound || !a.mirrored) {
		c.Place, c.Mirrored = c.location().Through(a.toWhole), a.mirrored
		s.best = c
	}
}
