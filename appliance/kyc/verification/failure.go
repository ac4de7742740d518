package verification

import (
	"context"
	"errors"
	"fmt"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/faces"
	"gatehouse/appliance/kyc/packs"
	"gatehouse/appliance/kyc/policy"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/appliance/kyc/verification/jobs"
	"gatehouse/cluster"
	"gatehouse/engine/face"
	"gatehouse/engine/onnx"
	"gatehouse/store/audit"
	"gatehouse/store/blob"
	"gatehouse/store/command"
	"gatehouse/store/disk"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// classifyError marks temporary errors for a retry: the node is sealed, a gallery or list is loading, keys
// are pending, or the policy needs a newer release. It returns nil if the subject was erased or the commit's
// outcome is unknown.
func (p *Pipeline) classifyError(err error) error {
	switch {
	case errors.Is(err, keys.ErrLocked), errors.Is(err, faces.ErrTenantLoading): // the other tenants' jobs go on
		return fmt.Errorf("%w: %w", jobs.ErrDeferred, err)
	case errors.Is(err, keys.ErrSealed), errors.Is(err, faces.ErrLoading), errors.Is(err, screening.ErrLoading):
		return fmt.Errorf("%w: %w", jobs.ErrLater, err)
	case errors.Is(err, packs.ErrNotLoaded), errors.Is(err, onnx.ErrClosed), errors.Is(err, face.ErrModelMismatch):
		// The packs have changed: this node lacks the new active one, or the attempt's was retired under it.
		return fmt.Errorf("%w: %w", jobs.ErrDeferred, err)
	case errors.Is(err, policy.ErrNewer):
		p.store.Log.Warn("a verification waits for a node of a newer release", "error", err)
		return fmt.Errorf("%w: %w", jobs.ErrDeferred, err)
	case errors.Is(err, keys.ErrUnknownKey):
		p.store.Log.Warn("the keys for a verification have not arrived yet", "error", err)
		return fmt.Errorf("%w: %w", jobs.ErrDeferred, err)
	case errors.Is(err, cluster.ErrUnavailable):
		// The decision may have been committed. If not, Reconcile requeues the job.
		p.store.Log.Warn("the outcome of a verification is still unknown", "error", err)
		return nil
	case errors.Is(err, problem.New(problem.SubjectErased, "")), errors.Is(err, keys.ErrErased):
		return nil
	}
	return err
}

// handleLocked lets the job of a locked tenant wait. The other nodes try it first, because the HSM may be out of reach
// only here.
func (p *Pipeline) handleLocked(ctx context.Context, row *command.Session) error {
	to := p.nodes.AssignOther()
	if to == p.store.Node || row.Attempt > maxFetchAttempts {
		return p.classifyError(keys.ErrLocked)
	}
	return p.classifyError(ignoreStale(p.reassign(ctx, row, "tenant_locked", to)))
}

// Failed fails a session after an error that was not caused by an unusable picture.
func (p *Pipeline) Failed(j jobs.Job, cause error) {
	if errors.Is(cause, blob.ErrSync) || errors.Is(cause, disk.ErrSync) { // the job is unchanged
		p.fatal(cause)
		return
	}
	p.store.Log.Error("a verification failed", "session", j.Session, "attempt", j.Attempt, "error", cause)
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	reason := internalError
	var prob *problem.Problem
	if errors.As(cause, &prob) && prob.Kind == problem.Damaged {
		reason = "evidence_damaged"
	}
	if err := p.fail(ctx, access.Caller{Tenant: j.Tenant}, j.Session, j.Attempt, reason); err != nil {
		p.store.Log.Error("a failure could not be recorded; the session will be retried", "session", j.Session, "error", err)
	}
}

// internalError is the failure reason if the evidence is not at fault.
const internalError = "internal_error"

func (p *Pipeline) fail(ctx context.Context, c access.Caller, session string, attempt uint32, reason string) error {
	e := proposal.Event(c, audit.SessionFail, "session", session)
	e.Result, e.Reason = string(audit.Failed), reason
	_, err := p.store.Propose(ctx, c, command.Type_FAIL, &command.Fail{Session: session, Attempt: attempt, Reason: reason}, nil, e)
	if err == nil {
		p.countFinished(c.Tenant, state.Failed)
	}
	return ignoreStale(err)
}

// countFinished counts a verification that this node processed, unless it was a test.
func (p *Pipeline) countFinished(tenant, outcome string) {
	if test, err := p.store.TestKind(tenant); test == "" && err == nil {
		p.metrics.CountOutcome(tenant, outcome)
	}
}

// ignoreStale returns nil for a stale attempt, which was finished elsewhere or erased.
func ignoreStale(err error) error {
	if r := (proposal.RefusalError{}); errors.As(err, &r) && r.Refusal == state.StaleAttempt {
		return nil
	}
	return err
}
