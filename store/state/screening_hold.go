package state

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/command"
)

// holdApprovedSessions takes the other approved sessions of c's person into c, because the person has become a
// true match that is not accepted. Their own names need not match the entry. The caller saves c.
func (a *applier) holdApprovedSessions(c *command.Case, category string) error {
	t, err := a.loadTenant()
	if err != nil {
		return err
	}
	followers, err := loadFollowers(a, c)
	if err != nil {
		return err
	}
	held := 0
	for _, id := range sessionsOfPerson(a, c.Tenant, c.Subject) {
		s, err := load[command.Session](a, sessions, key(c.Tenant, id))
		if err != nil {
			return corruptRowError(sessions, key(c.Tenant, id), err)
		}
		if id == c.Session || !IsCleared(s) || IsReauthentication(s) {
			continue
		}
		if held++; held > maxFollowers { // the next rescreening finds the others
			return nil
		}
		f, err := a.revokeApproval(s, c.Triage, hitReason(category))
		if err != nil {
			return err
		}
		if t.Test == "" && len(followers)+held <= maxFollowers {
			err = a.follow(c, []*command.Case{f})
		} else {
			err = a.startReview(f)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// revokeApproval returns an approved session to review because of a true match. Its case is not stored yet.
func (a *applier) revokeApproval(s *command.Session, t *command.Triage, reason string) (*command.Case, error) {
	had, err := loadOptional[command.Case](a, cases, key(s.Tenant, s.Id))
	if err != nil {
		return nil, err
	}
	now := a.monotonicTime()
	c := &command.Case{Tenant: s.Tenant, Session: s.Id, Subject: s.Subject, Triage: proto.CloneOf(t), Desk: QueueCompliance, Reasons: []string{reason},
		Steps: had.GetSteps(), Earlier: had.GetEarlier(), Comments: had.GetComments(), OpenedNs: now, DueNs: now + t.WithinNs}
	c.Triage.Desk = QueueCompliance
	a.addStep(c, &command.Step{Action: StepReopen, Reason: RecordTrueMatch})
	a.Events = append(a.Events, caseOpenedEvent(c, a.deriveEventID(0), RecordTrueMatch))
	if err := a.demoteToApplicant(s); err != nil {
		return nil, err
	}
	if !slices.Contains(s.Reasons, reason) {
		s.Reasons = append(s.Reasons, reason)
	}
	s.State, s.Outcome, s.FinishedNs = InReview, InReview, a.ProposedAtNs
	a.answer.Sessions = append(a.answer.Sessions, s.Id)
	return c, a.saveAndNotify(s)
}

// hitReason returns the reason code of a case about a hit of a category.
func hitReason(category string) string {
	if category == CategoryPEP || category == CategoryAdverseMedia {
		return "screening." + category
	}
	return "screening.hit"
}
