package document

import (
	"slices"
	"strings"

	"github.com/agnivade/levenshtein"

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

// Conflict is a printed value that differs from the MRZ's value for the same field. A document with a
// conflict is not trusted.
type Conflict struct {
	Field  string `json:"field"`
	Zone   string `json:"zone"`
	Visual string `json:"visual"`
}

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

// Names of the fields that the printed text is compared with.
const (
	fieldNumber  = "number"
	fieldSurname = "surname"
	fieldGiven   = "given_names"
	fieldBirth   = "birth"
	fieldExpiry  = "expiry"
)

var printedFields = []string{fieldSurname, fieldGiven, fieldBirth, fieldNumber, fieldExpiry}

// PrintedFields returns the names of the fields that are compared with the printed text.
func PrintedFields() []string { return slices.Clone(printedFields) }

func (d *Document) fillFields() {
	f := &d.MRZ.Fields
	for name, value := range map[string]string{
		fieldNumber: f.Number, fieldSurname: f.Surname, fieldGiven: f.GivenNames, fieldBirth: f.Birth.ISO, fieldExpiry: f.Expiry.ISO,
		"issuer": f.Issuer, "nationality": f.Nationality, "sex": f.Sex, "issued": f.Issued, "optional": f.Optional, "optional2": f.Optional2,
	} {
		if value != "" {
			d.Fields[name] = newField(FromMRZ, value)
		}
	}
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
func (d *Document) isComparable(field string) bool {
	return d.Fields[field].Value != "" && !(field == fieldExpiry && d.MRZ != nil && d.MRZ.Fields.Expiry.Derived)
}

// findField searches the printed text for a field's value.
func (d *Document) findField(field string, lines []printedLine) fieldMatch {
	value := d.Fields[field].Value
	switch {
	case !d.isComparable(field):
		return fieldMatch{}
	case field == fieldBirth || field == fieldExpiry:
		return d.findDate(field, lines)
	case field == fieldNumber:
		return findNumber(value, lines)
	}
	return d.findName(field, lines)
}

// checkField searches for a field's value, and for a different value in its position.
func (d *Document) checkField(field string, lines []printedLine) fieldMatch {
	f := d.findField(field, lines)
	switch {
	case !d.isComparable(field):
	case field == fieldBirth || field == fieldExpiry:
		d.findDateMismatch(&f, field, lines)
	case field == fieldNumber:
		d.findNumberMismatch(&f, lines)
	default:
		d.findNameMismatch(&f, field, lines)
	}
	return f
}

// lineMatchesField reports whether a line contains the value of any field.
func (d *Document) lineMatchesField(l *line) bool {
	if len(l.readings) == 0 {
		return false
	}
	return d.matchesField(newPrintedLine(nil, l))
}

func (d *Document) matchesField(l printedLine) bool {
	return slices.ContainsFunc(printedFields, func(name string) bool { return d.findField(name, []printedLine{l}).agreement.Agrees() })
}

// needsCaption reports whether a line's caption must be read to interpret it. That is the case if the line
// contains the surname or given names, or looks like a date or document number that differs from the MRZ's.
func (d *Document) needsCaption(l printedLine) bool {
	if d.mayHoldName(&l, fieldSurname) || d.mayHoldName(&l, fieldGiven) {
		return true
	}
	if d.matchesField(l) {
		return false
	}
	dates := d.datesIn(l.text)
	return len(dates) > 0 && !slices.ContainsFunc(dates, d.isTypicalIssueDate) || d.findNumberCandidate(l) != ""
}

// comparePrinted checks all fields against the printed text, uses that text to resolve ambiguities in the
// MRZ, and recomputes Trusted. If poor is set, a slight difference is not a conflict.
func (d *Document) comparePrinted(lines []printedLine, poor bool) {
	d.resolveDates(lines)
	d.Conflicts, d.Print = []Conflict{}, &PrintCheckResult{Legible: !poor, Issued: d.findIssueDate(lines)}
	excused, hidden := 0, 0
	for _, name := range printedFields {
		if !d.isComparable(name) {
			continue
		}
		field := d.Fields[name]
		f := d.checkField(name, lines)
		if l := d.hiddenLine(name, f); l != nil {
			f.agreement, f.visual, f.mismatch = "", "", l
			d.Print.Legible, l.sheet.obstructed = false, true
		} else if f.agreement == Conflicts && f.slight && poor {
			f.agreement, f.visual = "", ""
		}
		d.Fields[name] = newField(FromMRZ, field.Value).withPrint(f.visual, f.agreement)
		d.Print.Compared++
		switch {
		case f.agreement.Agrees():
			d.Print.Confirmed++
		case f.agreement == Conflicts:
			d.Conflicts = append(d.Conflicts, Conflict{name, field.Value, f.visual})
		case f.mismatch == nil && !poor && name != fieldSurname && name != fieldGiven:
			if d.mustPrint(name, lines) {
				hidden++
			} else {
				excused = 1
			}
		case slices.ContainsFunc(lines, func(l printedLine) bool { return d.isMisread(name, &l) }):
			d.Print.Legible = false // The field is there, but was not read.
		}
	}
	if hidden > 0 && d.Print.Confirmed+hidden+excused == d.Print.Compared { // With other faults, it may be no document at all.
		d.Print.Legible = false
	}
	d.Print.Sufficient = d.Print.Confirmed+excused == d.Print.Compared && d.Print.Confirmed >= minConfirmed && !d.hasOmittedGivenNames(lines)
	d.Trusted = d.isTrusted()
	d.checkAccents()
}

// hiddenLine returns the line of a field if it differs from the MRZ only where glare, a cover or blur hides it. Such a line neither
// contradicts the MRZ nor confirms it.
func (d *Document) hiddenLine(field string, f fieldMatch) *printedLine {
	forms := d.wholeForms(field)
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
func (d *Document) mustPrint(field string, lines []printedLine) bool {
	return d.MRZ.Format == mrz.TD3 || slices.ContainsFunc(lines, func(l printedLine) bool { return l.isCaption && l.caption == field })
}

// isMisread reports whether a line is close to a field's value, but was read without confidence or cannot be such a value at all.
func (d *Document) isMisread(field string, l *printedLine) bool {
	const most = 2 // characters
	forms, text := d.wholeForms(field), alphanumeric(l.text)
	doubtful := l.score < minConflictScore || (field == fieldBirth || field == fieldExpiry) && len(d.datesIn(l.text)) == 0
	return doubtful && len(text) > 2*most && !d.matchesField(*l) &&
		(l.isRemnantOf(forms) || slices.ContainsFunc(forms, func(f string) bool { return levenshtein.ComputeDistance(text, alphanumeric(f)) <= most }))
}

// wholeForms returns the forms in which a field's whole value may be printed.
func (d *Document) wholeForms(field string) []string {
	if field == fieldSurname || field == fieldGiven {
		return []string{d.Fields[field].Value}
	}
	return d.printedForms(field)
}

// minConfirmed is the minimum number of confirmed fields. It keeps an MRZ with few fields from passing on
// only one or two matches.
const minConfirmed = 3

// isTrusted reports whether the MRZ is reliable, on its own or confirmed by the printed text, and has no
// ambiguous dates or conflicts.
func (d *Document) isTrusted() bool {
	f := &d.MRZ.Fields
	if f.Birth.Uncertain || f.Expiry.Uncertain || len(d.Conflicts) > 0 {
		return false
	}
	return d.MRZ.Trusted || d.isConfirmable() && d.isConfirmed()
}

// isConfirmable reports whether the printed text can make the MRZ trusted. It cannot if the MRZ is invalid,
// partly hidden, corrected by check digits, or has an unknown country code or an irregular character.
func (d *Document) isConfirmable() bool {
	return d.MRZ.Valid && len(d.MRZ.Hidden) == 0 && !d.MRZ.MayBeCutOff() && d.MRZ.Listed && !d.MRZ.Irregular && d.MRZ.CheckDigitRepairs() == 0
}

// isConfirmed reports whether the printed text confirms the names and the number. Check digits are not enough
// for these: the names have no check digit, and two errors in the number may cancel out.
func (d *Document) isConfirmed() bool {
	for _, name := range []string{fieldNumber, fieldSurname, fieldGiven} {
		if f, ok := d.Fields[name]; ok && f.Agreement != Confirmed {
			return false
		}
	}
	return d.Fields[fieldSurname].Agreement == Confirmed
}

// looksLikeMRZ reports whether text may be an MRZ line: it has fillers, perhaps upside down, or is a long run of letters and
// digits without spaces.
func looksLikeMRZ(text string) bool {
	return strings.Count(text, "<") >= 3 || strings.Count(text, ">") >= 3 ||
		len(text) >= minGreedy && len(digitsOf(text)) >= 12 && text == alphanumeric(text)
}

const (
	// minSubstringLen is the minimum length of a value that may be confirmed by a substring match. Shorter
	// values match by chance.
	minSubstringLen = 4
	// minConflictScore is the minimum OCR score at which a text may contradict the MRZ.
	minConflictScore = 0.9
)

func alphanumeric(s string) string {
	return strings.Map(func(r rune) rune {
		if r < 128 && mrz.Index(byte(r)) >= 0 && r != '<' {
			return r
		}
		return -1
	}, strings.ToUpper(s))
}

func digitsOf(s string) string {
	return strings.Map(func(r rune) rune {
		if r < '0' || r > '9' {
			return -1
		}
		return r
	}, s)
}
