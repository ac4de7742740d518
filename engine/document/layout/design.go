package layout

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"unicode"
)

// This file holds the part of a layout that says where things are. Its unit is arbitrary; a learned layout's print is 1,000 wide.

// Limits of a layout with marks.
const (
	fewestMarks, mostMarks = 2, 60
	mostBoxes              = 4 // of one field
	farthest               = 10_000
)

// Scripts of a name other than Latin.
const (
	Cyrillic = "cyrillic"
	Han      = "han" // with the Japanese kana
)

// Box is a rectangle: its left edge, its upper edge, its width and its height.
type Box [4]float64

func (b Box) left() float64   { return b[0] }
func (b Box) top() float64    { return b[1] }
func (b Box) right() float64  { return b[0] + b[2] }
func (b Box) bottom() float64 { return b[1] + b[3] }
func (b Box) middle() float64 { return b[1] + b[3]/2 }

func (b Box) isValid() bool {
	return b[2] >= 1 && b[3] >= 1 && !slices.ContainsFunc(b[:], func(v float64) bool { return !(math.Abs(v) <= farthest) })
}

// mark is print that every card of a design has, by which the design is recognised and aligned.
type mark struct {
	Text string `yaml:"text"`
	// At reaches from the middle of the first letter to that of the last.
	At Box `yaml:"at"`
}

// IsLearned reports whether the layout has marks and boxes, instead of titles and captions.
func (l *Layout) IsLearned() bool { return len(l.file.Marks) > 0 }

// FieldNames returns the fields for which the layout has a rule.
func (l *Layout) FieldNames() []string { return slices.Sorted(maps.Keys(l.file.Fields)) }

// IsLifelong reports whether the layout's file says that a card without an expiry is valid for life.
func (l *Layout) IsLifelong() bool { return l.file.Lifelong }

// IsCyrillic reports whether the layout has a name in Cyrillic letters. Its marks are then romanised, as a speller reads them.
func (l *Layout) IsCyrillic() bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(l.file.Fields)), func(r rule) bool { return r.Script == Cyrillic })
}

// HasForeignMarks reports whether the layout is recognised by print in another script than Latin.
func (l *Layout) HasForeignMarks() bool {
	return slices.ContainsFunc(l.file.Marks, func(m mark) bool { return strings.ContainsFunc(m.Text, isForeignLetter) })
}

func (f *file) checkDesign() error {
	for _, name := range slices.Sorted(maps.Keys(f.Fields)) {
		if err := f.Fields[name].checkBoxes(name, len(f.Marks) > 0); err != nil {
			return err
		}
	}
	switch {
	case len(f.Marks) == 0:
		return nil
	case len(f.Marks) < fewestMarks || len(f.Marks) > mostMarks:
		return keyErrorf("marks", "the list has %d marks, and needs %d to %d", len(f.Marks), fewestMarks, mostMarks)
	case len(f.Titles) > 0 || f.Shows != "":
		return keyErrorf("marks", "a layout with marks is recognised by them: remove titles and shows")
	case len(f.Fields) == 0:
		return keyErrorf("fields", "give the boxes of at least one field")
	}
	for i, m := range f.Marks {
		if len(m.Text) > maxPhrase || !spell(m.Text).isLongEnough() || !m.At.isValid() {
			return keyErrorf("marks", "mark %d must have a text of 4 letters to %d bytes, and 'at' with its x, y, width and height", i+1, maxPhrase)
		}
	}
	return nil
}

func (r rule) checkBoxes(name string, hasMarks bool) error {
	key := "fields." + name
	switch {
	case !hasMarks && (len(r.Boxes) > 0 || r.Size != 0 || r.Start != 0 || r.Script != ""):
		return keyErrorf(key, "boxes, size, start and script need the layout's marks: 'gatehouse document learn' writes both")
	case !hasMarks:
		return nil
	case len(r.Labels)+len(r.Captions) > 0 || r.Above+r.Anywhere != "" || name == other || name == personalNumber:
		return keyErrorf(key, "a layout with marks has only the boxes of the holder's names, dates, number and sex")
	case len(r.Boxes) == 0 || len(r.Boxes) > mostBoxes || slices.ContainsFunc(r.Boxes, func(b Box) bool { return !b.isValid() }):
		return keyErrorf(key+".boxes", "give 1 to %d boxes, each with its x, y, width and height", mostBoxes)
	case !(r.Size >= 1 && r.Size <= farthest):
		return keyErrorf(key+".size", "give the height of a line")
	case !(math.Abs(r.Start) <= farthest):
		return keyErrorf(key+".start", "give the x at which the value begins, or leave it out")
	case !isName(name) && (r.Script != "" || len(r.Boxes) > 1):
		return keyErrorf(key, "only a name has a script, or several boxes")
	}
	return checkChoice(key+".script", r.Script, Cyrillic, Han)
}

// write returns a layout with marks as a file for a person to read and edit.
func (f *file) write() []byte {
	var b bytes.Buffer
	line := func(format string, args ...any) { fmt.Fprintf(&b, format+"\n", args...) }
	box := func(at Box) string { return fmt.Sprintf("[%.0f, %.0f, %.0f, %.0f]", at[0], at[1], at[2], at[3]) }
	quote := func(text string) string { return "'" + strings.ReplaceAll(text, "'", "''") + "'" }
	line("name: %s", quote(f.Name))
	for _, pair := range [][2]string{{"type", f.Type}, {"issuer", f.Issuer}, {"base", f.Base}, {"dates", f.Dates}, {"names", f.Names}} {
		if pair[1] != "" {
			line("%s: %s", pair[0], pair[1])
		}
	}
	line("lifelong: %t # true if a card without an expiry is valid for life", f.Lifelong)
	line("one_sided: %t # true if the back has no MRZ, and need not be asked for", f.OneSided)

	line("fields:")
	for _, name := range slices.Sorted(maps.Keys(f.Fields)) {
		r := f.Fields[name]
		var boxes []string
		for _, at := range r.Boxes {
			boxes = append(boxes, box(at))
		}
		keys := []string{"boxes: [" + strings.Join(boxes, ", ") + "]", fmt.Sprintf("size: %.0f", r.Size)}
		if r.Start != 0 {
			keys = append(keys, fmt.Sprintf("start: %.0f", r.Start))
		}
		if r.Pattern != "" {
			keys = append(keys, "pattern: "+quote(r.Pattern))
		}
		if r.Mask {
			keys = append(keys, "mask: true")
		}
		if r.Script != "" {
			keys = append(keys, "script: "+r.Script)
		}
		line("  %s: {%s}", name, strings.Join(keys, ", "))
	}

	line("marks:")
	slices.SortStableFunc(f.Marks, func(a, b mark) int { return cmp.Compare(a.At.top(), b.At.top()) })
	for _, m := range f.Marks {
		line("  - {text: %s, at: %s}", quote(strings.Map(dropControl, m.Text)), box(m.At))
	}
	return b.Bytes()
}

func dropControl(r rune) rune {
	if !unicode.IsPrint(r) {
		return -1
	}
	return r
}
