package calendar_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/calendar"
)

// Havana and Santiago change their clocks at midnight, and Lord Howe by half an hour.
func TestEachInstantHasOneDay(t *testing.T) {
	for _, name := range []string{"", "America/New_York", "America/Havana", "America/Santiago", "Asia/Beirut", "Australia/Lord_Howe", "Pacific/Kiritimati"} {
		zone, isKnown := calendar.LoadZone(name)
		require.True(t, isKnown, "whether %q is known", name)
		for date := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC); date.Year() == 2026; date = date.AddDate(0, 0, 1) {
			require.Equal(t, date, zone.Date(zone.Start(date)), "the start in %s", zone)
			require.Equal(t, date.AddDate(0, 0, -1), zone.Date(zone.Start(date).Add(-1)), "before the start in %s", zone)
			require.Equal(t, date, zone.Date(zone.End(date).Add(-1)), "before the end in %s", zone)
		}
	}
}

func TestDaysInNewYork(t *testing.T) {
	zone, _ := calendar.LoadZone("America/New_York")
	date, err := calendar.ParseDate("until", "2027-03-31")
	require.NoError(t, err)
	evening := time.Date(2027, 4, 1, 1, 0, 0, 0, time.UTC)

	assert.Equal(t, "2027-04-01T04:00:00Z", zone.End(date).UTC().Format(time.RFC3339))
	assert.Equal(t, evening, zone.Latest(date, evening), "today is not over")
	assert.Equal(t, date, zone.StoredDate(zone.Latest(date, evening.AddDate(0, 0, 1))))
	assert.Equal(t, date, zone.StoredDate(date), "an imported date")
	assert.Zero(t, zone.End(time.Time{}))
}

func TestUnknownZonesAndDates(t *testing.T) {
	for _, name := range []string{"Local", "Europe/Atlantis", "../UTC"} {
		_, isKnown := calendar.LoadZone(name)
		assert.False(t, isKnown, "whether %q is known", name)
	}
	for _, value := range []string{"31.3.2027", "2027-02-30", "1969-12-31", "2262-01-01"} {
		_, err := calendar.ParseDate("until", value)
		assert.Error(t, err, value)
	}
}
