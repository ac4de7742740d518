package document

import (
	"context"
	"slices"

	"gatehouse/engine/document/mrz"
)

// sameMRZThreshold is the fraction of equal characters, excluding fillers, at which two MRZs count as the
// same document. A couple's passports issued on the same day differ in about a third: a given name, the birth
// date and part of the number.
const sameMRZThreshold = 0.85

// countOthers counts the MRZs that differ from the result, in the scene that has it. A picture of two documents shows two people. It
// looks along the picture's axes, and then in the outlines of documents that may be small or lie diagonally.
func (s *mrzSearch) countOthers(ctx context.Context, in *scene) int {
	areas, known := []*area{s.whole}, []quad{s.best.place}
	if in != s.scene {
		areas[0] = s.newArea(ctx, in.view, findBands(in.p, true)...)
	}
	for _, q := range in.alone(minAlone, s.best.leastPage()) {
		v := in.rectify(q, pageWidth(q))
		areas = append(areas, s.newArea(ctx, v, findBands(v.p, false)...))
	}
	for _, a := range areas {
		isKnown := func(l box) bool {
			return slices.ContainsFunc(known, func(q quad) bool { return isNear(q, l.c.through(a.toWhole)) })
		}
		for _, lines := range a.stacks {
			if slices.ContainsFunc(lines, isKnown) {
				continue
			}
			if c := a.readOnce(ctx, lines); c != nil && c.isPlausible() && !c.isSameDocument(s.best) {
				known = append(known, c.location().through(a.toWhole))
			}
		}
	}
	return len(known) - 1
}

// isNear reports whether p is inside the rectangle of an MRZ, or too close to belong to another one.
func isNear(q quad, p vec) bool {
	down := q.side(1).times(0.5)
	return quad{q[0].sub(down), q[1].sub(down), q[2].add(down), q[3].add(down)}.contains(p)
}

// readOnce reads a stack with a single crop, which suffices to count an MRZ. It tries the other orientation if an upright reading fails.
func (s *stackReader) readOnce(ctx context.Context, lines []box) *candidate {
	model := s.work.general
	flipped := s.isUpsideDown(ctx, model, lines, enoughToOrient)
	c := s.readStack(ctx, model, lines, crop{flipped: flipped, stretch: 1})
	if flipped || c != nil && c.isPlausible() || !s.isUpsideDown(ctx, model, lines, surelyUpright) {
		return c
	}
	return s.readStack(ctx, model, lines, crop{flipped: true, stretch: 1})
}

// isSameDocument reports whether two readings are of the same document.
func (c *candidate) isSameDocument(o *candidate) bool {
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
