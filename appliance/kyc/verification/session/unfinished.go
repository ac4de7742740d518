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
	"gatehouse/appliance/kyc/standing"
	"gatehouse/appliance/kyc/verification"
	"gatehouse/engine/onnx"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

const (
	// CheckExpiringEvery is how often the leader calls CheckExpiring. An abandoned session's expiry is that much late, like any other.
	CheckExpiringEvery = time.Second
	// examineAgainAfter keeps a document that cannot be loaded from filling the log, and from delaying the others.
	examineAgainAfter = 5 * time.Minute
)

// checkUnfinished examines the document of a session that may never be submitted: it needs another picture, is being cancelled, or its
// time is up. If there is a finding, it submits the session as it is. Otherwise it changes nothing.
func (s *Service) checkUnfinished(ctx context.Context, row *command.Session, isBackground bool) (isSubmitted bool, err error) {
	awaits, err := state.Read(s.store.State, func(v *state.View) (bool, error) { return v.AwaitsExamination(row), nil })
	if !awaits {
		return false, err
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
	if has, isKnown := s.checked.get(row, s.store.Now()); isKnown {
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

// CheckExpiring ends the sessions whose time is up, and which the state keeps until their documents are examined. It logs a failure,
// which a later call makes up for. It must not be called concurrently.
func (s *Service) CheckExpiring(ctx context.Context) {
	now := s.store.Now()
	overdue, err := state.Read(s.store.State, func(v *state.View) ([]*command.Session, error) { return v.OverdueSessions(now.UnixNano()), nil })
	if err != nil {
		s.store.Log.Warn("cannot list the sessions whose time is up", "error", err)
	}

	failedAt := map[string]time.Time{}
	for _, row := range overdue {
		if s.store.IsMigrating(row.Tenant) { // its findings are not all known yet
			continue
		}
		if at, hasFailed := s.failedAt[row.Id]; hasFailed && now.Sub(at).Abs() < examineAgainAfter {
			failedAt[row.Id] = at
			continue
		}

		err := s.submitOrExpire(ctx, row)
		if ctx.Err() != nil {
			return
		}
		if err != nil {
			s.store.Log.Warn("cannot check the document of an unfinished session, which therefore does not expire yet", "session", row.Id, "error", err)
			failedAt[row.Id] = now
		}
	}
	s.failedAt = failedAt
}

// submitOrExpire submits an overdue session if it has a finding, and otherwise lets it expire.
func (s *Service) submitOrExpire(ctx context.Context, listed *command.Session) error {
	row, err := s.store.Session(listed.Tenant, listed.Id) // the sessions before it have taken a while
	if err != nil {
		return err
	}
	if isSubmitted, err := s.checkUnfinished(ctx, row, false); isSubmitted || err != nil { // batch work could keep it waiting for hours
		return err
	}

	p := &command.ExpireSession{Session: row.Id, Examined: row.Revision}
	_, err = s.store.Propose(ctx, access.Caller{Tenant: row.Tenant}, command.Type_EXPIRE_SESSION, p, nil)
	if standing.IsStale(err) || errors.Is(err, problem.New(problem.SessionClosed, "")) {
		return nil
	}
	s.jobs.NotifyChanged(row.Id)
	return err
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

// isStale reports whether the result is too old, because the lists may have changed.
func (r checkResult) isStale(now time.Time) bool { return now.Sub(r.at).Abs() > TTL }

func (c *checkedSessions) get(row *command.Session, now time.Time) (hasFinding, isKnown bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	result, isKnown := c.results[evidenceKey(row)]
	return result.hasFinding, isKnown && !result.isStale(now)
}

func (c *checkedSessions) put(row *command.Session, hasFinding bool, now time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.results == nil {
		c.results = map[string]checkResult{}
	}
	maps.DeleteFunc(c.results, func(_ string, r checkResult) bool { return r.isStale(now) })
	c.results[evidenceKey(row)] = checkResult{hasFinding, now}
}

// evidenceKey returns a value that changes whenever a session gets or loses evidence.
func evidenceKey(row *command.Session) (key string) {
	for _, e := range row.Evidence {
		if !state.IsAttachment(e) {
			key += e.Id + e.Slot
		}
	}
	return key
}
