package anomaly

import (
	"fmt"
	"math"
	"slices"
	"time"

	"gatehouse/appliance/kyc/verification/statistics"
)

const (
	// quarter is the resolution of the older counters.
	quarter = 15 * time.Minute
	day     = 24 * time.Hour
	week    = 7 * day

	// A volume is usual if it occurred on the same weekday in the last weeks. One week alone could hold a holiday.
	minWeeks, maxWeeks = 2, 4
	// minExtra is the number of additional verifications below which a quiet hour is not called a spike.
	minExtra = 30
)

// spikeFactors and dropFactors return how far each window may be from the usual volume: 30 % for an hour, and more
// for shorter ones, because customers come in bursts.
func spikeFactors() [windowCount]float64 { return [...]float64{3, 2, 1.6, 1.3} }
func dropFactors() [windowCount]float64  { return [...]float64{0.25, 0.4, 0.55, 0.7} }

// baseline holds what is usual for a tenant during one quarter of an hour.
type baseline struct {
	at    time.Time
	known bool // the tenant has enough history for low and high
	// low and high are the verifications in the quietest and the busiest quarter around each window.
	low, high [windowCount]float64
	fraud     statistics.Rate
}

func volume(t statistics.Totals) float64 { return float64(t.Verifications + t.Failed) }

// summerTimeRegions returns a location for each region that changes its clocks on its own dates. Package statistics
// embeds their database.
func summerTimeRegions() (all []*time.Location) {
	for _, name := range []string{"Europe/Berlin", "America/New_York", "America/Santiago", "Australia/Sydney", "Pacific/Auckland",
		"Africa/Cairo", "Africa/Casablanca", "Asia/Jerusalem"} {
		if location, err := time.LoadLocation(name); err == nil {
			all = append(all, location)
		}
	}
	return all
}

// slackAt returns by how much "the same time" is widened in both directions. A tenant has no time zone, so it is
// an hour until the usual volume has caught up with any region's change to or from summer time.
func slackAt(now time.Time, locations []*time.Location) time.Duration {
	for _, location := range locations {
		_, offset := now.In(location).Zone()
		if _, before := now.Add(-minWeeks*week - day).In(location).Zone(); before != offset {
			return time.Hour
		}
	}
	return quarter
}

func readBaseline(c Counters, tenant string, at time.Time, slack time.Duration) (b *baseline, err error) {
	b = &baseline{at: at}
	read := func(from time.Time, length time.Duration) (t statistics.Totals) {
		if err == nil {
			t, err = c.Window(tenant, from, from.Add(length))
		}
		return t
	}
	b.fraud = fraudRate(read(at.Add(-week-day), week)) // without the last day, in which an attack may have begun
	weeks := maxWeeks
	for weeks >= minWeeks && volume(read(at.Add(-time.Duration(weeks+1)*week), week-time.Hour-slack)) == 0 {
		weeks-- // the tenant had not begun by then
	}
	if b.known = weeks >= minWeeks; !b.known {
		return b, err
	}
	for i := range b.low {
		b.low[i] = math.Inf(1)
	}
	counts := make([]float64, weeks)
	for t := at.Add(-time.Hour - slack); !t.After(at.Add(slack)); t = t.Add(quarter) {
		for i := range counts {
			counts[i] = volume(read(t.Add(-time.Duration(i+1)*week), quarter))
		}
		latest := max(counts[0], volume(read(t.Add(-day), quarter))) // growth is usual from its second day
		slices.Sort(counts)
		for i, length := range windowLengths() {
			if at.Sub(t) <= max(length, quarter)+slack {
				b.low[i], b.high[i] = min(b.low[i], counts[(weeks-1)/2]), max(b.high[i], counts[weeks/2], latest)
			}
		}
	}
	return b, err
}

// judgeSpike compares the volume with the highest that is usual around this time.
func (b *baseline) judgeSpike(recent []window) finding {
	return b.judge(recent, b.high, spikeFactors(), "at most", func(count, limit float64) (over, enough bool) { return count > limit, count >= limit+minExtra })
}

// judgeDrop compares the volume with the lowest that is usual around this time.
func (b *baseline) judgeDrop(recent []window) finding {
	return b.judge(recent, b.low, dropFactors(), "at least", func(count, limit float64) (over, enough bool) { return count < limit, true })
}

func (b *baseline) judge(recent []window, usual, factors [windowCount]float64, bound string, compare func(count, limit float64) (bool, bool)) finding {
	if !b.known {
		return finding{}
	}
	lasts := true // the last quarter of an hour is over the hour's limit, so that an hour that is past raises no alarm
	for i, w := range recent {
		count, expected := volume(w.Totals), usual[i]*float64(w.length)/float64(quarter)
		over, enough := compare(count, expected*factors[i])
		if certain := over && enough && lasts && countSurprise(count, expected*factors[i]) >= minSurprise; certain || over && i == hourWindow {
			return finding{true, certain, fmt.Sprintf("%.0f verifications %v; %s %.0f are usual at this time of the week", count, w, bound, expected)}
		}
		if i == quarterWindow {
			if unusual, _ := compare(count, expected); !unusual {
				break // it is normal again, whatever the hour held
			}
			lasts, _ = compare(count, expected*factors[hourWindow])
		}
	}
	return finding{}
}

// minSurprise is the log-likelihood ratio from which a count is not put down to chance. By the Chernoff bound,
// a rate that is exactly at its limit gets there in fewer than one of e^9 = 8,100 windows.
const minSurprise = 9

// countSurprise returns the log-likelihood ratio of a Poisson count against its expected value.
func countSurprise(count, expected float64) float64 {
	if count == 0 {
		return expected
	}
	return count*math.Log(count/expected) - count + expected
}

// shareSurprise returns the log-likelihood ratio of a binomial count against its expected share.
func shareSurprise(part, whole, share float64) float64 {
	return countSurprise(part, whole*share) + countSurprise(whole-part, whole*(1-share))
}
