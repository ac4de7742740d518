package mrz

import (
	"errors"
	"fmt"
	"strings"
	"time"
)

// Fields holds the contents of an MRZ, with fillers removed.
type Fields struct {
	DocumentCode string `json:"document_code"`
	Issuer       string `json:"issuer"`
	Surname      string `json:"surname"`
	GivenNames   string `json:"given_names"`
	// NameTruncated is true if the name fills its field, and so may have been cut off.
	NameTruncated bool   `json:"name_truncated,omitempty"`
	Number        string `json:"number"`
	Nationality   string `json:"nationality"`
	Birth         Date   `json:"birth"`
	Sex           string `json:"sex"`
	Expiry        Date   `json:"expiry"`
	// Issued is the year and month of issue ("2013-03"). Only the national formats have it.
	Issued    string `json:"issued,omitempty"`
	Optional  string `json:"optional,omitempty"`
	Optional2 string `json:"optional2,omitempty"`
}

// Parse parses lines in format f. Fields that contain an unread character are left empty. today resolves the
// century of two-digit years.
func Parse(f Format, lines []string, today time.Time) (Fields, error) {
	if !f.IsKnown() || !matchesFormat(f, lines) {
		return Fields{}, fmt.Errorf("%w of format %s", ErrFormat, f)
	}
	if f == IDL {
		return parseLicence(lines[0], today), nil
	}
	l := layouts[f]
	out := Fields{
		DocumentCode: stripFillers(l.code.slice(lines)),
		Issuer:       stripFillers(l.issuer.slice(lines)),
		Number:       stripFillers(l.number.slice(lines)),
		Nationality:  stripFillers(l.nationality.slice(lines)),
		Sex:          l.parseSex(lines),
		Optional:     stripFillers(l.optional.slice(lines)),
		Optional2:    stripFillers(l.secondOptional.slice(lines)),
		Birth:        birthDate(l.birth.slice(lines), today),
		Expiry:       expiryDate(f, stripFillers(l.issuer.slice(lines)), l.expiry.slice(lines), today),
		Issued:       parseIssueMonth(l.issued.slice(lines), today),
	}
	out.Surname, out.GivenNames, out.NameTruncated = l.splitName(lines)
	check := l.checks[0].digit
	if digit := lines[check.line][check.at]; (digit == '<' || digit == Unread) && f.hasLongNumbers() {
		switch n, ok := l.longNumber(lines); {
		case ok && digit == '<':
			out.Number = stripFillers(n[:len(n)-1])
			_, rest, _ := strings.Cut(l.optional.slice(lines), "<")
			out.Optional = stripFillers(rest)
		case ok && CheckDigit(n[:len(n)-1]) == n[len(n)-1]:
			out.Number, out.Optional = "", "" // unknown whether the number continues
		}
	}
	switch f {
	case FRID:
		out.DeriveFrenchExpiry(today)
	case RUIP:
		out.decodeRussian(lines[1])
	}
	return out, nil
}

// splitName splits the name field. cut reports whether the field is full.
func (l *layout) splitName(lines []string) (surname, given string, cut bool) {
	names := clearPadding(l.names.slice(lines))
	full := func(s string) bool { return s[len(s)-1] != '<' && s[len(s)-1] != Unread }
	if l.given.to > 0 {
		second := clearPadding(l.given.slice(lines))
		return stripFillers(names), stripFillers(second), full(names) || full(second)
	}
	surname, given, _ = strings.Cut(names, "<<")
	// An unread character next to a filler may be a second filler, which would end the surname.
	if strings.Contains(surname, string(Unread)+"<") || strings.Contains(surname, "<"+string(Unread)) {
		given = ""
	}
	return stripFillers(surname), stripFillers(given), full(names)
}

// clearPadding replaces the unread characters after the end of a name with fillers. Three fillers prove that
// the name has ended, unless a letter follows them.
func clearPadding(field string) string {
	last := len(strings.TrimRight(field, "<"+string(Unread)))
	end := strings.Index(field[last:], "<<<")
	if end < 0 {
		return field
	}
	return field[:last+end] + strings.Repeat("<", len(field)-last-end)
}

// stripFillers replaces fillers with single spaces. It returns "" if s has an unread character.
func stripFillers(s string) string {
	if hasUnread(s) {
		return ""
	}
	return strings.Join(strings.FieldsFunc(s, isFiller), " ")
}

func isFiller(r rune) bool { return r == '<' }

// Errors of this package.
var (
	ErrFormat = errors.New("not a machine-readable zone")
	ErrField  = errors.New("cannot be written in a machine-readable zone")
)
