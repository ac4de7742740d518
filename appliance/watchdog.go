package appliance

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"gatehouse/appliance/base/task"
	"gatehouse/appliance/base/walk"
	"gatehouse/appliance/kyc/models"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/appliance/kyc/trust"
	"gatehouse/appliance/ops/health"
	"gatehouse/appliance/ops/membership"
	"gatehouse/appliance/web/https"
	"gatehouse/cluster/watch"
	"gatehouse/store/disk"
	"gatehouse/store/state"
)

// healthCheckInterval is how often runHealthChecks compares the nodes' reported states and checks the
// certificate.
const healthCheckInterval = 2 * time.Second

// copiedAlarmDuration is how long the alarm about a rejected copy of a node stays raised, so that an occasional
// status check sees it.
const copiedAlarmDuration = 10 * time.Minute

// stallDuration returns how long the current disk write has taken.
func (n *Node) stallDuration() time.Duration {
	return max(n.raft.StallDuration(), n.probe.StallDuration())
}

func (n *Node) voters() (all []string) {
	servers, err := n.raft.Servers()
	if err != nil { // Raft has stopped
		return nil
	}
	for _, s := range servers {
		if s.Voter {
			all = append(all, s.ID)
		}
	}
	return all
}

// reachableVoters returns the other voters that are up.
func (n *Node) reachableVoters() []string {
	return slices.DeleteFunc(n.voters(), func(id string) bool { return id == n.proposer.Node || !n.members.IsUp(id) })
}

// countPeers returns the number of other voters that respond.
func (n *Node) countPeers() int { return len(n.reachableVoters()) }

// resign gives up leadership, and logs why.
func (n *Node) resign(cause string) {
	n.raft.Resign()
	go n.Log.Warn("resigning as the leader, because this node cannot commit", "cause", cause) // the log may be on the disk that hangs
}

// pickSuccessor returns a healthy voter that could take over as leader, or "".
func (n *Node) pickSuccessor() string {
	for _, id := range n.reachableVoters() {
		if r, ok := n.members.LastReport(id); ok && !r.Full && !r.Stalled &&
			!slices.ContainsFunc(r.Alarms, watch.Kind.DisqualifiesLeader) {
			return id
		}
	}
	return ""
}

// transferLeadership logs the watchdog's transfers, which would otherwise look like unexplained elections.
func (n *Node) transferLeadership(ctx context.Context, to string) error {
	go n.Log.Warn("transferring leadership because of an alarm", "to", cmp.Or(to, "any voter")) // the log may be on the disk that hangs
	err := n.raft.TransferLeadership(ctx, to)
	if err != nil {
		go n.Log.Warn("the leadership transfer has not completed", "error", err)
	}
	return err
}

// runHealthChecks updates the alarms and compares the nodes' states and clocks until ctx is done. It
// quarantines this node if its state differs from the majority's.
func (n *Node) runHealthChecks(ctx context.Context) {
	var beside sync.WaitGroup
	defer beside.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	beside.Go(func() { n.watchTrust(ctx) })
	var migration models.Watcher
	for task.Sleep(ctx, healthCheckInterval) == nil {
		health.UpdateStateAlarms(n.state, n.watchdog) // first, because it tells which events are acknowledged
		ends, which := n.cert.Expiry(), "that of the API"
		if other := n.capture.cert.Expiry(); other.Before(ends) {
			ends, which = other, "that of the capture page (--capture-certificate)"
		}
		n.watchdog.SetAlarm(watch.Expiring, ends.Sub(n.Now()) < https.ExpiryWarning, which+" expires "+ends.UTC().Format(time.DateOnly))
		n.updateTimeAlarms()
		n.watchdog.SetAlarm(watch.VoteWithheld, n.raft.IsRolledBack(), "")
		if o, err := n.members.Overview(); err == nil { // the state and Raft report their own errors
			shared, slow := o.ZoneMajority(), o.SlowLinks()
			n.setAlarm(watch.ZoneMajority, shared)
			n.setAlarm(watch.SlowLink, slow)
		}
		if n.open.Load() {
			b := n.archive.Status()
			n.setAlarm(watch.BackupLate, b.LagProblem())
			n.setAlarm(watch.BackupKeepsKeys, b.KeysProblem())
			n.watchdog.SetAlarm(watch.BackupNotDrilled, b.DrillOverdue(n.Now()), "")
			standby, fence := n.archive.StandbyProblem(), n.fences.Problem()
			n.setAlarm(watch.StandbyLate, standby)
			n.setAlarm(watch.FenceInvalid, fence)
			if t, err := n.tier.Status(); err == nil { // the state reports its own errors
				n.setAlarm(watch.TierFailing, t.Problem)
			}
			if s, err := n.webhooks.Status(""); err == nil { // the state reports its own errors
				n.setAlarm(watch.WebhookFilling, s.Filling)
			}
			locked, unchecked := n.tenantKeys.Alarms()
			n.setAlarm(watch.TenantLocked, locked)
			n.setAlarm(watch.TenantKeyUnchecked, unchecked)
			n.setAlarm(watch.DeviceFailed, n.gpuProblem())
			n.setAlarm(watch.QueueLong, n.jobs.DescribeBacklog())
			n.setAlarm(watch.VerificationStuck, n.jobs.DescribeStuck(time.Now()))
			age, which := n.screening.OldestList()
			n.watchdog.SetAlarm(watch.ListStale, age > screening.StaleAfter, which)
			outdated := n.screening.OutdatedLists()
			n.watchdog.SetAlarm(watch.ListOutdated, len(outdated) > 0, strings.Join(outdated, "; "))
			n.setAlarm(watch.ApprovalsStopped, strings.Join(n.screening.ClosedGates(ctx), "; "))
			jobs := n.walks.Jobs()
			n.setAlarm(watch.RescreeningStalled, screening.DescribeStalls(jobs, n.Now()))
			n.setAlarm(watch.JobOverdue, walk.DescribeOverdue(slices.DeleteFunc(jobs, screening.IsRescreening), n.Now()))
			if paused, err := n.screening.DescribeLongPause(); err == nil { // the state reports its own errors
				n.setAlarm(watch.RescreeningPaused, paused)
			}
			if a, err := migration.Check(n.kyc.Migration); err == nil { // the state reports its own errors
				n.setAlarm(watch.CanaryRolledBack, a.RolledBack)
				n.setAlarm(watch.RecomputationStalled, a.Stalled)
				n.setAlarm(watch.PackNotLoaded, a.NotLoaded)
			}
			if late, err := n.distributor.OverdueErasure(n.Now()); err == nil { // the state reports its own errors
				n.setAlarm(watch.ErasureLate, late)
			}
		}
		copied, where := n.raft.LastDuplicate(), ""
		if copied != nil {
			where = fmt.Sprintf("a copy of %s was started at %s, %s", copied.Node, copied.Address, copied.At.UTC().Format(time.RFC3339))
		}
		n.watchdog.SetAlarm(watch.Copied, copied != nil && time.Since(copied.At) < copiedAlarmDuration, where)
		voters := n.voters()
		isVoter := slices.Contains(voters, n.proposer.Node)
		if !isVoter && !n.directory.IsInferenceNode(n.proposer.Node) {
			continue // the node is still joining
		}
		others := map[string][]state.StateHash{}
		for _, id := range n.reachableVoters() {
			if r, ok := n.members.LastReport(id); ok {
				others[id] = r.StateHashes()
			}
		}
		v := watch.CompareStateHashes(n.state.StateHashes(), others, len(voters), isVoter)
		detail := fmt.Sprintf("at entry %d, with %v", v.Index, v.Nodes)
		n.watchdog.SetAlarm(watch.Differs, v.Outcome == watch.OthersDiverged || v.Outcome == watch.Minority, detail)
		if waits := n.raft.UndecidedFault(); waits != 0 {
			n.watchdog.SetAlarm(watch.Undecided, true,
				fmt.Sprintf("applying entry %d has failed here, and too few nodes have reported whether it failed for them", waits))
		} else if dispute := n.checksums.Dispute(); dispute != "" {
			n.setAlarm(watch.Undecided, dispute)
		} else {
			n.watchdog.SetAlarm(watch.Undecided, v.Outcome == watch.Tie, detail)
		}
		if v.Outcome == watch.Minority {
			n.fail(errors.Join(fmt.Errorf("%w: %s", watch.ErrDiffers, detail), n.quarantine(detail)))
			return
		}
	}
}

// setAlarm raises an alarm with the problem as its detail, or clears it if there is none.
func (n *Node) setAlarm(kind watch.Kind, problem string) {
	n.watchdog.SetAlarm(kind, problem != "", problem)
}

// watchTrust updates the alarms about trust stores until ctx is done. It runs beside the other checks, because loading
// a store may wait for another node.
func (n *Node) watchTrust(ctx context.Context) {
	for task.Sleep(ctx, healthCheckInterval) == nil {
		if a, err := n.trustAlarms(ctx); err == nil { // the state reports its own errors
			n.setAlarm(watch.TrustStale, a.Stale)
			n.setAlarm(watch.TrustUnreadable, a.Unreadable)
		}
	}
}

// trustAlarms falls back on the state while the node is sealed and cannot decrypt the stores.
func (n *Node) trustAlarms(ctx context.Context) (a trust.Alarms, err error) {
	if n.open.Load() && !n.seal.Sealed() {
		return n.kyc.Trust.Alarms(ctx)
	}
	err = n.state.View(func(v *state.View) error { a.Stale, err = v.DescribeStaleTrust(v.Time()); return err })
	return a, err
}

// gpuProblem describes the first GPU that has a problem, or returns "".
func (n *Node) gpuProblem() string {
	for _, d := range n.engine.Devices() {
		if d.Fault() != "" {
			return d.Name + ": " + d.Fault()
		}
	}
	return ""
}

// quarantineFile returns the path of the file that records why the node's state must not be used.
func (n *Node) quarantineFile() string { return filepath.Join(n.Data, "quarantine.txt") }

// quarantine prevents the node from starting again with a state that differs from the other nodes'.
func (n *Node) quarantine(detail string) error {
	return disk.WriteFile(n.quarantineFile(), []byte(detail+"\n"), 0o600)
}

func (n *Node) checkQuarantine() error {
	b, err := os.ReadFile(n.quarantineFile())
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	return fmt.Errorf("%w (%s): keep a copy of the directory for the investigation, and replace this node: run 'gatehouse cluster replace NODE' on another one",
		watch.ErrDiffers, strings.TrimSpace(string(b)))
}

// addWatchdogReport adds the node's alarms and state hashes to its report.
func (n *Node) addWatchdogReport(r *membership.Report) {
	if n.watchdog == nil {
		return
	}
	for _, a := range n.watchdog.Alarms() {
		r.AddAlarm(a)
	}
	r.Stalled = slices.Contains(r.Alarms, watch.Stalled)
	r.AddStateHashes(n.state.StateHashes())
}
