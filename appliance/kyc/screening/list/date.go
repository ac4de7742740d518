package list

import (
	"regexp"
	"strconv"
	"strings"
	"time"

	"gatehouse/appliance/kyc/party"
)

// parseUKDate parses dd/mm/yyyy, where a literal dd, mm or 00 marks an unknown part.
func parseUKDate(text string) (Date, bool) {
	parts := strings.Split(strings.Trim(text, " '"), "/") // an apostrophe is left over from a spreadsheet
	if len(parts) != 3 {
		return parseYear(text)
	}
	var n [3]int
	for i, p := range parts {
		if v, err := strconv.Atoi(p); err == nil {
			n[i] = v
		} else if p != "dd" && p != "mm" {
			return Date{}, false
		}
	}
	if n[1] == 0 { // a day is useless without its month
		n[0] = 0
	}
	return party.NewDate(n[2], n[1], n[0])
}

func parseYear(text string) (Date, bool) {
	text = strings.TrimSpace(text)
	if len(text) != 4 {
		return Date{}, false
	}
	return party.ParseDate(text)
}

var (
	americanDate = regexp.MustCompile(`^(circa )?(?:(\d{1,2}) )?(?:([A-Z][a-z]{2})[a-z]* )?(\d{4})$`)
	americanSpan = regexp.MustCompile(`^(.*\d{4})(?: to |-)(.*\d{4})$`)
)

// parseTextDate parses dates such as "17 Feb 1974", "Oct 1966", "circa 1951" and "1981 to 1983".
func parseTextDate(text string) (Date, bool) {
	if span := americanSpan.FindStringSubmatch(text); span != nil {
		from, known := parseTextDate(span[1])
		to, alsoKnown := parseTextDate(span[2])
		if !known || !alsoKnown || to.Year < from.Year {
			return Date{}, false
		}
		return yearRange(from.Year, to.Year, from.About), true
	}
	m := americanDate.FindStringSubmatch(text)
	if m == nil {
		return Date{}, false
	}
	month := 0
	if m[3] != "" {
		t, err := time.Parse("Jan", m[3])
		if err != nil {
			return Date{}, false
		}
		month = int(t.Month())
	}
	day, _ := strconv.Atoi(m[2])
	year, _ := strconv.Atoi(m[4])
	d, ok := party.NewDate(year, month, day)
	d.About = ok && m[1] != ""
	return d, ok
}

// yearRange returns a range of years, or a single year if both are equal.
func yearRange(from, to int, about bool) Date {
	d := Date{Year: from, About: about}
	if to > from {
		d.Until = to
	}
	return d
}

// parseAnyDate parses what party.ParseDate or parseTextDate does, ranges of such dates, and a date with a time.
func parseAnyDate(text string) (Date, bool) {
	if d, ok := party.ParseDate(text); ok { // the usual form, and much faster than the patterns
		return d, true
	}
	if d, ok := parseTextDate(text); ok {
		return d, true
	}
	first, last, isRange := strings.Cut(text, " to ")
	first, _, _ = strings.Cut(first, "T")
	from, ok := party.ParseDate(first)
	if !ok || !isRange {
		return from, ok
	}
	to, ok := party.ParseDate(last)
	return yearRange(from.Year, to.Year, false), ok && to.Year >= from.Year
}

// parseDay returns the day of an ISO 8601 date or time, or the zero time.
func parseDay(text string) time.Time {
	text = strings.TrimSpace(text)
	day, _ := time.Parse(time.DateOnly, text[:min(len(text), len(time.DateOnly))])
	return day
}
