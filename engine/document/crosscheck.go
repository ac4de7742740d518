package document

import (
	"slices"
	"strings"
	"time"

	"gatehouse/engine/document/mrz"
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

var printedFields = []string{fieldSurname, fieldGiven, fieldBirth, fieldNumber, fieldExpiry}

// claim is what an MRZ says, for the print to confirm or contradict.
type claim struct {
	MRZ   *mrz.Reading
	visa  bool
	today time.Time
}

func (m claim) value(field string) string {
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
	agreement Agreement
	visual    string
	// lines holds the lines that contain the value.
	lines []*printedLine
	// mismatch is a line that may hold a different value for the field. It is not a conflict if it was read
	// with low confidence or may belong to another field.
	mismatch *printedLine
	// slight is true if the mismatch is so small that a poor picture may be the cause.
	slight bool
}

// addMatch records a line that contains the value, and keeps the best-matching text.
func (f *fieldMatch) addMatch(l *printedLine, visual string, a Agreement) {
	if a == "" {
		return
	}
	f.lines = append(f.lines, l)
	if f.agreement != Confirmed && f.agreement != a {
		f.agreement, f.visual = a, visual
	}
}

// addMismatch records a line with a different value. It is a conflict if it is in the field's position and
// was read with confidence. The first conflict is kept.
func (f *fieldMatch) addMismatch(l *printedLine, inPlace, slight bool) {
	switch conflict := inPlace && l.score >= minConflictScore; {
	case f.agreement == Conflicts:
	case conflict:
		f.agreement, f.visual, f.mismatch, f.slight = Conflicts, l.text, l, slight
	case f.mismatch == nil && f.agreement == "":
		f.mismatch = l
	}
}

// isComparable reports whether the MRZ has a value that the print should repeat. A derived expiry is not one:
// an extended card still shows its first expiry.
func (m claim) isComparable(field string) bool {
	return m.value(field) != "" && !(field == fieldExpiry && m.MRZ.Fields.Expiry.Derived)
}

// findField searches the printed text for a field's value.
func (m claim) findField(field string, lines []printedLine) fieldMatch {
	value := m.value(field)
	switch {
	case !m.isComparable(field):
		return fieldMatch{}
	case field == fieldBirth || field == fieldExpiry:
		return m.findDate(field, lines)
	case field == fieldNumber:
		return findNumber(value, lines)
	}
	return m.findName(field, lines)
}

// checkField searches for a field's value, and for a different value in its position.
func (m claim) checkField(field string, lines []printedLine) fieldMatch {
	f := m.findField(field, lines)
	switch {
	case !m.isComparable(field):
	case field == fieldBirth || field == fieldExpiry:
		m.findDateMismatch(&f, field, lines)
	case field == fieldNumber:
		m.findNumberMismatch(&f, lines)
	default:
		m.findNameMismatch(&f, field, lines)
	}
	return f
}

func (m claim) matchesField(l printedLine) bool {
	return slices.ContainsFunc(printedFields, func(name string) bool { return m.findField(name, []printedLine{l}).agreement.Agrees() })
}

// needsCaption reports whether a line's caption must be read to interpret it. That is the case if the line
// contains the surname or given names, or looks like a date or document number that differs from the MRZ's.
func (m claim) needsCaption(l printedLine) bool {
	if m.mayHoldName(&l, fieldSurname) || m.mayHoldName(&l, fieldGiven) {
		return true
	}
	if m.matchesField(l) {
		return false
	}
	dates := m.datesIn(l.text)
	return len(dates) > 0 && !slices.ContainsFunc(dates, m.isTypicalIssueDate) || m.findNumberCandidate(l) != ""
}

// looksLikeMRZ reports whether text may be an MRZ line: it has fillers, perhaps upside down, or is a long run of letters and
// digits without spaces.
func looksLikeMRZ(text string) bool {
	return strings.Count(text, "<") >= 3 || strings.Count(text, ">") >= 3 ||
		len(text) >= 24 && len(digitsOf(text)) >= 12 && text == alphanumeric(text)
}

const (
	// minSubstringLen is the minimum length of a value that may be confirmed by a substring match. Shorter
	// values match by chance.
	minSubstringLen = 4
	// minConflictScore is the minimum OCR score at which a text may contradict the MRZ.
	minConflictScore = 0.9
)

// printedForms returns the forms in which a field's value may appear in skimmed text.
func (m claim) printedForms(field string) []string {
	value := m.value(field)
	switch field {
	case fieldBirth, fieldExpiry:
		day, ok := parseDate(value)
		if !ok {
			return []string{value}
		}
		return day.printedForms()
	case fieldSurname, fieldGiven: // A long name may take two lines.
		return append(slices.DeleteFunc(strings.Fields(value), func(word string) bool { return len(word) < minSubstringLen }), value)
	}
	return []string{value}
}

// findLink returns the printed fields that show that one side belongs to the same document as the MRZ, or nil. It prefers the
// names, because many cards repeat the number on the back.
func (m claim) findLink(lines []printedLine) []fieldMatch {
	for _, fields := range [][]string{{fieldSurname, fieldGiven}, {fieldNumber}} {
		var found []fieldMatch
		for i, name := range fields {
			if i == 0 || m.value(name) != "" { // Some holders have no given name.
				found = append(found, m.findField(name, lines))
			}
		}
		if !slices.ContainsFunc(found, func(f fieldMatch) bool { return !f.agreement.Agrees() }) {
			return found
		}
	}
	return nil
}

// PrintedFields returns the names of the fields that are compared with the printed text.
func PrintedFields() []string { return slices.Clone(printedFields) }
