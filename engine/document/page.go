package document

import (
	"context"
	"iter"
	"math"
	"slices"
)

const (
	// cardWidth is the width of a rectified card in pixels, and cardSide that at which the detector sees it with its margin.
	cardWidth, cardSide = 1000, 800
)

// page is a place in a picture with its print: rectified, its lines detected, and all of them read once.
type page struct {
	*sheet                // nil if the place has no print
	outlines []scoredQuad // rivals, best first; nil for the whole picture
}

// pageAboveMRZ returns the print above the MRZ.
func (s *side) pageAboveMRZ(ctx context.Context) *sheet {
	z := s.visualZone()
	// The margin of the visual zone may cut through the lines of whatever lies next to the page.
	boxes := slices.DeleteFunc(s.work.detect(ctx, z.p, z.region()), func(b box) bool {
		holds := func(q scoredQuad) bool { return q.contains(b.c.through(z.toWhole)) }
		return !z.contains(b) || len(s.candidates) > 0 && !slices.ContainsFunc(s.candidates, holds)
	})
	return newSheet(ctx, s.work, z.view, boxes, z.readingDirection())
}

// visualZone locates the visual zone of a side with an MRZ, on the rectified page if rotating the picture is not enough.
func (s *side) visualZone() visualZone {
	v := s.whole.view
	if len(s.candidates) > 0 && s.candidates[0].isKeystoned() {
		v = s.rectify(s.candidates[0].quad, pageWidth(s.candidates[0].quad))
	}
	return newVisualZone(v, s.location.found.place, s.MRZ.Format)
}

// cardPage returns the print in the best of some outlines, which it turns upright.
func (s *side) cardPage(ctx context.Context, rivals []scoredQuad) page {
	v := s.rectify(rivals[0].quad, cardWidth)
	boxes := slices.DeleteFunc(s.work.detect(ctx, v.p, regionOf(v.p, cardSide)), func(b box) bool { return isInMargin(v.p, b) })
	along := slices.DeleteFunc(slices.Clone(boxes), func(b box) bool { return !b.isAlong(vec{1, 0}) })
	if len(along) < fewestLines {
		return page{}
	}
	sign := math.Copysign(1, findReadingDirection(ctx, s.work, v.p, along).x)
	p := page{sheet: newSheet(ctx, s.work, v, boxes, vec{sign, 0})}
	for _, q := range rivals {
		p.outlines = append(p.outlines, scoredQuad{q.facing(rivals[0].right().times(sign)), q.score})
	}
	return p
}

// clearestPage returns the card that edges alone show, if its print fits that outline.
func (s *side) clearestPage(ctx context.Context) page {
	rivals := s.whole.clearest()
	if len(rivals) == 0 {
		return page{}
	}
	p := s.cardPage(ctx, rivals)
	if p.sheet == nil {
		return p
	}
	around := s.whole.aroundText(p.boxes(p.toWhole), p.outlines[0].right())
	if !isSamePlace(around, rivals) {
		return page{}
	}
	return page{p.sheet, around}
}

// cardPages yields the places where a card's print may be, likeliest first, and at least one. The caller stops at the one that it
// understands, which is nearly always the first. But edges also fit a newspaper's frames, and a scan or a tight crop has none.
func (s *side) cardPages(ctx context.Context) iter.Seq[page] {
	return func(yield func(page) bool) {
		var seen [][]scoredQuad
		offer := func(p page) bool {
			if p.sheet == nil {
				return true
			}
			seen = append(seen, p.outlines)
			return yield(p) && !s.work.isHalfSpent()
		}
		if !offer(s.clearestPage(ctx)) {
			return
		}
		lines := s.wholeLines(ctx)
		for _, rivals := range s.whole.cardPlaces(lines) {
			if (seen == nil || !isSamePlace(seen[0], rivals)) && !offer(s.cardPage(ctx, rivals)) {
				return
			}
		}
		if seen == nil || slices.ContainsFunc(lines, func(b box) bool { return !seen[0][0].contains(b.c) }) {
			yield(page{sheet: uprightSheet(ctx, s.work, s.whole.view, lines)})
		}
	}
}

// choose makes a page the side's document.
func (s *side) choose(p page) {
	s.sheets, s.candidates = []*sheet{p.sheet}, p.outlines
	s.measureOutlined()
}

// wholeLines returns the lines of text in the whole picture.
func (s *side) wholeLines(ctx context.Context) []box {
	if s.whole.isTooSmall() {
		return nil
	}
	return s.work.detect(ctx, s.whole.p, regionOf(s.whole.p, textSide))
}

// rectify returns the same view for the same outline, by which the work finds what it has read there.
func (s *side) rectify(q quad, width int) view {
	key := viewKey{s.whole, q, width}
	if _, ok := s.views[key]; !ok {
		s.views[key] = s.whole.rectify(q, width)
	}
	return s.views[key]
}
