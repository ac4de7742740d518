package printed

import (
	"slices"
	"strings"
	"time"

	"gatehouse/engine/document/mrz"
	"gatehouse/engine/document/ocr"
)

// Agreement is how a printed text relates to the MRZ's value.
type Agreement string

const (
	Confirmed Agreement = "confirmed" // exact match
	Similar   Agreement = "similar"   // differs only by an OCR error
	Conflicts Agreement = "conflicts" // a different value is printed in the field's position
)

// Agrees reports whether the printed text matches the value, ignoring OCR errors.
func (a Agreement) Agrees() bool { return a == Confirmed || a == Similar }

// Names of the fields that the printed text is compared with.
const (
	fieldNumber  = "number"
	fieldSurname = "surname"
	fieldGiven   = "given_names"
	fieldBirth   = "birth"
	fieldExpiry  = "expiry"
)

var comparedFields = []string{fieldSurname, fieldGiven, fieldBirth, fieldNumber, fieldExpiry}

// Claim is what an MRZ says, for the print to confirm or contradict.
type Claim struct {
	MRZ   *mrz.Reading
	Visa  bool
	Today time.Time
}

func (m Claim) value(field string) string {
	switch f := &m.MRZ.Fields; field {
	case fieldSurname:
		return f.Surname
	case fieldGiven:
		return f.GivenNames
	case fieldBirth:
		return f.Birth.ISO
	case fieldExpiry:
		return f.Expiry.ISO
	case fieldNumber:
		return f.Number
	}
	return ""
}

// fieldMatch is the result of searching the printed text for one field.
type fieldMatch struct {
	Agreement Agreement
	visual    string
	// Lines holds the lines that contain the value.
	Lines []*Text
	// mismatch is a line that may hold a different value for the field. It is not a conflict if it was read
	// with low confidence or may belong to another field.
	mismatch *Text
	// slight is true if the mismatch is so small that a poor picture may be the cause.
	slight bool
}

// addMatch records a line that contains the value, and keeps the best-matching text.
func (f *fieldMatch) addMatch(l *Text, visual string, a Agreement) {
	if a == "" {
		return
	}
	f.Lines = append(f.Lines, l)
	if f.Agreement != Confirmed && f.Agreement != a {
		f.Agreement, f.visual = a, visual
	}
}

// addMismatch records a line with a different value. It is a conflict if it is in the field's position and
// was read with confidence. The first conflict is kept.
func (f *fieldMatch) addMismatch(l *Text, inPlace, slight bool) {
	switch conflict := inPlace && l.score >= minConflictScore; {
	case f.Agreement == Conflicts:
	case conflict:
		f.Agreement, f.visual, f.mismatch, f.slight = Conflicts, l.Text, l, slight
	case f.mismatch == nil && f.Agreement == "":
		f.mismatch = l
	}
}

// IsComparable reports whether the MRZ has a value that the print should repeat. A derived expiry is not one:
// an extended card still shows its first expiry.
func (m Claim) IsComparable(field string) bool {
	return m.value(field) != "" && !(field == fieldExpiry && m.MRZ.Fields.Expiry.Derived)
}

// FindField searches the printed text for a field's value.
func (m Claim) FindField(field string, lines []Text) fieldMatch {
	switch {
	case !m.IsComparable(field):
		return fieldMatch{}
	case field == fieldBirth || field == fieldExpiry:
		return m.findDate(field, lines)
	case field == fieldNumber:
		return m.findShortOrWholeNumber(lines)
	}
	return m.findName(field, lines)
}

// checkField searches for a field's value, and for a different value in its position.
func (m Claim) checkField(field string, lines []Text) fieldMatch {
	f := m.FindField(field, lines)
	switch {
	case !m.IsComparable(field):
	case field == fieldBirth || field == fieldExpiry:
		m.findDateMismatch(&f, field, lines)
	case field == fieldNumber:
		m.findNumberMismatch(&f, lines)
	default:
		m.findNameMismatch(&f, field, lines)
	}
	return f
}

func (m Claim) matchesField(l Text) bool {
	return slices.ContainsFunc(comparedFields, func(name string) bool { return m.FindField(name, []Text{l}).Agreement.Agrees() })
}

// needsCaption reports whether a line's caption must be read to interpret it. That is the case if the line
// looks like a date or document number that differs from the MRZ's.
func (m Claim) needsCaption(l Text) bool {
	if m.matchesField(l) {
		return false
	}
	dates := m.datesIn(l.Text)
	return len(dates) > 0 && !slices.ContainsFunc(dates, m.isTypicalIssueDate) || m.findNumberCandidate(l) != ""
}

// looksLikeMRZ reports whether text may be an MRZ line: it has fillers, perhaps upside down, or is a long run of letters and
// digits without spaces.
func looksLikeMRZ(text string) bool {
	return strings.Count(text, "<") >= 3 || strings.Count(text, ">") >= 3 ||
		len(text) >= 24 && len(ocr.DigitsOf(text)) >= 12 && text == ocr.Alphanumeric(text)
}

const (
	// minSubstringLen is the minimum length of a value that may be confirmed by a substring match. Shorter
	// values match by chance.
	minSubstringLen = 4
	// minConflictScore is the minimum OCR score at which a text may contradict the MRZ.
	minConflictScore = 0.9
)

// printedForms returns the forms in which a field's value may appear in skimmed text.
func (m Claim) printedForms(field string) []string {
	value := m.value(field)
	switch field {
	case fieldBirth, fieldExpiry:
		day, ok := parseDate(value)
		if !ok {
			return []string{value}
		}
		return day.printedForms()
	case fieldNumber:
		return m.numberForms()
	case fieldSurname, fieldGiven: // A long name may take two lines.
		return append(slices.DeleteFunc(strings.Fields(value), func(word string) bool { return len(word) < minSubstringLen }), value)
	}
	return []string{value}
}

// FindLink returns the printed fields that show that one side belongs to the same document as the MRZ, or nil. It prefers the
// names, because many cards repeat the number on the back.
func (m Claim) FindLink(lines []Text) []fieldMatch {
	for _, fields := range [][]string{{fieldSurname, fieldGiven}, {fieldNumber}} {
		var found []fieldMatch
		for i, name := range fields {
			if i == 0 || m.value(name) != "" { // Some holders have no given name.
				found = append(found, m.FindField(name, lines))
			}
		}
		if !slices.ContainsFunc(found, func(f fieldMatch) bool { return !f.Agreement.Agrees() }) {
			return found
		}
	}
	return nil
}

// Fields returns the names of the fields that are compared with the printed text.
func Fields() []string { return slices.Clone(comparedFields) }
