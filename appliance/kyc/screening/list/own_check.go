package list

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode"

	"gatehouse/store/textfile"
)

const (
	// maxFindings limits the findings that are kept, and maxNamed those in an error's text.
	maxFindings = 1000
	maxNamed    = 10
	// lateYear is before every import, so that earlier births need not be remembered for Check.
	lateYear = 2020
	// maxUTCOffset is how long before UTC a day begins somewhere.
	maxUTCOffset = 14 * time.Hour
	// roundedNumber explains a number such as 1.23457E+11.
	roundedNumber = "is a long number that a spreadsheet has rounded: format the column as text and enter the number again"
	// continuation matches what Windows-1252 shows for the later bytes of a UTF-8 character.
	continuation = `[\x{80}-\x{bf}€‚ƒ„…†‡ˆ‰Š‹ŒŽ‘’“”•–—˜™š›œžŸ]`
)

var (
	exponent     = regexp.MustCompile(`^\d([.,]\d+)?[Ee]\+\d+$`)
	formulaError = regexp.MustCompile(`^#(N/A|NV|NAME\?|[A-Z/0]+!|#+)$`)
	decodedTwice = regexp.MustCompile(`[ÂÃÄÅÎÐÑ×ØÙ]` + continuation + `|á[º»]` + continuation + `|[âäåæçèé]` + continuation + `{2}`)
	// otherCodePage matches what Cyrillic, Greek, Arabic, Polish, DOS and Mac text becomes in Windows-1252.
	otherCodePage = regexp.MustCompile(`[À-ÿ]{4}|(^| )[À-ÿ]{3}( |$)|[£¥¦¬¯±³¶¹¼¾¿ƒ†‡ˆ‰˜]\pL|\pL[£¥³¹¿]|\pL[‚„”…‹›•]\pL|\p{Ll}[ŠŒŽŸ]`)
	// macRoman matches what ä, å, é, ü, ñ, ó, ß, Ä and Ö become in Windows-1252, where otherCodePage misses them.
	macRoman = regexp.MustCompile(`\pL[ŠŒŽŸ]\p{Ll}|\p{Ll}[–—]\p{Ll}|\pL§|(^| )[€…]\p{Ll}`)
	// turkish matches a lower-case word in which þ, ý and ð stand for ş, ı and ğ: Icelandic and Czech do not put them there.
	turkish = regexp.MustCompile(`þ$|[aeiouyý]þ|þ[bcçdkmt]|^þah|yý|^[^v].*ý.*ý|^ý[bhs]|oð(lu|an$)|[çü].*[þýð]|[þýð].*[çü]`)
)

// lateBirth is a date of birth that may lie in the future.
type lateBirth struct {
	line int
	date Date
}

// Check returns an *Error that names the damaged or ambiguous rows of a bank's own list, or nil. Only an import
// calls it, because a stored list must load whatever it holds.
func (l *List) Check(now time.Time) error {
	r := l.Reading
	if r == nil {
		return nil
	}
	all, found := r.findingsAt(now)
	if found == 0 {
		return nil
	}
	return &Error{r.file, all[0].Line, ownError{&BadRows{all, found}}}
}

// findingsAt returns the findings that are kept, by line, and the number of all. They include the births after now.
func (r *Reading) findingsAt(now time.Time) (all []*Error, found int) {
	all, found = slices.Clone(r.findings), r.found
	today := now.UTC().Add(maxUTCOffset).Format(time.DateOnly)
	for _, b := range r.births {
		if b.date.String() <= today {
			continue
		}
		if found++; r.keepAll || len(all) < maxFindings {
			all = append(all, &Error{r.file, b.line, formatErrorf("the birth_date %s is in the future: check its century", b.date)})
		}
	}
	slices.SortStableFunc(all, func(a, b *Error) int { return a.Line - b.Line })
	return all, found
}

// BadRows is the ErrFormat that holds all mistakes in the rows of a file, so that one pass can correct them.
type BadRows struct {
	First []*Error // by line
	Count int      // may exceed len(First)
}

func (b *BadRows) Error() string {
	named := b.First[:min(len(b.First), maxNamed)]
	text := named[0].Err.Error()
	for _, f := range named[1:] {
		text += fmt.Sprintf("; line %d: %v", f.Line, f.Err)
	}
	if b.Count > len(named) {
		text += fmt.Sprintf("; and %d more", b.Count-len(named))
	}
	return text
}

// Is makes BadRows match ErrFormat.
func (*BadRows) Is(target error) bool { return target == ErrFormat }

// refuse returns err, which may be nil. With a Mapping, it records err as a finding instead, so that reading goes on.
func (r *ownReader) refuse(err error) error {
	if err == nil || r.mapping == nil {
		return err
	}
	r.reportAt(r.line, err)
	return nil
}

// withFindings adds the findings so far to an error in a later row, after which nothing can be read.
func (r *ownReader) withFindings(err error) error {
	var last *Error
	if r.mapping == nil || r.keepAll || r.found == 0 || !errors.As(err, &last) {
		return err
	}
	return &Error{r.file, r.findings[0].Line, &BadRows{append(r.findings, last), r.found + 1}}
}

// report records a finding in the current row.
func (r *ownReader) report(format string, args ...any) {
	r.reportAt(r.line, formatErrorf(format, args...))
}

func (r *ownReader) reportAt(line int, err error) {
	if r.found++; r.keepAll || len(r.findings) < maxFindings {
		r.findings = append(r.findings, &Error{r.file, line, err})
	}
}

// inspect records what would keep the current row's entry from matching the party that it means.
func (r *ownReader) inspect(e *Entry) {
	if exponent.MatchString(e.ID) || formulaError.MatchString(e.ID) {
		r.report("the id %.40q %s", e.ID, r.numberDamage(e.ID))
	}
	field := "name"
	for _, n := range e.Names {
		if damage := r.nameDamage(n.Text, e.Kind); damage != "" {
			r.report("the %s %.60q %s", field, n.Text, damage)
		} else if r.list.Format == Own && isPlaceholder(n.Text, "name") {
			r.report("the %s %.60q is a placeholder: enter the name, or remove the row", field, n.Text)
		}
		field = "alias"
	}
	for _, d := range e.Documents {
		if damage := r.numberDamage(d.Number); damage != "" {
			r.report("the document %.40q %s", d.Number, damage)
		}
	}
	for _, category := range e.Programs {
		if formulaError.MatchString(category) {
			r.report("the category %.40q %s", category, r.textDamage(category))
		}
	}
	if name := r.raw("name"); e.Kind == Person && (strings.ContainsAny(name, ";|") || strings.Contains(name, " / ") || countFullNames(name, "\n") > 1) {
		r.report("the name %.60q holds several names: move all but one to the column aliases", name)
	}
	if aliases := r.raw("aliases"); holdsSeveralNames(aliases, e.Kind) {
		r.report("the aliases %.60q may be several names: put semicolons between them, or one after a single name", aliases)
	}
	for _, number := range splitField(r.raw("documents")) {
		if !exponent.MatchString(number) && (strings.ContainsAny(number, ",|\n") || strings.Contains(number, " / ")) {
			r.report("the documents %.60q may be several numbers: put semicolons between them, and no commas inside one", number)
		}
	}
	for _, d := range e.Births {
		if d.Year >= lateYear {
			r.births = append(r.births, lateBirth{r.line, d})
		}
	}
}

// textDamage says how a cell was damaged, or returns "".
func (r *ownReader) textDamage(text string) string {
	switch {
	case formulaError.MatchString(text):
		return "is what a failed or uncalculated formula leaves: enter the value"
	case strings.ContainsAny(text, "?\ufffd"):
		return "has lost letters: enter them again, and save the file as .xlsx or CSV UTF-8"
	case !strings.ContainsFunc(text, func(c rune) bool { return c > unicode.MaxASCII }):
		return ""
	case decodedTwice.MatchString(text):
		return "is UTF-8 that was read as Windows-1252: correct it, and save the file as .xlsx or CSV UTF-8"
	case r.Encoding == textfile.Windows1252 && (otherCodePage.MatchString(text) || macRoman.MatchString(text) || isTurkish(text)):
		return "is neither UTF-8 nor Windows-1252: save the file as .xlsx or CSV UTF-8"
	}
	return ""
}

// isTurkish reports whether text is Windows-1254 that was read as Windows-1252. Turkish has no acute accent and no æ.
func isTurkish(text string) bool {
	return slices.ContainsFunc(strings.FieldsFunc(strings.ToLower(text), func(c rune) bool { return !unicode.IsLetter(c) }), func(word string) bool {
		return !strings.ContainsAny(word, "áéíóúæø") && turkish.MatchString(word)
	})
}

func (r *ownReader) nameDamage(name string, k Kind) string {
	damage := r.textDamage(name)
	if damage == "" && !strings.ContainsFunc(name, func(c rune) bool { return unicode.IsLetter(c) || k != Person && unicode.IsDigit(c) }) {
		return "has no letter: correct or remove it"
	}
	return damage
}

func (r *ownReader) numberDamage(number string) string {
	if exponent.MatchString(number) {
		return roundedNumber
	}
	if d, ok := parseISODate(number); ok && d.Day > 0 && r.Sheet != "" {
		return "is a date: format the column as text and enter the number again"
	}
	return r.textDamage(number)
}

// holdsSeveralNames reports whether a cell seems to separate names by something other than semicolons.
// "Lindt, Annie" and "Utopia Trading, Ltd." are single names. A semicolon shows that the commas are meant.
func holdsSeveralNames(cell string, k Kind) bool {
	for _, name := range splitField(cell) {
		if strings.ContainsAny(name, "|\n") && !strings.HasSuffix(cell, ";") {
			return true
		}
	}
	if strings.Contains(cell, ";") {
		return false
	}
	return countFullNames(cell, ",") > 1 || k == Person && strings.Count(cell, ",") > 1 || strings.Contains(cell, " / ")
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
