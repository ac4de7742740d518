package faulttest

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/chaos/testbed"
	"gatehouse/cmd/internal/process"
)

const (
	// reachTime is how long a node may take to reach a kill point. Two clients upload to one of three nodes
	// every second or two, and all other points are passed more often.
	reachTime = 45 * time.Second
	// leaves is the number of entries that the log keeps in a kill point build (cluster, killpoint.On), plus
	// half as many that a node may have received but not applied.
	leaves = 128 + 64
	// forgetTime is how long the other nodes may take to compact those entries, at thirty writes a second.
	forgetTime = time.Minute
	// sendTime is roughly how long a snapshot transfer takes: longer than an election, and than some faults
	// take to start.
	sendTime = 8 * time.Second
	// changeTime is how long a key rotation may take from the first try. Faults last 12 s, and an
	// unresponsive member is awaited for 20 s (appliance/ops/keyrotation).
	changeTime = 90 * time.Second
)

// errMissed means that a fault had no effect, or came too late for the operation that it was to interrupt.
var errMissed = errors.New("missed")

// killAtPoint makes a node exit at a kill point, and restarts it later. armed is called once the point is
// set.
func (t *testCluster) killAtPoint(ctx context.Context, f Fault, n *node, armed func()) error {
	return t.takeDown(ctx, f.For, []*node{n}, func(p *process.Process) error {
		point, err := n.host.KillAt(f.At)
		if errors.Is(err, testbed.ErrActive) { // caused by the round's other fault
			return kill(p)
		}
		if err != nil {
			return err
		}
		armed()
		late := time.NewTimer(reachTime)
		defer late.Stop()
		select {
		case <-p.Ended():
		case <-late.C:
		case <-ctx.Done():
		}
		passed := !n.host.Armed()
		if err = point.End(); !passed && ctx.Err() == nil {
			err = errors.Join(err, kill(p), fmt.Errorf("%s did not come to %q: %w", n.Name, f.At, errMissed))
		}
		return err
	})
}

// whileKeysChange injects a fault into a node during a key rotation.
func (t *testCluster) whileKeysChange(ctx context.Context, f Fault, n *node) (err error) {
	var change sync.WaitGroup
	var failed error
	begin := func() { change.Go(func() { failed = t.changeKeys(ctx) }) }
	if f.At != "" {
		err = t.killAtPoint(ctx, f, n, begin)
	} else {
		begin()
		process.Sleep(ctx, f.Into)
		err = t.injectNow(ctx, f, []*node{n})
	}
	change.Wait()
	return errors.Join(err, failed)
}

// changeKeys rotates the audit log keys, retrying like an administrator until it is done. If one key signs,
// it adds another; if two do, it retires the older one.
func (t *testCluster) changeKeys(ctx context.Context) error {
	change, want := (*client.Client).RotateAuditKey, 2
	if t.signers == want {
		want = 1
		change = func(c *client.Client, ctx context.Context) (*api.AuditKeys, error) {
			return c.RetireAuditKey(ctx, true)
		}
	}
	first, end := rand.IntN(len(t.targets)), time.Now().Add(changeTime)
	for try := 0; ; try++ {
		c := t.targets[(first+try)%len(t.targets)].admin
		call, cancel := context.WithTimeout(ctx, 2*askTime) // the call waits for an unreachable member
		_, err := change(c, call)
		if err != nil { // an earlier try may have had an effect
			if signed, unread := c.Checkpoint(call, api.LogSystem); unread == nil && len(signers(signed)) == want {
				err = nil
			}
		}
		cancel()
		switch {
		case err == nil:
			t.signers = want
			return nil
		case time.Now().After(end):
			return fmt.Errorf("%d keys should sign after %v: %w", want, changeTime, err)
		case !process.Sleep(ctx, look):
			return ctx.Err()
		}
	}
}

// whileInstalling injects a fault into a follower or the leader while the follower installs a snapshot.
func (t *testCluster) whileInstalling(ctx context.Context, f Fault, n *node) (err error) {
	behind := n
	if f.On == Leader {
		behind = t.nodes[(t.leader+1+f.Which)%len(t.nodes)]
	}
	old := behind.Node()
	if err := t.lag(ctx, behind); err != nil {
		behind.up()
		return err
	}
	if f.At == "" {
		rate := t.slowRate(n)
		link, err := t.lab.Slow(ctx, behind.host, rate)
		if err != nil {
			behind.up()
			return err
		}
		defer func() { err = errors.Join(err, link.End()) }()
		if err := t.checkEffect(ctx, Fault{Kind: SlowLink, Rate: rate}, behind); err != nil {
			behind.up()
			return err
		}
	}
	behind.up()
	for behind.Node() == old {
		if !process.Sleep(ctx, 10*time.Millisecond) {
			return ctx.Err()
		}
	}
	if f.At != "" {
		return t.killAtPoint(ctx, f, behind, func() {})
	}
	if err := waitForTransfer(ctx, behind); err != nil {
		return err
	}
	process.Sleep(ctx, f.Into)
	return t.injectNow(ctx, f, []*node{n})
}

// lag keeps a node down until the others have compacted the entries that it needs.
func (t *testCluster) lag(ctx context.Context, n *node) error {
	has, err := t.targets[slices.Index(t.nodes, n)].admin.Status(ctx)
	if err != nil {
		return fmt.Errorf("%s: %w", n.Name, err)
	}
	if err := n.down(kill); err != nil {
		return err
	}
	return process.Await(ctx, "the others to compact their logs", forgetTime, func(context.Context) error {
		if slices.ContainsFunc(t.nodes, func(o *node) bool { return o != n && snapshotIndex(o) <= uint64(has.AppliedIndex)+leaves }) {
			return fmt.Errorf("%s, at entry %d, would be sent entries still: %w", n.Name, has.AppliedIndex, errMissed)
		}
		return nil
	})
}

// snapshotIndex returns the index of a node's newest snapshot, whose folder is named TERM-INDEX-TIME.
func snapshotIndex(n *node) (newest uint64) {
	names, _ := filepath.Glob(filepath.Join(n.Data, "raft", "snapshots", "*-*-*"))
	for _, name := range names {
		var term, index, at uint64
		if k, _ := fmt.Sscanf(filepath.Base(name), "%d-%d-%d", &term, &index, &at); k == 3 {
			newest = max(newest, index)
		}
	}
	return newest
}

// slowRate returns the link rate at which sending a node's state takes sendTime.
func (t *testCluster) slowRate(n *node) int64 {
	size := int64(1 << 20)
	if i, err := os.Stat(filepath.Join(n.Data, "state.db")); err == nil {
		size = i.Size()
	}
	return max(16<<10, size/int64(sendTime/time.Second))
}

// waitForTransfer waits until a node has received part of a snapshot.
func waitForTransfer(ctx context.Context, n *node) error {
	for end := time.Now().Add(reachTime); ; {
		i, err := os.Stat(filepath.Join(n.Data, "state.db.coming"))
		switch {
		case err == nil && i.Size() > 0:
			return nil
		case time.Now().After(end):
			return fmt.Errorf("%s is not sent the state: %w", n.Name, errMissed)
		case !process.Sleep(ctx, 10*time.Millisecond):
			return ctx.Err()
		}
	}
}
