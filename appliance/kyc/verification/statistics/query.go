package statistics

import (
	"cmp"
	"slices"
	"time"

	"gatehouse/appliance/base/calendar"
	"gatehouse/appliance/base/problem"
)

// Bucket is the length of the intervals of a series.
type Bucket string

// The buckets. Weeks begin on Monday.
const (
	Hour  Bucket = "hour"
	Day   Bucket = "day"
	Week  Bucket = "week"
	Month Bucket = "month"
)

const (
	// defaultDays is the length of the range if the caller gives no start.
	defaultDays = 30
	// maxDays is the longest range: twenty years, twice the longest usual retention period.
	maxDays = 7305
	// maxHourlyDays is the longest range that is divided into hours: a year.
	maxHourlyDays = 366
)

// Query selects the figures of a Report. Its fields are as a caller types them, and all are optional.
type Query struct {
	// From and To are the first and the last day, as YYYY-MM-DD. The default is the 30 days up to today.
	From, To string
	// Zone is the IANA name of the time zone in which days begin. The default is the tenant's.
	Zone string
	// Branch selects one branch. The default is all.
	Branch string
	// Bucket defaults to hours for up to two days, days for up to 92, weeks for up to a year, and then months.
	Bucket Bucket
}

// span is a checked query. Its first day is a date, kept as midnight in UTC so that no zone affects arithmetic.
type span struct {
	Query
	zone  calendar.Zone
	first time.Time
	days  int
}

// resolve checks q and fills in its defaults.
func (q Query) resolve(now time.Time) (s span, err error) {
	q.Zone = cmp.Or(q.Zone, "UTC")
	var isKnown bool
	if s.zone, isKnown = calendar.LoadZone(q.Zone); !isKnown {
		return s, badValue("zone", "unknown time zone %.60q: use an IANA name, such as Europe/Berlin or UTC", q.Zone)
	}
	last, err := parseDay("to", cmp.Or(q.To, s.zone.Date(now).Format(time.DateOnly)))
	if err != nil {
		return s, err
	}
	s.first = last.AddDate(0, 0, 1-defaultDays)
	if q.From != "" {
		if s.first, err = parseDay("from", q.From); err != nil {
			return s, err
		}
	}
	q.From, q.To = s.first.Format(time.DateOnly), last.Format(time.DateOnly)
	s.days = int(last.Sub(s.first)/(24*time.Hour)) + 1
	q.Bucket = cmp.Or(q.Bucket, defaultBucket(s.days))
	switch {
	case s.days < 1:
		return s, badValue("from", "the range begins on %s, after its last day %s: give an earlier start or a later end", q.From, q.To)
	case s.days > maxDays:
		return s, badValue("from", "the range has %d days: choose at most %d", s.days, maxDays)
	case !slices.Contains([]Bucket{Hour, Day, Week, Month}, q.Bucket):
		return s, badValue("bucket", "unknown bucket %.20q: use hour, day, week or month", q.Bucket)
	case q.Bucket == Hour && s.days > maxHourlyDays:
		return s, badValue("bucket", "hours are available for up to %d days: shorten the range, or use days", maxHourlyDays)
	}
	s.Query = q
	return s, nil
}

func parseDay(field, text string) (time.Time, error) {
	day, err := time.Parse(time.DateOnly, text)
	if err != nil || day.Year() < 2000 || day.Year() > 2199 {
		return day, badValue(field, "%.30q is not a date from 2000 to 2199: write it as YYYY-MM-DD", text)
	}
	return day, nil
}

func badValue(field, format string, args ...any) error {
	return problem.New(problem.BadValue, format, args...).WithField(field)
}

func defaultBucket(days int) Bucket {
	switch {
	case days <= 2:
		return Hour
	case days <= 92:
		return Day
	case days <= 366:
		return Week
	}
	return Month
}

// dayStart returns the first instant of the n-th day of the range. n may lie outside the range.
func (s span) dayStart(n int) time.Time { return s.zone.Start(s.first.AddDate(0, 0, n)) }

// boundaries returns the start of each bucket, and then the end of the range. The first and the last week or
// month are cut off at the range.
func (s span) boundaries() (all []time.Time) {
	for n := range s.days {
		switch date := s.first.AddDate(0, 0, n); {
		case s.Bucket == Hour:
			for t, end := s.dayStart(n), s.dayStart(n+1); t.Before(end); t = t.Add(time.Hour) {
				all = append(all, t)
			}
		case n == 0, s.Bucket == Day, s.Bucket == Week && date.Weekday() == time.Monday, s.Bucket == Month && date.Day() == 1:
			all = append(all, s.dayStart(n))
		}
	}
	return append(all, s.dayStart(s.days))
}
