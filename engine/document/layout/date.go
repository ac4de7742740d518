package layout

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"gatehouse/engine/document/issuer"
)

// printedDate is a date in a line, before its order and century are known.
type printedDate struct {
	from, to         int
	day, month, year int
	// swappable is true if day and month are digits in front of the year, and so may be in either order.
	swappable bool
	// loose is true if separators are missing, so that only a caption tells the date from a number.
	loose bool
}

const (
	dateGap   = `(?: ?[-./,:·] ?| )`
	fullYear  = `((?:19|20|21)\d\d)`
	monthWord = `(\pL[\pL ./]{1,24}?)`
)

// dateForms are tried in order. In parts, d, m and y are digits, n is the name of a month, and e that of an era.
var dateForms = []struct {
	pattern *regexp.Regexp
	parts   string
	loose   bool
}{
	{regexp.MustCompile(`(\d\d)` + dateGap + `(\d\d)` + dateGap + fullYear), "dmy", false},
	{regexp.MustCompile(fullYear + dateGap + `(\d\d)` + dateGap + `(\d\d)`), "ymd", false},
	{regexp.MustCompile(fullYear + ` ?年 ?(\d\d?) ?月 ?(\d\d?)`), "ymd", false},
	{regexp.MustCompile(`(民[國国]|大正|昭和|平成|令和) ?(\d{1,3}) ?年 ?(\d\d?) ?月 ?(\d\d?)`), "eymd", false},
	{regexp.MustCompile(`(\d\d?) ?[-./] ?(\d\d?) ?[-./] ?` + fullYear), "dmy", false},
	{regexp.MustCompile(`(\d\d?)[-./ ]{0,2}` + monthWord + `[-./, ]{0,2}` + fullYear), "dny", false},
	{regexp.MustCompile(fullYear + `[-./ ]{0,2}` + monthWord + `[-./ ]{0,2}(\d\d?)`), "ynd", false},
	{regexp.MustCompile(`(\pL{3,12})[-./ ]{0,2}(\d\d?)[-./, ]{1,2}` + fullYear), "ndy", false},
	{regexp.MustCompile(`(\d\d)[-./ ]{0,2}` + monthWord + `[-./ ]{0,2}(\d\d)`), "dny", false},
	{regexp.MustCompile(`(\d\d)[-./](\d\d)[-./](\d\d)`), "dmy", false},
	{regexp.MustCompile(`\b(\d\d)` + dateGap + `?(\d\d)` + dateGap + `?` + fullYear), "dmy", true},
	{regexp.MustCompile(`\b(\d\d) (\d\d) (\d\d)`), "dmy", true},
}

// findDates returns the dates in a text from left to right.
func (r *rules) findDates(text string) []printedDate {
	t := repairDigits(text)
	var found []printedDate
	for _, form := range dateForms {
		for _, m := range form.pattern.FindAllSubmatchIndex(t, -1) {
			d := printedDate{from: m[0], to: m[1], swappable: form.parts == "dmy", loose: form.loose}
			for i, part := range form.parts {
				s := string(t[m[2+2*i]:m[3+2*i]])
				n, _ := strconv.Atoi(s)
				switch part {
				case 'd':
					d.day = n
				case 'm':
					d.month = n
				case 'n':
					d.month = r.monthOf(s)
				case 'e':
					d.year = yearBefore(s)
				case 'y':
					d.year += n
				}
			}
			if !continuesNumber(t, d) && (d.isValid() || d.swappable && d.swapped().isValid()) {
				found = append(found, d)
				copy(t[d.from:d.to], strings.Repeat("#", d.to-d.from))
			}
		}
	}
	slices.SortFunc(found, func(a, b printedDate) int { return a.from - b.from })
	return found
}

// yearBefore returns the year that precedes the first of an era of Japan or Taiwan.
func yearBefore(era string) int {
	switch era {
	case "昭和":
		return 1925
	case "平成":
		return 1988
	case "令和":
		return 2018
	}
	return 1911
}

var (
	numberGoesOn = regexp.MustCompile(`^[-/]?\d`)
	nextLabel    = regexp.MustCompile(`^4[a-eA-E]`)
	digitsBefore = regexp.MustCompile(`\d\d$`)
)

// continuesNumber reports whether a date is part of a longer number. One digit in front may be a field number.
func continuesNumber(t []byte, d printedDate) bool {
	return numberGoesOn.Match(t[d.to:]) && !nextLabel.Match(t[d.to:]) && (d.year < 100 || isDigit(t[d.to])) || digitsBefore.Match(t[:d.from])
}

// repairDigits replaces the letters that OCR reads for 0 and 1 between digits and separators.
func repairDigits(text string) []byte {
	t := []byte(" " + text + " ")
	for i := 1; i < len(t)-1; i++ {
		numeric := func(c byte) bool { return isDigit(c) || strings.IndexByte(" ./-", c) >= 0 }
		if k := strings.IndexByte("OoIl", t[i]); k >= 0 && numeric(t[i-1]) && numeric(t[i+1]) && (isDigit(t[i-1]) || isDigit(t[i+1])) {
			t[i] = "0011"[k]
		}
	}
	return t[1 : len(t)-1]
}

// monthOf returns the month that all known words of a text can stand for, or 0. A word may be abbreviated.
func (r *rules) monthOf(text string) int {
	const all = 1<<13 - 2
	possible := all
	for _, word := range foldAll(strings.FieldsFunc(text, func(c rune) bool { return strings.ContainsRune(" ./", c) })) {
		months := 0
		for m := 1; m <= 12 && len(word) >= 3; m++ {
			if slices.ContainsFunc(r.words[fmt.Sprintf("month_%02d", m)], func(name string) bool { return strings.HasPrefix(name, word) }) {
				months |= 1 << m
			}
		}
		if months != 0 {
			possible &= months
		}
	}
	for m := 1; m <= 12; m++ {
		if possible == 1<<m {
			return m
		}
	}
	return 0
}

func (d printedDate) swapped() printedDate {
	d.day, d.month = d.month, d.day
	return d
}

func (d printedDate) isValid() bool {
	t := time.Date(d.year, time.Month(d.month), d.day, 0, 0, 0, 0, time.UTC)
	return t.Day() == d.day && int(t.Month()) == d.month
}

// chooseDateOrder decides whether the month comes first: by a layout of one issuer, by the issuer, or else by a date such as 08/25/2030.
func (p *page) chooseDateOrder() {
	var days, months bool
	for _, s := range p.segments {
		for _, d := range p.findDates(s.text()) {
			if d.swappable && !d.loose {
				days = days || !d.swapped().isValid()
				months = months || !d.isValid() && strings.ContainsAny(s.text()[d.from:d.to], "/-")
			}
		}
	}
	switch {
	case p.dates != "" && (p.issuer != "" || p.isLearned):
		p.monthFirst = p.dates == monthFirst
	case p.facts.Dates == issuer.MonthFirst && (!days || p.dates == monthFirst):
		p.monthFirst = true
	case days != months:
		p.monthFirst, p.orderInDoubt = months, months && p.dates != monthFirst
	default: // Licences in the American style are also issued by countries that write the day first.
		p.monthFirst = p.dates == monthFirst && p.country == ""
		p.orderInDoubt = p.monthFirst || p.facts.Dates == issuer.Either
	}
}

// dateValue returns a date as the value of a field, or false if it cannot be one.
func (p *page) dateValue(d printedDate, field string) (Value, bool) {
	const longestValidity = 50 // years
	if d.swappable && p.monthFirst {
		d = d.swapped()
	}
	iso := func() string { return fmt.Sprintf("%04d-%02d-%02d", d.year, d.month, d.day) }
	latest := p.today.AddDate(0, 0, 1).Format(time.DateOnly) // The issuer's day may be ahead of ours.
	if field == Expiry {
		latest = p.today.AddDate(longestValidity, 0, 0).Format(time.DateOnly)
	}
	short := d.year < 100
	if short {
		if d.year += 2000; iso() > latest {
			d.year -= 100
		}
	}
	unsure := d.swappable && p.orderInDoubt && d.day != d.month && d.swapped().isValid() || short && field == Birth
	return Value{Value: iso(), Unsure: unsure}, d.isValid() && (field == Expiry || iso() <= latest)
}
