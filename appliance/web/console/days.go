package console

import (
	"cmp"
	"time"

	"gatehouse/appliance/base/calendar"
	"gatehouse/ui"
)

// timeZone returns the time zone in which the tenant's days begin. A page whose settings cannot be read is still shown, by UTC.
func (v *requestContext) timeZone() calendar.Zone {
	timeZone, _ := v.Policies.TimeZone(v.who.Tenant)
	return timeZone
}

// dayText returns the day of a stored time.
func (v *requestContext) dayText(ns int64) string {
	return v.timeZone().StoredDate(timeFromNs(ns)).Format(ui.DayLayout)
}

// lastDay returns the day that ends at an instant, or "" if none does.
func (v *requestContext) lastDay(end time.Time) string {
	timeZone := v.timeZone()
	day := timeZone.Date(end.Add(-time.Second))
	if end.IsZero() || !timeZone.End(day).Equal(end) {
		return ""
	}
	return day.Format(ui.DayLayout)
}

// parseDay parses a date field, and returns the instant that at picks of that day, or the zero time if the field is empty.
func (v *requestContext) parseDay(name, value string, at func(calendar.Zone, time.Time) time.Time) (time.Time, error) {
	date, err := calendar.ParseDate(name, value)
	if err != nil || date.IsZero() {
		return date, err
	}
	timeZone, err := v.Policies.TimeZone(v.who.Tenant)
	return at(timeZone, date), err
}

// parseDays parses the fields "after" and "before" of a range of days. The range includes the whole last day.
func (v *requestContext) parseDays(first, last string) (after, before time.Time, _ error) {
	after, err1 := v.parseDay("after", first, calendar.Zone.Start)
	before, err2 := v.parseDay("before", last, calendar.Zone.End)
	return after, before, cmp.Or(err1, err2)
}
