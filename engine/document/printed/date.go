package printed

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"gatehouse/engine/document/mrz"
)

// date is a printed date. A year below 100 was printed with two digits.
type date struct{ year, month, day int }

func dateOf(t time.Time) date { return date{t.Year(), int(t.Month()), t.Day()} }

// parseDate parses a complete ISO date from the MRZ.
func parseDate(iso string) (date, bool) {
	t, err := time.Parse(time.DateOnly, iso)
	return dateOf(t), err == nil
}

// noExpiryYear is the expiry year of a document that never expires.
const noExpiryYear = 9999

func (d date) isValid() bool {
	return d.month >= 1 && d.month <= 12 && d.day >= 1 && d.day <= 31 && (d.year < 100 || d.year >= 1900 && d.year < 2100 || d.year == noExpiryYear)
}

// matches reports whether d equals day, allowing for a two-digit year in d.
func (d date) matches(day date) bool {
	return d == day || d.year < 100 && d == date{day.year % 100, day.month, day.day}
}

func (d date) before(day date) bool {
	return slices.Compare([]int{d.year, d.month, d.day}, []int{day.year, day.month, day.day}) < 0
}

// months maps the first letters of month names. Doc 9303-3, 3.8 asks for English, French or Spanish
// beside the issuer's language; some cards have German, Italian, Portuguese or Dutch alone.
var months = map[string]int{
	"JAN": 1, "ENE": 1, "GEN": 1, "FEB": 2, "FEV": 2, "MAR": 3, "MAE": 3, "MRZ": 3, "MAA": 3, "MRT": 3, "APR": 4, "AVR": 4, "ABR": 4,
	"MAY": 5, "MAI": 5, "MAG": 5, "MEI": 5, "JUN": 6, "JUIN": 6, "GIU": 6, "JUL": 7, "JUIL": 7, "LUG": 7, "AUG": 8, "AOU": 8, "AGO": 8,
	"SEP": 9, "SET": 9, "OCT": 10, "OKT": 10, "OTT": 10, "OUT": 10, "NOV": 11, "DEC": 12, "DIC": 12, "DEZ": 12,
}

func monthOf(word string) int {
	word = mrz.Transliterate(word)
	// The slash between two languages may be lost or read as a letter, so try the suffix too.
	n := len(word)
	return cmp.Or(months[word[:min(n, 4)]], months[word[max(n-4, 0):]], months[word[:min(n, 3)]], months[word[max(n-3, 0):]])
}

// dateToken is a number, with its digit count, or a month name.
type dateToken struct{ n, digits, month int }

func (p dateToken) isDayOrMonth() bool { return p.digits == 1 || p.digits == 2 }
func (p dateToken) isYear() bool       { return p.digits == 2 || p.digits == 4 }

// datesIn returns the dates in text. If monthFirst is set, a numeric date is parsed in both orders.
func datesIn(text string, monthFirst bool) []date {
	if !strings.ContainsAny(text, "123456789") {
		return nil
	}
	parts := dateTokens(text)
	var found []date
	for i := 0; i+3 <= len(parts); i++ {
		a, b, c := parts[i], parts[i+1], parts[i+2]
		var ds []date
		switch {
		case a.isDayOrMonth() && b.isDayOrMonth() && c.month > 0 && i+3 < len(parts) && parts[i+3].isYear():
			// Two numbers precede the month name: "17 1月/JAN 2029", a Cyrillic month read as a digit, or a
			// numbered caption.
			ds = []date{{parts[i+3].n, c.month, a.n}}
			if b.n != c.month && b.digits == 2 {
				ds = append(ds, date{parts[i+3].n, c.month, b.n})
			}
			i++
		case a.isDayOrMonth() && b.month > 0 && c.isYear():
			ds = []date{{c.n, b.month, a.n}}
		case a.month > 0 && b.isDayOrMonth() && c.digits == 4 && (i+3 == len(parts) || parts[i+3].digits == 0):
			ds = []date{{c.n, a.month, b.n}}
		case a.digits == 4 && b.month > 0 && c.isDayOrMonth():
			ds = []date{{a.n, b.month, c.n}}
		case a.isDayOrMonth() && b.isDayOrMonth() && c.isYear():
			ds = []date{{c.n, b.n, a.n}}
			if monthFirst || b.n > 12 {
				ds = append(ds, date{c.n, a.n, b.n})
			}
		case a.digits == 4 && b.isDayOrMonth() && c.isDayOrMonth():
			ds = []date{{a.n, b.n, c.n}}
		}
		if ds = slices.DeleteFunc(ds, func(d date) bool { return !d.isValid() }); len(ds) > 0 {
			found = append(found, slices.Compact(ds)...)
			i += 2
		}
	}
	return found
}

var (
	// monthRepairs undo the recogniser's usual errors in month names, and drop the characters for
	// year, month and day that Chinese and Japanese dates have.
	monthRepairs = strings.NewReplacer("0CT", "OCT", "0KT", "OKT", "N0V", "NOV", "A0U", "AOU", "AG0", "AGO", "年", " ", "月", " ", "日", " ")
	// letterO matches an O that stands for a zero.
	letterO = regexp.MustCompile(`(^|[^\pL])O(\d)|(\d)O($|[^\pL])`)
)

// dateTokens splits text into numbers and words. Adjacent words form one token, because a month may be
// printed in two languages of which only one is known.
func dateTokens(text string) []dateToken {
	var parts []dateToken
	if text = monthRepairs.Replace(text); strings.Contains(text, "O") {
		text = letterO.ReplaceAllString(text, "${1}${3}0${2}${4}")
	}
	for _, run := range digitOrLetterRuns.FindAllString(text, -1) {
		if run[0] >= '0' && run[0] <= '9' {
			n, err := strconv.Atoi(run)
			if err != nil { // longer than any part of a date
				n = 0
			}
			parts = append(parts, dateToken{n: n, digits: len(run)})
			continue
		}
		month := monthOf(run)
		if k := len(parts) - 1; k < 0 || parts[k].digits > 0 {
			parts = append(parts, dateToken{month: month})
		} else if month > 0 {
			parts[k].month = month
		}
	}
	return parts
}

var digitOrLetterRuns = regexp.MustCompile(`[0-9]+|\pL+`)
