package state

import (
	"cmp"
	"errors"
	"math"
	"slices"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// detachSession takes a session that was made under the wrong reference from its customer, and deletes its data. The
// customer's key stays, so this is no cryptographic erasure.
func (a *applier) detachSession(p *command.DetachSession) error {
	if p.Step == StepWithdraw {
		return a.stepDeletion(ProposedDetachment, p.Session, p.Step)
	}
	s, err1 := db.LoadOptional[command.Session](a, table.Sessions, table.Key(a.Tenant, p.Session))
	t, err2 := a.LoadTenant()
	switch err := errors.Join(err1, err2); {
	case err != nil:
		return err
	case s == nil || IsMonitoring(s) || t.Test == LoadTestTenant: // a load test's cleanup goes by the subject's sessions
		return rule.Refuse(NoSession)
	case s.State == Erased:
		return rule.Refuse(SubjectErased)
	}
	u, err := a.loadLivePerson(s.Subject)
	if err != nil {
		return err
	}
	if p.Step == StepApprove && a.hasAnyHold(u) { // a teller may propose, and must not learn of a hold
		return rule.Refuse(OnHold)
	}
	if err := a.stepDeletion(ProposedDetachment, s.Id, p.Step); err != nil || p.Step != StepApprove {
		return err
	}
	if err := a.checkBases(p.Basis); err != nil {
		return err
	}
	a.noteCorrection(u, NoteDetached, s.Id)
	if err := cmp.Or(a.Store(table.Subjects, table.Key(u.Tenant, u.Id), u), a.passOnAlerts(s, p)); err != nil {
		return err
	}
	for _, id := range recentSessionsOfPerson(a, a.Tenant, s.Subject) { // whoever has passed as that face is the same stranger
		r, err := db.Load[command.Session](a, table.Sessions, table.Key(a.Tenant, id))
		if err != nil {
			return db.CorruptRowError(table.Sessions, table.Key(a.Tenant, id), err)
		}
		if r.FaceSession != s.Id || r.State != Approved {
			continue
		}
		a.Events = append(a.Events, &command.Event{
			Id:         a.DeriveEventID(0),
			Action:     string(audit.SessionDetach),
			ObjectType: "session",
			ObjectId:   id,
			Subject:    r.Subject,
			Result:     string(audit.OK),
			Reason:     StepApprove,
			Facts:      map[string]string{"with": s.Id},
		})
		if err := a.detach(r); err != nil {
			return err
		}
	}
	a.Answer.Id = s.Id
	return a.detach(s)
}

// detach deletes a session's data. Other sessions that wait for its case, or got its decision, are reviewed on their own.
func (a *applier) detach(s *command.Session) error {
	c, err := db.LoadOptional[command.Case](a, table.Cases, table.Key(s.Tenant, s.Id))
	if err != nil {
		return err
	}
	if c != nil {
		if err := a.separateFollowers(c); err != nil {
			return err
		}
	}
	if IsOnFile(s) {
		if err := cmp.Or(a.revokeEntries(s, twoPeople), a.holdLaterApprovals(s)); err != nil {
			return err
		}
	}
	a.Del(table.SessionsBySubject, table.Key(s.Tenant, s.Subject, s.Id))
	s.DetachedNs = max(a.ProposedAtNs, 1)
	if err := errors.Join(a.emptySession(s), a.indexDocuments(s.Tenant, s.Subject)); err != nil {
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
		a.touchCaseOf(f)
		return a.queueAlone(f)
	}
	f.Follows, f.Separate = "", false
	return a.saveCase(f)
}

// SessionRecords returns the part of a subject's screening history that is about one session.
func (v *View) SessionRecords(s *command.Session) ([]*command.ScreeningRecord, error) {
	all, err := loadScreeningHistory(v, s.Tenant, []string{s.Subject})
	isOwn := recordsOf(v, s, all)
	return slices.DeleteFunc(all, func(r *command.ScreeningRecord) bool { return !isOwn(r) }), err
}

// sinceJudgementsFollowAlerts is the version from which a judgement belongs to the session that has raised its alert.
const sinceJudgementsFollowAlerts = 8

// recordsOf returns the test for the records of a subject's history that are about s. Any case of the person may judge an alert, so
// the case counts only if the entry has come up in both s and another session, or in none.
func recordsOf(r db.Reader, s *command.Session, history []*command.ScreeningRecord) func(*command.ScreeningRecord) bool {
	isRaisedHere, isRaisedElsewhere := map[entryKey]bool{}, map[entryKey]bool{}
	if !rule.IsLegacy(r, sinceJudgementsFollowAlerts) {
		for _, h := range history {
			switch k := (entryKey{h.List, h.Entry}); {
			case !isAlertRecord(h):
			case h.Session == s.Id:
				isRaisedHere[k] = true
			default:
				isRaisedElsewhere[k] = true
			}
		}
	}

	return func(h *command.ScreeningRecord) bool {
		if k := (entryKey{h.List, h.Entry}); isRaisedHere[k] != isRaisedElsewhere[k] {
			return isRaisedHere[k]
		}
		return h.Session == s.Id
	}
}

// passOnAlerts moves the alerts, judgements and screening history of a session to a subject of their own, whose
// monitoring record has the stranger's name. Alerts that still stand open a case there.
func (a *applier) passOnAlerts(s *command.Session, p *command.DetachSession) error {
	records, err := a.takeRecords(s)
	switch {
	case err != nil || p.Successor == nil && len(records) == 0:
		return err
	case len(records) != len(p.Records) || p.Successor == nil: // an alert has arrived meanwhile
		return rule.Refuse(ScreenAgain)
	}
	successor, err := a.createSuccessor(s, p.Successor, "")
	if err != nil {
		return err
	}
	if err := a.passOnFinding(s, successor, p); err != nil {
		return err
	}
	for i, r := range records {
		r.Subject, r.Session, r.Hit, r.Note = successor.Subject, successor.Id, p.Records[i].GetHit(), p.Records[i].GetNote()
		if err := a.appendRecord(r); err != nil {
			return err
		}
	}
	judged, err := a.takeJudgements(s.Subject, records, p.Successor.Raised)
	for _, j := range judged {
		err = errors.Join(err, a.copyJudgement(j, successor.Subject))
	}
	if err != nil {
		return err
	}
	c, err := db.LoadOptional[command.Case](a, table.Cases, table.Key(s.Tenant, s.Id))
	if err != nil {
		return err
	}
	for _, h := range p.Successor.Raised {
		if c.GetState() == CaseOpen && h.Triage != nil { // an alert that has been waiting gets no new time
			h.Triage.WithinNs = min(h.Triage.WithinNs, max(1, c.DueNs-a.MonotonicTime()))
		}
	}
	rule.AddFact(a.Events[0], "alerts_kept_in", successor.Id)
	return a.RaiseOnce(successor.Id, p.Successor.Raised)
}

// RaiseOnce raises the alerts that a monitoring record has taken over, and ends its monitoring.
func (a *applier) RaiseOnce(session string, alerts []*command.Raised) error {
	if err := a.raiseAll(session, alerts); err != nil {
		return err
	}
	return a.endMonitoring(&command.EndMonitoring{Session: session})
}

func (a *applier) raiseAll(session string, alerts []*command.Raised) error {
	for _, h := range alerts {
		if !isValidListName(h.List) || !rule.IsValidName(h.Entry) || !rule.IsHashOrEmpty(h.Sum) || len(h.Sum) == 0 || h.Reason == "" {
			return rule.Refuse(Malformed)
		}
		h.Session = session
		if _, err := a.raiseHit(h, &command.RepeatScreening{Triage: h.Triage, Reason: h.Reason}, a.DeriveEventID(0)); err != nil {
			return err
		}
	}
	return nil
}

// passOnFinding gives the successor of a detached session its finding, and the face and documents that findings are attached to.
func (a *applier) passOnFinding(s, successor *command.Session, p *command.DetachSession) error {
	f, err := db.LoadOptional[command.Finding](a, table.Findings, FindingKey(s))
	if err != nil || s.Marks == nil {
		return err
	}
	if err := a.dropImpostorRecord(s.Tenant, f); err != nil {
		return err
	}
	if f != nil {
		f.Sealed = p.Finding
		f.Dismissals = nil // their reasons are sealed under the customer's key
	}
	marks := &command.Marks{Documents: s.Marks.Documents, Replayed: s.Marks.Replayed, OtherHolder: s.Marks.OtherHolder}
	if ShowsPresenter(s, f) {
		marks.Live, marks.Unproven = ProvesPresenter(s), !ProvesPresenter(s)
	}
	return a.Inherit(successor, marks, f, p.Template)
}

// Inherit stores what a successor takes over. f and t may be nil.
func (a *applier) Inherit(successor *command.Session, m *command.Marks, f *command.Finding, t *command.Template) error {
	err := cmp.Or(a.mark(successor, m), a.rule(successor, func(r *Ruling) { r.Finding = f }), a.SaveSession(successor))
	if err != nil || t == nil {
		return err
	}
	return a.enrolForFinding(t)
}

// takeRecords deletes the screening records of a session, and returns them in the order of the log.
func (a *applier) takeRecords(s *command.Session) (all []*command.ScreeningRecord, err error) {
	history, err := loadScreeningHistory(a, s.Tenant, []string{s.Subject})
	if err != nil {
		return nil, err
	}
	isOwn := recordsOf(a, s, history)

	prefix := append(table.Key(s.Tenant, s.Subject), 0)
	numbers, _ := a.keySuffixes(table.ScreeningRecords, prefix, "", math.MaxInt)
	for _, n := range numbers {
		k := slices.Concat(prefix, []byte(n))
		r, err := db.Load[command.ScreeningRecord](a, table.ScreeningRecords, k)
		if err != nil {
			return nil, err
		}
		if isOwn(r) {
			a.Del(table.ScreeningRecords, k)
			all = append(all, r)
		}
	}
	return all, nil
}

// createSuccessor creates a subject whose monitoring record keeps something of a session. impostorIn is as in Subject.
func (a *applier) createSuccessor(of *command.Session, m *command.MonitoredCustomer, impostorIn string) (*command.Session, error) {
	u := &command.Subject{Id: m.Subject.GetId(), Tenant: a.Tenant, Key: m.Subject.GetKey(), CreatedNs: a.ProposedAtNs, ImpostorIn: impostorIn}
	reason := "detached"
	if impostorIn != "" {
		reason = "impostor"
	}

	switch {
	case !rule.IsValidName(m.Session) || !rule.IsValidName(u.Id) || len(u.Key) == 0 || len(m.Identity) == 0:
		return nil, rule.Refuse(Malformed)
	case a.Get(table.Subjects, table.Key(a.Tenant, u.Id)) != nil || a.Get(table.Sessions, table.Key(a.Tenant, m.Session)) != nil ||
		a.Get(table.Blocked, table.Key(a.Tenant, m.Session)) != nil:
		return nil, rule.Refuse(Exists)
	case !a.hasCurrentKeyEpoch(u):
		return nil, rule.Refuse(KeyEnded)
	}
	s := &command.Session{Id: m.Session, Tenant: a.Tenant, Subject: u.Id, Kind: KindMonitoring, State: Monitored, AlertsOf: of.Id,
		CreatedBy: a.Actor.GetId(), CreatedNs: a.ProposedAtNs, ExpiresNs: a.ProposedAtNs}
	a.Put(table.SessionsBySubject, table.Key(a.Tenant, u.Id, s.Id), nil)
	a.Events = append(a.Events, &command.Event{
		Id:         a.DeriveEventID(0),
		Action:     string(audit.MonitoringStart),
		ObjectType: "session",
		ObjectId:   s.Id,
		Subject:    u.Id,
		Result:     string(audit.OK),
		Reason:     reason,
		Facts:      map[string]string{"session": of.Id},
	})
	return s, errors.Join(a.Store(table.Subjects, table.Key(a.Tenant, u.Id), u),
		a.Store(table.Identities, table.Key(a.Tenant, s.Id), &command.Identity{Sealed: m.Identity}),
		a.SaveSession(s))
}

// takeJudgements returns a person's judgements on the entries of some records and hits. It deletes them, unless the
// person's remaining history has the entry too.
func (a *applier) takeJudgements(subject string, moved []*command.ScreeningRecord, raised []*command.Raised) ([]Judged, error) {
	person := LinkedSubjects(a, a.Tenant, subject)
	all, err1 := loadJudgements(a, a.Tenant, person)
	kept, err2 := loadScreeningHistory(a, a.Tenant, person)
	all = slices.DeleteFunc(all, func(j Judged) bool {
		return !mentions(moved, j) && !slices.ContainsFunc(raised, func(h *command.Raised) bool { return h.List == j.List && h.Entry == j.Entry })
	})
	for _, j := range all {
		if !mentions(kept, j) {
			a.deleteJudgement(j.key(a.Tenant))
		}
	}
	return all, errors.Join(err1, err2)
}

// mentions reports whether a history has a record about the entry of a judgement.
func mentions(history []*command.ScreeningRecord, j Judged) bool {
	return slices.ContainsFunc(history, func(r *command.ScreeningRecord) bool { return r.List == j.List && r.Entry == j.Entry })
}

// copyJudgement gives another person a judgement. What two people have accepted for one does not hold for the other.
func (a *applier) copyJudgement(j Judged, subject string) error {
	own := proto.CloneOf(j.Judgement)
	own.AcceptedIn, own.Reversal = "", nil
	return a.storeJudgement(Judged{own, subject, j.List, j.Entry})
}
