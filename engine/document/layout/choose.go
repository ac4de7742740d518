package layout

import (
	"cmp"
	"slices"
)

// This file holds the one method by which every field is found. Each text that has a field's form is a candidate, and evidence adds to
// its score or takes from it: its caption, its form, its size and its position. Leaving the field empty scores 0. The best is taken
// only with a clear margin over every option that gives another value.

const (
	margin = 1.5
	// worthShowing is how far beyond the margin a name may fall, and still be shown to a reviewer as uncertain.
	worthShowing = 2

	// announced is the evidence of a field's own caption or number. It outweighs any one sign against it, but not all.
	announced = 6
	// announcedAgain is that of a later caption of the same field, which may be a parent's.
	announcedAgain = 4
	// strong evidence decides by itself, and weak evidence only together with more.
	strong, weak = 3, 1
)

// option is one way to read some fields. A candidate without a value is illegible, and keeps other text from taking its place.
type option struct {
	score  float64
	values map[string]candidate
}

// when returns the weight of evidence if it holds.
func when(holds bool, weight float64) float64 {
	if holds {
		return weight
	}
	return 0
}

// choose gives each of the fields its value, or else the likeliest one as uncertain.
func (p *page) choose(options []option, fields ...string) {
	options = append(slices.Clone(options), option{})
	slices.SortStableFunc(options, func(a, b option) int { return cmp.Compare(b.score, a.score) })
	best := options[0]
	for _, field := range fields {
		i := slices.IndexFunc(options, func(o option) bool { return o.values[field].Value.Value != "" })
		if i < 0 || options[i].score < best.score-margin-when(isName(field), worthShowing) {
			continue
		}
		c := options[i].values[field]
		isRival := func(o option) bool {
			return o.score > best.score-margin && o.values[field].Value.Value != c.Value.Value
		}
		if slices.ContainsFunc(options, isRival) {
			p.uncertain[field] = c
		} else {
			p.found[field] = c
		}
	}
}

// withdraw makes a field's value uncertain.
func (p *page) withdraw(field string) {
	if c, ok := p.found[field]; ok {
		p.uncertain[field] = c
		delete(p.found, field)
	}
}

// followMarks notes the text that each mark announces.
func (p *page) followMarks() {
	for _, mark := range p.segments {
		if !mark.isMark() || mark.field == translation {
			continue
		}
		c, ok := p.valueOf(mark)
		if !ok || (isName(mark.field) && c.in.owner != nil && isName(c.in.owner.field)) {
			continue
		}
		p.captioned[mark.field] = append(p.captioned[mark.field], c)
		if c.in.owner == nil || mark.field != other {
			c.in.owner = mark
		}
	}
}

// captionScore returns what the marks say about a date or a number as the value of a field.
func (p *page) captionScore(field string, c candidate) float64 {
	overlaps := func(o candidate) bool { return o.in == c.in && o.from < c.to && c.from < o.to }
	if i := slices.IndexFunc(p.captioned[field], overlaps); i >= 0 {
		return announced - when(i > 0 && !isDate(field), announced-announcedAgain)
	}
	for _, rival := range []string{Birth, Issued, Expiry, Number, personalNumber} {
		if slices.ContainsFunc(p.captioned[rival], overlaps) {
			return -announced
		}
	}

	mark := c.in.owner
	switch {
	case mark == nil || mark.field != other:
		return 0
	case mark.isLabel:
		return -when(!isDate(field), announced)
	case mark.left() > c.in.xAt(c.to)-c.in.height(): // It announces a later part of the line.
		return 0
	case mark.line.isUnsure():
		return -weak / 2.0
	}
	return -announced
}
