package faulttest

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"gatehouse/appliance/client"
	"gatehouse/cmd/internal/process"
)

const (
	// maxInFlight limits the writers' concurrent calls to one node, so that a hanging node does not block
	// calls to the others. It is high enough to keep starting calls for nearly writeTime, because writers
	// that are all waiting to retry would not notice that an outage has ended.
	maxInFlight = 64
	// writeTime is the writers' timeout.
	writeTime = 10 * time.Second
	// finishTime is how long a running verification may take after everything is healed.
	finishTime = 90 * time.Second
)

// traffic is the clients' load during one round. It stops between rounds, so that the nodes' state can be
// compared with the responses.
type traffic struct {
	*testCluster
	prefix string // of this round's keys

	stop  context.CancelFunc
	all   sync.WaitGroup
	made  atomic.Int64  // sessions that the writers have begun
	drain chan struct{} // once closed, nothing new is started
	clean []cleanStatus // guarded by the checker's lock
}

// begin starts the traffic.
func (t *traffic) begin(ctx context.Context) error {
	ctx, t.stop = context.WithCancel(context.WithoutCancel(ctx))
	t.drain = make(chan struct{})
	writers, err := t.cluster.Each(t.key)
	if err != nil {
		return err
	}
	for i, writer := range writers {
		t.all.Go(func() { t.write(ctx, i, writer) })
		t.all.Go(func() { t.sampleStatus(ctx, t.nodes[i]) })
	}
	for _, w := range t.workers {
		if w.clients, err = t.cluster.Each(t.key); err != nil {
			return err
		}
		w.verified, w.failed = 0, 0
		t.all.Go(func() { w.run(ctx, t.draining) })
	}
	t.team.done, t.team.decided = nil, 0
	if t.result.Number%t.load().complianceEvery == 0 {
		t.all.Go(func() { officer{t.team, t}.run(ctx) })
	}
	return nil
}

// load returns the pace of this round's requests. A fault that waits for a kill point or a compacted log gets the full load.
func (t *traffic) load() pace {
	if slices.ContainsFunc(t.result.Faults, func(f Fault) bool { return f.At != "" || f.During == Install }) {
		return Config{}.pace()
	}
	p := t.pace()
	if during := t.result.Faults[0].During; during == Copying || during == Replacement {
		p.writeEvery = time.Second / 2 // the round takes minutes, and every session is read back
	}
	return p
}

// finish ends the traffic. It waits up to finishTime for running verifications.
func (t *traffic) finish() {
	close(t.drain)
	defer t.stop()
	defer time.AfterFunc(finishTime, t.stop).Stop()
	t.all.Wait()
}

func (t *traffic) draining() bool {
	select {
	case <-t.drain:
		return true
	default:
		return false
	}
}

// write creates sessions, trying one node first, with as many concurrent calls as its latency requires.
func (t *traffic) write(ctx context.Context, i int, c *client.Client) {
	tick := time.NewTicker(t.load().writeEvery * time.Duration(len(t.nodes)))
	defer tick.Stop()
	free := make(chan struct{}, maxInFlight)
	for {
		select {
		case <-t.drain:
			return
		case <-tick.C:
		}
		select {
		case free <- struct{}{}:
		default: // all slots are waiting for this node
			continue
		}
		key := fmt.Sprintf("%sw%d", t.prefix, t.made.Add(1))
		t.all.Go(func() {
			t.createAnywhere(ctx, i, c, key)
			<-free
		})
	}
}

// createAnywhere creates a session. If that fails, it retries at the other nodes.
func (t *traffic) createAnywhere(ctx context.Context, at int, c *client.Client, key string) {
	for try := range t.nodes {
		if try > 0 {
			c = t.targets[(at+try)%len(t.targets)].branch
		}
		limit, cancel := context.WithTimeout(ctx, writeTime)
		_, err := t.create(limit, c, writerClient, key)
		cancel()
		if err == nil || t.isUnexplained("a writer", err) || !process.Sleep(ctx, 100*time.Millisecond) {
			return
		}
	}
}
