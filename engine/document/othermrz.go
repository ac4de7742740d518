package document

import (
	"context"
	"slices"

	"gatehouse/engine/document/mrz"
	"gatehouse/engine/picture"
)

// maxOtherMRZs limits the candidates that are read in addition to the main MRZ. A flatbed scanner has room
// for four passports.
const maxOtherMRZs = 3

// sameMRZThreshold is the fraction of equal characters, excluding fillers, at which two MRZs count as the
// same document. A couple's passports issued on the same day differ in about a third: a given name, the birth
// date and part of the number.
const sameMRZThreshold = 0.85

// location returns the rectangle around the MRZ.
func (c *candidate) location() (out quad) {
	u := c.readingDirection()
	v := u.normal()
	first := c.lines[0].c
	var left, right, top, bottom float64
	for _, l := range c.lines {
		for _, corner := range l.corners() {
			d := corner.sub(first)
			left, right = min(left, d.dot(u)), max(right, d.dot(u))
			top, bottom = min(top, d.dot(v)), max(bottom, d.dot(v))
		}
	}
	for i, corner := range [4][2]float64{{left, top}, {right, top}, {right, bottom}, {left, bottom}} {
		out[i] = first.add(u.times(corner[0])).add(v.times(corner[1])).add(vec{0.5, 0.5})
	}
	return out
}

// countOtherMRZs counts the MRZs in the picture that differ from found. A picture of two documents shows two people. It looks
// along the picture's axes, and then in the outlines of documents that may be small or lie diagonally.
func (r *Reader) countOtherMRZs(ctx context.Context, in *side, found *candidate) (n int, err error) {
	known := []quad{in.mrzPlace}
	search := func(o *detections, quarters int, toWhole picture.Transform) error {
		s, tried := r.newSearch(o.p, cropVariants[:1]), 0
		for _, lines := range findStacks(joinIntoLines(o.bands(quarters))) {
			if slices.ContainsFunc(lines, func(l box) bool {
				return slices.ContainsFunc(known, func(q quad) bool { return q.isNear(l.c.through(toWhole)) })
			}) {
				continue
			}
			if may, err := s.mayBeMRZ(ctx, lines); err != nil {
				return err
			} else if !may {
				continue
			}
			if tried++; tried > maxOtherMRZs {
				break
			}
			c, err := s.readOnce(ctx, lines)
			if err != nil {
				return err
			}
			if c != nil && c.isPlausible() && !c.isSameDocument(found) {
				n, known = n+1, append(known, c.location().through(toWhole))
			}
		}
		return nil
	}
	for quarters := range 2 {
		if err := search(in.whole, quarters, picture.Identity()); err != nil {
			return 0, err
		}
	}
	for _, q := range in.whole.alone(minAlone, in.leastPage()) {
		page, toWhole := in.view(q, pageWidth(q))
		if err := search(page, 0, toWhole); err != nil {
			return 0, err
		}
	}
	return n, nil
}

// isNear reports whether p is inside the rectangle of an MRZ, or too close to belong to another one.
func (q quad) isNear(p vec) bool {
	down := q.side(1).times(0.5)
	return quad{q[0].sub(down), q[1].sub(down), q[2].add(down), q[3].add(down)}.contains(p)
}

// readOnce reads a stack with a single crop, which suffices to count an MRZ. Like tryStack, it tries the other orientation
// if an upright reading fails.
func (s *mrzSearch) readOnce(ctx context.Context, lines []box) (*candidate, error) {
	flipped, err := s.isUpsideDown(ctx, lines, enoughToOrient)
	if err != nil {
		return nil, err
	}
	c, err := s.readStack(ctx, lines, crop{flipped: flipped, stretch: 1})
	if err != nil || flipped || c != nil && c.isPlausible() {
		return c, err
	}
	if flipped, err = s.isUpsideDown(ctx, lines, surelyUpright); err != nil || !flipped {
		return nil, err
	}
	return s.readStack(ctx, lines, crop{flipped: true, stretch: 1})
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
