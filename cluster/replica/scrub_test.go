package replica_test

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/cluster/replica"
	"gatehouse/store/testwait"
)

func scrubbing(t replica.Limits) {
	quick(t)
	*t.ScrubFirst, *t.ScrubRate = 0, 1<<30
}

func TestScrub(t *testing.T) {
	t.Parallel()
	c := build(t, 2, scrubbing)
	a, b := c.nodes[0], c.nodes[1]
	var names []string
	for range 20 {
		names = append(names, keep(t, random(100<<10), a, b))
	}
	c.name(names...)
	alone := keep(t, random(1000), a) // has no copy
	c.name(alone)
	orphan := keep(t, random(1000), a) // the state does not name it
	for i, name := range append(names[:3:3], alone, orphan) {
		a.damage(t, name, flip(50*i))
	}
	a.run(t)
	require.NoError(t, a.Scrub(t.Context(), &worker{}))
	assert.True(t, hasAll(a, names), "all are repaired")
	testwait.For(t, "they are told of", func() bool {
		repaired, lost, _ := a.told()
		return len(repaired) == 3 && len(lost) == 1 && lost[0] == alone
	})
	require.NoError(t, a.Scrub(t.Context(), &worker{}))
	a.afterPasses(t)
	if repaired, lost, _ := a.told(); len(repaired) != 3 || len(lost) != 1 {
		t.Errorf("repaired %v, lost %v", repaired, lost)
	}
	kept, err := os.ReadDir(filepath.Join(a.dir, "quarantine"))
	if err != nil || len(kept) != 5 {
		t.Errorf("%d in quarantine, %v", len(kept), err)
	}
	s := a.Stats()
	assert.EqualValues(t, 5, s.Rotten, "Rotten")
	assert.EqualValues(t, 3, s.Repaired, "Repaired")
	assert.Equal(t, 1, s.Lost, "Lost")
	assert.Equal(t, 1, s.Missing, "Missing")
	assert.GreaterOrEqual(t, s.Scrubbed, int64(20), "Scrubbed")
	if n := b.gets.Load(); n < 3 {
		t.Errorf("%d transfers", n)
	}
}

// restarted returns a new replica on a node's files.
func (m *node) restarted() *replica.Replica {
	r := replica.New(replica.Config{Blobs: m.blobs, Peers: m, Log: slog.New(slog.DiscardHandler), ScrubFile: filepath.Join(m.dir, "scrub.json")})
	*replica.LimitsOf(r).ScrubFirst = 0
	return r
}

func TestScrubSurvivesARestart(t *testing.T) {
	t.Parallel()
	a := build(t, 1, nil).nodes[0]
	for range 10 {
		keep(t, random(100), a)
	}
	synctest.Test(t, func(t *testing.T) {
		ctx, stop := context.WithCancel(t.Context())
		w := &worker{}
		w.before = func(ctx context.Context) error {
			if w.done.Load() == 6 {
				stop()
			}
			return ctx.Err()
		}
		require.ErrorIs(t, a.restarted().Scrub(ctx, w), context.Canceled)

		r := a.restarted()
		require.True(t, r.IsScrubDue(), "an unfinished scrub is due")
		w.before = nil
		require.NoError(t, r.Scrub(t.Context(), w))
		assert.EqualValues(t, 4, r.Stats().Scrubbed, "blobs read after the restart")
		assert.EqualValues(t, 10, w.done.Load(), "the job's progress")

		assert.False(t, a.restarted().IsScrubDue(), "due after a restart on the same day")
		time.Sleep(24 * time.Hour)
		assert.True(t, r.IsScrubDue(), "due on the next day")
	})
}

// Little data is read at the usual rate, and much so fast that the scrub ends in time.
func TestScrubPaceFollowsTheData(t *testing.T) {
	t.Parallel()
	a := build(t, 1, nil).nodes[0]
	for range 20 {
		keep(t, random(10_000), a)
	}
	synctest.Test(t, func(t *testing.T) {
		scrub := func(within time.Duration) time.Duration {
			r := a.restarted()
			*replica.LimitsOf(r).ScrubRate, *replica.LimitsOf(r).ScrubWithin = 1000, within
			begun := time.Now()
			require.NoError(t, r.Scrub(t.Context(), &worker{}))
			return time.Since(begun)
		}
		assert.InDelta(t, 200, scrub(1000*time.Hour).Seconds(), 15, "seconds for 200 kB at 1 kB/s")
		assert.InDelta(t, 6, scrub(10*time.Second).Seconds(), 4, "seconds if it must end within ten")
	})
}
