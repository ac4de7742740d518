package state

import (
	"bytes"
	"errors"
	"slices"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/audit"
	"gatehouse/store/command"
)

// detachSession takes a session that was made under the wrong reference from its customer, and deletes its data. The
// customer's key stays, so this is no cryptographic erasure.
func (a *applier) detachSession(p *command.DetachSession) error {
	if p.Step == StepWithdraw {
		return a.stepDeletion(p.Session, p.Step)
	}
	s, err1 := loadOptional[command.Session](a, sessions, key(a.Tenant, p.Session))
	t, err2 := a.loadTenant()
	switch err := errors.Join(err1, err2); {
	case err != nil:
		return err
	case s == nil || IsMonitoring(s) || t.Test == LoadTestTenant: // a load test's cleanup goes by the subject's sessions
		return refuse(NoSession)
	case s.State == Erased:
		return refuse(SubjectErased)
	}
	u, err := a.loadLivePerson(s.Subject)
	if err != nil {
		return err
	}
	if a.hasAnyHold(u) {
		return refuse(OnHold)
	}
	if err := a.stepDeletion(s.Id, p.Step); err != nil || p.Step != StepApprove {
		return err
	}
	if err := a.passOnAlerts(s, p); err != nil {
		return err
	}
	for _, id := range recentSessionsOfPerson(a, a.Tenant, s.Subject) { // whoever has passed as that face is the same stranger
		r, err := load[command.Session](a, sessions, key(a.Tenant, id))
		if err != nil {
			return corruptRowError(sessions, key(a.Tenant, id), err)
		}
		if r.FaceSession != s.Id || r.State != Approved {
			continue
		}
		a.Events = append(a.Events, &command.Event{Id: a.deriveEventID(0), Action: string(audit.SessionDetach), ObjectType: "session", ObjectId: id,
			Subject: r.Subject, Result: string(audit.OK), Reason: StepApprove, Facts: map[string]string{"with": s.Id}})
		if err := a.detach(r); err != nil {
			return err
		}
	}
	a.answer.Id = s.Id
	return a.detach(s)
}

// detach deletes a session's data. Other sessions that wait for its case, or got its decision, are reviewed on their own.
func (a *applier) detach(s *command.Session) error {
	c, err := loadOptional[command.Case](a, cases, key(s.Tenant, s.Id))
	if err != nil {
		return err
	}
	if c != nil {
		if err := a.separateFollowers(c); err != nil {
			return err
		}
	}
	a.del(sessionsBySubject, key(s.Tenant, s.Subject, s.Id))
	s.DetachedNs = max(a.ProposedAtNs, 1)
	if err := a.emptySession(s); err != nil {
		return err
	}
	return a.saveAndNotify(s)
}

// separateFollowers queues the cases that wait for c. Those that were rejected with it are reopened, because the finding
// was about somebody else.
func (a *applier) separateFollowers(c *command.Case) error {
	if votes := Votes(c); c.State == CaseDecided && len(votes) > 0 && votes[len(votes)-1].Outcome == Rejected {
		if err := a.reopenFollowers(c); err != nil {
			return err
		}
		c.State = CaseOpen
	}
	followers, err := loadFollowers(a, c)
	for _, f := range followers {
		err = errors.Join(err, a.unfollow(f))
	}
	return err
}

// unfollow makes a case stand on its own.
func (a *applier) unfollow(f *command.Case) error {
	if f.State == CaseJoined {
		return a.queueAlone(f)
	}
	f.Follows, f.Separate = "", false
	return a.saveCase(f)
}

// SessionRecords returns the part of a subject's screening history that is about one session.
func (v *View) SessionRecords(s *command.Session) ([]*command.ScreeningRecord, error) {
	all, err := loadScreeningHistory(v, s.Tenant, []string{s.Subject})
	return slices.DeleteFunc(all, func(r *command.ScreeningRecord) bool { return r.Session != s.Id }), err
}

// passOnAlerts moves the alerts, judgements and screening history of a session to a subject of their own, whose
// monitoring record has the stranger's name and nothing else. Alerts that still stand open a case there.
func (a *applier) passOnAlerts(s *command.Session, p *command.DetachSession) error {
	records, keys, err := a.takeRecords(s)
	switch {
	case err != nil || p.Successor == nil && len(records) == 0:
		return err
	case len(records) != len(p.Records) || p.Successor == nil: // an alert has arrived meanwhile
		return refuse(ScreenAgain)
	}
	successor, err := a.createSuccessor(s, p.Successor)
	if err != nil {
		return err
	}
	for i, r := range records {
		a.del(screeningRecords, keys[i])
		r.Subject, r.Session, r.Hit, r.Note = successor.Subject, successor.Id, p.Records[i].GetHit(), p.Records[i].GetNote()
		if err := a.appendRecord(r); err != nil {
			return err
		}
	}
	if err := a.moveJudgements(s.Subject, successor.Subject, records, p.Successor.Raised); err != nil {
		return err
	}
	for _, h := range p.Successor.Raised {
		if !isValidListName(h.List) || !isValidName(h.Entry) || !isHashOrEmpty(h.Sum) || len(h.Sum) == 0 || h.Reason == "" {
			return refuse(Malformed)
		}
		h.Session = successor.Id
		if _, err := a.raiseHit(h, &command.RepeatScreening{Triage: h.Triage, Reason: h.Reason}, a.deriveEventID(0)); err != nil {
			return err
		}
	}
	addFact(a.Events[0], "alerts_kept_in", successor.Id)
	return a.endMonitoring(&command.EndMonitoring{Session: successor.Id})
}

// takeRecords returns the screening records of a session, in the order of the log, with their keys.
func (a *applier) takeRecords(s *command.Session) (all []*command.ScreeningRecord, keys [][]byte, err error) {
	a.scan(screeningRecords, append(key(s.Tenant, s.Subject), 0), nil, func(k, _ []byte) bool {
		var r *command.ScreeningRecord
		if r, err = load[command.ScreeningRecord](a, screeningRecords, k); r.GetSession() == s.Id {
			all, keys = append(all, r), append(keys, bytes.Clone(k))
		}
		return err == nil
	})
	return all, keys, err
}

func (a *applier) createSuccessor(of *command.Session, m *command.MonitoredCustomer) (*command.Session, error) {
	u := &command.Subject{Id: m.Subject.GetId(), Tenant: a.Tenant, Key: m.Subject.GetKey(), CreatedNs: a.ProposedAtNs}
	switch {
	case !isValidName(m.Session) || !isValidName(u.Id) || len(u.Key) == 0 || len(m.Identity) == 0:
		return nil, refuse(Malformed)
	case a.get(subjects, key(a.Tenant, u.Id)) != nil || a.get(sessions, key(a.Tenant, m.Session)) != nil || a.get(blocked, key(a.Tenant, m.Session)) != nil:
		return nil, refuse(Exists)
	case !a.hasCurrentKeyEpoch(u):
		return nil, refuse(KeyEnded)
	}
	s := &command.Session{Id: m.Session, Tenant: a.Tenant, Subject: u.Id, Kind: KindMonitoring, State: Monitored, AlertsOf: of.Id,
		CreatedBy: a.Actor.GetId(), CreatedNs: a.ProposedAtNs, ExpiresNs: a.ProposedAtNs}
	a.put(sessionsBySubject, key(a.Tenant, u.Id, s.Id), nil)
	a.Events = append(a.Events, &command.Event{Id: a.deriveEventID(0), Action: string(audit.MonitoringStart), ObjectType: "session", ObjectId: s.Id,
		Subject: u.Id, Result: string(audit.OK), Reason: "detached", Facts: map[string]string{"session": of.Id}})
	return s, errors.Join(a.store(subjects, key(a.Tenant, u.Id), u), a.store(identities, key(a.Tenant, s.Id), &command.Identity{Sealed: m.Identity}),
		a.saveSession(s))
}

// moveJudgements gives the successor the judgements on the entries of the moved records and hits. The customer keeps those
// on entries that their own sessions have alerted on too.
func (a *applier) moveJudgements(subject, successor string, moved []*command.ScreeningRecord, raised []*command.Raised) error {
	person := linkedSubjects(a, a.Tenant, subject)
	all, err1 := loadJudgements(a, a.Tenant, person)
	kept, err2 := loadScreeningHistory(a, a.Tenant, person)
	if err := errors.Join(err1, err2); err != nil {
		return err
	}
	for _, j := range all {
		if !mentions(moved, j) && !slices.ContainsFunc(raised, func(h *command.Raised) bool { return h.List == j.List && h.Entry == j.Entry }) {
			continue
		}
		if !mentions(kept, j) {
			a.del(judgements, j.key(a.Tenant))
		}
		if err := a.copyJudgement(j, successor); err != nil {
			return err
		}
	}
	return nil
}

// mentions reports whether a history has a record about the entry of a judgement.
func mentions(history []*command.ScreeningRecord, j Judged) bool {
	return slices.ContainsFunc(history, func(r *command.ScreeningRecord) bool { return r.List == j.List && r.Entry == j.Entry })
}

// copyJudgement gives another person a judgement. What two people have accepted for one does not hold for the other.
func (a *applier) copyJudgement(j Judged, subject string) error {
	own := proto.CloneOf(j.Judgement)
	own.AcceptedIn, own.Reversal = "", nil
	return a.store(judgements, key(a.Tenant, subject, j.List, j.Entry), own)
}

// mergeDetachments repeats the detachments that happened after the restore time. The screening history of that time
// stays with the customer, because the subject that took it over is gone.
func (m *restoreMerger) mergeDetachments() error {
	return eachRow(m.newestRows, sessions, func(k []byte, now *command.Session) error {
		if now.DetachedNs == 0 {
			return nil
		}
		s, err := loadOptional[command.Session](m.rows, sessions, k)
		if s == nil || s.State == Erased {
			return err
		}
		m.report.add(sessionDetached, s.Tenant, s.Id, "The session stays detached. Its alerts of that time are in the screening history of "+s.Subject+" again.")
		a := m.newApplier(s.Tenant)
		return errors.Join(a.detach(s), m.flushWrites(&a.tx))
	})
}
