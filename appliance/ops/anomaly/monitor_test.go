package anomaly_test

import (
	"errors"
	"flag"
	"slices"
	"strings"
	"testing"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/verification/statistics"
	"gatehouse/appliance/ops/anomaly"
	"gatehouse/cluster/watch"
	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/testtier"
)

var (
	firstSeed = flag.Uint64("seed", 1, "first seed of the simulated traffic")
	runs      = flag.Uint64("runs", 1, "number of simulations of each kind")
	every     = flag.Duration("every", 5*time.Minute, "interval of the checks for false alarms")
)

// tuesday is a time with four weeks of history, and with steady traffic for the next hours.
const tuesday = 5*week + day + 14*time.Hour + 30*time.Minute

// The first five weeks of an installation hold quiet nights, Monday mornings, and a change to summer time.
func TestFalseAlarms(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	const weeks = 5
	for name, shape := range map[string]func(time.Time) float64{"branches": branches, "online": online} {
		for _, perHour := range []float64{6, 600, 6000} {
			var raised []watch.Alarm
			for seed := range *runs {
				s := newTraffic(*firstSeed+seed, perHour, func(t time.Time) float64 {
					if t.Sub(monday()) > 4*week-day {
						t = t.Add(time.Hour)
					}
					return shape(t)
				})
				for range weeks * week / *every {
					s.pass(*every - step)
					s.watch(step, "")
				}
				raised = append(raised, s.raised()...)
			}
			t.Logf("simulated, %s, %.0f an hour: %d false alarms in %d weeks %v", name, perHour, len(raised), weeks**runs, raised)
			if uint64(len(raised)) > *runs {
				t.Errorf("%s, %.0f an hour: more than one false alarm in five weeks", name, perHour)
			}
		}
	}
}

// Each anomaly raises its alarm once, keeps it while it lasts, and ends it afterwards.
func TestDetection(t *testing.T) {
	testtier.Sequential(t)
	for _, c := range []struct {
		name   string
		kind   watch.Kind
		change func(*mix)
		within time.Duration // at 6,000 an hour
	}{
		{"20 % errors", watch.ManyErrors, func(m *mix) { m.errors = 0.2 }, time.Minute},
		{"3 % errors", watch.ManyErrors, func(m *mix) { m.errors = 0.03 }, 20 * time.Minute},
		{"40 % attacks", watch.ManyAttacks, func(m *mix) { m.attacks = 0.4 }, time.Minute},
		{"50 % other fraud signals", watch.ManyAttacks, func(m *mix) { m.suspected = 0.5 }, 2 * time.Minute},
		{"80 % rejections", watch.ManyRejections, func(m *mix) { m.rejected = 0.8 }, time.Minute},
		{"25 % rejections", watch.ManyRejections, func(m *mix) { m.rejected = 0.25 }, 20 * time.Minute},
		{"tenfold volume", watch.VolumeHigh, func(m *mix) { m.volume = 10 }, 2 * time.Minute},
		{"threefold volume", watch.VolumeHigh, func(m *mix) { m.volume = 3 }, 20 * time.Minute},
		{"no volume", watch.VolumeLow, func(m *mix) { m.volume = 0 }, 3 * time.Minute},
	} {
		for _, perHour := range []float64{600, 6000} {
			var delays []time.Duration
			if perHour < 6000 && *runs == 1 {
				continue // it is only measured
			}
			for seed := range *runs {
				s := newTraffic(*firstSeed+seed, perHour, func(time.Time) float64 { return 1 })
				s.pass(2*week + day + time.Duration(s.r.IntN(360))*step)
				c.change(&s.mix)
				took, found := s.watch(2*time.Hour, c.kind)
				if delays = append(delays, took); perHour < 6000 {
					continue
				}
				if !found || took > c.within {
					t.Errorf("%s, seed %d: no alarm within %v, but after %v", c.name, seed, c.within, took)
				}
				if after, ended := s.watch(time.Hour, c.kind); ended {
					t.Errorf("%s, seed %d: the alarm ended after %v, while its cause lasted", c.name, seed, after)
				}
				s.mix = normal()
				if _, ended := s.watch(80*time.Minute, c.kind); !ended {
					t.Errorf("%s, seed %d: the alarm stays", c.name, seed)
				}
				if _, again := s.watch(time.Hour, c.kind); again {
					t.Errorf("%s, seed %d: the alarm came back", c.name, seed)
				}
			}
			slices.Sort(delays)
			t.Logf("simulated, %s, %.0f an hour: median %v, longest %v", c.name, perHour, delays[len(delays)/2], delays[len(delays)-1])
		}
	}
}

func TestShareAtItsLimitDoesNotFlap(t *testing.T) {
	s := newTraffic(*firstSeed, 600, func(time.Time) float64 { return 1 })
	s.mix.rejected = 0.2
	s.watch(day, "")
	if len(s.told) == 0 || len(s.raised()) > 2 {
		t.Errorf("a day just over the limit: %v", s.told)
	}
}

func TestHolidayIsNotUsual(t *testing.T) {
	s := newTraffic(*firstSeed, 600, branches)
	s.pass(4*week + day)
	s.mix.volume = 0
	s.pass(day)
	s.mix = normal()
	s.pass(6 * day)
	if s.watch(tuesday-5*week-day, ""); len(s.told) > 0 {
		t.Errorf("a week after a holiday: %v", s.told)
	}
	s.mix.volume = 0
	if _, found := s.watch(15*time.Minute, watch.VolumeLow); !found {
		t.Error("a holiday hides a drop a week later")
	}
}

func TestLoad(t *testing.T) {
	s := newTraffic(*firstSeed, 3600, func(time.Time) float64 { return 1 })
	s.cost = 3 * time.Second // a third of nine workers
	if _, raised := s.watch(time.Hour, watch.LoadHigh); raised {
		t.Fatalf("raised at a load of %.2f", s.Load())
	}
	s.workers = 3 // two nodes are sealed
	if _, raised := s.watch(time.Minute, watch.LoadHigh); !raised {
		t.Fatalf("not raised at a load of %.2f", s.Load())
	}
	monitor := kyctest.Caller(bank, "m", access.Monitor)
	if own, platform := s.Active(monitor, false), s.Active(monitor, true); len(own) > 0 || len(platform) != 1 {
		t.Errorf("a tenant sees %v, the platform %v", own, platform)
	}
	s.workers = 9
	if _, ended := s.watch(16*time.Minute, watch.LoadHigh); !ended {
		t.Error("the alarm stays")
	}
}

// fixed holds the same figures for every recent window, by tenant.
type fixed map[string]statistics.Totals

func (f fixed) Window(tenant string, from, _ time.Time) (statistics.Totals, error) {
	t, known := f[tenant]
	if !known {
		return t, errors.New("unreadable")
	}
	if monday().Sub(from) > 2*time.Hour {
		return statistics.Totals{}, nil
	}
	return t, nil
}

func TestWhoSeesWhat(t *testing.T) {
	bad := statistics.Totals{Verifications: 50, Attacks: 50, Rejected: 50}
	counters := fixed{"ten_a": bad, "ten_test": bad,
		"ten_small": {Verifications: 19, Attacks: 19, Rejected: 19, Failed: 4, Errors: 4, ComputeTime: time.Hour}}
	m := anomaly.New(anomaly.Config{Counters: counters, Now: monday, Workers: func() int { return 100 }, OnAlarm: func(watch.Alarm) {},
		Tenants: func() ([]*command.Tenant, error) {
			return []*command.Tenant{{Id: "ten_broken"}, {Id: "ten_a"}, {Id: "ten_test", Test: "specimens"}, {Id: "ten_small"}}, nil
		}})
	if err := m.Check(); err == nil || !strings.Contains(err.Error(), "ten_broken") {
		t.Errorf("got %v", err)
	}
	for _, c := range []struct {
		tenant   string
		role     access.Role
		platform bool
		want     int
	}{{"ten_a", access.Monitor, false, 2}, {"ten_a", access.Operator, false, 1}, {"ten_test", access.Monitor, false, 0},
		{"ten_small", access.PlatformAdmin, true, 0}} {
		if got := m.Active(kyctest.Caller(c.tenant, "x", c.role), c.platform); len(got) != c.want {
			t.Errorf("%+v sees %v", c, got)
		}
	}
}

func TestAlarmsFollowTheReports(t *testing.T) {
	c := kyctest.New(t)
	m := anomaly.New(anomaly.Config{Counters: statistics.New(c.Store), Now: c.Now, Workers: func() int { return 1 }, OnAlarm: func(watch.Alarm) {},
		Tenants: func() ([]*command.Tenant, error) { return []*command.Tenant{{Id: kyctest.Bank}}, nil }})
	after := func(d time.Duration) []anomaly.Alarm {
		t.Helper()
		c.Advance(d)
		if err := m.Check(); err != nil {
			t.Fatal(err)
		}
		return m.Active(kyctest.Caller(kyctest.Bank, "m", access.Monitor), false)
	}
	for range 20 {
		c.NewDecidedSession(state.Rejected, nil)
	}
	if got := after(step); len(got) != 1 || got[0].Kind != watch.ManyRejections || !strings.HasPrefix(got[0].Detail, "20 of 20 verifications") {
		t.Errorf("got %v", got)
	}
	if got := after(2 * time.Hour); len(got) > 0 {
		t.Errorf("two hours later: %v", got)
	}
}
