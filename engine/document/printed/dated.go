package printed

import (
	"context"
	"math"
	"slices"

	"gatehouse/engine/document/geom"
	"gatehouse/engine/document/ocr"
	"gatehouse/engine/picture"
)

// Dates are the lines of a whole picture that hold a date, each with Along in its reading direction. Every card has one and most
// clutter has none, so they show where a card lies and how it is turned if its edges do not.
type Dates []geom.Box

// FindDates returns the largest group of dates that may be on one card. It uses only the first reader.
func FindDates(ctx context.Context, w *ocr.Work, p *picture.Picture, boxes []geom.Box) (group Dates) {
	const shortest = 3 // heights
	var cuts []ocr.Cut
	for _, b := range largestFirst(boxes) {
		if b.Ratio() > shortest && b.Ratio() < longRatio {
			cuts = append(cuts, ocr.Cut{Box: b, Crop: ocr.Crop{Stretch: 1}}, ocr.Cut{Box: b, Crop: ocr.Crop{Stretch: 1, Flipped: true}})
		}
	}
	var all []geom.Box
	for i, got := range w.Read(ctx, w.First, p, cuts) {
		b := cuts[i].Box
		if cuts[i].Crop.Flipped {
			b.Along = b.Along.Times(-1)
		}
		if len(datesIn(got.Text, true)) > 0 {
			all = append(all, b)
		}
	}
	for _, b := range all {
		if near := (Dates{b}).Near(all); len(near) > len(group) {
			group = near
		}
	}
	return group
}

// Near returns the lines that may be on the card with the dates, which are all if there are no dates.
func (d Dates) Near(lines []geom.Box) []geom.Box {
	const (
		across, down = 22, 16 // heights of a date. A card is about 28 wide and 18 high, and has margins.
		parallel     = 0.985  // the cosine of 10 degrees, which perspective may put between its lines
	)
	return slices.DeleteFunc(slices.Clone(lines), func(b geom.Box) bool {
		return slices.ContainsFunc(d, func(date geom.Box) bool {
			offset := b.Centre.Sub(date.Centre).Times(1 / date.Short)
			return math.Abs(offset.Dot(date.Along)) > across || math.Abs(offset.Dot(date.Across())) > down ||
				b.Ratio() > squareRatio && math.Abs(b.Along.Dot(date.Along)) < parallel
		})
	})
}

// Centres returns the middle of each date.
func (d Dates) Centres() (all []geom.Vec) {
	for _, b := range d {
		all = append(all, b.Centre)
	}
	return all
}

// HasNumbers reports whether a sheet has a date or a number.
func (s *Sheet) HasNumbers() bool { return slices.ContainsFunc(s.Lines, (*Line).isNumeric) }
