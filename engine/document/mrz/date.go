package mrz

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"gatehouse/engine/document/issuer"
)

// Date is a date with its century resolved. ISO has as many parts as are known ("1974-08-12", "1974-08",
// "1974"), and is empty if the year is unknown or the date is impossible.
type Date struct {
	Raw      string `json:"raw"`
	ISO      string `json:"iso"`
	Possible bool   `json:"possible"`
	// Unlimited is true if the document never expires.
	Unlimited bool `json:"unlimited,omitempty"`
	// Absent is true if the MRZ has no expiry date.
	Absent bool `json:"absent,omitempty"`
	// Derived is true if the MRZ has no expiry date, and ISO is the month that follows from the month of issue.
	Derived bool `json:"derived,omitempty"`
	// Uncertain is true if a birth date may be a century before ISO, or if an expiry without ISO may mean
	// either 1999 or never. The printed text resolves this.
	Uncertain bool `json:"uncertain,omitempty"`
}

// String formats the date for display.
func (d Date) String() string {
	switch {
	case d.Unlimited:
		return "never"
	case d.Absent:
		return "not named"
	case d.ISO == "":
		return "not read"
	}
	return d.ISO
}

// zeroDate stands for no date at all, not for an unknown day of the year 2000.
const zeroDate = "000000"

// maxAge is the greatest verified human age (Jeanne Calment, 1875 to 1997).
const maxAge = 122

// birthDate chooses the latest century that is not in the future. The date is Uncertain if someone born a
// century earlier could still be alive.
func birthDate(raw string, today time.Time) Date {
	if raw == zeroDate {
		return Date{Raw: raw, Possible: true}
	}
	d := resolveCentury(raw, today, func(_ int, earliest time.Time) bool { return !earliest.After(today) })
	if earlier, ok := d.CenturyBefore(); ok && earlier.AddDate(maxAge+1, 0, 0).After(today) {
		d.Uncertain = true
	}
	return d
}

// CenturyBefore returns the first day that d can represent, minus a hundred years. It returns false if there
// is no such day.
func (d Date) CenturyBefore() (time.Time, bool) {
	layout, ok := map[int]string{4: "2006", 7: "2006-01", 10: time.DateOnly}[len(d.ISO)]
	if !ok {
		return time.Time{}, false
	}
	t, err := time.Parse(layout, d.ISO)
	if err != nil {
		return time.Time{}, false
	}
	earlier := time.Date(t.Year()-100, t.Month(), t.Day(), 0, 0, 0, 0, time.UTC)
	return earlier, earlier.Day() == t.Day() // 29 February 1900 did not exist
}

// noExpiryDates are the values that issuers use on cards that never expire: the year 9999 in two digits, or
// an invalid date.
var noExpiryDates = []string{"990101", "991231", "999999"}

// expiryDate resolves an expiry date to within 50 years of today. Doc 9303 gives no rule; passports are valid
// for at most ten years, and are presented for decades afterwards. A passport always expires.
func expiryDate(f Format, state, raw string, today time.Time) Date {
	card := f != TD3 && f != RUIP && f != MRVA && f != MRVB
	switch {
	case strings.Trim(raw, "<") == "", raw == zeroDate:
		return Date{Raw: raw, Possible: true, Absent: true}
	case card && raw == issuer.Of(state).NoExpiry:
		return Date{Raw: raw, ISO: "9999-" + raw[2:4] + "-" + raw[4:6], Possible: true, Unlimited: true}
	case card && slices.Contains(noExpiryDates, raw):
		return Date{Raw: raw, Possible: true, Uncertain: true}
	}
	return resolveCentury(raw, today, func(year int, _ time.Time) bool { return year < today.Year()+50 })
}

// parseIssueMonth parses a year and month (YYMM) that is not after today.
func parseIssueMonth(raw string, today time.Time) string {
	if raw == "" {
		return ""
	}
	d := resolveCentury(raw+"<<", today, func(_ int, earliest time.Time) bool { return !earliest.After(today) })
	if len(d.ISO) != len("2006-01") {
		return ""
	}
	return d.ISO
}

// resolveCentury parses raw in the latest century for which accept returns true.
func resolveCentury(raw string, today time.Time, accept func(year int, earliest time.Time) bool) Date {
	d := Date{Raw: raw, Possible: true}
	if hasUnread(raw) {
		return d
	}
	yy, okY := parseTwoDigits(raw[0:2])
	mm, okM := parseTwoDigits(raw[2:4])
	dd, okD := parseTwoDigits(raw[4:6])
	known := func(s string) bool { return s != "<<" && s != "00" }
	if raw[0:2] == "<<" {
		d.Possible = (okM || !known(raw[2:4])) && (okD || !known(raw[4:6])) && mm <= 12 && dd <= 31
		return d
	}
	if !okY || !okM && known(raw[2:4]) || !okD && known(raw[4:6]) || mm > 12 || dd > 31 {
		d.Possible = false
		return d
	}
	for century := today.Year()/100*100 + 100; century >= today.Year()/100*100-100; century -= 100 {
		year := century + yy
		month, day := max(mm, 1), max(dd, 1)
		t := time.Date(year, time.Month(month), day, 0, 0, 0, 0, time.UTC)
		if !accept(year, t) {
			continue
		}
		if t.Month() != time.Month(month) { // 31 April, 29 February of a common year
			d.Possible = false
			return d
		}
		switch {
		case mm == 0:
			d.ISO = fmt.Sprintf("%04d", year)
		case dd == 0:
			d.ISO = fmt.Sprintf("%04d-%02d", year, mm)
		default:
			d.ISO = fmt.Sprintf("%04d-%02d-%02d", year, mm, dd)
		}
		return d
	}
	d.Possible = false
	return d
}

// parseTwoDigits parses two digits. It returns 0, false for an unknown part ("<<").
func parseTwoDigits(s string) (int, bool) {
	if s[0] < '0' || s[0] > '9' || s[1] < '0' || s[1] > '9' {
		return 0, false
	}
	return int(s[0]-'0')*10 + int(s[1]-'0'), true
}

// looksLikeDate reports whether raw can be a date in some century. It is true for a field that the format
// lacks.
func looksLikeDate(raw string) bool {
	if raw == "" {
		return true
	}
	mm, okM := parseTwoDigits(raw[2:4])
	dd, okD := parseTwoDigits(raw[4:6])
	return (okM && mm <= 12 || raw[2:4] == "<<") && (okD && dd <= 31 || raw[4:6] == "<<")
}

// Before reports whether the last day that d can represent is before day. It is false for an unknown or
// impossible date.
func (d Date) Before(day time.Time) bool {
	var last time.Time
	switch len(d.ISO) {
	case 4:
		t, _ := time.Parse("2006", d.ISO)
		last = t.AddDate(1, 0, -1)
	case 7:
		t, _ := time.Parse("2006-01", d.ISO)
		last = t.AddDate(0, 1, -1)
	case 10:
		last, _ = time.Parse(time.DateOnly, d.ISO)
	default:
		return false
	}
	y, m, dd := day.Date()
	return last.Before(time.Date(y, m, dd, 0, 0, 0, 0, time.UTC))
}
