package customerfile

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"

	"gatehouse/appliance/kyc/party"
	"gatehouse/appliance/kyc/table"
)

// YearFirst is the order of a date such as 21-03-04 or 210304.
const YearFirst = "year-month-day"

// DateOrders returns the orders that a column's dates can have.
func DateOrders() []string { return []string{party.DayFirst, party.MonthFirst, YearFirst} }

// yearsAhead is how far in the future an expiry or a closing date with a year of two digits may be. Few documents are valid for longer.
const yearsAhead = 20

var (
	// timeWithOffset matches a time of day with its offset from UTC. The day counts as it is written.
	timeWithOffset = regexp.MustCompile(`(?i),?[ T]\d{1,2}:\d\d(:\d\d([.,]\d+)?)?( ?[AP]M)?( ?[A-Z]{1,4})?( ?[+-]\d\d(:?\d\d)?)?$`)
	// databaseTime matches a day with the time that Oracle, Db2 or SAS put after it.
	databaseTime = regexp.MustCompile(`(?i)^(.{7,}?)(?:[ -]\d\d\.\d\d\.\d\d(?:[.,]\d+)?(?: ?[AP]M)?(?: [+-]\d\d:\d\d| [A-Z]+)?|(?::\d\d){3}(?:\.\d+)?)$`)
	// serialDay matches a spreadsheet's number for a day from 1954 to 2119, which a cell shows after losing its format.
	serialDay = regexp.MustCompile(`^([2-7]\d{4})([.,]\d+)?$`)
	// dayThenMonth and monthThenDay match a date that names its month.
	dayThenMonth = regexp.MustCompile(`(?i)^(\d{1,2})(?:st|nd|rd|th|er)?[-./ ]*(?:de )?(\pL{3,})[-./, ]*(?:de )?(\d{4}|\d\d)$`)
	monthThenDay = regexp.MustCompile(`(?i)^(\pL{3,})[-./ ]+(\d{1,2})(?:st|nd|rd|th)?[-/, ]+(\d{4}|\d\d)$`)
	// packedDate matches a date without separators, and packedTime one that begins with the year and has a time.
	packedDate = regexp.MustCompile(`^(\d\d)(\d\d)(\d{4}|\d\d)$`)
	packedTime = regexp.MustCompile(`^((?:19|20)\d{6})[T ]?\d{6}$`)
)

// monthNames holds the months in English, German, French, Spanish, Italian, Portuguese and Dutch, as party.WordKey leaves them.
const monthNames = `january januar janner janvier enero gennaio janeiro januari
february februar fevrier febrero febbraio fevereiro februari
march marz maerz mrz mars marzo marco maart mrt
april avril abril aprile
may mai mayo maggio maio mei
june juni juin junio giugno junho
july juli juillet julio luglio julho
august aout agosto augustus
september septembre septiembre settembre setembro
october oktober octobre octubre ottobre outubro
november novembre noviembre novembro
december dezember decembre diciembre dicembre dezembro`

// monthOfWord returns the only month whose name begins with a word, or 0.
func monthOfWord(word string) (month int) {
	key, n := party.WordKey(word), 0
	for names := range strings.Lines(monthNames) {
		if n++; !strings.HasPrefix(names, key) && !strings.Contains(names, " "+key) {
			continue
		}
		if month != 0 {
			return 0
		}
		month = n
	}
	return month
}

// standardDate rewrites a date of an archive so that a party.DateReader can parse it. It returns "" for one that stands for "never".
func (r *customerReader) standardDate(c table.Column, text string) (string, error) {
	if _, ok := party.ParseDate(text); ok {
		return text, nil
	}
	if m := firstMatch(text, databaseTime, packedTime); m != nil {
		text = m[1]
	} else if strings.Contains(text, ":") {
		text = timeWithOffset.ReplaceAllString(text, "")
	}
	if m := serialDay.FindStringSubmatch(text); m != nil {
		days, _ := strconv.Atoi(m[1])
		return time.Date(1899, 12, 30+days, 0, 0, 0, 0, time.UTC).Format(time.DateOnly), nil
	}
	if m := dayThenMonth.FindStringSubmatch(text); m != nil {
		return r.isoDate(c, m[3], strconv.Itoa(monthOfWord(m[2])), m[1])
	}
	if m := monthThenDay.FindStringSubmatch(text); m != nil {
		return r.isoDate(c, m[3], strconv.Itoa(monthOfWord(m[1])), m[2])
	}
	return r.orderDate(c, text)
}

// firstMatch returns the submatches of the first pattern that matches.
func firstMatch(text string, patterns ...*regexp.Regexp) []string {
	for _, p := range patterns {
		if m := p.FindStringSubmatch(text); m != nil {
			return m
		}
	}
	return nil
}

// orderDate applies the column's order to a date of three numbers. Without one, it leaves the date to what the file's others show.
func (r *customerReader) orderDate(c table.Column, text string) (string, error) {
	order := r.Meanings.Dates[c.Header]
	var first, second, last, separator string
	if m := party.YearLast.FindStringSubmatch(text); m != nil {
		first, separator = m[1], m[2]
		second, last = m[3], m[4]
	} else if m := packedDate.FindStringSubmatch(text); m != nil && !placeholderYear.MatchString(text) && strings.Trim(text, "0") != "" {
		d, err := party.ParseUnambiguousDate(text)
		beginsWithYear := err == nil && d.Year >= 1900 && d.Year < 2200
		if beginsWithYear || (order == YearFirst && len(text) == 8) {
			return text, nil
		}
		first, second = m[1], m[2]
		last = m[3]
	} else {
		return text, nil
	}
	if separator == "." && order != YearFirst {
		order = ""
	}
	var err error
	switch {
	case strings.Trim(text, "0./-") == "":
		return "", nil
	case order == party.DayFirst:
		text, err = r.isoDate(c, last, second, first)
	case order == party.MonthFirst:
		text, err = r.isoDate(c, last, first, second)
	case order == YearFirst && len(last) == 2:
		text, err = r.isoDate(c, first, second, last)
	case separator == "" || (separator == "-" && len(last) == 2): // the year may come first
		r.Survey.Dates[c.Header] = Unknown
		return "", errors.New("can be read in several orders: give the column's in the mapping")
	default:
		r.noteOrder(c, first, second, separator)
		if isNever(c, last, second, first) || isNever(c, last, first, second) {
			return "", nil
		}
		return fmt.Sprintf("%s%s%s%[2]s%[4]d", first, separator, second, r.fullYear(c, last)), nil
	}
	if err != nil {
		err = fmt.Errorf("is no date in the order %s", order)
	}
	return text, err
}

// noteOrder records what a date shows of its column's order. The entry stays empty while none has shown it.
func (r *customerReader) noteOrder(c table.Column, first, second, separator string) {
	a, _ := strconv.Atoi(first)
	b, _ := strconv.Atoi(second)
	order := ""
	switch {
	case separator == ".":
		return
	case a > 12 && b <= 12:
		order = party.DayFirst
	case b > 12 && a <= 12:
		order = party.MonthFirst
	}
	was := r.Survey.Dates[c.Header]
	if was != "" && order != "" && was != order {
		was = Unknown
	}
	r.Survey.Dates[c.Header] = cmp.Or(was, order)
}

// settleOrders gives the columns whose own dates show no order that of the file's others, if those agree.
func (r *customerReader) settleOrders() {
	common := cmp.Or(r.own.Dates.Order, Unknown)
	for _, order := range r.Survey.Dates {
		if order != "" && order != common {
			common = Unknown
		}
	}
	for header, order := range r.Survey.Dates {
		r.Survey.Dates[header] = cmp.Or(order, common)
		if order == "" && common != Unknown {
			r.Survey.Inferred = append(r.Survey.Inferred, header)
		}
	}
}

func (r *customerReader) isoDate(c table.Column, year, month, day string) (string, error) {
	if isNever(c, year, month, day) {
		return "", nil
	}
	m, _ := strconv.Atoi(month)
	d, _ := strconv.Atoi(day)
	y := r.fullYear(c, year)
	if _, ok := party.NewDate(max(y, 1000), m, d); !ok || d == 0 {
		return "", errors.New("is no day of the calendar")
	}
	return fmt.Sprintf("%04d-%02d-%02d", y, m, d), nil
}

// isNever reports whether a date is what remains of 9999-12-31 with a year of two digits.
func isNever(c table.Column, year, month, day string) bool {
	return mayBeAhead(c) && year == "99" && month == "12" && day == "31"
}

func mayBeAhead(c table.Column) bool { return c.Field == "document_expiry" || c.Field == "closed" }

// fullYear completes a year of two digits to the latest that the column can have.
func (r *customerReader) fullYear(c table.Column, text string) int {
	year, _ := strconv.Atoi(text)
	if len(text) > 2 {
		return year
	}
	latest := r.now.Add(party.MaxUTCOffset).Year()
	if mayBeAhead(c) {
		latest += yearsAhead
	}
	return latest - (latest-year)%100
}

// standardBirths rewrites the current row's dates of birth in a column for the reader of entries.
func (r *customerReader) standardBirths(i int) {
	all := party.SplitField(r.cells[i])
	for k, text := range all {
		if party.IsPlaceholder(text, "birth_date") || placeholderYear.MatchString(text) {
			continue
		}
		var err error
		if all[k], err = r.standardDate(r.columns[i], text); err != nil {
			r.own.Report("the birth_date %.40q %v", text, err)
		}
	}
	r.cells[i] = strings.Join(all, ";")
}

// readDay returns the day in a column of the current row, or the zero time. i may be -1.
func (r *customerReader) readDay(i int) time.Time {
	if i < 0 {
		return time.Time{}
	}
	c, cell := r.columns[i], table.Clean(r.cells[i])
	isTicked := c.Field == "closed" && strings.EqualFold(cell, "x")
	if cell == "" || (party.IsPlaceholder(cell, c.Field) && !isTicked) {
		return time.Time{}
	}
	text, err := r.standardDate(c, cell)
	if err == nil && (text == "" || placeholderYear.MatchString(text)) {
		return time.Time{}
	}
	d, ok := party.ParseDate(text)
	if !ok && err == nil {
		d, err = r.own.Dates.Parse(text, r.own.Line)
	}
	switch {
	case err != nil && !errors.Is(err, party.ErrNotDate):
		r.reportIn(c.Field, "the %s %.40q %v", c.Field, cell, err)
	case d.Day == 0:
		r.reportIn(c.Field, "the %s %.40q is not a day like 2021-08-25 or 25.08.2021", c.Field, cell)
	default:
		return time.Date(d.Year, time.Month(d.Month), d.Day, 0, 0, 0, 0, time.UTC)
	}
	return time.Time{}
}
