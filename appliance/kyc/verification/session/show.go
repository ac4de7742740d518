package session

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// Session is a session's current state, with its decision if there is one.
type Session struct {
	*command.Session
	Processing bool              // a worker is running it
	Decision   *records.Decision // made by the rules
	Case       string            // ID of the review case, if any
	Votes      []*command.Step   // reviewers' votes once the case is decided; the last one decides
	Metadata   map[string]string // defined by the bank
	// CheckReference means that the document names somebody other than the customer with this reference. Whoever typed
	// the reference may learn that much, but not whose it is.
	CheckReference bool
	// Wanted holds the retakes that the session waits for, with the tries that the customer's limit leaves.
	Wanted []Retake
}

// Get returns a session's current state.
func (s *Service) Get(ctx context.Context, c access.Caller, session string) (*Session, error) {
	if err := s.store.Cluster.Read(ctx); err != nil {
		return nil, err
	}
	row, err := s.store.Session(c.Tenant, session)
	if err != nil {
		return nil, err
	}
	if err := checkVisible(c, row); err != nil {
		return nil, err
	}
	x, err := s.loadSession(row)
	if err != nil {
		return nil, err
	}
	isRounded, err := s.GetsRounded(c)
	if err != nil {
		return nil, err
	}
	if isRounded {
		roundDecision(x.Decision)
	}
	return redact(c, x), nil
}

func (s *Service) loadSession(row *command.Session) (*Session, error) {
	out := &Session{Session: row, Processing: row.State == state.Submitted && s.jobs.Running(row.Id), Wanted: s.WantedRetakes(row)}
	if row.State == state.Erased || row.Outcome == "" && len(row.Metadata) == 0 {
		return out, nil
	}
	if state.IsMonitoring(row) { // no rules have decided it
		var err error
		out.Case, out.Votes, err = s.CaseVotes(row.Tenant, row.Id)
		return out, err
	}
	u, _, err := s.store.Subject(row.Tenant, row.Subject)
	if err != nil {
		return nil, err
	}
	if len(row.Metadata) > 0 {
		if out.Metadata, err = records.OpenMetadata(u, row); err != nil {
			return nil, err
		}
	}
	if row.Outcome == "" {
		return out, nil
	}
	result, err := state.Read(s.store.State, func(v *state.View) (*command.Result, error) { return v.Result(row.Tenant, row.Id) })
	if err != nil {
		return nil, problem.New(problem.Damaged, "the result of session %s cannot be read", row.Id).WithCause(err)
	}
	if out.Case, out.Votes, err = s.CaseVotes(row.Tenant, row.Id); err != nil {
		return nil, err
	}
	if out.Decision, err = records.OpenDecision(u, row, result); err != nil {
		return nil, err
	}
	explainLaterHit(out)
	out.CheckReference = row.State != state.Approved && slices.ContainsFunc(out.Decision.Signals, func(g engine.Signal) bool {
		return g.Name == ruleset.SameIdentity && g.Status == engine.Failed
	})
	return out, nil
}

// explainLaterHit adds the reason why a session that the rules approved is not approved any more: a later screening list
// names the person, or a finding has reached them.
func explainLaterHit(x *Session) {
	if x.State == state.Approved || len(x.Decision.Reasons) > 0 {
		return
	}
	r := records.Reason{Signal: ruleset.NoHit, Outcome: state.InReview, Class: ruleset.NeedsReview}
	switch {
	case slices.Equal(x.Reasons, []string{state.ReasonSameFace}):
		r.Rule, r.Text = records.HeldRule, records.ListedFaceText
	case slices.ContainsFunc(x.Reasons, state.IsHitReason):
		r.Rule, r.Text = string(state.ListChanged), "a screening list that changed after the decision names somebody who could be this person"
	case slices.Contains(x.Reasons, state.ReasonSharedFinding):
		r.Rule, r.Signal, r.Text = records.StandingRule, "", "a finding has reached this customer since the approval"
	default:
		return
	}
	x.Decision.Reasons = []records.Reason{r}
}

// CaseVotes returns the ID of the case that decides a session and, once it is decided, the votes. Both are empty if there is no
// case.
func (s *Service) CaseVotes(tenant, session string) (id string, votes []*command.Step, err error) {
	err = s.store.State.View(func(v *state.View) error {
		c, err := v.Case(tenant, session)
		if errors.Is(err, state.ErrNotFound) {
			return nil
		}
		if err != nil {
			return err
		}
		id = state.DecidingCaseID(c)
		votes, err = v.DecidingVotes(c)
		return err
	})
	return id, votes, err
}

// List returns up to limit sessions without their decisions, starting after the given session ID. It leaves out
// monitoring records.
func (s *Service) List(ctx context.Context, c access.Caller, after string, limit int) ([]*command.Session, error) {
	if err := s.store.Cluster.Read(ctx); err != nil {
		return nil, err
	}
	var found []*command.Session
	for ctx.Err() == nil {
		rows, err := state.Read(s.store.State, func(v *state.View) ([]*command.Session, error) { return v.Sessions(c.Tenant, after, viewBatch) })
		if err != nil {
			return nil, err
		}
		for _, row := range rows {
			if after = row.Id; !state.IsMonitoring(row) && c.Reaches(row) {
				found = append(found, row)
			}
		}
		if len(found) >= limit || len(rows) < viewBatch {
			return found[:min(limit, len(found))], nil
		}
	}
	return nil, ctx.Err()
}

// IsSettled reports whether a session in this state awaits neither evidence nor a worker.
func IsSettled(state_ string) bool {
	switch state_ {
	case state.Created, state.Collecting, state.Submitted:
		return false
	}
	return true
}

// WaitMode selects the decision that a caller waits for.
type WaitMode int

const (
	UntilDecided WaitMode = iota // the decision of the rules, which may be a review
	UntilFinal                   // also the decision of a reviewer
)

// IsSatisfied reports whether a session in this state has the awaited decision, or has ended without a
// decision.
func (u WaitMode) IsSatisfied(state_ string) bool {
	return IsSettled(state_) && (u != UntilFinal || state_ != state.InReview)
}

// Wait returns the session once it has the awaited decision or needs another picture, or
// after d.
func (s *Service) Wait(ctx context.Context, c access.Caller, session string, d time.Duration, until WaitMode) (*Session, error) {
	changed, stop := s.jobs.Watch(session)
	defer stop()
	limit := time.NewTimer(d)
	defer limit.Stop()
	for {
		row, err := s.store.Session(c.Tenant, session)
		if err != nil {
			return nil, err
		}
		if d <= 0 || until.IsSatisfied(row.State) || AwaitsRetake(row) {
			return s.Get(ctx, c, session)
		}
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-limit.C:
			d = 0
		case <-changed:
		}
	}
}

// Watch returns a channel that receives a value whenever the session may have changed. The
// caller must call stop.
func (s *Service) Watch(session string) (changed <-chan struct{}, stop func()) {
	return s.jobs.Watch(session)
}

// References returns the bank's references by session, for a caller who has given a purpose. It records the access in the
// audit log before it returns. The sessions of erased people, and detached ones, have none.
func (s *Service) References(ctx context.Context, c access.Caller, rows ...*command.Session) (map[string]string, error) {
	if c.Purpose == "" {
		return nil, nil
	}
	all := map[string]string{}
	for _, row := range rows {
		if row.State == state.Erased {
			continue
		}
		switch reference, err := s.store.Reference(c.Tenant, row.Subject); {
		case reference != "":
			all[row.Id] = reference
		case err != nil && !records.IsUnreadable(err):
			return nil, err
		}
	}
	if len(all) == 0 {
		return nil, nil
	}
	if len(rows) == 1 {
		e := proposal.Event(c, audit.AccessSubject, "session", rows[0].Id)
		e.Facts = map[string]string{"shown": "subject_ref"}
		return all, s.store.AuditAccess(ctx, c, rows[0].Subject, e)
	}
	e := proposal.Event(c, audit.AccessSubject, "tenant", c.Tenant)
	e.Facts = map[string]string{"list": "references", "shown": strconv.Itoa(len(all))}
	return all, s.store.Record(ctx, c, e)
}
