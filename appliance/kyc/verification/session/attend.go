package session

import (
	"context"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/records"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// Attend records the caller's statement that the customer is with staff, who see the selfie being taken. It covers
// only the caller's own uploads, if the caller may vouch. It cannot be withdrawn, and making it again changes nothing.
func (s *Service) Attend(ctx context.Context, c access.Caller, session string) error {
	if err := s.store.Cluster.Read(ctx); err != nil {
		return err
	}
	row, err := s.store.Session(c.Tenant, session)
	if err != nil {
		return err
	}
	if row.State == state.Erased {
		return records.ErasedError(row)
	}
	e, err := s.attendanceEvent(c, row)
	if err != nil {
		return err
	}
	_, err = s.store.Propose(ctx, c, command.Type_ATTEND, &command.Attend{Session: row.Id}, nil, e)
	return err
}

// HasClaimed reports whether the caller has claimed the presence of a session's customer already.
func (s *Service) HasClaimed(c access.Caller, row *command.Session) (bool, error) {
	return state.Read(s.store.State, func(v *state.View) (bool, error) { return v.HasClaimed(row, c.Client), nil })
}

// attendanceEvent returns the audit event for a statement of attendance, if the session can take one.
func (s *Service) attendanceEvent(c access.Caller, row *command.Session) (*command.Event, error) {
	if !state.NeedsSelfie(row.Kind) {
		return nil, problem.New(problem.BadValue, "a session of the kind %s has no selfie, and so cannot be attended", row.Kind).WithField("attended")
	}
	e := proposal.Event(c, audit.LivenessAttend, "session", row.Id)
	e.Subject = row.Subject
	return e, nil
}
