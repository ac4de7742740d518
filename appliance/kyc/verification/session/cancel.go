package session

import (
	"context"
	"errors"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/records"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// Cancel ends a session that is not submitted, and returns it. It changes nothing if the session has expired or was
// cancelled already. A session whose document has a finding is submitted instead, and the cancellation is refused.
func (s *Service) Cancel(ctx context.Context, c access.Caller, session string) (*Session, error) {
	x, err := s.Get(ctx, c, session)
	if err != nil {
		return nil, err
	}

	err = s.examineAndCancel(ctx, c, x.Id)
	for records.ShouldRetry(ctx, err) { // a picture may have come meanwhile
		err = s.examineAndCancel(ctx, c, x.Id)
	}
	if errors.Is(err, problem.New(problem.SessionClosed, "")) {
		if row, unread := s.store.Session(c.Tenant, session); unread == nil {
			return nil, cancelError(row)
		}
	}
	if err != nil {
		return nil, err
	}
	s.jobs.NotifyChanged(x.Id)
	return s.Get(ctx, c, session)
}

func (s *Service) examineAndCancel(ctx context.Context, c access.Caller, session string) error {
	row, err := s.store.Session(c.Tenant, session)
	if err != nil {
		return err
	}

	p := &command.CancelSession{Session: row.Id}
	if state.IsCancellable(row) {
		p.Examined = row.Revision
		if _, err := s.checkUnfinished(ctx, row, false); err != nil {
			return problem.New(problem.Unavailable, "the session's document cannot be checked now").WithCause(err).
				WithAdvice("try again later, or let the session expire")
		}
	}

	e := proposal.Event(c, audit.SessionCancel, "session", row.Id)
	e.Subject = row.Subject
	_, err = s.store.Propose(ctx, c, command.Type_CANCEL_SESSION, p, nil, e)
	return err
}

// cancelError explains why a session cannot be cancelled. It tells no more than the session's state does.
func cancelError(row *command.Session) error {
	switch {
	case row.State == state.InReview || state.AwaitsRetake(row):
		return problem.New(problem.SessionClosed, "the session has a case, which only a reviewer can close").
			WithAdvice("if the customer has withdrawn, ask a reviewer to reject the case as withdrawn")
	case row.State == state.Submitted:
		return problem.New(problem.SessionClosed, "the session is submitted, and its checks cannot be stopped").WithAdvice("wait for its result")
	}
	return problem.New(problem.SessionClosed, "the session is already %s", row.State).WithAdvice("only a session that waits for pictures can be cancelled")
}
