package jobs

import (
	"testing"
	"time"
)

// An idle hour is not counted towards the next verification's cost.
func TestCost(t *testing.T) {
	var c cpuMeter
	c.begin(10 * time.Second)
	c.add(11 * time.Second) // two side by side: together they took three seconds
	c.add(13 * time.Second)
	c.begin(50 * time.Second)
	c.add(51 * time.Second)
	if c.jobs != 3 || c.cpu != 4*time.Second {
		t.Errorf("%d verifications took %v", c.jobs, c.cpu)
	}
}

func TestPeakOfTheDay(t *testing.T) {
	var d minuteCounts
	morning := time.Date(2026, 12, 23, 9, 30, 0, 0, time.UTC)
	for i := range 5 {
		d.add(morning.Add(time.Duration(i) * time.Second))
	}
	d.add(morning.Add(time.Hour))
	for after, want := range map[time.Duration]int{time.Hour: 5, 23*time.Hour + 59*time.Minute: 5} {
		if got := d.peak(morning.Add(after)); got != want {
			t.Errorf("%v later the peak is %d, want %d", after, got, want)
		}
	}
	if got := d.peak(morning.Add(24 * time.Hour)); got != 1 {
		t.Errorf("yesterday's peak still counts: %d", got)
	}
	d.add(morning) // the clock was set back
	if got := d.peak(morning.Add(72 * time.Hour)); got != 0 {
		t.Errorf("after days without work: %d", got)
	}
}
