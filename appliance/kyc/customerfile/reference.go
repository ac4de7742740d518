package customerfile

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"gatehouse/appliance/kyc/table"
)

// verbatimRemark ends the header of a column whose references are right as they stand, however much they look like numbers.
const verbatimRemark = "(text)"

var (
	// groupedReference matches what is a number with thousands in some countries, and a usual form of an ID in others.
	groupedReference = regexp.MustCompile(`^[1-9]\d{0,2}([. ]\d{3})+$`)
	// formattedReference matches a whole number that a spreadsheet has given decimals, thousands, an exponent or the mark of a text.
	formattedReference = regexp.MustCompile(`^(\d+[.,]0*|[1-9]\d{0,2}([,'’\x{a0}\x{202f}]\d{2,3})*[,'’\x{a0}\x{202f}]\d{3}([.,]0+)?|` +
		`[1-9]\d{0,2}([. ]\d{3})+[.,]0+|\d[.,]\d+[Ee]\d+|'\d+|="\d+")$`)
	// fractionReference matches a reference such as 4711.01, which no spreadsheet makes of a whole number.
	fractionReference = regexp.MustCompile(`^\d+[.,]\d+$`)
)

// numberSigns is what a file's references show of a spreadsheet's number formats. A session under the plain number would not find
// the customer of such a row.
type numberSigns struct {
	// areMeant is set if an earlier reading found a fraction, beside which 4711.00 is probably a reference too.
	areMeant bool

	hasRefused, hasFraction bool
	doubtful                int // rows that are taken with a warning
	first                   string
}

// checkReference refuses a reference that a spreadsheet has formatted, and counts one that may have been.
func (r *customerReader) checkReference(c *Customer) {
	isLocal, hasMark := hasLocalDigits(c.Reference), strings.ContainsFunc(c.Reference, isInvisible)
	if r.Pilot || !(isLocal || hasMark || strings.ContainsAny(c.Reference, ".,'’= \u00a0\u202f")) { // a pilot stores no customer
		return
	}
	field := "reference"
	if r.cell(field) == "" {
		field = "other_reference"
	}
	if slices.ContainsFunc(r.columns, func(o table.Column) bool { return o.Field == field && strings.HasSuffix(o.Header, verbatimRemark) }) {
		return
	}

	signs, isFormatted := &r.numbers, isLocal || formattedReference.MatchString(c.Reference)
	switch {
	case hasMark:
		r.own.Report("the reference %+.40q has an invisible character: remove it, or, if your sessions have it too, end the column's header with %s",
			c.Reference, verbatimRemark)
	case groupedReference.MatchString(c.Reference), isFormatted && signs.areMeant:
		if signs.doubtful++; signs.doubtful == 1 {
			signs.first = fmt.Sprintf("%.40q in line %d", c.Reference, c.Line)
		}
	case isFormatted:
		signs.hasRefused = true
		r.own.Report("the reference %.40q is a number that a spreadsheet has formatted: export the column as text, or, "+
			"if your sessions use exactly this reference, end the column's header with %s", c.Reference, verbatimRemark)
	case fractionReference.MatchString(c.Reference):
		signs.hasFraction = true
	}
}

// checkPadding reports a person whom an earlier row has under the same number with other leading zeros. A node may take both rows at
// once, and would then make two customers.
func (r *customerReader) checkPadding(c *Customer) {
	isStored := r.Unique || (r.History && !r.Pilot)
	if !isStored || c.Reference == "" || strings.Trim(c.Reference, "0123456789") != "" {
		return
	}
	bare := strings.TrimLeft(c.Reference, "0")
	i, found := r.padded[bare]
	if !found {
		r.padded[bare] = len(r.all)
		return
	}
	if o := &r.all[i]; o.Reference != c.Reference && slices.Equal(o.Names, c.Names) && slices.Equal(o.Births, c.Births) {
		r.own.Report("line %d has this person under the reference %.40q, with other leading zeros: give both rows one reference", o.Line, o.Reference)
	}
}

// hasLocalDigits reports whether a reference is a number in the digits of another script, as a spreadsheet writes it in some countries.
func hasLocalDigits(reference string) bool {
	return strings.TrimFunc(reference, unicode.IsDigit) == "" && strings.Trim(reference, "0123456789") != ""
}

// isInvisible reports whether a character would make two references differ that look the same. Some scripts need the joiners.
func isInvisible(c rune) bool {
	return unicode.Is(unicode.Cf, c) && !unicode.Is(unicode.Join_Control, c)
}

func (s *numberSigns) warnings() []string {
	if s.doubtful == 0 {
		return nil
	}
	return []string{fmt.Sprintf("references that a spreadsheet may have formatted as numbers: %d, the first %s; a session under the plain number "+
		"would make a second customer. If they are right, end the column's header with %s", s.doubtful, s.first, verbatimRemark)}
}
