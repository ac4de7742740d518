package state

import (
	"cmp"
	"crypto/sha256"
	"slices"

	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// This file ends the suspicions that a wrong photograph from the bank's archive has raised. The state only notes which may rest on
// it. Comparing faces takes keys, so a follow-up finds out.

// importedFaceIndex returns the index among the sharers of those whom the face of a monitoring record has made suspect.
func importedFaceIndex(record string) []byte {
	sum := sha256.Sum256([]byte("imported face/" + record))
	return sum[:]
}

// withdrawFromSuspicions takes back what the face of a monitoring record has caused, because it is about to go: the customer's
// failed attempts, and anybody's open suspicions.
func (a *applier) withdrawFromSuspicions(record *command.Session) error {
	if !KeepsRecords(a, record.Tenant) || !IsOnFile(record) || record.Imported.GetFaceNs() == 0 {
		return nil
	}
	own, err := LoadRecord(a, record.Tenant, record.Subject)
	if err != nil {
		return err
	}

	// Release 0.6.0 has not noted which face a session differed from.
	differsFromIt := func(s *command.Session) bool {
		hadOther := func(e *command.PersonEntry) bool { return !e.FromFile && e.Face != "" && e.AtNs < s.SubmittedNs }
		return s.Marks.GetOtherFace() && slices.Contains(own.subjects, s.Subject) && !slices.ContainsFunc(own.Entries, hadOther)
	}
	for _, subject := range append(loadSharers(a, record.Tenant, importedFaceIndex(record.Id)), record.Subject) {
		for _, id := range SessionsOfPerson(a, record.Tenant, subject) {
			s, err := a.loadLiveSession(id)
			if s != nil && (slices.Contains(s.Marks.GetImportedFaces(), record.Id) || differsFromIt(s)) {
				err = a.requestRecheck(s)
			}
			if err != nil {
				return err
			}
		}
	}

	u, err := loadFirstSubject(a, record.Tenant, record.Subject)
	if err != nil || u.Reauthentications == 0 || slices.ContainsFunc(own.Entries, func(e *command.PersonEntry) bool { return e.Face == FaceSelfie }) {
		return err
	}
	return a.unlock(u)
}

func (a *applier) requestRecheck(s *command.Session) error {
	f, err := db.LoadOptional[command.Finding](a, table.Findings, FindingKey(s))
	if f.GetState() != FindingOpen || IsDoubt(f) || IsMonitoring(s) {
		return err
	}
	f.Recheck = true
	a.requestFollowUp(s.Tenant, s.Subject)
	return a.Store(table.Findings, FindingKey(s), f)
}

// settleRecheck stores what a follow-up has found. The session keeps its outcome and its case, as after a dismissal.
func (a *applier) settleRecheck(p *command.FollowUp) error {
	if p.Basis == nil {
		return rule.Refuse(Malformed)
	}
	if err := a.checkBases(p.Basis); err != nil {
		return err
	}
	s, err := a.loadLiveSession(p.Rechecked)
	if s == nil {
		return err
	}
	f, err := db.LoadOptional[command.Finding](a, table.Findings, FindingKey(s))
	if !f.GetRecheck() {
		return err
	}

	f.Recheck = false
	if !p.Unfounded || f.State != FindingOpen {
		return a.Store(table.Findings, FindingKey(s), f)
	}
	a.Events = append(a.Events, &command.Event{
		Id:         a.DeriveEventID(0),
		Action:     string(audit.ReviewDismiss),
		ObjectType: "session",
		ObjectId:   s.Id,
		Subject:    s.Subject,
		Result:     string(audit.OK),
		Reason:     StepReasonPhotograph,
		Facts:      map[string]string{"finding": f.State},
	})
	if s.Marks != nil {
		s.Marks.OtherFace, s.Marks.OtherHolder = false, false
	}
	f.Dismissals = []*command.Step{{By: a.Actor, AtNs: a.ProposedAtNs, Reason: StepReasonPhotograph}}
	return cmp.Or(a.endAsError(s, f), a.SaveSession(s))
}

// StepReasonPhotograph is the reason of the dismissal of a suspicion that only an imported face had raised.
const StepReasonPhotograph = "photograph_withdrawn"
