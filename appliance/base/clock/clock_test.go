package clock

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const year = 365 * 24 * time.Hour

func TestShift(t *testing.T) {
	now := time.Now()
	for _, d := range []time.Duration{0, time.Nanosecond, year, -60 * year} {
		assert.Equal(t, int64(d), Shift(now, d).UnixNano()-now.UnixNano(), "change of the date")
		assert.Zero(t, Shift(now, d).Sub(now), "elapsed time after a shift by %v", d)
		assert.Equal(t, now.Round(0).Add(d), Shift(now.Round(0), d), "a time without a monotonic reading")
	}
	assert.Equal(t, now.Add(200*year), Shift(now, 200*year), "a date that can carry no monotonic reading")
}

// servers are voters whose clocks can be wrong. The first one that runs leads.
type servers struct {
	now    time.Time
	wrong  []time.Duration
	clocks []*Clock // nil for a server that is down
}

func start(wrong ...time.Duration) *servers {
	s := &servers{now: time.Now(), wrong: wrong, clocks: make([]*Clock, len(wrong))}
	for i := range wrong {
		s.restart(i, Record{At: s.now})
	}
	s.rounds(1)
	return s
}

func (s *servers) restart(i int, r Record) {
	s.clocks[i] = New(func() time.Time { return Shift(s.now, s.wrong[i]) })
	s.clocks[i].Resume(r)
}

func (s *servers) rounds(n int) {
	up := slices.DeleteFunc(slices.Clone(s.clocks), func(c *Clock) bool { return c == nil })
	for range n {
		s.now = s.now.Add(time.Second)
		for _, c := range up {
			r := Round{Voters: len(s.clocks)}
			for i, other := range up {
				r.Readings = append(r.Readings, Reading{Ahead: other.System().Sub(c.Now())})
				if other != c && other.Status().Known && (i == 0 || !c.Status().Known) {
					r.Guide = new(other.Now().Round(0).Sub(c.Now()))
				}
			}
			c.Update(r)
		}
	}
}

func (s *servers) want(t *testing.T, ahead time.Duration, unconfirmed bool, when string) {
	t.Helper()
	for i, c := range s.clocks {
		if c != nil {
			require.Equal(t, ahead, c.Now().Round(0).Sub(s.now), "error of the time on node %d %s, with clocks %v", i, when, s.wrong)
			require.Equal(t, unconfirmed, c.Status().Unconfirmed, "whether it is unconfirmed on node %d %s", i, when)
		}
	}
}

func TestOneWrongClockNeverMovesTheTime(t *testing.T) {
	r, s := rand.New(rand.NewPCG(1, 2)), start(0, 0, 0)
	for range 2000 {
		i := r.IntN(3)
		clear(s.wrong)
		s.wrong[i] = []time.Duration{3 * time.Second, 50 * time.Second, time.Hour, year, 56 * year}[r.IntN(5)] * time.Duration(1-2*r.IntN(2))
		s.want(t, 0, false, "before the clocks are compared")
		if r.IntN(2) == 0 {
			s.restart(r.IntN(3), Record{At: s.now})
		}
		s.rounds(1 + r.IntN(4))
		s.want(t, 0, false, "after they were compared")
		require.Equal(t, s.wrong[i], s.clocks[i].Status().Skew, "skew of the wrong clock")
	}
}

func TestTheTimeFollowsTheMajority(t *testing.T) {
	s := start(0, 0, 0)
	copy(s.wrong, []time.Duration{0, year, year})
	s.rounds(patience - 1)
	s.want(t, 0, false, "after a short agreement")
	s.rounds(1)
	s.want(t, year, false, "after a lasting one")
	clear(s.wrong)
	s.rounds(patience)
	s.want(t, 0, false, "after the correction")
}

func TestWithoutAMajorityTheTimeElapses(t *testing.T) {
	for _, wrong := range []time.Duration{year, -year} {
		s := start(0, 0, 0)
		s.clocks[2], s.wrong[0] = nil, wrong
		s.rounds(10)
		s.want(t, 0, true, "with one node down")
		s.restart(0, Record{At: s.now})
		s.restart(1, Record{At: s.now})
		s.now = s.now.Add(60 * 24 * time.Hour)
		s.rounds(1)
		s.want(t, 0, true, "after both were off")
	}
}

func TestASingleNode(t *testing.T) {
	for _, wrong := range []time.Duration{year, -year} {
		s := start(0)
		s.wrong[0] = wrong
		s.rounds(10)
		s.want(t, 0, true, "after a jump")
		s.restart(0, Record{At: s.now.Add(time.Second).Round(0), Skew: wrong})
		s.rounds(1)
		s.want(t, 0, true, "after a restart")
		s.wrong[0] = 2 * time.Minute
		s.rounds(patience)
		s.want(t, 2*time.Minute, false, "after a small jump")
		s.wrong[0] = wrong
		s.rounds(1)
		s.clocks[0].Confirm()
		s.rounds(1)
		s.want(t, wrong, false, "after people have confirmed the clock")
	}
}
