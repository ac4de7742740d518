package anomaly

import (
	"fmt"
	"time"

	"gatehouse/appliance/kyc/verification/statistics"
)

// These index the windows: a short one finds a drastic change soon, and a long one a small change.
const (
	minuteWindow = iota
	loadWindow
	quarterWindow
	hourWindow
	windowCount
)

// window holds the figures of the last whole minutes and of the one that has begun.
type window struct {
	statistics.Totals
	length time.Duration
}

func windowLengths() [windowCount]time.Duration {
	return [...]time.Duration{time.Minute, 5 * time.Minute, quarter, time.Hour}
}

func readWindows(c Counters, tenant string, now time.Time) ([]window, error) {
	all := make([]window, windowCount)
	for i, length := range windowLengths() {
		from := now.Truncate(time.Minute).Add(-length)
		t, err := c.Window(tenant, from, now)
		if err != nil {
			return nil, fmt.Errorf("reading the statistics of %s: %w", tenant, err)
		}
		all[i] = window{t, now.Sub(from)}
	}
	return all, nil
}

// String names the window in an alarm's detail.
func (w window) String() string {
	if minutes := int(w.length.Round(time.Minute).Minutes()); minutes > 1 {
		return fmt.Sprintf("in %d minutes", minutes)
	}
	return "in a minute"
}
