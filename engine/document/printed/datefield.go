package printed

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"gatehouse/engine/document/issuer"
	"gatehouse/engine/document/ocr"

	"github.com/agnivade/levenshtein"
)

// longestValidity is the longest validity of an expiring document, in years (French identity cards). A date
// closer to the expiry than this may be the issue date.
const longestValidity = 15

func (m Claim) datesIn(text string) []date {
	return datesIn(text, issuer.Of(m.MRZ.Fields.Issuer).Dates != issuer.DayFirst)
}

// findDate looks for the date of birth or of expiry.
func (m Claim) findDate(field string, lines []Text) (f fieldMatch) {
	value := m.value(field)
	want, whole := parseDate(value)
	for i := range lines {
		l := &lines[i]
		f.addMatch(l, l.Text, l.agreement(func(text string) Agreement {
			dates := m.datesIn(text)
			switch {
			case !whole:
				return matchPartialDate(text, value, dates)
			case slices.ContainsFunc(dates, func(p date) bool { return p.matches(want) }),
				want.year == noExpiryYear && meansNoExpiry(text):
				return Confirmed
			}
			return ""
		}))
		if whole && isGarbledDate(l.Text, want) && !slices.ContainsFunc(l.Readings, func(r ocr.Reading) bool { return len(m.datesIn(r.Text)) > 0 }) {
			f.addMatch(l, l.Text, Similar)
		}
	}
	return f
}

// matchPartialDate matches a birth date of which the MRZ has only the year, or year and month. Some issuers
// print the first or last day in place of the unknown parts.
func matchPartialDate(text, iso string, dates []date) Agreement {
	year := iso[:4]
	inYear := func(p date) bool { return strings.HasPrefix(p.iso(), iso) }
	if slices.ContainsFunc(dates, inYear) || len(dates) == 0 && (slices.Contains(digitOrLetterRuns.FindAllString(text, -1), year) ||
		strings.Contains(text, "XX") && strings.HasSuffix(text, year[2:])) {
		return Confirmed
	}
	return ""
}

// numericDate matches digits and separators. Personal numbers often contain the birth date, and
// do not match.
var numericDate = regexp.MustCompile(`^\d{1,4}[-./, :]*\d{1,2}[-./, :]*\d{2,5}\W?$`)

// isGarbledDate reports whether text, which does not parse as a date, is the wanted date with a separator
// lost or with one digit lost, added or misread.
func isGarbledDate(text string, want date) bool {
	if !numericDate.MatchString(text) {
		return false
	}
	allowed := 1
	digits := ocr.DigitsOf(text)
	if day, err := time.Parse("02012006", digits); err == nil && day.Year() >= 1800 && day.Year() < 2200 || digits == text && len(digits) != 7 {
		allowed = 0 // It is a date, or may be any number.
	}
	if digits != text && digits == want.time().Format("020106") {
		return true
	}
	return slices.ContainsFunc(want.printedForms()[:2], func(r string) bool { return levenshtein.ComputeDistance(digits, r) <= allowed })
}

// findDateMismatch looks for a different date under the field's caption or, if the MRZ's date was not found,
// for a date that can only be this field.
func (m Claim) findDateMismatch(f *fieldMatch, field string, lines []Text) {
	want, whole := parseDate(m.value(field))
	found := f.Agreement.Agrees()
	if found && (!whole || f.isCaptioned(field)) {
		return
	}
	for i := range lines {
		l := &lines[i]
		// A visa has several dates, and often none of birth.
		if (l.Caption != "" || m.Visa && field == fieldBirth) && l.Caption != field ||
			m.FindField(fieldBirth, lines[i:i+1]).Agreement != "" || m.FindField(fieldExpiry, lines[i:i+1]).Agreement != "" {
			continue
		}
		dates := m.datesIn(l.Text)
		if len(dates) == 0 {
			if !found && !l.isCaption && (l.Caption == field || dateLike.MatchString(l.Text)) {
				f.addMismatch(l, false, false)
			}
			continue
		}
		p := dates[len(dates)-1] // For a date range, use the end.
		slight := whole && levenshtein.ComputeDistance(p.iso()[2:], want.iso()[2:]) <= 1
		switch {
		case !found:
			f.addMismatch(l, l.Caption == field || m.mustBelongToField(field, p) || field == fieldExpiry && m.isAfterIssueDate(p, lines), slight)
		case (l.Caption == field || slight && f.Agreement == Similar) && !m.isTypicalIssueDate(p):
			f.addMismatch(l, true, slight)
		}
	}
}

// dateLike matches a text that may be a date in a form that is not understood.
var dateLike = regexp.MustCompile(`\d[-./ ].*\d[-./ ]+\d\d|\d.*\pL{3}.*\d\d|\pL{3}.*\d.*[ ,](19|20)\d\d\b`)

// mustBelongToField reports whether an uncaptioned date must belong to field. A date too early to be the
// issue date is a birth date, and a date after the MRZ's expiry is another expiry date.
func (m Claim) mustBelongToField(field string, p date) bool {
	p = p.withCentury(m.Today.Year() + longestValidity)
	if field == fieldBirth {
		return !m.mayBeIssueDate(p)
	}
	expiry, ok := parseDate(m.MRZ.Fields.Expiry.ISO)
	return ok && (expiry.before(p) || dateOf(m.Today).before(p))
}

// isAfterIssueDate reports whether a date earlier than p is printed that is not the birth date, and so must
// be the issue date.
func (m Claim) isAfterIssueDate(p date, lines []Text) bool {
	latest := m.Today.Year() + longestValidity
	return !m.isTypicalIssueDate(p) && slices.ContainsFunc(lines, func(l Text) bool {
		dates := m.datesIn(l.Text)
		return len(dates) > 0 && dates[0].withCentury(latest).before(p.withCentury(latest)) && l.Caption != fieldBirth && !m.matchesField(l)
	})
}

// withCentury expands a two-digit year to the latest matching year not after year.
func (d date) withCentury(year int) date {
	if d.year < 100 {
		d.year = year - (year-d.year)%100
	}
	return d
}

// mayBeIssueDate reports whether day can be the document's issue or expiry date.
func (m Claim) mayBeIssueDate(day date) bool {
	expiry, ok := parseDate(m.MRZ.Fields.Expiry.ISO)
	return !ok || expiry.year == noExpiryYear || !day.before(date{expiry.year - longestValidity, expiry.month, expiry.day})
}

// isTypicalIssueDate reports whether day lies a whole number of years before the expiry, give or take a day,
// as most issue dates do.
func (m Claim) isTypicalIssueDate(day date) bool {
	expiry, ok := parseDate(m.MRZ.Fields.Expiry.ISO)
	if !ok {
		return false
	}
	for years := 1; years <= longestValidity; years++ {
		for days := -1; days <= 1; days++ {
			if day.matches(dateOf(expiry.time().AddDate(-years, 0, days))) {
				return true
			}
		}
	}
	return false
}

// findIssueDate returns the date under the issue date caption, or "".
func (m Claim) findIssueDate(lines []Text) string {
	for _, l := range lines {
		if dates := m.datesIn(l.Text); l.Caption == fieldIssue && l.score >= minConflictScore && len(dates) == 1 && dates[0].year > 100 && !m.matchesField(l) {
			return dates[0].iso()
		}
	}
	return ""
}

func (d date) time() time.Time {
	return time.Date(d.year, time.Month(d.month), d.day, 0, 0, 0, 0, time.UTC)
}
func (d date) iso() string { return fmt.Sprintf("%04d-%02d-%02d", d.year, d.month, d.day) }

// printedForms returns the usual ways to print a date, without separators and with the numeric forms first.
func (d date) printedForms() (all []string) {
	for _, layout := range []string{"02012006", "20060102", "02Jan2006", "02JanJan2006", "02JanJan06", "02Jan06"} {
		all = append(all, strings.ToUpper(d.time().Format(layout)))
	}
	return all
}

// PastDates returns the dates in a text in ISO form, with two-digit years taken to be in the past.
func (m Claim) PastDates(text string) (all []string) {
	for _, day := range m.datesIn(text) {
		all = append(all, day.withCentury(m.Today.Year()).iso())
	}
	return all
}
