package faulttest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"sync"
	"time"

	"gatehouse/cmd/chaos/testbed"
	"gatehouse/cmd/internal/process"
)

// stopTime is the timeout for a graceful stop. The node gives requests ten seconds to finish, and may be
// paused as long.
const stopTime = 30 * time.Second

// injectedFault is a fault and the nodes that it hit.
type injectedFault struct {
	Fault
	Nodes []string  `json:"nodes"`
	Began time.Time `json:"began"`
}

// injectAll injects the faults of a round and waits until all have ended.
func (t *testCluster) injectAll(ctx context.Context, faults []Fault) ([]injectedFault, error) {
	errs := make([]error, len(faults))
	met := make([]injectedFault, len(faults))
	var mu sync.Mutex // serialises leader lookups
	var all sync.WaitGroup
	for i, f := range faults {
		all.Go(func() {
			if !process.Sleep(ctx, f.After) {
				return
			}
			mu.Lock()
			nodes := t.victims(ctx, f)
			mu.Unlock()
			met[i].Fault, met[i].Began = f, time.Now()
			for _, n := range nodes {
				met[i].Nodes = append(met[i].Nodes, n.Name)
			}
			t.Tell("%s %v for %.1f s", f.Kind, met[i].Nodes, f.For.Seconds())
			errs[i] = t.inject(ctx, f, nodes)
			if len(faults) > 1 && errors.Is(errs[i], errMissed) { // because of the other fault
				t.Tell("%v", errs[i])
				errs[i] = nil
			}
		})
	}
	all.Wait()
	return met, errors.Join(errs...)
}

func (t *testCluster) victims(ctx context.Context, f Fault) []*node {
	if f.On == All {
		return t.nodes
	}
	leader := t.findLeader(ctx)
	if f.On == Leader {
		return []*node{t.nodes[leader]}
	}
	return []*node{t.nodes[(leader+1+f.Which)%len(t.nodes)]}
}

// inject injects a fault into nodes, and ends it.
func (t *testCluster) inject(ctx context.Context, f Fault, nodes []*node) error {
	switch {
	case f.During == KeyChange:
		return t.whileKeysChange(ctx, f, nodes[0])
	case f.During == Install:
		return t.whileInstalling(ctx, f, nodes[0])
	case f.During == Transfer:
		return t.transferTo(ctx, f, nodes[0])
	case f.During == Copying:
		return t.whileCopying(ctx, f, nodes[0])
	case f.During == Replacement:
		return t.whileReplacing(ctx, f)
	case f.Kind == Flip:
		return t.flipBit(ctx, f, nodes[0])
	case f.Kind == LoseKey:
		return t.loseKeyFile(ctx, f, nodes[0])
	case f.Kind == Rollback && f.On == All: // done before the traffic began
		return nil
	case f.Kind == Rollback:
		return t.rollBack(ctx, nodes, func() error {
			process.Sleep(ctx, f.For)
			return nil
		})
	case f.Kind == Move:
		return t.moveNode(ctx, f, nodes[0])
	case f.Kind == Copy:
		return t.cloneNode(ctx, f, nodes[0])
	case f.At != "":
		return t.killAtPoint(ctx, f, nodes[0], func() {})
	}
	return t.injectNow(ctx, f, nodes)
}

// injectNow injects a fault into nodes immediately.
func (t *testCluster) injectNow(ctx context.Context, f Fault, nodes []*node) error {
	switch f.Kind {
	case Kill:
		return t.takeDown(ctx, f.For, nodes, kill)
	case Stop:
		return t.takeDown(ctx, f.For, nodes, func(p *process.Process) error {
			err := p.StopWithin(stopTime)
			if errors.Is(err, os.ErrProcessDone) { // the round's other fault has ended it
				err = p.Err()
			}
			if err == nil || excused(err) {
				return nil
			}
			return errors.New(err.Error()) // does not wrap ErrRunning, so that the hang is reported
		})
	}
	var faults []*testbed.Fault
	var err, missed error
	began := time.Now()
	for _, n := range nodes {
		var more []*testbed.Fault
		more, err = t.begin(ctx, f, n)
		faults = append(faults, more...)
		if errors.Is(err, testbed.ErrActive) { // caused by the round's other fault
			err = nil
		}
		if err != nil {
			err = fmt.Errorf("%s %s: %w", f.Kind, n.Name, err)
			break
		}
		began = time.Now()
		missed = errors.Join(missed, t.checkEffect(ctx, f, n))
	}
	if err == nil {
		process.Sleep(ctx, f.For-time.Since(began))
	}
	if err == nil && f.Kind == ClockStep && t.result.HitsOneNode() {
		t.expectProblem(ctx, nodes[0], "clock_skewed")
	}
	for _, one := range faults {
		err = errors.Join(err, one.End())
	}
	return cmp.Or(err, missed)
}

// during calls do while a fault of the test bed lasts on the nodes.
func (t *testCluster) during(ctx context.Context, kind Kind, nodes []*node, do func() error) error {
	if len(nodes) == 0 {
		return do()
	}
	if kind == Kill {
		defer nodes[0].up()
		if err := nodes[0].down(kill); err != nil {
			return err
		}
		return t.during(ctx, kind, nodes[1:], do)
	}
	return t.duringFault(ctx, Fault{Kind: kind}, nodes[0], func() error { return t.during(ctx, kind, nodes[1:], do) })
}

// duringFault calls do while a fault of the test bed has its effect on a node.
func (t *testCluster) duringFault(ctx context.Context, f Fault, n *node, do func() error) error {
	faults, err := t.begin(ctx, f, n)
	if err == nil {
		err = t.checkEffect(ctx, f, n)
	}
	if err == nil {
		err = do()
	}
	for _, one := range faults {
		err = errors.Join(err, one.End())
	}
	return err
}

// excused reports whether the round's other fault ended the node while it was stopping.
func excused(err error) bool {
	exit := (*exec.ExitError)(nil)
	return errors.As(err, &exit) && (exit.ExitCode() < 0 || exit.ExitCode() == exitFull || exit.ExitCode() == exitDisk)
}

// takeDown stops nodes at once and lets them restart after d.
func (t *testCluster) takeDown(ctx context.Context, d time.Duration, nodes []*node, how func(*process.Process) error) error {
	errs := make([]error, len(nodes))
	var all sync.WaitGroup
	for i, n := range nodes {
		all.Go(func() {
			if err := n.down(how); err != nil {
				errs[i] = fmt.Errorf("%s: %w", n.Name, err)
			}
		})
	}
	all.Wait()
	process.Sleep(ctx, d)
	for _, n := range nodes {
		n.up()
	}
	return errors.Join(errs...)
}

func (t *testCluster) begin(ctx context.Context, f Fault, n *node) ([]*testbed.Fault, error) {
	m := n.host
	listed := func(one *testbed.Fault, err error) ([]*testbed.Fault, error) {
		if err != nil {
			return nil, err
		}
		return []*testbed.Fault{one}, nil
	}
	switch f.Kind {
	case Pause:
		one, err := m.Pause(ctx)
		if errors.Is(err, os.ErrProcessDone) { // another fault had ended it
			return nil, nil
		}
		return listed(one, err)
	case Cut:
		return listed(t.lab.Cut(ctx, m, f.Clients))
	case Deaf, Mute:
		var all []*testbed.Fault
		for _, o := range t.nodes {
			from, to := o.host.Endpoint, m.Endpoint
			if f.Kind == Mute {
				from, to = to, from
			}
			if o == n {
				continue
			}
			one, err := t.lab.CutOneWay(ctx, from, to)
			if err != nil {
				return all, err
			}
			all = append(all, one)
		}
		return all, nil
	case SlowLink:
		return listed(t.lab.Slow(ctx, m, f.Rate))
	case Freeze:
		return listed(t.lab.FreezeDisk(ctx, m))
	case SlowDisk:
		return listed(t.lab.SlowDisk(ctx, m, int(f.Rate)))
	case Fill:
		return listed(t.lab.FillDisk(ctx, m, f.Leave))
	case ClockStep:
		return listed(m.ClockOffset(f.Offset))
	}
	return nil, fmt.Errorf("%w: a fault %q", ErrNemesis, f.Kind)
}
