package state

import (
	"cmp"
	"math"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// This file has the record of a confirmed impostor: a subject with its own key and retention, which has their face and their finding,
// and nothing of the victim's. While the victim's session exists, its finding is the one to judge, and the record only repeats it.

// MarksImpostor reports whether f, which may be nil, is confirmed and attached to the selfie of its session s.
func MarksImpostor(s *command.Session, f *command.Finding) bool {
	return f.GetState() == FindingConfirmed && f.Face && ShowsPresenter(s, f)
}

// Original returns the session whose finding an impostor's record s repeats. It returns nil for any other session, and once the
// victim is erased.
func (v *View) Original(s *command.Session) (*command.Session, error) { return LoadOriginal(v, s) }

// LoadOriginal returns the session whose alerts s has taken over, or nil if there is none or it is erased.
func LoadOriginal(r db.Reader, s *command.Session) (*command.Session, error) {
	if s.GetAlertsOf() == "" {
		return nil, nil
	}

	original, err := db.LoadOptional[command.Session](r, table.Sessions, table.Key(s.Tenant, s.AlertsOf))
	if original.GetState() == Erased {
		return nil, err
	}
	return original, err
}

// keepImpostor gives the impostor in a session a record, unless they have one.
func (a *applier) keepImpostor(p *command.Impostor, basis *command.Basis) error {
	if basis == nil || p.Record == nil || !isValidTemplate(p.Template, p.Record.Session) {
		return rule.Refuse(Malformed)
	}
	if e := p.Selfie; e != nil && (!rule.IsValidName(e.Id) || !rule.IsValidName(e.Blob) || e.Slot != SlotSelfie) {
		return rule.Refuse(Malformed)
	}
	s, err := a.loadLiveSession(p.Session)
	if s == nil {
		return err
	}
	f, err := db.LoadOptional[command.Finding](a, table.Findings, FindingKey(s))
	if !MarksImpostor(s, f) || f.KeptIn != "" {
		return err
	}
	if err := a.checkBases(basis); err != nil {
		return err
	}

	record, err := a.createSuccessor(s, p.Record, s.Id)
	if err != nil {
		return err
	}
	if p.Selfie != nil {
		if err := a.appendEvidence(record, p.Selfie); err != nil {
			return err
		}
	}
	own := proto.CloneOf(f)
	own.Sealed, own.Dismissals = p.Finding, nil
	marks := &command.Marks{Live: ProvesPresenter(s), Unproven: !ProvesPresenter(s)}
	if err := cmp.Or(a.Inherit(record, marks, own, p.Template), a.RaiseOnce(record.Id, nil)); err != nil {
		return err
	}

	f.KeptIn = record.Subject
	return a.Store(table.Findings, FindingKey(s), f)
}

// dropImpostorRecord erases the record that repeats a finding, because that has ended or moved. Under a hold, the record only
// loses the finding and the template. The caller stores f.
func (a *applier) dropImpostorRecord(tenant string, f *command.Finding) error {
	if f.GetKeptIn() == "" {
		return nil
	}
	k := table.Key(tenant, f.KeptIn)
	u, err := db.Load[command.Subject](a, table.Subjects, k)
	if err != nil {
		return db.CorruptRowError(table.Subjects, k, err)
	}

	f.KeptIn = ""
	if !a.hasAnyHold(u) && len(LinkedSubjects(a, tenant, u.Id)) == 1 {
		u.ImpostorIn = "" // which tells a restore that nobody has asked for this erasure
		return a.EraseSubjectData(u)
	}

	s, err := FindMonitoringRecord(a, tenant, u.Id)
	if err != nil {
		return err
	}
	a.revise(tenant, u.Id)
	a.delIfStored(table.Findings, FindingKey(s))
	return a.unenrolFace(tenant, s.Id)
}

// LoadKeptFinding returns the victim's session and its finding, if the subject u is the record that repeats it.
func (a *applier) LoadKeptFinding(u *command.Subject) (*command.Session, *command.Finding, error) {
	if u.ImpostorIn == "" {
		return nil, nil, nil
	}
	s, err := db.LoadOptional[command.Session](a, table.Sessions, table.Key(u.Tenant, u.ImpostorIn))
	if s == nil {
		return nil, nil, err
	}

	f, err := db.LoadOptional[command.Finding](a, table.Findings, FindingKey(s))
	if f.GetKeptIn() != u.Id {
		return nil, nil, err
	}
	return s, f, nil
}

// forgetImpostor takes an impostor's face from the victim's session when their record u loses it. Otherwise it would be searched
// for as long as the victim is a customer.
func (a *applier) forgetImpostor(u *command.Subject) error {
	s, f, err := a.LoadKeptFinding(u)
	if s == nil {
		return err
	}

	f.Face = false
	if u.ErasedNs != 0 {
		f.KeptIn = ""
	}
	a.revise(s.Tenant, s.Subject)
	if err := a.Store(table.Findings, FindingKey(s), f); err != nil {
		return err
	}

	isNeeded, err := a.needsFace(s)
	if isNeeded || HasUndecidedCase(s) || err != nil {
		return err
	}
	return a.unenrolFace(s.Tenant, s.Id)
}

// isHeldWithVictim reports whether u is the record of an impostor whose session is under the victim's legal hold.
func isHeldWithVictim(r db.Reader, u *command.Subject) bool {
	if u.ImpostorIn == "" {
		return false
	}

	victim, session, err := ResolveHoldTarget(r, u.Tenant, u.ImpostorIn)
	return err == nil && isSessionHeld(r, victim, session)
}

// loadFindingsOfPerson returns the rows of findings under all subjects of a person.
func (a *applier) loadFindingsOfPerson(tenant, subject string) (all []*command.Finding, err error) {
	for _, one := range LinkedSubjects(a, tenant, subject) {
		ids, _ := a.keySuffixes(table.Findings, append(table.Key(tenant, one), 0), "", math.MaxInt)
		for _, id := range ids {
			f, err := db.LoadOptional[command.Finding](a, table.Findings, table.Key(tenant, one, id))
			if err != nil {
				return nil, err
			}
			if f != nil { // this entry may have deleted it
				all = append(all, f)
			}
		}
	}
	return all, nil
}

// rescheduleImpostors lets the retention of the impostors of a victim go on, after a hold on the victim has ended.
func (a *applier) rescheduleImpostors(victim *command.Subject) error {
	if rule.IsLegacy(a, sinceRecords) {
		return nil
	}

	all, err := a.loadFindingsOfPerson(victim.Tenant, victim.Id)
	for _, f := range all {
		if f.KeptIn != "" {
			err = cmp.Or(err, a.rescheduleDeletions(&command.Subject{Tenant: victim.Tenant, Id: f.KeptIn}))
		}
	}
	return err
}

// lookForImpostors asks for a follow-up if a person who has just got a record has a confirmed finding that may be a stranger's.
func (a *applier) lookForImpostors(tenant, subject string) error {
	if !KeepsRecords(a, tenant) {
		return nil
	}

	all, err := a.loadFindingsOfPerson(tenant, subject)
	for _, f := range all {
		if f.State == FindingConfirmed && f.Face && f.KeptIn == "" {
			a.RequestQuietFollowUp(tenant, subject)
		}
	}
	return err
}
