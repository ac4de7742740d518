package document

import (
	"context"
	"iter"
	"math"
	"slices"
	"sync"

	"gatehouse/engine/document/geom"
	"gatehouse/engine/document/ocr"
	"gatehouse/engine/document/outline"
	"gatehouse/engine/document/printed"
)

const (
	// cardWidth is the width of a rectified card in pixels, and cardSide that at which the detector sees it with its margin.
	cardWidth, cardSide = 1000, 800
)

// page is a place in a picture with its print: rectified, its lines detected, and all of them read once.
type page struct {
	*printed.Sheet                     // nil if the place has no print
	outlines       []outline.Candidate // rivals, best first; nil for the whole picture
}

// pageAboveMRZ returns the print above the MRZ.
func (s *side) pageAboveMRZ(ctx context.Context) *printed.Sheet {
	z := s.visualZone()
	// The margin of the visual zone may cut through the lines of whatever lies next to the page.
	boxes := slices.DeleteFunc(s.work.Detect(ctx, z.Picture, z.Region()), func(b geom.Box) bool {
		holds := func(q outline.Candidate) bool { return q.Contains(b.Centre.Through(z.ToWhole)) }
		return !z.Contains(b) || len(s.candidates) > 0 && !slices.ContainsFunc(s.candidates, holds)
	})
	return printed.NewSheet(ctx, s.work, z.View, boxes, z.ReadingDirection())
}

// visualZone locates the visual zone of a side with an MRZ, on the rectified page if rotating the picture is not enough.
func (s *side) visualZone() printed.VisualZone {
	v := s.whole.View
	if len(s.candidates) > 0 && s.candidates[0].IsKeystoned() {
		v = s.rectify(s.candidates[0].Quad, outline.PageWidth(s.candidates[0].Quad))
	}
	return printed.NewVisualZone(v, s.location.found.Place, s.MRZ.Format)
}

// cardPage returns the print in the best of some outlines, which it turns upright.
func (s *side) cardPage(ctx context.Context, rivals []outline.Candidate) page {
	v := s.rectify(rivals[0].Quad, cardWidth)
	boxes := s.work.Detect(ctx, v.Picture, ocr.RegionOf(v.Picture, cardSide))
	boxes = slices.DeleteFunc(boxes, func(b geom.Box) bool { return outline.IsInMargin(v.Picture, b) })
	along := slices.DeleteFunc(slices.Clone(boxes), func(b geom.Box) bool { return !b.IsAlong(geom.XY(1, 0)) })
	if len(along) < outline.FewestLines {
		return page{}
	}
	sign := math.Copysign(1, printed.FindReadingDirection(ctx, s.work, v.Picture, along).X)
	p := page{Sheet: printed.NewSheet(ctx, s.work, v, boxes, geom.XY(sign, 0))}
	for _, q := range rivals {
		p.outlines = append(p.outlines, outline.Candidate{Quad: q.Facing(rivals[0].Right().Times(sign)), Score: q.Score})
	}
	return p
}

// clearestPage returns the card that edges alone show, if its print fits that outline.
func (s *side) clearestPage(ctx context.Context) page {
	rivals := s.whole.Clearest()
	if len(rivals) == 0 {
		return page{}
	}
	p := s.cardPage(ctx, rivals)
	if p.Sheet == nil {
		return p
	}
	around := s.whole.AroundText(p.Boxes(p.ToWhole), p.outlines[0].Right())
	if !outline.IsSamePlace(around, rivals) {
		return page{}
	}
	return page{p.Sheet, around}
}

// cardPages yields the places where a card's print may be, likeliest first, and at least one. The caller stops at the one that it
// understands, which is nearly always the first. But edges also fit a newspaper's frames, and a scan or a tight crop has none.
func (s *side) cardPages(ctx context.Context) iter.Seq[page] {
	return func(yield func(page) bool) {
		var seen [][]outline.Candidate
		offer := func(p page) bool {
			if p.Sheet == nil {
				return true
			}
			seen = append(seen, p.outlines)
			return yield(p) && !s.work.IsHalfSpent()
		}
		dates := sync.OnceValue(func() printed.Dates { return printed.FindDates(ctx, s.work, s.whole.Picture, s.wholeLines(ctx)) })
		isClutter := func(q geom.Quad) bool { return len(dates()) > 0 && !slices.ContainsFunc(dates().Centres(), q.Contains) }
		if p := s.clearestPage(ctx); p.Sheet != nil && (p.HasNumbers() || !isClutter(p.outlines[0].Quad)) && !offer(p) {
			return
		}
		lines := s.wholeLines(ctx)
		places := s.whole.CardPlaces(lines)
		if len(dates()) > 0 {
			places = slices.Insert(places, 0, s.whole.AroundText(dates().Near(lines), dates()[0].Along, dates().Centres()...))
		}
		for _, rivals := range places {
			isSeen := slices.ContainsFunc(seen, func(other []outline.Candidate) bool { return outline.IsSamePlace(other, rivals) })
			if len(rivals) == 0 || isSeen || isFullOfText(rivals[0].Quad, lines) || len(dates()) > 1 && isClutter(rivals[0].Quad) {
				continue // A single date may be a newspaper's.
			}
			if !offer(s.cardPage(ctx, rivals)) {
				return
			}
		}
		if seen == nil || slices.ContainsFunc(lines, func(b geom.Box) bool { return !seen[0][0].Contains(b.Centre) }) {
			yield(page{Sheet: printed.UprightSheet(ctx, s.work, s.whole.View, withoutClutter(lines, dates()))})
		}
	}
}

// withoutClutter returns the lines near the dates if there are more than a card has, or if most run in another direction.
func withoutClutter(lines []geom.Box, dates printed.Dates) []geom.Box {
	const busiestCard = 50 // lines
	if near := dates.Near(lines); len(lines) > busiestCard || 2*len(near) < len(lines) {
		return near
	}
	return lines
}

// isFullOfText reports whether an outline holds more long lines than a card has room for, as a letter or a newspaper's column does.
func isFullOfText(q geom.Quad, lines []geom.Box) bool {
	const long, most = 25, 15 // a length in heights, and a number of lines
	return len(slices.DeleteFunc(slices.Clone(lines), func(b geom.Box) bool { return b.Ratio() < long || !q.Contains(b.Centre) })) > most
}

// choose makes a page the side's document.
func (s *side) choose(p page) {
	s.sheets, s.candidates = []*printed.Sheet{p.Sheet}, p.outlines
	s.measureOutlined()
}

// wholeLines returns the lines of text in the whole picture.
func (s *side) wholeLines(ctx context.Context) []geom.Box {
	if s.whole.IsTooSmall() {
		return nil
	}
	return s.work.Detect(ctx, s.whole.Picture, ocr.RegionOf(s.whole.Picture, printed.TextSide))
}

// rectify returns the same view for the same outline, by which the work finds what it has read there.
func (s *side) rectify(q geom.Quad, width int) outline.View {
	key := viewKey{s.whole, q, width}
	if _, ok := s.views[key]; !ok {
		s.views[key] = s.whole.Rectify(q, width)
	}
	return s.views[key]
}
