package anomaly_test

import (
	"math"
	"math/rand/v2"
	"time"

	"gatehouse/appliance/kyc/verification/statistics"
	"gatehouse/appliance/ops/anomaly"
	"gatehouse/cluster/watch"
	"gatehouse/store/command"
)

const (
	day  = 24 * time.Hour
	week = 7 * day
	step = anomaly.CheckEvery
	bank = "ten_bank"
)

// monday is when the simulated traffic begins: four weeks before Europe changes to summer time.
func monday() time.Time { return time.Date(2027, 3, 1, 0, 0, 0, 0, time.UTC) }

// mix describes simulated traffic: a factor on the volume, and the shares of its events.
type mix struct{ volume, errors, attacks, suspected, rejected float64 }

func normal() mix {
	return mix{volume: 1, errors: 0.002, attacks: 0.01, suspected: 0.04, rejected: 0.06}
}

// branches returns the relative volume of a bank that opens at nine, closes for lunch and on Sundays, is busiest on
// Monday morning, and has a trickle at night.
func branches(t time.Time) float64 {
	switch h := t.Hour(); {
	case t.Weekday() == time.Sunday || h < 9 || h >= 17 || h >= 13 && t.Weekday() == time.Saturday:
		return 0.005
	case h == 12 && t.Minute() >= 30:
		return 0.1
	case t.Weekday() == time.Monday && h < 12:
		return 2
	}
	return 1
}

// online returns the relative volume of an app, which peaks in the afternoon.
func online(t time.Time) float64 {
	return 0.55 - 0.45*math.Cos(2*math.Pi*(float64(t.Hour()*60+t.Minute())/1440-0.125))
}

// counts holds running totals, so that a window is one subtraction.
type counts struct{ all, errors, attacks, suspected, rejected uint64 }

// traffic simulates one tenant beside a Monitor. Arrivals are Poisson, with a log-normal factor for each day (10 %)
// and each five minutes (15 %).
type traffic struct {
	*anomaly.Monitor
	r       *rand.Rand
	perHour float64
	shape   func(time.Time) float64
	mix     mix
	workers int
	cost    time.Duration // of a verification

	now          time.Time
	daily, burst float64
	minutes      []counts // before each minute
	total        counts
	told         []watch.Alarm
}

func newTraffic(seed uint64, perHour float64, shape func(time.Time) float64) *traffic {
	s := &traffic{r: rand.New(rand.NewPCG(seed, 37)), perHour: perHour, shape: shape, mix: normal(), workers: 9, cost: time.Second, now: monday()}
	s.Monitor = anomaly.New(anomaly.Config{Counters: s, Now: func() time.Time { return s.now }, Workers: func() int { return s.workers },
		Tenants: func() ([]*command.Tenant, error) { return []*command.Tenant{{Id: bank}}, nil },
		OnAlarm: func(a watch.Alarm) { s.told = append(s.told, a) }})
	return s
}

func (s *traffic) Window(_ string, from, to time.Time) (statistics.Totals, error) {
	before := func(t time.Time) counts {
		if i := int(t.Sub(monday()) / time.Minute); t.Before(s.now) {
			return s.minutes[max(0, i)]
		}
		return s.total
	}
	a, b := before(from), before(to)
	failed := b.errors - a.errors
	return statistics.Totals{Verifications: b.all - a.all - failed, Failed: failed, Errors: failed, Attacks: b.attacks - a.attacks,
		Suspected: b.suspected - a.suspected, Rejected: b.rejected - a.rejected, ComputeTime: time.Duration(b.all-a.all) * s.cost}, nil
}

// pass lets time pass without a check.
func (s *traffic) pass(d time.Duration) {
	for end := s.now.Add(d); s.now.Before(end); s.now = s.now.Add(step) {
		since := s.now.Sub(monday())
		if since%day == 0 {
			s.daily = math.Exp(0.1 * s.r.NormFloat64())
		}
		if since%(5*time.Minute) == 0 {
			s.burst = math.Exp(0.15 * s.r.NormFloat64())
		}
		if since%time.Minute == 0 {
			s.minutes = append(s.minutes, s.total)
		}
		mean := s.perHour * step.Hours() * s.shape(s.now) * s.daily * s.burst * s.mix.volume
		for at := s.r.ExpFloat64(); at < mean; at += s.r.ExpFloat64() {
			s.arrive()
		}
	}
}

func (s *traffic) arrive() {
	s.total.all++
	if s.r.Float64() < s.mix.errors {
		s.total.errors++
		return
	}
	x := s.r.Float64()
	if x < s.mix.attacks {
		s.total.attacks++
	}
	if x < max(s.mix.attacks, s.mix.suspected) {
		s.total.suspected++
	}
	if x < s.mix.rejected {
		s.total.rejected++
	}
}

// watch lets time pass with checks until an alarm of a kind is raised or ends. It returns how long that took, and
// false if it did not happen within d.
func (s *traffic) watch(d time.Duration, kind watch.Kind) (time.Duration, bool) {
	for took := step; took <= d; took += step {
		n := len(s.told)
		s.pass(step)
		if err := s.Check(); err != nil {
			panic(err)
		}
		for _, a := range s.told[n:] {
			if a.Kind == kind {
				return took, true
			}
		}
	}
	return d, false
}

func (s *traffic) raised() (all []watch.Alarm) {
	for _, a := range s.told {
		if !a.Ended {
			all = append(all, a)
		}
	}
	return all
}
