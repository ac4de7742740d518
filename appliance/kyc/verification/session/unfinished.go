package session

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"runtime/debug"
	"sync"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/verification"
	"gatehouse/engine/onnx"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

const (
	// expiryLead is how long before its expiry a session counts as abandoned. It outlasts a change of leader or a restart, and is
	// well below state.TicketIdle, so that a customer who is still there is not interrupted.
	expiryLead = 5 * time.Minute
	// CheckExpiringEvery is how often the leader calls CheckExpiring.
	CheckExpiringEvery = 10 * time.Second
)

// checkUnfinished examines the document of a session that may never be submitted: it needs another picture, is being cancelled, or is
// about to expire. If there is a finding, it submits the session as it is. Otherwise it changes nothing.
func (s *Service) checkUnfinished(ctx context.Context, row *command.Session, isBackground bool) (isSubmitted bool, err error) {
	if row.State != state.Collecting || !state.HasUndecidedDocument(row) || !s.store.SupportsUnfinished() {
		return false, nil
	}

	claim := onnx.Claim{Owner: row.Tenant, Background: isBackground}
	if hasFinding, err := s.hasFinding(claim.Context(ctx), row); !hasFinding || err != nil {
		return false, err
	}

	node := access.Caller{Tenant: row.Tenant}
	e := proposal.Event(node, audit.SessionSubmit, "session", row.Id)
	e.Subject = row.Subject
	_, err = s.store.Propose(ctx, node, command.Type_SUBMIT, &command.Submit{Session: row.Id, Node: s.nodes.Assign()}, nil, e)
	if errors.Is(err, problem.New(problem.SessionClosed, "")) { // its client was faster
		return true, nil
	}
	if err != nil {
		return false, err
	}
	if row, err = s.store.Session(row.Tenant, row.Id); err != nil {
		return true, err
	}
	s.jobs.NotifyChanged(row.Id)
	return true, s.pipeline.Enqueue(row)
}

// hasFinding asks the pipeline, unless it has done so for the same evidence. As in a job, a panic does not stop the node.
func (s *Service) hasFinding(ctx context.Context, row *command.Session) (has bool, err error) {
	if has, isKnown := s.checked.get(row); isKnown {
		return has, nil
	}

	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("panic of type %T: %s", p, debug.Stack())
		}
	}()
	if has, err = s.pipeline.HasFinding(ctx, row); err == nil {
		s.checked.put(row, has, s.store.Now())
	}
	return has, err
}

// refuseSubmission returns refusal, which asks for another picture, unless the session has a finding and is submitted all the same.
func (s *Service) refuseSubmission(ctx context.Context, c access.Caller, row *command.Session, refusal error) error {
	isSubmitted, err := s.checkUnfinished(ctx, row, verification.IsLowPriority(c.Test, isBulk(row)))
	if isSubmitted {
		return err
	}
	if err != nil { // the next submission, or the session's end, checks again
		s.store.Log.Warn("cannot check the document of an unfinished session", "session", row.Id, "error", err)
	}
	return refusal
}

// CheckExpiring examines the documents of the sessions that are about to expire, and submits those that have a finding. It logs
// a failure, which the next call makes up for.
func (s *Service) CheckExpiring(ctx context.Context) {
	now := s.store.Now()
	expiring, err := state.Read(s.store.State, func(v *state.View) ([]state.SessionID, error) {
		return v.ExpiringSessions(now.UnixNano(), now.Add(expiryLead).UnixNano()), nil
	})
	if err != nil {
		s.store.Log.Warn("cannot list the sessions that are about to expire", "error", err)
	}

	for _, one := range expiring {
		row, err := s.store.Session(one.Tenant, one.Session)
		if err == nil {
			_, err = s.checkUnfinished(ctx, row, false) // batch work could keep it waiting until the expiry
		}
		if ctx.Err() != nil {
			return
		}
		if err != nil {
			s.store.Log.Warn("cannot check the document of an unfinished session", "session", one.Session, "error", err)
		}
	}
}

// checkedSessions remembers what this node has found in unfinished sessions, so that it measures the same pictures once. The zero
// value is ready to use, and is safe for concurrent use.
type checkedSessions struct {
	mu      sync.Mutex
	results map[string]checkResult // by evidenceKey
}

type checkResult struct {
	hasFinding bool
	at         time.Time
}

func (c *checkedSessions) get(row *command.Session) (hasFinding, isKnown bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	result, isKnown := c.results[evidenceKey(row)]
	return result.hasFinding, isKnown
}

func (c *checkedSessions) put(row *command.Session, hasFinding bool, now time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.results == nil {
		c.results = map[string]checkResult{}
	}
	maps.DeleteFunc(c.results, func(_ string, r checkResult) bool { return now.Sub(r.at).Abs() > TTL })
	c.results[evidenceKey(row)] = checkResult{hasFinding, now}
}

// evidenceKey returns a value that changes whenever a session gets or loses evidence.
func evidenceKey(row *command.Session) (key string) {
	for _, e := range row.Evidence {
		key += e.Id + e.Slot
	}
	return key
}
