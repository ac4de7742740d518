package review

import (
	"context"
	"errors"
	"strings"
	"unicode/utf8"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/standing"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// This file has the ways in which staff undo a mistake: their own vote, a finding, or a misread identity.

// WithdrawVote takes back the caller's vote on an open case. They can then claim it and vote again.
func (s *Service) WithdrawVote(ctx context.Context, c access.Caller, of string, idem *proposal.Idempotency) (*Case, error) {
	if _, err := allowedQueues(c, ""); err != nil {
		return nil, err
	}
	if err := s.store.Cluster.Read(ctx); err != nil {
		return nil, err
	}
	row, _, err := s.loadCase(c.Tenant, of)
	if err != nil {
		return nil, err
	}

	e := caseEvent(c, audit.ReviewWithdraw, row)
	return s.proposeStep(ctx, c, of, command.Type_WITHDRAW_VOTE, &command.WithdrawVote{Session: row.Session}, idem, e)
}

// Correct opens a case in which the name or date of birth of an approved session can be entered anew. Unlike Reopen, it raises no
// doubt, and the customer re-authenticates meanwhile. It takes the same role.
func (s *Service) Correct(ctx context.Context, c access.Caller, of, note string, idem *proposal.Idempotency) (*Case, error) {
	if err := s.store.Cluster.Read(ctx); err != nil {
		return nil, err
	}
	row, err := s.loadCaseOrDecision(c.Tenant, of)
	if err != nil {
		return nil, err
	}
	if _, err := allowedQueues(c, row.Desk); err != nil {
		return nil, err
	}

	e := caseEvent(c, audit.ReviewOpen, row)
	e.Reason = state.StepReasonCorrection
	sealed, err := s.sealNote(e, row, note)
	if err != nil {
		return nil, err
	}

	out, err := s.proposeStep(ctx, c, of, command.Type_REOPEN_CASE, &command.ReopenCase{Session: row.Session, Note: sealed, Correction: true}, idem, e)
	if errors.Is(err, proposal.Refusal(state.SessionClosed)) {
		return nil, problem.New(problem.CaseClosed, "only an approved session with a document can be corrected").
			WithAdvice("reopen a rejection to hear an appeal; for a customer from a file, send a corrected file")
	}
	return out, err
}

// DismissFinding ends a session's finding as an error, together with whatever rests on it alone. It approves no applicant. For a
// confirmed finding, the first call only proposes that and returns false, and another member of compliance completes it.
func (s *Service) DismissFinding(ctx context.Context, c access.Caller, session, reason string, idem *proposal.Idempotency) (dismissed bool, err error) {
	if strings.TrimSpace(reason) == "" || !utf8.ValidString(reason) || utf8.RuneCountInString(reason) > maxNote {
		return false, problem.New(problem.BadValue, "a dismissal needs a reason of 1 to %d characters", maxNote).WithField("reason").
			WithAdvice("say why the finding is an error")
	}
	row, e, err := s.prepareDismissal(ctx, c, session)
	if err != nil {
		return false, err
	}

	p := &command.DismissFinding{Session: row.Id, Compliance: c.HasRole(access.Compliance)}
	p.Note, err = s.sealNote(e, &command.Case{Tenant: row.Tenant, Subject: row.Subject, Session: row.Id}, reason)
	if err != nil {
		return false, err
	}
	if _, err := s.store.Propose(ctx, c, command.Type_DISMISS_FINDING, p, idem, e); err != nil {
		return false, err
	}

	s.standing.FollowUp(ctx, c.Tenant, row.Subject)
	f, err := state.Read(s.store.State, func(v *state.View) (*command.Finding, error) { return v.Finding(row) })
	return !state.Stands(f), err
}

// KeepFinding drops the proposal to dismiss a confirmed finding, whoever has made it.
func (s *Service) KeepFinding(ctx context.Context, c access.Caller, session string, idem *proposal.Idempotency) error {
	row, e, err := s.prepareDismissal(ctx, c, session)
	if err != nil {
		return err
	}

	p := &command.DismissFinding{Session: row.Id, Compliance: c.HasRole(access.Compliance), Withdraw: true}
	_, err = s.store.Propose(ctx, c, command.Type_DISMISS_FINDING, p, idem, e)
	return err
}

// prepareDismissal returns the session that a step of a dismissal is about, and the step's audit event.
func (s *Service) prepareDismissal(ctx context.Context, c access.Caller, session string) (*command.Session, *command.Event, error) {
	if _, err := allowedQueues(c, ""); err != nil {
		return nil, nil, err
	}
	if err := s.store.Cluster.Read(ctx); err != nil {
		return nil, nil, err
	}

	row, err := s.store.Session(c.Tenant, session)
	switch {
	case err != nil:
		return nil, nil, err
	case row.DetachedNs != 0:
		return nil, nil, problem.New(problem.NotFound, "the session was detached, and any finding has moved to a record of its own").
			WithAdvice("name that record; the detachment's answer and each case that shares the finding give its id")
	case row.State == state.Erased:
		return nil, nil, proposal.Refusal(state.SubjectErased)
	}
	if err := s.requireOriginal(row); err != nil {
		return nil, nil, err
	}

	e := proposal.Event(c, audit.ReviewDismiss, "session", row.Id)
	e.Subject = row.Subject
	return row, e, nil
}

// Dismissals returns who has dismissed a session's finding and why, for a caller whose access to the person has been recorded.
func (s *Service) Dismissals(row *command.Session) (*standing.Dismissals, error) {
	return s.standing.Dismissals(row)
}

// requireOriginal refuses an impostor's record while the victim's session has the finding to judge.
func (s *Service) requireOriginal(row *command.Session) error {
	original, err := state.Read(s.store.State, func(v *state.View) (*command.Session, error) { return v.Original(row) })
	if original == nil {
		return err
	}
	return problem.New(problem.NotFound, "this record only repeats the finding of session %s", original.Id).
		WithAdvice("name that session; the record is deleted when its finding ends")
}
