package state

import (
	"bytes"
	"cmp"
	"errors"
	"slices"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// This file has imported applications: what the bank's archive says about somebody whom it has not accepted. An application is a
// monitoring record of its own beside the customer's, because its pictures may show an impostor and its name may be the victim's.
// It is never on file, and is not screened.

// IsApplication reports whether a session, which may be nil, is an imported application.
func IsApplication(s *command.Session) bool { return s.GetImported().GetApplication() }

// Application returns a subject's imported application, or ErrNotFound.
func (v *View) Application(tenant, subject string) (*command.Session, error) {
	return findSessionOf(v, tenant, subject, isImportedApplication)
}

// recordApplication stores the identity of a row in its subject's application, which it creates if there is none.
func (a *applier) recordApplication(m *command.MonitoredCustomer, first *command.Imported) error {
	if !rule.IsValidName(m.Session) || !rule.IsValidName(m.Subject.GetId()) || len(m.Identity) == 0 {
		return rule.Refuse(Malformed)
	}
	if err := a.ensureMonitoredSubject(m.Subject); err != nil {
		return err
	}
	if err := a.addReference(m); err != nil {
		return err
	}

	s, err := findSessionOf(a, a.Tenant, m.Subject.Id, isImportedApplication)
	switch {
	case errors.Is(err, ErrNotFound):
		if !first.NewRecord || a.Get(table.Blocked, table.Key(a.Tenant, m.Session)) != nil {
			return rule.Refuse(Exists)
		}
		first.Application = true
		s = &command.Session{
			Id:        m.Session,
			Tenant:    a.Tenant,
			Subject:   m.Subject.Id,
			Kind:      KindMonitoring,
			State:     Unmonitored,
			CreatedBy: a.Actor.GetId(),
			CreatedNs: a.ProposedAtNs,
			ExpiresNs: a.ProposedAtNs,
			Imported:  first,
		}
		a.Put(table.SessionsBySubject, table.Key(a.Tenant, s.Subject, s.Id), nil)
		a.setMonitoringEnd(s, a.ProposedAtNs)
		a.Events = append(a.Events, &command.Event{
			Id:         a.DeriveEventID(0),
			Action:     string(audit.MonitoringStart),
			ObjectType: "session",
			ObjectId:   s.Id,
			Subject:    s.Subject,
			Result:     string(audit.OK),
			Reason:     "application",
			RequestId:  a.Events[0].RequestId,
			Route:      a.Events[0].Route,
		})
	case err != nil:
		return err
	case s.Id != m.Session:
		return rule.Refuse(SearchAgain)
	}
	return cmp.Or(a.Store(table.Identities, table.Key(a.Tenant, s.Id), &command.Identity{Sealed: m.Identity}), a.SaveSession(s))
}

// ApplicationBar returns what speaks against giving a subject's application, which may be nil, the pictures with some blind indexes.
// Adding to those that are needed loses no evidence.
func (v *View) ApplicationBar(tenant, subject string, s *command.Session, pictures [][]byte) (PictureBar, error) {
	return findApplicationBar(v, tenant, subject, s, pictures)
}

func findApplicationBar(r db.Scanner, tenant, subject string, s *command.Session, pictures [][]byte) (PictureBar, error) {
	if is, err := hasWithdrawnConsent(r, tenant, subject); is || err != nil {
		return BarWithdrawn, err
	}
	isLost := func(e *command.Evidence) bool {
		return !IsAttachment(e) && !slices.ContainsFunc(pictures, func(index []byte) bool { return bytes.Equal(index, e.Request) })
	}
	if !slices.ContainsFunc(s.GetEvidence(), isLost) {
		return 0, nil
	}

	if needed, err := needsImportedPictures(r, s); needed || err != nil {
		return BarEvidence, err
	}
	return 0, nil
}

// importedFinding returns the state of the finding that some entries call for, or "".
func importedFinding(entries []*command.ImportEntry) (state string) {
	for _, e := range entries {
		if e.Perpetrator {
			return FindingConfirmed
		}
		if e.Status == ImportedFraud {
			state = FindingOpen
		}
	}
	return state
}

// ruleOnApplication stores what the row that has just joined an application says about who came. A file that only repeats an earlier
// one raises no finding, or it would overturn each dismissal.
func (a *applier) ruleOnApplication(s *command.Session, p *command.ImportCustomer) error {
	if p.Marks != nil {
		if err := a.mark(s, p.Marks); err != nil {
			return err
		}
	}
	if p.Entry.Status != ImportedFraud {
		return nil
	}

	entries := s.Imported.Entries
	state := importedFinding(entries)
	isNew := state != importedFinding(entries[:len(entries)-1])
	return a.rule(s, func(r *Ruling) {
		if isNew || Stands(r.Finding) {
			r.Suspect(&command.Finding{Face: ShowsPresenter(s, nil), Compliance: true, Sealed: p.Finding}, a.MonotonicTime())
		}
		if isNew && state == FindingConfirmed && r.Finding.State != state {
			r.Finding.State, r.Finding.SinceNs = state, a.MonotonicTime()
		}
	})
}

// DismissImportedFinding ends the finding of an application in the name of those who undo an import, if the other imports call for
// less. One that staff have taken up stays theirs. It reports whether a confirmed one has ended, so that a follow-up is due.
func (a *applier) DismissImportedFinding(s *command.Session, of *command.CustomerImport) (wasConfirmed bool, err error) {
	if !IsApplication(s) {
		return false, nil
	}
	f, err1 := db.LoadOptional[command.Finding](a, table.Findings, FindingKey(s))
	c, err2 := db.LoadOptional[command.Case](a, table.Cases, table.Key(s.Tenant, s.Id))
	others := slices.DeleteFunc(slices.Clone(s.Imported.Entries), func(e *command.ImportEntry) bool { return e.Import == of.Id })
	isTakenUp := s.State == Rejected && len(Votes(c)) > 0 && IsFraud(Votes(c)[len(Votes(c))-1].Reason)
	if err := errors.Join(err1, err2); err != nil || !Stands(f) || isTakenUp || importedFinding(others) == importedFinding(s.Imported.Entries) {
		return false, err
	}

	if wasConfirmed = f.State == FindingConfirmed; wasConfirmed {
		a.requestFollowUp(s.Tenant, s.Subject)
	}
	if err := a.removeProposal(a.newProposal(ProposedDismissal, a.Tenant, s.Id)); err != nil {
		return false, err
	}
	f.Dismissals = []*command.Step{{By: of.Undo.GetBy(), AtNs: of.Undo.GetAtNs()}, {By: of.UndoApprovedBy, AtNs: a.ProposedAtNs}}
	if !wasConfirmed {
		f.Dismissals = f.Dismissals[1:]
	}
	return wasConfirmed, a.endAsError(s, f)
}

// reopenImportedFinding opens a finding that an undo has dismissed, if the imports that stand call for one.
func (a *applier) reopenImportedFinding(s *command.Session) error {
	if importedFinding(s.Imported.Entries) != FindingOpen {
		return nil
	}
	return a.rule(s, func(r *Ruling) {
		if f := r.Finding; WasConfirmedInError(f) && len(f.Dismissals[0].Note) == 0 { // staff always give a reason
			r.Suspect(proto.CloneOf(f), a.MonotonicTime())
		}
	})
}
