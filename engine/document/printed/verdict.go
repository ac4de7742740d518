package printed

import (
	"slices"
	"strings"
	"unicode"

	"github.com/agnivade/levenshtein"

	"gatehouse/engine/document/mrz"
	"gatehouse/engine/document/ocr"
)

// Summary summarises the comparison of the printed text with the MRZ.
type Summary struct {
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
	// UnsupportedScript is true if the names are not confirmed because they are in a script that cannot be read.
	UnsupportedScript bool `json:"unsupported_script,omitempty"`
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
	// Respelled is true if a speller has judged the letters of a name, and Certain if it found each beyond doubt.
	Respelled, Certain bool
}

// verdictOn returns the result of a search, with a name in its own letters.
func (m Claim) verdictOn(field string, f fieldMatch) Verdict {
	v := Verdict{Field: field, Visual: f.visual, Agreement: f.Agreement}
	var lines []*Line
	for _, l := range append(f.Lines, f.mismatch) {
		if l != nil {
			lines = append(lines, l.Line)
		}
	}
	if own, certain := ownSpelling(f.visual, field, lines...); own != "" {
		// A speller may lose or add a space, which the comparison ignores.
		hasWords := m.MRZ.Fields.NameTruncated || indexOfName(strings.Fields(mrz.Transliterate(f.visual)), strings.Fields(m.value(field)), field) >= 0
		v.Visual, v.Respelled, v.Certain = own, true, certain && hasWords
	}
	return v
}

// Compare checks all fields against the lines, and resolves the MRZ's ambiguous dates by them. If poor is set, a slight difference is not
// a conflict.
func (m Claim) Compare(lines []Text, poor bool) (sum *Summary, all []Verdict) {
	m.resolveDates(lines)
	sum = &Summary{Legible: !poor, Issued: m.findIssueDate(lines), UnsupportedScript: m.hasUnreadScript(lines)}
	excused, hidden := 0, 0
	for _, name := range comparedFields {
		if !m.IsComparable(name) {
			continue
		}
		if sum.UnsupportedScript && slices.Contains(nameFields(), name) { // What was read of it is only look-alikes.
			sum.Compared++
			continue
		}
		f := m.checkField(name, lines)
		if l := m.hiddenLine(name, f); l != nil {
			f.Agreement, f.visual, f.mismatch = "", "", l
			sum.Legible, l.Sheet.Obstructed = false, true
		} else if f.Agreement == Conflicts && f.slight && poor {
			f.Agreement, f.visual = "", ""
		}
		all = append(all, m.verdictOn(name, f))
		sum.Compared++
		switch {
		case f.Agreement.Agrees():
			sum.Confirmed++
		case f.Agreement == Conflicts:
		case f.mismatch == nil && !poor && name != fieldSurname && name != fieldGiven:
			if m.mustPrint(name, lines) {
				hidden++
			} else {
				excused = 1
			}
		case slices.ContainsFunc(lines, func(l Text) bool { return m.isMisread(name, &l) }):
			sum.Legible = false // The field is there, but was not read.
		}
	}
	if hidden > 0 && sum.Confirmed+hidden+excused == sum.Compared { // With other faults, it may be no document at all.
		sum.Legible = false
	}
	sum.Sufficient = sum.Confirmed+excused == sum.Compared && sum.Confirmed >= minConfirmed && !m.hasOmittedGivenNames(lines)
	keepOneScript(all)
	return sum, all
}

// keepOneScript doubts both Cyrillic names if one is not certain. It is then stored in Latin letters, and half a name in each script
// would be nobody's spelling.
func keepOneScript(all []Verdict) {
	isCyrillic := func(r rune) bool { return unicode.Is(unicode.Cyrillic, r) }
	if slices.ContainsFunc(all, func(v Verdict) bool { return !v.Certain && strings.ContainsFunc(v.Visual, isCyrillic) }) {
		for i := range all {
			all[i].Certain = false
		}
	}
}

// hiddenLine returns the line of a field if it differs from the MRZ only where glare, a cover or blur hides it. Such a line neither
// contradicts the MRZ nor confirms it.
func (m Claim) hiddenLine(field string, f fieldMatch) *Text {
	forms := m.wholeForms(field)
	switch {
	case f.mismatch != nil && f.mismatch.hidesDifference(forms, f.slight):
		return f.mismatch
	case f.Agreement == Similar && len(f.Lines) == 1 && f.Lines[0].hidesDifference(forms, false):
		return f.Lines[0]
	}
	return nil
}

// mustPrint reports whether the document is known to print a field: every passport does (Doc 9303-4, 4.1.1), and so does a document
// that has its caption. If such a field is not found, something hides it.
func (m Claim) mustPrint(field string, lines []Text) bool {
	return m.MRZ.Format == mrz.TD3 || slices.ContainsFunc(lines, func(l Text) bool { return l.isCaption && l.Caption == field })
}

// isMisread reports whether a line is close to a field's value, but was read without confidence or cannot be such a value at all.
func (m Claim) isMisread(field string, l *Text) bool {
	const most = 2 // characters
	forms, text := m.wholeForms(field), ocr.Alphanumeric(l.Text)
	doubtful := l.score < minConflictScore || (field == fieldBirth || field == fieldExpiry) && len(m.datesIn(l.Text)) == 0
	return doubtful && len(text) > 2*most && !m.matchesField(*l) &&
		(l.isRemnantOf(forms) || slices.ContainsFunc(forms, func(f string) bool { return levenshtein.ComputeDistance(text, ocr.Alphanumeric(f)) <= most }))
}

// wholeForms returns the forms in which a field's whole value may be printed.
func (m Claim) wholeForms(field string) []string {
	if field == fieldSurname || field == fieldGiven {
		return []string{m.value(field)}
	}
	return m.printedForms(field)
}
