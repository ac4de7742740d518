package party

import (
	"errors"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode"

	"gatehouse/appliance/kyc/table"
)

const (
	// maxFindings limits the findings that are kept.
	maxFindings = 1000
	// lateYear is before every import, so that earlier births need not be remembered for Check.
	lateYear = 2020
	// MaxUTCOffset is how long before UTC a day begins somewhere.
	MaxUTCOffset = 14 * time.Hour
	// roundedNumber explains a number such as 1.23457E+11.
	roundedNumber = "is a long number that a spreadsheet has rounded: format the column as text and enter the number again"
	// continuation matches what Windows-1252 shows for the later bytes of a UTF-8 character.
	continuation = `[\x{80}-\x{bf}€‚ƒ„…†‡ˆ‰Š‹ŒŽ‘’“”•–—˜™š›œžŸ]`
)

var (
	exponent     = regexp.MustCompile(`^\d([.,]\d+)?[Ee]\+\d+$`)
	formulaError = regexp.MustCompile(`^#(N/A|NV|NAME\?|[A-Z/0]+!|#+)$`)
	// decodedTwice matches a cell that an earlier program has garbled, which is valid text in any file.
	decodedTwice = regexp.MustCompile(`[ÂÃÄÅÎÐÑ×ØÙ]` + continuation + `|á[º»]` + continuation + `|[âäåæçèé]` + continuation + `{2}`)
)

// LateBirth is a date of birth that may lie in the future.
type LateBirth struct {
	Line int
	Date Date
}

// Check returns an *Error that names the damaged or ambiguous rows, or nil.
func (r *Reading) Check(now time.Time) error {
	all, found := r.FindingsAt(now)
	if found == 0 {
		return nil
	}
	return &table.Error{File: r.File, Line: all[0].Line, Err: &table.BadRows{First: all, Count: found}}
}

// FindingsAt returns the findings that are kept, by line, and the number of all. They include the births after now.
func (r *Reading) FindingsAt(now time.Time) (all []*table.Error, found int) {
	all, found = slices.Clone(r.Findings), r.Found
	today := now.UTC().Add(MaxUTCOffset).Format(time.DateOnly)
	for _, b := range r.LateBirths {
		if b.Date.String() <= today {
			continue
		}
		if found++; r.KeepAll || len(all) < maxFindings {
			all = append(all, &table.Error{File: r.File, Line: b.Line, Err: table.Errorf("the birth_date %s is in the future: check its century", b.Date)})
		}
	}
	slices.SortStableFunc(all, func(a, b *table.Error) int { return a.Line - b.Line })
	return all, found
}

// Refuse returns err, which may be nil. With a Mapping, it records err as a finding instead, so that reading goes on.
func (r *Reader) Refuse(err error) error {
	if err == nil || r.Mapping == nil {
		return err
	}
	r.ReportAt(r.Line, err)
	return nil
}

// WithFindings adds the findings so far to an error in a later row, after which nothing can be read.
func (r *Reader) WithFindings(err error) error {
	var last *table.Error
	if r.Mapping == nil || r.KeepAll || r.Found == 0 || !errors.As(err, &last) {
		return err
	}
	return &table.Error{File: r.File, Line: r.Findings[0].Line, Err: &table.BadRows{First: append(r.Findings, last), Count: r.Found + 1}}
}

// Report records a finding in the current row.
func (r *Reader) Report(format string, args ...any) {
	r.ReportAt(r.Line, table.Errorf(format, args...))
}

// ReportAt records a finding in a line.
func (r *Reader) ReportAt(line int, err error) {
	if r.Found++; r.KeepAll || len(r.Findings) < maxFindings {
		r.Findings = append(r.Findings, &table.Error{File: r.File, Line: line, Err: err})
	}
}

// Inspect records what would keep the current row from matching the party that it means.
func (r *Reader) Inspect(p *Party) {
	if id := r.Record.Get("id"); IsRounded(id) || IsFormulaError(id) {
		r.Report("the id %.40q %s", id, r.NumberDamage(id))
	}
	field := "name"
	for _, name := range p.Names {
		if damage := r.nameDamage(name, p.Kind); damage != "" {
			r.Report("the %s %.60q %s", field, name, damage)
		} else if r.IsList && IsPlaceholder(name, "name") {
			r.Report("the %s %.60q is a placeholder: enter the name, or remove the row", field, name)
		}
		field = "alias"
	}
	for _, number := range p.Documents {
		if damage := r.NumberDamage(number); damage != "" {
			r.Report("the document %.40q %s", number, damage)
		}
	}
	if category := r.Record.Get("category"); IsFormulaError(category) {
		r.Report("the category %.40q %s", category, r.TextDamage(category))
	}
	if name := r.raw("name"); p.Kind == Person && (strings.ContainsAny(name, ";|") || strings.Contains(name, " / ") || countFullNames(name, "\n") > 1) {
		r.Report("the name %.60q holds several names: move all but one to the column aliases", name)
	}
	if aliases := r.raw("aliases"); holdsSeveralNames(aliases, p.Kind) {
		r.Report("the aliases %.60q may be several names: put semicolons between them, or one after a single name", aliases)
	}
	for _, number := range SplitField(r.raw("documents")) {
		if !exponent.MatchString(number) && (strings.ContainsAny(number, ",|\n") || strings.Contains(number, " / ")) {
			r.Report("the documents %.60q may be several numbers: put semicolons between them, and no commas inside one", number)
		}
	}
	for _, d := range p.Births {
		if d.Year >= lateYear {
			r.LateBirths = append(r.LateBirths, LateBirth{r.Line, d})
		}
	}
}

// IsRounded reports whether a text is a long number that a spreadsheet has rounded, such as 1.23457E+11.
func IsRounded(text string) bool { return exponent.MatchString(text) }

// IsFormulaError reports whether a text is what a failed formula leaves, such as #N/A.
func IsFormulaError(text string) bool { return formulaError.MatchString(text) }

// TextDamage says how a cell was damaged, or returns "".
func (r *Reader) TextDamage(text string) string {
	switch {
	case formulaError.MatchString(text):
		return "is what a failed or uncalculated formula leaves: enter the value"
	case strings.ContainsAny(text, "?\ufffd"):
		return "has lost letters: enter them again, and save the file as .xlsx or CSV UTF-8"
	case !strings.ContainsFunc(text, func(c rune) bool { return c > unicode.MaxASCII }):
		return ""
	case decodedTwice.MatchString(text):
		return "is UTF-8 that was read as Windows-1252: correct it, or name no encoding if the file is UTF-8"
	}
	return ""
}

func (r *Reader) nameDamage(name string, k Kind) string {
	damage := r.TextDamage(name)
	if damage == "" && !strings.ContainsFunc(name, func(c rune) bool { return unicode.IsLetter(c) || (k != Person && unicode.IsDigit(c)) }) {
		return "has no letter: correct or remove it"
	}
	return damage
}

// NumberDamage says how a reference or a document's number was damaged, or returns "".
func (r *Reader) NumberDamage(number string) string {
	if exponent.MatchString(number) {
		return roundedNumber
	}
	if d, ok := ParseDate(number); ok && d.Day > 0 && r.Sheet != "" {
		return "is a date: format the column as text and enter the number again"
	}
	return r.TextDamage(number)
}

// holdsSeveralNames reports whether a cell seems to separate names by something other than semicolons.
// "Lindt, Annie" and "Utopia Trading, Ltd." are single names. A semicolon shows that the commas are meant.
func holdsSeveralNames(cell string, k Kind) bool {
	for _, name := range SplitField(cell) {
		if strings.ContainsAny(name, "|\n") && !strings.HasSuffix(cell, ";") {
			return true
		}
	}
	if strings.Contains(cell, ";") {
		return false
	}
	return countFullNames(cell, ",") > 1 || (k == Person && strings.Count(cell, ",") > 1) || strings.Contains(cell, " / ")
}

// countFullNames counts the parts of a cell that have several words.
func countFullNames(cell, separator string) (n int) {
	for part := range strings.SplitSeq(cell, separator) {
		if len(strings.Fields(part)) > 1 {
			n++
		}
	}
	return n
}
