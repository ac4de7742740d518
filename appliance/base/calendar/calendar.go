// Package calendar converts between the days that people name and the instants that the state keeps. A day means the whole day in
// the tenant's time zone.
//
// A date is a time.Time at midnight in UTC, so that no zone affects its arithmetic. The zero time is no date, and stays zero.
package calendar

import (
	"cmp"
	"time"
	_ "time/tzdata" // an air-gapped host may have no zone database

	"gatehouse/appliance/base/problem"
)

// The years that the state can keep, as nanoseconds since 1970.
const (
	firstYear = 1970
	lastYear  = 2261
)

// ParseDate parses the value of a field as YYYY-MM-DD. An empty one is no date.
func ParseDate(field, value string) (time.Time, error) {
	if value == "" {
		return time.Time{}, nil
	}
	date, err := time.Parse(time.DateOnly, value)
	if err != nil || date.Year() < firstYear || date.Year() > lastYear {
		return time.Time{}, problem.New(problem.BadValue, "%s must be a day such as 2026-03-02", field).WithField(field)
	}
	return date, nil
}

// Zone is a time zone. Its zero value is UTC.
type Zone struct{ location *time.Location }

// LoadZone returns the zone with an IANA name, or UTC for an empty one, and whether there is such a zone.
func LoadZone(name string) (Zone, bool) {
	location, err := time.LoadLocation(name)
	if err != nil || name == "Local" { // nodes may differ in their local zone
		return Zone{}, false
	}
	return Zone{location}, true
}

// Location returns the zone for package time.
func (z Zone) Location() *time.Location { return cmp.Or(z.location, time.UTC) }

// String returns the zone's IANA name.
func (z Zone) String() string { return z.Location().String() }

// Date returns the date on which an instant falls.
func (z Zone) Date(t time.Time) time.Time {
	if t.IsZero() {
		return t
	}
	year, month, day := t.In(z.Location()).Date()
	return time.Date(year, month, day, 0, 0, 0, 0, time.UTC)
}

// StoredDate is Date for a stored time that may itself be a date, as those of an imported file are.
func (z Zone) StoredDate(t time.Time) time.Time {
	if date := (Zone{}).Date(t); date.Equal(t) {
		return date
	}
	return z.Date(t)
}

// Start returns the first instant of a date.
func (z Zone) Start(date time.Time) time.Time {
	if date.IsZero() {
		return date
	}
	t := time.Date(date.Year(), date.Month(), date.Day(), 0, 0, 0, 0, z.Location())
	if z.Date(t).Before(date) { // summer time began at midnight, so the day has none
		_, t = t.ZoneBounds()
	}
	if earlier := t.Add(-time.Hour); z.Date(earlier).Equal(date) { // it ended an hour after midnight, so the day has two
		return earlier
	}
	return t
}

// End returns the first instant after a date.
func (z Zone) End(date time.Time) time.Time {
	if date.IsZero() {
		return date
	}
	return z.Start(date.AddDate(0, 0, 1))
}

// Latest returns the last second of a date, or now if that is today. What was over by then is sure to be over.
func (z Zone) Latest(date, now time.Time) time.Time {
	switch {
	case date.IsZero():
		return date
	case z.Date(now).Equal(date):
		return now
	}
	return z.End(date).Add(-time.Second)
}
