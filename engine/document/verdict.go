package document

import (
	"slices"

	"github.com/agnivade/levenshtein"

	"gatehouse/engine/document/mrz"
)

// PrintCheckResult summarises the comparison of the printed text with the MRZ.
type PrintCheckResult struct {
	// Confirmed counts the fields that match the printed text. Compared counts how many of surname, given
	// names, birth, number and expiry are present in the MRZ.
	Confirmed int `json:"confirmed"`
	Compared  int `json:"compared"`
	// Sufficient is true if the names and all other fields agree. Not every card prints every field, so
	// one field other than the names may be missing, provided that it has no caption and no printed text could be
	// a different value for it.
	Sufficient bool `json:"sufficient"`
	// Legible is false if low resolution, blur or glare prevents a better result.
	Legible bool `json:"legible"`
	// Overprint is the word that marks the document as a specimen, if any.
	Overprint string `json:"overprint,omitempty"`
	// Issued is the date of issue, if it was found under its caption.
	Issued string `json:"issued,omitempty"`
}

// minConfirmed is the minimum number of confirmed fields. It keeps an MRZ with few fields from passing on
// only one or two matches.
const minConfirmed = 3

// Verdict is what the print says about one field.
type Verdict struct {
	Field, Visual string
	Agreement     Agreement
}

// compare checks all fields against the lines, and resolves the MRZ's ambiguous dates by them. If poor is set, a slight difference is not
// a conflict.
func (m claim) compare(lines []printedLine, poor bool) (sum *PrintCheckResult, all []Verdict) {
	m.resolveDates(lines)
	sum = &PrintCheckResult{Legible: !poor, Issued: m.findIssueDate(lines)}
	excused, hidden := 0, 0
	for _, name := range printedFields {
		if !m.isComparable(name) {
			continue
		}
		f := m.checkField(name, lines)
		if l := m.hiddenLine(name, f); l != nil {
			f.agreement, f.visual, f.mismatch = "", "", l
			sum.Legible, l.sheet.obstructed = false, true
		} else if f.agreement == Conflicts && f.slight && poor {
			f.agreement, f.visual = "", ""
		}
		all = append(all, Verdict{name, f.visual, f.agreement})
		sum.Compared++
		switch {
		case f.agreement.Agrees():
			sum.Confirmed++
		case f.agreement == Conflicts:
		case f.mismatch == nil && !poor && name != fieldSurname && name != fieldGiven:
			if m.mustPrint(name, lines) {
				hidden++
			} else {
				excused = 1
			}
		case slices.ContainsFunc(lines, func(l printedLine) bool { return m.isMisread(name, &l) }):
			sum.Legible = false // The field is there, but was not read.
		}
	}
	if hidden > 0 && sum.Confirmed+hidden+excused == sum.Compared { // With other faults, it may be no document at all.
		sum.Legible = false
	}
	sum.Sufficient = sum.Confirmed+excused == sum.Compared && sum.Confirmed >= minConfirmed && !m.hasOmittedGivenNames(lines)
	return sum, all
}

// hiddenLine returns the line of a field if it differs from the MRZ only where glare, a cover or blur hides it. Such a line neither
// contradicts the MRZ nor confirms it.
func (m claim) hiddenLine(field string, f fieldMatch) *printedLine {
	forms := m.wholeForms(field)
	switch {
	case f.mismatch != nil && f.mismatch.hidesDifference(forms, f.slight):
		return f.mismatch
	case f.agreement == Similar && len(f.lines) == 1 && f.lines[0].hidesDifference(forms, false):
		return f.lines[0]
	}
	return nil
}

// mustPrint reports whether the document is known to print a field: every passport does (Doc 9303-4, 4.1.1), and so does a document
// that has its caption. If such a field is not found, something hides it.
func (m claim) mustPrint(field string, lines []printedLine) bool {
	return m.MRZ.Format == mrz.TD3 || slices.ContainsFunc(lines, func(l printedLine) bool { return l.isCaption && l.caption == field })
}

// isMisread reports whether a line is close to a field's value, but was read without confidence or cannot be such a value at all.
func (m claim) isMisread(field string, l *printedLine) bool {
	const most = 2 // characters
	forms, text := m.wholeForms(field), alphanumeric(l.text)
	doubtful := l.score < minConflictScore || (field == fieldBirth || field == fieldExpiry) && len(m.datesIn(l.text)) == 0
	return doubtful && len(text) > 2*most && !m.matchesField(*l) &&
		(l.isRemnantOf(forms) || slices.ContainsFunc(forms, func(f string) bool { return levenshtein.ComputeDistance(text, alphanumeric(f)) <= most }))
}

// wholeForms returns the forms in which a field's whole value may be printed.
func (m claim) wholeForms(field string) []string {
	if field == fieldSurname || field == fieldGiven {
		return []string{m.value(field)}
	}
	return m.printedForms(field)
}
