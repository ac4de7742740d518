package verification

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strconv"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/verification/jobs"
	"gatehouse/cluster"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// suspectAttempt is the attempt from which a job is blamed for the loss of its node. Normally a restarted
// node records its own crashes (Resume), and waiting jobs are innocent. But a job that crashes the host
// leaves no marker, and must not move between nodes for ever. Retakes account for at most eleven attempts
// (state.MaxTries).
const suspectAttempt = 16

// Enqueue adds a submitted session to the job queue, if it is assigned to this node.
func (p *Pipeline) Enqueue(row *command.Session) error {
	if row.State != state.Submitted || row.Node != p.store.Node {
		return nil
	}
	test, err := p.store.TestKind(row.Tenant)
	if err != nil {
		return err
	}
	quota, err := state.Read(p.store.State, func(v *state.View) (*command.Quota, error) { return v.Quota(row.Tenant) })
	if err != nil {
		return err
	}
	p.jobs.Add(jobs.Job{Tenant: row.Tenant, Session: row.Id, Attempt: row.Attempt, Batch: IsLowPriority(test, row.Batch), Suspect: row.Deaths > 0,
		Reserved: int(quota.GetReserved()), Test: test != "", Simulated: test == state.SpecimenTenant})
	return nil
}

// IsLowPriority reports whether a session queues behind interactive sessions. Batch sessions do, and so do
// load tests, which use only spare capacity.
func IsLowPriority(test string, batch bool) bool { return batch || test == state.LoadTestTenant }

// Resume requeues this node's jobs after a start. It records one crash for each job that was running when the
// process died, even if the job has moved since, because only this node knows of the crash.
func (p *Pipeline) Resume(ctx context.Context) error {
	died, err := p.jobs.InterruptedSessions()
	if err != nil {
		return err
	}
	rows, err := p.assignedJobs()
	if err != nil {
		return err
	}
	for _, row := range rows {
		if died[row.Id] {
			if row, err = p.recordCrash(ctx, row); err != nil {
				return err
			}
			delete(died, row.Id)
		}
		if err := p.Enqueue(row); err != nil {
			return err
		}
	}
	for id := range died { // decided elsewhere, or erased
		if err := p.jobs.ClearMarker(id); err != nil {
			return err
		}
	}
	return nil
}

// recordCrash records a crash exactly once and returns the updated session. A stale refusal means that
// another node just moved or decided the job. A proposal with an unknown outcome may have been committed, so
// it rereads the count.
func (p *Pipeline) recordCrash(ctx context.Context, row *command.Session) (*command.Session, error) {
	for before := row.Deaths; row.State == state.Submitted && row.Deaths == before; {
		err := ignoreStale(p.retry(ctx, row, "worker_died", row.Node))
		if errors.Is(err, cluster.ErrUnavailable) {
			err = p.store.Cluster.Read(ctx)
		}
		if err != nil {
			return nil, err
		}
		if row, err = p.store.Session(row.Tenant, row.Id); err != nil {
			return nil, err
		}
	}
	return row, p.jobs.ClearMarker(row.Id)
}

// assignedJobs returns all jobs in the state, oldest first.
func (p *Pipeline) assignedJobs() (rows []*command.Session, err error) {
	if err := p.store.State.View(func(v *state.View) (err error) { rows, err = v.Jobs(); return err }); err != nil {
		return nil, err
	}
	slices.SortFunc(rows, func(a, b *command.Session) int { return cmp.Compare(a.SubmittedNs, b.SubmittedNs) })
	return rows, nil
}

// Reconcile queues this node's jobs that the pool lacks: those assigned by another node, and those committed
// after the submitter was told that the outcome is unknown.
func (p *Pipeline) Reconcile() error {
	rows, err := p.assignedJobs()
	for _, row := range rows {
		err = errors.Join(err, p.Enqueue(row))
	}
	return err
}

// ReassignFrom moves the jobs of a lost node to other nodes. It calls to for each job's new node.
func (p *Pipeline) ReassignFrom(ctx context.Context, node string, to func() string) error {
	rows, err := p.assignedJobs()
	if err != nil {
		return err
	}
	for _, row := range rows {
		if row.Node != node {
			continue
		}
		move := p.reassign
		if row.Attempt >= suspectAttempt {
			move = p.retry
		}
		if err := ignoreStale(move(ctx, row, "node_lost", to())); err != nil {
			return err
		}
	}
	return nil
}

// HandOver moves this node's waiting jobs to other nodes, including jobs that were only just committed
// elsewhere.
func (p *Pipeline) HandOver(ctx context.Context, to func() string) error {
	if err := p.store.Cluster.Read(ctx); err != nil {
		return err
	}
	rows, err := p.assignedJobs()
	if err != nil {
		return err
	}
	for _, row := range rows {
		next := to()
		if row.Node != p.store.Node || next == p.store.Node || p.jobs.Running(row.Id) {
			continue
		}
		if err := ignoreStale(p.reassign(ctx, row, "node_stops", next)); err != nil {
			return err
		}
	}
	return nil
}

// reassign moves a job that has not failed to another node.
func (p *Pipeline) reassign(ctx context.Context, row *command.Session, reason, node string) error {
	e := proposal.Event(access.Caller{}, audit.SessionReassign, "session", row.Id)
	e.Subject, e.Reason, e.Facts = row.Subject, reason, map[string]string{"node": node}
	_, err := p.store.Propose(ctx, access.Caller{Tenant: row.Tenant}, command.Type_REASSIGN,
		&command.Reassign{Session: row.Id, Attempt: row.Attempt, Node: node}, nil, e)
	return err
}

// retry records a crash, and assigns the job to node unless that was its last attempt.
func (p *Pipeline) retry(ctx context.Context, row *command.Session, reason, node string) error {
	c := access.Caller{Tenant: row.Tenant}
	e := proposal.Event(c, audit.SessionRetry, "session", row.Id)
	e.Subject, e.Reason, e.Facts = row.Subject, reason, map[string]string{"attempt": strconv.Itoa(int(row.Attempt))}
	if row.Deaths+1 >= state.MaxAttempts { // the last attempt
		e.Action, e.Result = string(audit.SessionFail), string(audit.Failed)
	}
	_, err := p.store.Propose(ctx, c, command.Type_RETRY, &command.Retry{Session: row.Id, Attempt: row.Attempt, Reason: reason, Node: node}, nil, e)
	if err == nil && e.Action == string(audit.SessionFail) {
		p.countFinished(row.Tenant, state.Failed)
	}
	return err
}
