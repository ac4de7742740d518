package document

import (
	"context"
	"math"
	"slices"
	"strings"

	"gatehouse/engine/document/layout"
)

// readCard reads the print of a side without an MRZ, and merges the fields that a layout finds.
func (r *Reader) readCard(ctx context.Context, s *side, own []*layout.Layout) error {
	read, err := r.readLayout(ctx, s, own)
	if err != nil {
		return err
	}
	s.Outcome, s.Layout, s.Script, s.OneSided = read.Outcome, read.Layout, read.Script, read.OneSided
	s.fragment = slices.ContainsFunc(s.Text, func(t Text) bool { return strings.Contains(t.Text, "<<<") })
	s.Merge(printReading(read))
	return nil
}

// printReading returns the values that a layout has found.
func printReading(read layout.Reading) Reading {
	values := map[string]string{FieldIssuer: read.Issuer}
	if read.Lifelong {
		values[FieldExpiry] = NoExpiry
	}
	// The issuer is inferred from words on the card, so it must not contradict a barcode.
	unsure := []string{FieldIssuer}
	for name, v := range read.Fields {
		if values[name] = v.Value; v.Unsure {
			unsure = append(unsure, name)
		}
	}
	return Reading{Source: FromPrint, Type: read.Type, Values: values, Unsure: unsure}
}

// printRank orders the sides of a document without an MRZ by how much their print tells.
func (d *Document) printRank() int {
	switch d.Outcome {
	case layout.Found:
		return 3 + len(d.Fields)
	case layout.UnsupportedScript:
		return 2
	case layout.NoDocument:
		return 0
	}
	return 1
}

// absorb adds what was read from the other side of the document.
func (d *Document) absorb(other *Document) {
	for _, reading := range other.readings {
		d.Merge(reading)
	}
	if d.Type == Unknown {
		d.Type = other.Type
	}
	d.fragment = d.fragment || other.fragment
}

// findCardOverprint looks for a specimen mark on a document without an MRZ. Print is only set if there is one.
func (r *Reader) findCardOverprint(ctx context.Context, sides []*side, main *side) error {
	if main.Identity() == nil || len(main.sheets) == 0 || len(main.sheets[0].lines) == 0 {
		return nil
	}
	c := &printCheck{r: r, d: main.Document, main: main, sides: sides, viz: main.sheets[0].cardArea()}
	main.Print = &PrintCheckResult{Legible: true}
	err := c.findOverprint(ctx)
	if main.Print.Overprint == "" {
		main.Print = nil
	}
	return err
}

// cardArea returns the area of a card, assuming that its lines of text span nearly the width of an ID-1 card.
func (s *sheet) cardArea() visualZone {
	const textWidth, maxHeight = 78, 160 // millimetres
	left, top, right, bottom := math.Inf(1), math.Inf(1), math.Inf(-1), math.Inf(-1)
	down := s.right.normal()
	for _, l := range s.lines {
		for _, c := range l.corners() {
			x, y := c.dot(s.right), c.dot(down)
			left, top, right, bottom = min(left, x), min(top, y), max(right, x), max(bottom, y)
		}
	}
	mm := max(right-left, 1) / textWidth
	return visualZone{origin: s.right.times(left - pageMargin*mm).add(down.times(top - pageMargin*mm)), mm: s.right.times(mm),
		width: textWidth + 2*pageMargin, height: min((bottom-top)/mm, maxHeight) + 2*pageMargin}
}
