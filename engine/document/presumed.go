package document

import (
	"context"
	"slices"

	"gatehouse/engine/document/mrz"
	"gatehouse/engine/document/printed"
)

// confirmPresumed replaces a partly hidden MRZ by a whole reading that the print confirms, and reports whether it did: the one that shows
// through an ornament, or the one in which the printed name settles a doubtful letter.
func confirmPresumed(ctx context.Context, sides []*side, main *side) bool {
	found := main.location.found
	if len(main.MRZ.Hidden) == 0 { // A chip may have supplied the characters.
		return false
	}
	guesses, first := found.WithEachLetter(), found.Presumed
	if first == nil && len(guesses) > 0 {
		first = &guesses[0] // Any of them leads to the printed name.
	}
	if first == nil {
		return false
	}

	// The print confirms a letter that it spells otherwise, as in a transliteration, so it must leave only one.
	lines, isConfirmed := tryReading(ctx, sides, main, *first, found.Presumed != nil)
	if isConfirmed {
		return true
	}
	guesses = slices.DeleteFunc(guesses, func(r mrz.Reading) bool { return !main.hasPrintedNames(r, lines) })
	if len(guesses) == 1 {
		_, isConfirmed = tryReading(ctx, sides, main, guesses[0], true)
	}
	return isConfirmed
}

// tryReading compares a reading with the print, and returns that print. Unless the reading is confirmed and may be kept, it leaves no
// trace: a difference from characters that were not clearly read is no conflict.
func tryReading(ctx context.Context, sides []*side, main *side, r mrz.Reading, mayKeep bool) (lines []printed.Text, isKept bool) {
	states, documents := make([]side, len(sides)), make([]Document, len(sides))
	for i, s := range sides {
		states[i], documents[i] = *s, *s.Document
	}
	if main.setMRZ(r) == nil {
		compareWithPrint(ctx, sides, main)
	}
	lines = printed.TextsOf(sheetsOf(sides)...)
	if mayKeep && main.Trusted {
		return lines, true
	}

	for i, s := range sides {
		*s = states[i]
		*s.Document = documents[i]
	}
	return lines, false
}

// hasPrintedNames reports whether the print confirms both names of a reading.
func (d *Document) hasPrintedNames(r mrz.Reading, lines []printed.Text) bool {
	var err error
	if r.Fields, err = mrz.Parse(r.Format, r.Lines, d.today); err != nil {
		return false
	}
	m := printed.Claim{MRZ: &r, Visa: d.Type == Visa, Today: d.today}
	return !slices.ContainsFunc([]string{FieldSurname, FieldGiven}, func(name string) bool {
		return m.IsComparable(name) && m.FindField(name, lines).Agreement != Confirmed
	})
}
