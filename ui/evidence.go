package ui

import (
	"cmp"
	"slices"
	"strings"
)

// FacePair is two faces side by side.
type FacePair struct {
	Name  string // of the button that shows the pair
	Faces []Face
	Scale *Scale
}

// Face is a picture of a face, and whose it is.
type Face struct {
	Path, Alt, Role string
	Name, Link      string
	Lines           []string
}

// Scale shows a similarity beside its threshold. At and From are their positions in percent.
type Scale struct {
	Value, Threshold string
	At, From         int
	Verdict          Badge
	Passes           bool // a value above the threshold is good
}

// Width returns the part of the scale above the threshold, in percent.
func (s *Scale) Width() int { return 100 - s.From }

// Span is a part of a text.
type Span struct {
	Text   string
	Marked bool
}

// FieldTable holds the fields of a document. It has a column for each source that has a value.
type FieldTable []Field

// HasMRZ reports whether a field was read from an MRZ.
func (t FieldTable) HasMRZ() bool {
	return slices.ContainsFunc(t, func(f Field) bool { return f.MRZ != "" })
}

// HasBarcode reports whether a field was read from a barcode.
func (t FieldTable) HasBarcode() bool {
	return slices.ContainsFunc(t, func(f Field) bool { return f.Barcode != "" })
}

// HasChip reports whether a field was read from a chip.
func (t FieldTable) HasChip() bool {
	return slices.ContainsFunc(t, func(f Field) bool { return f.Chip != "" })
}

// PrintSpans returns the printed value. In a conflict, the part that differs from the MRZ or the barcode is marked.
func (f Field) PrintSpans() []Span {
	if !f.Differs {
		return []Span{{Text: f.Print}}
	}
	mrz, printed, from := []rune(cmp.Or(f.MRZ, f.Barcode)), []rune(f.Print), 0
	for from < min(len(mrz), len(printed)) && mrz[from] == printed[from] {
		from++
	}
	to := len(printed)
	for end := len(mrz); min(to, end) > from && mrz[end-1] == printed[to-1]; end-- {
		to--
	}
	return []Span{{Text: string(printed[:from])}, {string(printed[from:to]), to > from}, {Text: string(printed[to:])}}
}

// Result returns how the two values relate, as one word or two.
func (f Field) Result() string { return strings.TrimLeft(f.Says, "=≠– ") }

// summaryRows is how many checks fit beside a document's fields.
const summaryRows = 7

// Summary returns the checks to show first: all that failed, then the others that are worth a look, and then the last
// that passed, which are about the person rather than the picture.
func (d *Decision) Summary() []SignalRow {
	passed := slices.Clone(d.Passed)
	slices.Reverse(passed)
	worth := slices.Clone(d.Worth)
	rank := map[Result]int{Failed: 0, Passed: 1, Unavailable: 2}
	slices.SortStableFunc(worth, func(a, b SignalRow) int { return rank[a.Result] - rank[b.Result] })
	all := append(worth, passed...)
	return all[:min(len(all), max(summaryRows, d.Failures()))]
}

// Brief returns a check's value in a few characters, with its threshold if it is on a scale, or "" if it has none.
func (s SignalRow) Brief() string {
	value, _, _ := strings.Cut(s.Value, " (")
	switch {
	case value == "–":
		return ""
	case s.OnScale:
		return value + ", needs " + s.Needed
	}
	return value
}

// Failures counts the checks that failed.
func (d *Decision) Failures() (n int) {
	for _, s := range d.Worth {
		if s.Result == Failed {
			n++
		}
	}
	return n
}
