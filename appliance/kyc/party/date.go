package party

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// Date is a possibly partial date of birth.
type Date struct {
	Year, Month, Day int  // month and day 0: not known
	Until            int  // the last year of a range that begins with Year; 0: one year
	About            bool // "circa"
}

// String formats the date for display.
func (d Date) String() string {
	text := strconv.Itoa(d.Year)
	if d.Month > 0 {
		text += fmt.Sprintf("-%02d", d.Month)
	}
	if d.Day > 0 {
		text += fmt.Sprintf("-%02d", d.Day)
	}
	if d.Until > 0 {
		text += " to " + strconv.Itoa(d.Until)
	}
	if d.About {
		text = "about " + text
	}
	return text
}

// NewDate builds a Date, with 0 for unknown parts. It returns false if the date does not exist.
func NewDate(year, month, day int) (Date, bool) {
	d := Date{Year: year, Month: month, Day: day}
	if year < 1000 || year > 9999 || month < 0 || month > 12 || day < 0 || (month == 0 && day > 0) {
		return Date{}, false
	}
	if day > 0 && time.Date(year, time.Month(month), day, 0, 0, 0, 0, time.UTC).Day() != day {
		return Date{}, false
	}
	return d, true
}

// ParseDate parses YYYY, YYYY-MM and YYYY-MM-DD.
func ParseDate(text string) (Date, bool) {
	parts := strings.Split(text, "-")
	if len(parts) > 3 {
		return Date{}, false
	}
	var n [3]int
	for i, p := range parts {
		v, err := strconv.Atoi(p)
		if err != nil || (len(p) != 2 && i > 0) || (len(p) != 4 && i == 0) || (i > 0 && v == 0) {
			return Date{}, false
		}
		n[i] = v
	}
	return NewDate(n[0], n[1], n[2])
}

// These are the orders of day and month in a date that ends with the year.
const (
	DayFirst   = "day-month-year"
	MonthFirst = "month-day-year"
)

var (
	timeOfDay = regexp.MustCompile(`[ T]\d{1,2}:\d\d(:\d\d(\.\d+)?)?( [AP]M)?$`)
	// YearLast matches a date of three numbers, with its first separator as the second group.
	YearLast = regexp.MustCompile(`^(\d{1,2})([./-]) ?(\d{1,2})[./-] ?(\d{4}|\d\d)\.?$`)
	// ErrNotDate completes a sentence about a cell.
	ErrNotDate = errors.New("is not a date like 1974-08-12, 25.08.1974, 1974-08 or 1974; put semicolons between several")
)

// DateReader parses the dates of one file as spreadsheets write them. Dots mean that the day comes first. With
// slashes or dashes, a number above 12 anywhere in the file decides.
type DateReader struct {
	Order     string // empty until a date shows it
	Guessed   string // the first date that was read day first while the order was unknown
	guessedAt int
}

// Parse returns the date in a line, and notes the order that it shows.
func (r *DateReader) Parse(text string, line int) (Date, error) {
	text = timeOfDay.ReplaceAllString(text, "")
	m := YearLast.FindStringSubmatch(text)
	if m == nil {
		return ParseUnambiguousDate(text)
	}
	if len(m[4]) == 2 {
		return Date{}, errors.New("has no century: write the year with four digits")
	}
	day, _ := strconv.Atoi(m[1])
	month, _ := strconv.Atoi(m[3])
	year, _ := strconv.Atoi(m[4])
	order := r.Order
	switch {
	case day == month:
	case day > 12 || m[2] == ".":
		order = DayFirst
	case month > 12:
		order = MonthFirst
	case order == "" && r.Guessed == "":
		r.Guessed, r.guessedAt = text, line
	}
	if order == MonthFirst {
		day, month = month, day
	}
	d, ok := NewDate(year, month, day)
	if !ok || day == 0 {
		return Date{}, ErrNotDate
	}
	if r.Order != "" && r.Order != order {
		return Date{}, fmt.Errorf("is in the order %s, but an earlier date is in the order %s: write dates like 1974-08-12", order, r.Order)
	}
	r.Order = order
	return d, nil
}

// ParseUnambiguousDate parses a date that begins with the year, names the month or has no day.
func ParseUnambiguousDate(text string) (Date, error) {
	for _, layout := range []string{"2006-1-2", "2006/1/2", "2006.1.2", "20060102", "2 Jan 2006", "2 January 2006", "2-Jan-2006", "Jan 2, 2006",
		"January 2, 2006"} {
		if t, err := time.Parse(layout, text); err == nil && t.Year() >= 1000 {
			return Date{Year: t.Year(), Month: int(t.Month()), Day: t.Day()}, nil
		}
	}
	for _, layout := range []string{"1.2006", "1/2006", "Jan 2006", "January 2006"} {
		if t, err := time.Parse(layout, text); err == nil && t.Year() >= 1000 {
			return Date{Year: t.Year(), Month: int(t.Month())}, nil
		}
	}
	return Date{}, ErrNotDate
}
