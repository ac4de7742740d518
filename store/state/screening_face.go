package state

import (
	"errors"
	"slices"

	"gatehouse/store/audit"
	"gatehouse/store/command"
)

// ReasonSameFace is the reason of a case whose applicant has the face of another applicant who is a true match.
const ReasonSameFace = "screening.same_face"

// sinceSameFace is the version from which a true match reaches other people with its face.
const sinceSameFace = 6

// MaxSameFace limits the sessions that one judgement names, which bounds the work of its entry.
const MaxSameFace = maxFollowers

// holdSameFace sends to compliance the sessions of other people that have the face of match's applicant, a true match.
// Their names need not be on any list, and they may be look-alikes, so each person is decided apart.
func (a *applier) holdSameFace(match *command.Case, found []string) error {
	if len(found) > MaxSameFace {
		return refuse(Malformed)
	}
	t, err := a.loadTenant()
	if err != nil {
		return err
	}
	defer func(id string) { a.answer.Id = id }(a.answer.Id)
	triage := &command.Triage{Priority: match.Triage.Priority, WithinNs: match.Triage.WithinNs, Desk: QueueCompliance}
	own, leaders := linkedSubjects(a, a.Tenant, match.Subject), map[string]*command.Case{}
	for _, id := range found {
		s, err1 := loadOptional[command.Session](a, sessions, key(a.Tenant, id))
		c, err2 := loadOptional[command.Case](a, cases, key(a.Tenant, id))
		live, err3 := a.isLiveSubject(s.GetSubject())
		switch err = errors.Join(err1, err2, err3); {
		case err != nil:
		case s == nil || !live || !VerifiesPerson(s) || slices.Contains(own, s.Subject):
		case c.GetSameFaceAs() == match.Session: // an earlier judgement in the same case has done it
		case c != nil && c.State != CaseDecided:
			err = a.addSameFace(c, match, triage)
		case s.State == Approved:
			if c, err = a.revokeApproval(s, triage, ReasonSameFace); err != nil {
				return err
			}
			// Test tenants delete single sessions, so there no case follows another.
			if c.SameFaceAs = match.Session; leaders[s.Subject] != nil && t.Test == "" {
				err = a.follow(leaders[s.Subject], []*command.Case{c})
			} else {
				leaders[s.Subject], err = c, a.startReview(c)
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// addSameFace moves an undecided case to compliance. Its votes did not consider the true match, and are void.
func (a *applier) addSameFace(c, match *command.Case, triage *command.Triage) error {
	if c.SameFaceAs = match.Session; len(Votes(c)) > 0 {
		a.revealVotes(c)
		a.addStep(c, &command.Step{Action: StepRevote})
	}
	if err := a.saveCase(c); err != nil {
		return err
	}
	a.Events = append(a.Events, &command.Event{Id: a.deriveEventID(0), Action: string(audit.ReviewEscalate), ObjectType: "case", ObjectId: CaseID(c.Session),
		Subject: c.Subject, Result: string(audit.OK), Reason: RecordTrueMatch, Facts: map[string]string{"session": c.Session}})
	return a.addReason(c.Session, ReasonSameFace, triage)
}

// noteSameFace records in a new case the session of the true match whose face its applicant has, if there is one.
func (a *applier) noteSameFace(session, match string) error {
	if match == "" {
		return nil
	}
	c, err := load[command.Case](a, cases, key(a.Tenant, session))
	if err != nil {
		return err
	}
	c.SameFaceAs = match
	return a.saveCase(c)
}

// FirstTrueMatch returns the first of the sessions that belongs to a person other than subject with a true match that
// stands, or "".
func (v *View) FirstTrueMatch(tenant, subject string, found []string) (string, error) {
	if v.Version() < sinceSameFace {
		return "", nil
	}
	known := linkedSubjects(v, tenant, subject)
	for _, id := range found {
		s, err := loadOptional[command.Session](v, sessions, key(tenant, id))
		if err != nil {
			return "", err
		}
		if s == nil || slices.Contains(known, s.Subject) {
			continue
		}
		c, err := loadClearance(v, tenant, s.Subject, "", nil)
		if err != nil {
			return "", err
		}
		if len(c.Sanctioned)+len(c.Unaccepted) > 0 {
			return id, nil
		}
	}
	return "", nil
}
