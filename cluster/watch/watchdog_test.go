package watch_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"gatehouse/cluster/watch"
)

// node is a fake node for the watchdog.
type node struct {
	mu        sync.Mutex
	leads     bool
	voters    int
	others    int // voters that respond
	slow      int // those of them with a slow disk
	successor string
	full      bool
	latency   time.Duration
	skew      string
	listing   error
	due       uint64
	began     time.Time // start of the pending write
	pause     time.Duration
	hangs     func() // runs on each read of the state

	probe    func(context.Context) error
	causes   []string // of resignations
	transfer func(ctx context.Context, to string) error
	handed   []time.Duration // times of leadership transfers, since the start
	to       []string
	fatal    []error
	died     time.Duration
	told     []watch.Alarm
	start    time.Time
}

func (n *node) config() watch.Config {
	return watch.Config{
		Stalled: func() time.Duration {
			n.mu.Lock()
			pause := n.pause
			n.pause = 0
			n.mu.Unlock()
			time.Sleep(pause) // as if the process had been stopped here
			n.mu.Lock()
			defer n.mu.Unlock()
			if n.began.IsZero() {
				return 0
			}
			return time.Since(n.began)
		},
		Latency:   func() time.Duration { return get(n, &n.latency) },
		Leading:   func() bool { return get(n, &n.leads) },
		Voters:    func() int { return get(n, &n.voters) },
		Peers:     func() int { return get(n, &n.others) },
		FastPeers: func() int { return get(n, &n.others) - get(n, &n.slow) },
		Successor: func() string { return get(n, &n.successor) },
		Transfer: func(ctx context.Context, to string) error {
			n.mu.Lock()
			n.handed, n.to = append(n.handed, time.Since(n.start)), append(n.to, to)
			n.mu.Unlock()
			if n.transfer != nil {
				return n.transfer(ctx, to)
			}
			n.set(func() { n.leads = false })
			return nil
		},
		Probe: func(ctx context.Context) error {
			if probe := get(n, &n.probe); probe != nil {
				return probe(ctx)
			}
			return nil
		},
		Resign: func(cause string) {
			n.set(func() {
				n.leads, n.handed, n.causes = false, append(n.handed, time.Since(n.start)), append(n.causes, cause)
			})
		},
		Full: func() bool { return get(n, &n.full) },
		Skew: func() string {
			if hangs := get(n, &n.hangs); hangs != nil {
				hangs()
			}
			return get(n, &n.skew)
		},
		Snapshots: func() error { return get(n, &n.listing) },
		Due:       func() (uint64, time.Time) { return get(n, &n.due), n.start },
		Fatal:     func(err error) { n.set(func() { n.fatal, n.died = append(n.fatal, err), time.Since(n.start) }) },
		OnAlarm:   func(a watch.Alarm) { n.set(func() { n.told = append(n.told, a) }) },
	}
}

func get[T any](n *node, v *T) T {
	n.mu.Lock()
	defer n.mu.Unlock()
	return *v
}

func (n *node) set(do func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	do()
}

func (n *node) stalls() { n.set(func() { n.began = time.Now() }) }

// hears returns the reported alarms, with a minus for those that ended.
func (n *node) hears() string {
	var all []string
	for _, a := range get(n, &n.told) {
		if a.Ended {
			all = append(all, "-"+string(a.Kind))
		} else {
			all = append(all, string(a.Kind))
		}
	}
	return strings.Join(all, " ")
}

// watched runs a test with a watchdog on a fake clock.
func watched(t *testing.T, n *node, do func(d *watch.Watchdog)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		ctx, stop := context.WithCancel(t.Context())
		n.start = time.Now()
		d := watch.New(n.config())
		go d.Run(ctx)
		do(d)
		stop()
		synctest.Wait()
	})
}

func oneOfThree(leads bool) *node {
	return &node{leads: leads, voters: 3, others: 2, successor: "nod_b"}
}

func sleep(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

// between checks that a duration is within a range.
func between(t *testing.T, what string, got, least, most time.Duration) {
	t.Helper()
	if got < least || got > most {
		t.Errorf("%s after %v, want %v to %v", what, got, least, most)
	}
}

func TestALeaderWhoseDiskStallsHandsOver(t *testing.T) {
	n := oneOfThree(true)
	watched(t, n, func(d *watch.Watchdog) {
		n.stalls()
		sleep(10 * time.Second)
		if len(n.causes) != 1 || len(n.fatal) != 0 {
			t.Fatalf("resigned at %v because %v, fatal %v", n.handed, n.causes, n.fatal)
		}
		between(t, "handed over", n.handed[0], 4*time.Second, 4250*time.Millisecond)
		if got := d.Alarms(); len(got) != 1 || got[0].Kind != watch.Stalled || !strings.HasPrefix(got[0].Detail, "a write takes 10") { // the latest measurement
			t.Errorf("alarms %v", got)
		}
		n.set(func() { n.began = time.Time{} })
		sleep(time.Second)
		if got := d.Alarms(); len(got) != 0 || n.hears() != "disk_stalled -disk_stalled" {
			t.Errorf("alarms %v, told %q", got, n.hears())
		}
	})
}

func TestALeaderThatCannotCommitResigns(t *testing.T) {
	fails := func(context.Context) error { return errors.New("refused") }
	hangs := func(ctx context.Context) error { <-ctx.Done(); return ctx.Err() }
	isSlow := func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
		defer cancel()
		<-ctx.Done()
		return nil
	}
	for name, c := range map[string]struct {
		probe        func(context.Context) error
		others, slow int
		want         []time.Duration
	}{
		"the probe fails":            {fails, 2, 0, []time.Duration{5 * time.Second}},
		"the probe hangs":            {hangs, 2, 0, []time.Duration{5 * time.Second}},
		"all peers reject it":        {fails, 0, 0, []time.Duration{5 * time.Second}},
		"all disks are slow":         {hangs, 2, 2, []time.Duration{41 * time.Second}},
		"the others are no majority": {hangs, 1, 0, []time.Duration{41 * time.Second}},
		"it is only overloaded":      {isSlow, 2, 0, nil},
	} {
		t.Run(name, func(t *testing.T) {
			n := oneOfThree(true)
			n.probe, n.others, n.slow = c.probe, c.others, c.slow
			watched(t, n, func(*watch.Watchdog) {
				sleep(5 * time.Minute)
				assert.Equal(t, c.want, n.handed, "when it resigned")
				assert.Empty(t, n.fatal, "exits")
			})
		})
	}
}

func TestWhoHoldsUpNoWriteEndsLate(t *testing.T) {
	leader := oneOfThree(true)
	leader.slow = 2
	for name, n := range map[string]*node{"follower": oneOfThree(false), "leader whose followers are slow": leader} {
		t.Run(name, func(t *testing.T) {
			watched(t, n, func(d *watch.Watchdog) {
				n.stalls()
				sleep(39 * time.Second)
				if len(n.fatal) != 0 || len(n.handed) != 0 || n.hears() != "disk_stalled" {
					t.Errorf("fatal %v, handed over at %v, told %q", n.fatal, n.handed, n.hears())
				}
				sleep(5 * time.Second)
				if len(n.fatal) != 1 || !errors.Is(n.fatal[0], watch.ErrStalled) {
					t.Fatalf("fatal %v", n.fatal)
				}
				between(t, "ended", n.died, 40*time.Second, 41250*time.Millisecond)
			})
		})
	}
}

// A stalled leader steps down as soon as a follower's disk is fast again.
func TestOthersComeBackToALeaderThatHangs(t *testing.T) {
	n := oneOfThree(true)
	n.slow = 2
	watched(t, n, func(*watch.Watchdog) {
		n.stalls()
		sleep(10 * time.Second)
		n.set(func() { n.others, n.slow = 2, 1 })
		sleep(time.Second)
		if len(n.handed) != 1 {
			t.Fatal("it did not hand over")
		}
		between(t, "handed over", n.handed[0], 10*time.Second, 10250*time.Millisecond)
	})
}

func TestTheOnlyVoterStays(t *testing.T) {
	n := &node{leads: true, voters: 1, full: true, skew: "1h0m0s behind"}
	watched(t, n, func(*watch.Watchdog) {
		n.stalls()
		sleep(time.Hour)
		if len(n.fatal) != 0 || len(n.handed) != 0 || n.hears() != "disk_full clock_skewed disk_stalled" {
			t.Errorf("fatal %v, handed over at %v, told %q", n.fatal, n.handed, n.hears())
		}
	})
}

// A disk that is slow, and a process that was stopped, are no stall.
func TestNoStall(t *testing.T) {
	t.Run("slow writes", func(t *testing.T) {
		n := oneOfThree(true)
		watched(t, n, func(*watch.Watchdog) {
			for range 30 {
				n.stalls()
				sleep(3 * time.Second)
			}
			if len(n.fatal) != 0 || len(n.handed) != 0 || n.hears() != "" {
				t.Errorf("fatal %v, handed over at %v, told %q", n.fatal, n.handed, n.hears())
			}
		})
	})
	t.Run("a process that was stopped", func(t *testing.T) {
		n := oneOfThree(true)
		watched(t, n, func(*watch.Watchdog) {
			n.stalls()
			n.set(func() { n.pause = time.Minute })
			sleep(62 * time.Second) // it goes on, and so does the write, for two seconds
			n.set(func() { n.began = time.Time{} })
			sleep(time.Minute)
			if len(n.fatal) != 0 || len(n.handed) != 0 || n.hears() != "" {
				t.Errorf("fatal %v, handed over at %v, told %q", n.fatal, n.handed, n.hears())
			}
		})
	})
}

func TestALeaderWithAnIllHandsOver(t *testing.T) {
	for kind, ail := range map[watch.Kind]func(n *node, on bool){
		watch.Full: func(n *node, on bool) { n.full = on },
		watch.SlowDisk: func(n *node, on bool) {
			n.latency = 200 * time.Millisecond // a busy disk
			if on {
				n.latency = 600 * time.Millisecond
			}
		},
		watch.Skewed: func(n *node, on bool) {
			n.skew = ""
			if on {
				n.skew = "3s behind"
			}
		},
		watch.SnapshotsUnreadable: func(n *node, on bool) {
			n.listing = nil
			if on {
				n.listing = errors.New("permission denied")
			}
		},
	} {
		t.Run(string(kind), func(t *testing.T) {
			n := oneOfThree(true)
			watched(t, n, func(d *watch.Watchdog) {
				sleep(30 * time.Second)
				n.set(func() { ail(n, false) })
				sleep(30 * time.Second)
				if n.hears() != "" || len(n.handed) != 0 {
					t.Fatalf("told %q, handed over at %v", n.hears(), n.handed)
				}
				n.set(func() { ail(n, true) })
				sleep(11 * time.Second)
				if n.hears() != string(kind) || len(n.handed) != 1 || n.to[0] != "nod_b" {
					t.Fatalf("told %q, handed over at %v to %v", n.hears(), n.handed, n.to)
				}
				sleep(5 * time.Minute) // as a follower, it takes no further action
				if len(n.handed) != 1 {
					t.Errorf("handed over at %v", n.handed)
				}
				n.set(func() { ail(n, false) })
				sleep(31 * time.Second)
				if n.hears() != fmt.Sprintf("%s -%s", kind, kind) || len(n.fatal) != 0 {
					t.Errorf("told %q, fatal %v", n.hears(), n.fatal)
				}
			})
		})
	}
}

func TestSlowDiskAlarmDoesNotFlap(t *testing.T) {
	n := oneOfThree(false)
	watched(t, n, func(*watch.Watchdog) {
		for _, step := range []struct {
			latency, seconds time.Duration
			want             string
		}{{500, 2, ""}, {501, 2, "disk_slow"}, {300, 60, "disk_slow"}, {1, 25, "disk_slow"}, {600, 2, "disk_slow"}, {1, 25, "disk_slow"},
			{250, 6, "disk_slow -disk_slow"}, {400, 60, "disk_slow -disk_slow"}} {
			n.set(func() { n.latency = step.latency * time.Millisecond })
			sleep(step.seconds * time.Second)
			if got := n.hears(); got != step.want {
				t.Fatalf("at %d ms: alarms %q, want %q", step.latency, got, step.want)
			}
		}
	})
}

// A log that is never compacted raises an alarm, but causes no leadership transfer. One slow snapshot raises
// none.
func TestALogThatGrows(t *testing.T) {
	n := oneOfThree(true)
	watched(t, n, func(d *watch.Watchdog) {
		for range 3 {
			n.set(func() { n.due = 20_000 })
			sleep(4*time.Minute + 50*time.Second)
			n.set(func() { n.due = 0 })
			sleep(11 * time.Second)
		}
		if n.hears() != "" {
			t.Fatalf("told %q", n.hears())
		}
		n.set(func() { n.due = 20_000 })
		sleep(5*time.Minute + 20*time.Second)
		if got := d.Alarms(); len(got) != 1 || got[0].Kind != watch.LogGrowing ||
			!strings.HasPrefix(got[0].Detail, "20000 entries") || n.hears() != "log_grows" {
			t.Fatalf("alarms %v, told %q", got, n.hears())
		}
		n.set(func() { n.due = 0 })
		sleep(11 * time.Second)
		if n.hears() != "log_grows -log_grows" || len(n.handed) != 0 || len(n.fatal) != 0 {
			t.Errorf("told %q, handed over at %v, fatal %v", n.hears(), n.handed, n.fatal)
		}
	})
}

// A node that is re-elected within a minute with the same fault keeps leading until the minute is over.
func TestLeadershipIsNotPassedToAndFro(t *testing.T) {
	n := oneOfThree(true)
	n.full = true
	n.transfer = func(context.Context, string) error { return nil } // and it leads again
	watched(t, n, func(*watch.Watchdog) {
		sleep(3*time.Minute + 30*time.Second)
		if len(n.handed) != 4 {
			t.Fatalf("handed over at %v", n.handed)
		}
		for i, at := range n.handed[1:] {
			if at-n.handed[i] < time.Minute {
				t.Errorf("handed over at %v", n.handed)
			}
		}
		assert.Empty(t, n.fatal, "fatal")
	})
}

func TestALeaderThatMustStay(t *testing.T) {
	n := oneOfThree(true)
	n.successor, n.skew = "", "2m0s behind"
	watched(t, n, func(d *watch.Watchdog) {
		sleep(10 * time.Second)
		if len(n.handed) != 0 || n.hears() != "clock_skewed leader_kept" || len(d.Alarms()) != 2 {
			t.Fatalf("handed over at %v, told %q", n.handed, n.hears())
		}
		assert.Contains(t, n.told[0].Detail, "2m0s")
		n.set(func() { n.successor = "nod_c" })
		sleep(2 * time.Second)
		if !slices.Equal(n.to, []string{"nod_c"}) || n.hears() != "clock_skewed leader_kept -leader_kept" {
			t.Errorf("handed over to %v, told %q", n.to, n.hears())
		}
	})
}

func TestFailedTransferIsRetried(t *testing.T) {
	n := oneOfThree(true)
	n.full = true
	n.transfer = func(ctx context.Context, _ string) error { <-ctx.Done(); return ctx.Err() }
	watched(t, n, func(d *watch.Watchdog) {
		sleep(5 * time.Second)
		if handed := get(n, &n.handed); n.hears() != "disk_full" || len(handed) != 1 {
			t.Fatalf("after one failure: alarms %q, transfers at %v", n.hears(), handed)
		}
		sleep(5 * time.Second)
		if handed := get(n, &n.handed); n.hears() != "disk_full leader_kept" || len(handed) != 2 || !strings.Contains(d.Alarms()[1].Detail, "transfer failed") {
			t.Errorf("after two failures: alarms %v, transfers at %v", d.Alarms(), handed)
		}
	})
}

// A lost response to a transfer leaves the leader unknown.
func TestAHandOverWhoseAnswerIsLost(t *testing.T) {
	n := oneOfThree(true)
	n.full = true
	n.transfer = func(context.Context, string) error {
		n.set(func() { n.leads = false })
		return errors.New("the connection was lost")
	}
	watched(t, n, func(*watch.Watchdog) {
		sleep(10 * time.Second)
		if n.hears() != "disk_full" || len(n.handed) != 1 {
			t.Errorf("told %q, handed over at %v", n.hears(), n.handed)
		}
	})
}

// Stall detection works even if the stalled disk blocks all other checks and the audit log.
func TestNothingHoldsUpTheWatchOfStalls(t *testing.T) {
	n := oneOfThree(true)
	synctest.Test(t, func(t *testing.T) {
		ctx, stop := context.WithCancel(t.Context())
		hang := make(chan struct{})
		n.hangs, n.start = func() { <-hang }, time.Now()
		c := n.config()
		c.OnAlarm = func(watch.Alarm) { <-hang }
		d := watch.New(c)
		go d.Run(ctx)
		n.stalls()
		sleep(6 * time.Second)
		assert.Len(t, n.causes, 1, "resignations")
		if got := d.Alarms(); len(got) != 1 || got[0].Kind != watch.Stalled {
			t.Errorf("alarms %v", got)
		}
		close(hang)
		stop()
	})
}
