package document

import (
	"context"
	"slices"
	"strings"

	"gatehouse/engine/document/mrz"
	"gatehouse/engine/picture"
)

// locateMRZ finds the MRZ of a side and the outline around it, and makes the side read the rectified page. It returns nil if there
// is no MRZ.
//
// The order follows the cost. The fast model tries the picture as it is, and then each clear outline, where neither perspective nor
// a printed background disturbs it. The thorough search does the same in the outline that looks likeliest, and in the whole picture.
func (r *Reader) locateMRZ(ctx context.Context, s *side) (best *candidate, err error) {
	keep := func(found *candidate, toWhole picture.Transform) {
		if found != nil && found.isPlausible() && found.isBetterThan(best) {
			best, s.mrzPlace = found, found.location().through(toWhole)
		}
	}
	settled := func() bool { return err != nil || best != nil && best.Trusted }
	found, _, err := r.searchBands(ctx, s.whole, 2, false)
	keep(found, picture.Identity())
	var likeliest *detections
	var likeliestToWhole picture.Transform
	var areas []quad
	if !settled() {
		areas = s.outlinesToSearch(best)
	}
	for i, located := 0, best != nil; i < len(areas) && !settled(); i++ {
		page, toWhole := s.view(areas[i], pageWidth(areas[i]))
		page.p = evenLight(page.p)
		var promising bool
		found, promising, err = r.searchBands(ctx, page, 1, false)
		if keep(found, toWhole); promising && likeliest == nil || found != nil && found == best {
			likeliest, likeliestToWhole = page, toWhole
		}
		if best != nil && !located {
			searched := func(q quad) bool { return q.facing(areas[i].right()) == areas[i] }
			areas, located = append(areas[:i+1], slices.DeleteFunc(s.outlinesToSearch(best), searched)...), true
		}
	}
	if !settled() && likeliest != nil {
		found, _, err = r.searchBands(ctx, likeliest, 1, true)
		keep(found, likeliestToWhole)
	}
	if !settled() {
		found, err = r.findMRZ(ctx, s.whole)
		keep(found, picture.Identity())
	}
	if err != nil || best == nil || best.hasty {
		return nil, err
	}
	if s.Mirrored = best.mirrored; s.Mirrored {
		s.mirror()
	}
	if s.candidates = s.whole.aroundMRZ(s.mrzPlace, best.Format); len(s.candidates) > 0 && s.candidates[0].isKeystoned() {
		s.rectify(pageWidth(s.candidates[0].quad))
	}
	return best, nil
}

// outlinesToSearch returns the areas in which an MRZ may be. A doubtful reading shows where to look. If it has a short format, it may
// be a part of a longer MRZ, and what lies beside it is searched too.
func (s *side) outlinesToSearch(doubtful *candidate) (areas []quad) {
	if doubtful == nil {
		return s.whole.alone(minToSearch)
	}
	if around := s.whole.aroundMRZ(s.mrzPlace, doubtful.Format); len(around) > 0 {
		areas = append(areas, around[0].quad)
	}
	if len(areas) == 0 || doubtful.Format.Length() < mrz.TD3.Length() {
		right := s.mrzPlace.right().times(1.6) // 36 characters, and 11 more at each end
		down := right.normal().times(1 / passportAspect)
		corner := s.mrzPlace.centre().sub(right.times(0.5)).sub(down.times(0.8))
		areas = append(areas, quad{corner, corner.add(right), corner.add(right).add(down), corner.add(down)})
	}
	return areas
}

// evenLight returns a page in grey, as if it were lit evenly and lay on blank paper. The edge of a shadow breaks a line of text in
// two, and print in the margin joins it.
func evenLight(p *picture.Picture) *picture.Picture {
	const paperLevel = 220
	g := newGreyImage(p.Width, p.Height)
	for i := range g.px {
		g.px[i] = max(p.Pix[3*i], p.Pix[3*i+1], p.Pix[3*i+2])
	}
	window := p.Width/100 | 1 // about half a character of an MRZ, and twice its strokes
	paper, out := g.blur().morphClose(window, window), picture.New(p.Width, p.Height)
	border := int(pageBorder * float64(p.Width)) // a little more than the margin, and with it the page's edge
	for y := range p.Height {
		for x := range p.Width {
			i, v := y*p.Width+x, byte(paperLevel)
			if min(x, y, p.Width-1-x, p.Height-1-y) > border {
				v = byte(min(255, paperLevel*uint32(g.px[i])/uint32(max(paper.px[i], 1))))
			}
			out.Pix[3*i], out.Pix[3*i+1], out.Pix[3*i+2] = v, v, v
		}
	}
	return out
}

// isBetterThan reports whether c is the more reliable of two readings of a picture. o may be nil.
func (c *candidate) isBetterThan(o *candidate) bool {
	switch {
	case o == nil:
		return true
	case c.hasty != o.hasty:
		return o.hasty
	case c.Trusted != o.Trusted:
		return c.Trusted
	case c.Format.Length() != o.Format.Length() && c.gridFound && o.gridFound && c.ValidFraction() > 0 && o.ValidFraction() > 0:
		return c.Format.Length() > o.Format.Length() // The shorter one has lost its ends.
	case len(c.Hidden) != len(o.Hidden) && c.gridFound && o.gridFound:
		return len(c.Hidden) < len(o.Hidden)
	}
	return c.rank > o.rank
}

// searchBands searches the dark bands of a picture in one or both directions, with the fast model alone unless thorough is set.
// promising reports whether some lines may be an MRZ.
func (r *Reader) searchBands(ctx context.Context, o *detections, directions int, thorough bool) (_ *candidate, promising bool, err error) {
	s := r.newSearch(o.p, cropVariants)
	for quarters := range directions {
		for _, lines := range findStacks(joinIntoLines(o.bands(quarters))) {
			may, err := s.mayBeMRZ(ctx, lines)
			if err != nil {
				return nil, false, err
			}
			try := s.tryMRZModel
			if thorough {
				try = s.tryStack
			}
			if promising = promising || may; may {
				if done, err := try(ctx, lines); err != nil || done {
					return s.best, true, err
				}
			}
		}
	}
	if !thorough {
		return s.hasty, promising, nil
	}
	return s.best, promising, nil
}

// mayBeMRZ reports whether the fast model sees fillers in the first or last two lines of a stack, or a long line of capitals and
// digits. It spares the general model the lines of a newspaper, which take it fifty times as long.
func (s *mrzSearch) mayBeMRZ(ctx context.Context, lines []box) (bool, error) {
	const sure = 0.9 // The fast model reads other typefaces with less confidence.
	if s.r.mrzModel == nil {
		return true, nil
	}
	defer func(model *recogniser) { s.model = model }(s.model)
	s.model = s.r.mrzModel
	for _, flipped := range []bool{false, true} {
		for i, l := range lines {
			if i >= 2 && i < len(lines)-2 {
				continue
			}
			e, err := s.emissions(ctx, l, crop{flipped: flipped, stretch: 1})
			if err != nil {
				return false, err
			}
			if text, confidence := e.decodeGreedy(); strings.Contains(text, "<<<") || len(text) >= minGreedy && confidence >= sure {
				return true, nil
			}
		}
	}
	return false, nil
}
