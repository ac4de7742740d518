package appliance

import (
	"context"
	"errors"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/task"
	"gatehouse/appliance/ops/exitcode"
	"gatehouse/store/audit"
	"gatehouse/store/blob"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

const (
	tickEvery = time.Minute // interval for anchoring audit logs and expiring data (store: Audit)
	// Each check reads a table that is nearly always empty. Simulated reviews are delayed by ten seconds by
	// design.
	reviewEvery     = 2 * time.Second
	shutdownTimeout = 10 * time.Second // wait for active requests
)

// Run serves until ctx is done, then waits for active requests and jobs to finish. Any error is fatal: the
// disk may not hold what was acknowledged, and the process must exit with the code from exitcode.Of, unless the
// node has a Successor.
func (n *Node) Run(ctx context.Context) error {
	ctx, abort := context.WithCancel(ctx)
	defer abort()
	inner, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	work, rest := context.WithCancel(inner)
	defer rest()
	failed := make(chan error, 16) // has room for every critical task
	fail := func(err error) { failed <- err }
	parts, workers := task.Runner{Leading: n.raft.IsLeader, Failed: fail}, task.Runner{Leading: n.raft.IsLeader, Failed: fail}
	parts.Start(inner, n.coreTasks()...)
	arrived := make(chan error, 1)
	go func() {
		if n.open.Load() {
			arrived <- nil
			return
		}
		n.Log.Info("the node is waiting for the rest of its cluster")
		arrived <- n.finishOpen(ctx)
	}()
	var err error
	for running := true; running && err == nil; {
		select {
		case <-ctx.Done():
			running = false
		case err = <-arrived:
			if ctx.Err() != nil {
				err = nil
			} else if err == nil {
				workers.Start(work, n.workerTasks()...)
				parts.Start(inner, n.serviceTasks()...)
			}
			arrived = nil
		case err = <-failed:
		case err = <-n.fatal:
		}
	}
	if err != nil {
		if err = n.rootCause(err, failed); exitcode.Of(err) == exitcode.Fenced {
			rest()
			err = n.stopIfFenced(err)
		}
		n.closeListeners()
		n.awaitTasks = func() {
			if arrived != nil {
				<-arrived
			}
			workers.Wait()
			parts.Wait()
		}
		return err // write nothing more after a fatal error
	}
	n.Log.Info("the node is stopping on request")
	stopping, done := context.WithTimeout(context.Background(), shutdownTimeout)
	defer done()
	n.beginStop() // make waiting requests return now
	if n.open.Load() {
		n.engine.AbandonDevices()
	}
	for _, d := range n.httpServers() {
		d.Shutdown(stopping, n.Log)
	}
	if arrived != nil {
		<-arrived // finishOpen returns when ctx is done
	}
	if !n.open.Load() {
		cancel()
		if n.port != nil {
			n.port.Close()
		}
		parts.Wait()
		return nil
	}
	rest()
	workers.Wait() // wait before the handover, or the workers' jobs would stall until the other nodes notice that this node is down
	led, last := n.raft.IsLeader(), &command.Tick{}
	n.handOver()
	if led && n.isFinalised() { // its successor may not have seen the time since the last tick
		last = n.probeReport(inner)
	}
	stopped := &command.Event{Action: string(audit.NodeStop), ObjectType: "node", ObjectId: n.proposer.Node, Result: string(audit.OK)}
	if err := n.proposeAsNode(context.Background(), command.Type_RECORD, last, stopped); err != nil {
		n.Log.Warn("the stop could not be recorded in the audit log", "error", err)
	}
	cancel()
	if n.port != nil {
		n.port.Close()
	}
	parts.Wait()
	saving := context.Background()
	if n.StillStopping != nil {
		saving = task.WithProgress(saving, n.StillStopping)
	}
	n.faces.Close(saving)
	select { // report a failure during shutdown
	case err = <-failed:
	case err = <-n.fatal:
	default:
	}
	return err
}

// rootCauseWait is how long a failing node waits for a more specific error.
const rootCauseWait = 500 * time.Millisecond

// rootCause collects further errors until one has a specific exit code. If a disk is full or has failed,
// several components fail, and some of them see only a timeout.
func (n *Node) rootCause(err error, failed <-chan error) error {
	late := time.NewTimer(rootCauseWait)
	defer late.Stop()
	for exitcode.Of(err) == 1 {
		select {
		case other := <-failed:
			err = errors.Join(other, err)
		case other := <-n.fatal:
			err = errors.Join(other, err)
		case <-late.C:
			return err
		}
	}
	return err
}

// closeListeners closes the HTTP servers and the peer port. A process with a thread blocked on a hung disk
// cannot exit until the disk responds, and its connections would stay open meanwhile.
func (n *Node) closeListeners() {
	for _, d := range n.httpServers() {
		d.Close()
	}
	if n.port == nil {
		return
	}
	closed := make(chan struct{})
	go func() {
		n.port.Close()
		close(closed)
	}()
	select {
	case <-closed:
	case <-time.After(time.Second):
	}
}

// Close releases all resources, in the reverse order of Open.
func (n *Node) Close() error {
	var errs []error
	n.beginStop()
	for _, d := range n.httpServers() {
		errs = append(errs, d.Close())
	}
	if n.hsm != nil {
		errs = append(errs, n.hsm.Close())
	}
	if n.faces != nil {
		n.faces.Drop()
	}
	if n.port != nil {
		errs = append(errs, n.port.Close())
	}
	if n.raft != nil {
		errs = append(errs, n.raft.Close())
	}
	if n.state != nil {
		errs = append(errs, n.state.Close())
	}
	if n.seal != nil && !n.keepUnsealed {
		n.seal.Seal()
	}
	if n.models != nil {
		errs = append(errs, n.models.Close(), n.engine.Close())
	}
	if n.lock != nil {
		errs = append(errs, n.lock.Close())
	}
	return errors.Join(errs...)
}

// runMaintenance periodically advances the state's clock, and picks up abandoned jobs. Nothing long belongs here, because
// sessions would not expire meanwhile, and no audit log would be anchored.
func (n *Node) runMaintenance(ctx context.Context) {
	tick := time.NewTicker(tickEvery)
	defer tick.Stop()
	for {
		if err := n.advanceClock(ctx); err != nil && ctx.Err() == nil && n.raft.IsLeader() {
			n.Log.Warn("the state's clock could not be advanced", "error", err)
		}
		if err := n.pipeline.Reconcile(); err != nil {
			n.Log.Warn("cannot scan for pending jobs", "error", err)
		}
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		case <-n.wakeups.tick: // a new version's migrations and a doubt about the time cannot wait
		}
	}
}

// runTestReviews makes the leader decide the test sessions that are waiting for a review.
func (n *Node) runTestReviews(ctx context.Context) {
	if err := n.kyc.Reviews.DecideTestCases(ctx); err != nil && ctx.Err() == nil {
		n.Log.Warn("cannot decide a simulated review yet", "error", err)
	}
}

// advanceClock proposes ticks until nothing is due, as each tick does a bounded amount of work. It does
// nothing on a follower.
func (n *Node) advanceClock(ctx context.Context) error {
	if !n.raft.IsLeader() {
		return nil
	}
	_, err := n.processDueWork(ctx)
	return err
}

// anchorLogs anchors the audit logs that have grown. It works on any node.
func (n *Node) anchorLogs(ctx context.Context) error {
	_, err := n.processDueWork(ctx)
	return err
}

// processDueWork runs the work that is due and returns the number of deleted pictures. It works on any node.
func (n *Node) processDueWork(ctx context.Context) (removed int, err error) {
	for due := true; due && ctx.Err() == nil; {
		tick := &command.Tick{}
		if n.raft.IsLeader() {
			tick = n.probeReport(ctx)
		}
		if s := n.clock.Status(); s.Unconfirmed {
			tick.Unconfirmed = &command.UnconfirmedTime{SkewNs: int64(s.Skew)}
		}
		a, err := n.proposer.Propose(ctx, access.Caller{}, command.Type_TICK, tick, nil)
		if err != nil {
			return removed, err
		}
		for _, one := range a.Sessions {
			n.jobs.NotifyChanged(one)
		}
		gone, err := n.records.RemoveBlobs(a.Blobs)
		removed += gone
		if err != nil {
			if errors.Is(err, blob.ErrSync) {
				n.fail(err)
			}
			return removed, err
		}
		at := n.Now().UnixNano()
		if err := n.state.View(func(v *state.View) error { due = v.HasDueWork(at); return nil }); err != nil {
			return removed, err
		}
	}
	return removed, nil
}
