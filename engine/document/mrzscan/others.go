package mrzscan

import (
	"context"
	"slices"

	"gatehouse/engine/document/geom"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/document/ocr"
	"gatehouse/engine/document/outline"
)

// sameMRZThreshold is the fraction of equal characters, excluding fillers, at which two MRZs count as the
// same document. A couple's passports issued on the same day differ in about a third: a given name, the birth
// date and part of the number.
const sameMRZThreshold = 0.85

// CountOthers counts the MRZs that differ from the result, in the scene that has it. A picture of two documents shows two people. It
// looks along the picture's axes, and then in the outlines of documents that may be small or lie diagonally.
func (s *Search) CountOthers(ctx context.Context, in *outline.Scene) int {
	const enough = 3 // A flatbed scanner has room for four passports.
	areas, known := []*area{s.whole}, []geom.Quad{s.best.Place}
	if in != s.scene {
		areas[0] = s.newArea(ctx, in.View, findBands(in.Picture, true)...)
	}
	for _, q := range in.Alone(outline.MinAlone, s.best.LeastPage()) {
		v := in.Rectify(q, outline.PageWidth(q))
		areas = append(areas, s.newArea(ctx, v, findBands(v.Picture, false)...))
	}
	for _, a := range areas {
		isKnown := func(l geom.Box) bool {
			return slices.ContainsFunc(known, func(q geom.Quad) bool { return q.Contains(l.Centre.Through(a.toWhole)) })
		}
		for _, lines := range a.stacks {
			// The MRZ of a document that lies under the first can be in the same stack.
			lines = slices.DeleteFunc(slices.Clone(lines), isKnown)
			if len(lines) < 2 || !a.mayBeMRZ(ctx, lines) || len(known) > enough {
				continue
			}
			if c := a.readOnce(ctx, lines); c != nil && !c.isSameDocument(s.best) {
				known = append(known, c.location().Through(a.toWhole))
			}
		}
	}
	return len(known) - 1
}

// readOnce reads a stack with a single crop, which suffices to count an MRZ. It returns nil if the stack is none.
func (s *stackReader) readOnce(ctx context.Context, lines []geom.Box) *Candidate {
	if c := s.readQuickly(ctx, lines); c != nil && c.Valid && c.isPlausible() {
		return c
	}
	for _, flipped := range s.directions(ctx, lines) {
		if c := s.readStack(ctx, s.work.General, lines, ocr.Crop{Flipped: flipped, Stretch: 1}); c != nil && c.isPlausible() {
			return c
		}
	}
	return nil
}

// isSameDocument reports whether two readings are of the same document.
func (c *Candidate) isSameDocument(o *Candidate) bool {
	if c.Format != o.Format {
		return false
	}
	equal, all := 0, 0
	for i, line := range c.Lines {
		for k := range line {
			if line[k] == '<' && o.Lines[i][k] == '<' || line[k] == mrz.Unread || o.Lines[i][k] == mrz.Unread {
				continue
			}
			all++
			if line[k] == o.Lines[i][k] {
				equal++
			}
		}
	}
	return float64(equal) >= sameMRZThreshold*float64(all)
}
