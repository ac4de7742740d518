package customers

import (
	"context"
	"errors"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/opt"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/records"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// reasonPlace returns the location that a hold's reason is bound to. The reason is encrypted with the
// subject's key.
func reasonPlace(object, subject string) keys.FieldLocation {
	if id.Check(id.Session, object) != nil {
		object = subject // the subject's ID when the hold was placed
	}
	return keys.FieldLocation{Table: "holds", Field: "reason", Row: object, Version: 1}
}

// resolveSubject returns the kind of a subject or session ID, and its subject.
func (s *Retention) resolveSubject(tenant, object string) (kind, subject string, err error) {
	nobody := problem.New(problem.NotFound, "there is no such person or session")
	if id.Check(id.Subject, object) == nil {
		return "subject", object, nil
	}
	if id.Check(id.Session, object) != nil {
		return "", "", nobody
	}
	err = s.store.State.View(func(v *state.View) error {
		row, err := v.Session(tenant, object)
		if err == nil {
			subject = row.Subject
		}
		return err
	})
	if errors.Is(err, state.ErrNotFound) {
		err = nobody
	}
	return "session", subject, err
}

// PlaceHold places a legal hold on a person or session. Nothing is deleted, even on request, until the given
// time or, if that is zero, until the hold is lifted.
func (s *Retention) PlaceHold(ctx context.Context, c access.Caller, object, reason string, until time.Time) (*api.Hold, error) {
	if err := records.CheckReason("reason", reason); err != nil {
		return nil, err
	}
	h := &command.Hold{Object: object}
	if !until.IsZero() {
		if !until.After(s.store.Now()) || until.Year() > 2261 { // the last year that fits into int64 nanoseconds
			return nil, problem.New(problem.BadValue, "until must be in the future").WithField("until")
		}
		h.UntilNs = until.UnixNano()
	}
	if c.Test == state.LoadTestTenant {
		return nil, problem.New(problem.BadValue, "cannot place a legal hold in a load-test tenant: it keeps data for a day at most")
	}
	kind, subject, err := s.resolveSubject(c.Tenant, object)
	if err != nil {
		return nil, err
	}
	u, err := s.store.SubjectKeyEvenIfLocked(c.Tenant, subject)
	if err != nil {
		return nil, err
	}
	if h.Reason, err = u.Seal(reasonPlace(object, subject), []byte(reason)); err != nil {
		return nil, err
	}
	e := proposal.Event(c, audit.RetentionHoldSet, kind, object)
	e.Subject = subject
	if h.UntilNs != 0 {
		e.Facts = map[string]string{"until": until.UTC().Format(time.RFC3339)}
	}
	if err := s.store.AddCommitments(e, u, c.Tenant, audit.Opening{Field: "reason", Value: reason}); err != nil {
		return nil, err
	}
	if _, err := s.store.Propose(ctx, c, command.Type_SET_HOLD, &command.SetHold{Hold: h}, nil, e); err != nil {
		return nil, err
	}
	if h, err = s.loadHold(c.Tenant, object); err != nil {
		return nil, err
	}
	return describeHold(h), nil
}

func (s *Retention) loadHold(tenant, object string) (h *command.Hold, err error) {
	h, err = state.Read(s.store.State, func(v *state.View) (*command.Hold, error) { return v.Hold(tenant, object) })
	if errors.Is(err, state.ErrNotFound) {
		err = proposal.Refusal(state.NoHold)
	}
	return h, err
}

// LiftHold lifts a legal hold. Data that expired meanwhile is deleted within minutes.
func (s *Retention) LiftHold(ctx context.Context, c access.Caller, object string) (*api.Hold, error) {
	h, err := s.loadHold(c.Tenant, object)
	if err != nil {
		return nil, err
	}
	kind, subject, err := s.resolveSubject(c.Tenant, object)
	if err != nil {
		return nil, err
	}
	e := proposal.Event(c, audit.RetentionHoldClear, kind, object)
	e.Subject = subject
	_, err = s.store.Propose(ctx, c, command.Type_CLEAR_HOLD, &command.ClearHold{Object: object}, nil, e)
	return describeHold(h), err
}

// Holds returns up to limit legal holds of the caller's tenant, without their reasons, starting after the
// given cursor.
func (s *Retention) Holds(ctx context.Context, c access.Caller, after string, limit int) ([]api.Hold, error) {
	if err := s.store.Cluster.Read(ctx); err != nil {
		return nil, err
	}
	all := []api.Hold{}
	err := s.store.State.View(func(v *state.View) error {
		rows, err := v.Holds(c.Tenant, after, limit)
		for _, h := range rows {
			all = append(all, *describeHold(h))
		}
		return err
	})
	if errors.Is(err, state.ErrNotFound) {
		err = problem.New(problem.BadValue, "invalid cursor: use the one from the previous page").WithField("cursor")
	}
	return all, err
}

// GetHold returns the hold on a person or session, with its reason. It records the access in the audit log
// before it returns.
func (s *Retention) GetHold(ctx context.Context, c access.Caller, object string) (*api.Hold, error) {
	if err := s.store.Cluster.Read(ctx); err != nil {
		return nil, err
	}
	if _, _, err := s.resolveSubject(c.Tenant, object); err != nil {
		return nil, err
	}
	h, err := s.loadHold(c.Tenant, object)
	if err != nil {
		return nil, err
	}
	reason, err := OpenReason(s.store, h)
	if err != nil {
		return nil, err
	}
	out := describeHold(h)
	out.Reason = &reason
	return out, s.store.AuditAccess(ctx, c, h.Subject, proposal.Event(c, audit.AccessSubject, "hold", object))
}

// OpenReason decrypts the reason of a hold. It does not record the access in the audit log.
func OpenReason(store *records.Store, h *command.Hold) (string, error) {
	if len(h.Reason) == 0 { // after an unlinking or a restore
		return "Taken over from a linked record", nil
	}
	u, err := store.SubjectKeyEvenIfLocked(h.Tenant, h.Subject)
	if err != nil {
		return "", err
	}
	b, err := u.Open(reasonPlace(h.Object, h.Subject), h.Reason)
	if err != nil {
		return "", problem.New(problem.Damaged, "the reason of the hold cannot be read").WithCause(err)
	}
	return string(b), nil
}

// describeHold returns a hold as the API and the console show it, without its reason.
func describeHold(h *command.Hold) *api.Hold {
	return &api.Hold{Held: h.Object, Subject: h.Subject, CreatedBy: h.By.GetId(), CreatedAt: time.Unix(0, h.CreatedNs).UTC(), Until: opt.Time(h.UntilNs)}
}
