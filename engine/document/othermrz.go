package document

import (
	"context"

	"gatehouse/engine/document/mrz"
)

// maxOtherMRZs limits the candidates that are read in addition to the main MRZ. A flatbed scanner has room
// for four passports.
const maxOtherMRZs = 3

// sameMRZThreshold is the fraction of equal characters, excluding fillers, at which two MRZs count as the
// same document. A couple's passports issued on the same day differ in about a third: a given name, the birth
// date and part of the number.
const sameMRZThreshold = 0.85

// location returns the rectangle around the MRZ.
func (c *candidate) location(reduction float64) *MRZLocation {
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
	var out MRZLocation
	for i, corner := range [4][2]float64{{left, top}, {right, top}, {right, bottom}, {left, bottom}} {
		q := first.add(u.times(corner[0])).add(v.times(corner[1])).add(vec{0.5, 0.5}).times(reduction)
		out[i] = [2]float64{q.x, q.y}
	}
	return &out
}

// covers reports whether q is inside the MRZ, or too close to belong to another one.
func (c *candidate) covers(q vec) bool {
	u := c.readingDirection()
	for _, l := range c.lines {
		d := q.sub(l.c)
		if along, across := d.dot(u), d.dot(u.normal()); max(along, -along) < l.long/2 && max(across, -across) < 1.5*l.short {
			return true
		}
	}
	return false
}

// countOtherMRZs counts the MRZs in the picture that differ from found. A picture of two documents shows two
// people.
func (r *Reader) countOtherMRZs(ctx context.Context, o *detections, found *candidate) (int, error) {
	s := r.newSearch(o.p, cropVariants[:1])
	others := []*candidate{found}
	tried := 0
	for quarters := range 2 {
	stacks:
		for _, lines := range findStacks(joinIntoLines(o.bands(quarters))) {
			for _, l := range lines {
				for _, o := range others {
					if o.covers(l.c) {
						continue stacks
					}
				}
			}
			if tried++; tried > maxOtherMRZs {
				return len(others) - 1, nil
			}
			c, err := s.readOnce(ctx, lines)
			if err != nil {
				return 0, err
			}
			if c != nil && c.isPlausible() && !c.isSameDocument(found) {
				others = append(others, c)
			}
		}
	}
	return len(others) - 1, nil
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
