package keyrotation_test

import (
	"context"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/ops/keyrotation"
	"gatehouse/cluster"
	"gatehouse/store/testwait"
)

// lineWriter passes each log line to a function.
type lineWriter func(string)

func (w lineWriter) Write(b []byte) (int, error) {
	w(string(b))
	return len(b), nil
}

// A member that misses a change is named until it has the key-ring and is unsealed. It raises no alarm while it
// catches up.
func TestPendingNodes(t *testing.T) {
	t.Parallel()
	c := three(t)
	c.same(t)
	away := c.followers(t)[0]
	pending := func(want ...string) {
		t.Helper()
		for _, n := range c.nodes {
			testwait.For(t, "the pending nodes to be "+strings.Join(want, ", "), func() bool {
				if n.end == nil {
					return true
				}
				got, err := n.PendingNodes(t.Context())
				return err == nil && slices.Equal(got, want)
			})
		}
	}
	pending()
	away.stop()
	_, _, err := c.leader(t).RotateSigning(t.Context())
	must(t, err)
	pending(away.id)

	for _, n := range c.nodes {
		n.deaf.Store(n != away) // no peer can send it the key-ring
	}
	away.open(t, cluster.Restart)
	testwait.For(t, "the node to learn of the change", func() bool { return !away.HasCurrentRing() })
	if got, err := c.leader(t).PendingNodes(t.Context()); err != nil || !slices.Contains(got, away.id) {
		t.Errorf("a node that is up but behind: %v, %v", got, err)
	}
	alarmsLate(t, away.Config)
	for _, n := range c.nodes {
		n.deaf.Store(false)
	}
	pending()
	away.keys.Seal()
	pending(away.id)
}

// alarmsLate checks that a node that cannot fetch the key-ring logs an error only after some time. Each reading of
// its clock takes ten seconds.
func alarmsLate(t *testing.T, c keyrotation.Config) {
	var readings, readingsAtError atomic.Int64
	proposer := proposal.Proposer{Node: c.Node, Cluster: c.Proposer.Cluster, Rand: c.Proposer.Rand}
	proposer.Now = func() time.Time { return time.Unix(10*readings.Add(1), 0) }
	c.Proposer = &proposer
	c.Log = slog.New(slog.NewTextHandler(lineWriter(func(line string) {
		if strings.Contains(line, "level=ERROR") {
			readingsAtError.CompareAndSwap(0, 1+readings.Load())
		}
	}), nil))
	d := keyrotation.New(c)
	ctx, stop := context.WithCancel(t.Context())
	var running sync.WaitGroup
	defer running.Wait()
	defer stop()
	running.Go(func() { d.Run(ctx) })
	testwait.For(t, "the alarm", func() bool {
		d.Wake()
		return readingsAtError.Load() != 0
	})
	if n := readingsAtError.Load() - 1; n != 3 {
		t.Errorf("the alarm came at reading %d of the clock, want 3", n)
	}
}
