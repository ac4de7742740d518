package state

import (
	"bytes"
	"cmp"
	"errors"

	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// KindMonitoring is the kind of a monitoring record: a session that holds the identity of a customer who was
// not verified here, so that rescreening, cases, holds and erasure reach that customer. It has no result, is
// never approved, and has pictures and a face only from an import.
const KindMonitoring = "monitoring"

// States of a monitoring record, besides InReview, Rejected and Erased.
const (
	Monitored   = "monitored"
	Unmonitored = "unmonitored" // monitoring has ended
)

// IsMonitoring reports whether a session is a monitoring record.
func IsMonitoring(s *command.Session) bool { return s.GetKind() == KindMonitoring }

// IsRescreened reports whether a session's customer is compared with changed lists.
func IsRescreened(s *command.Session) bool {
	if IsAccountReport(s) {
		return false
	}
	if IsMonitoring(s) {
		return s.State == InReview || s.State != Erased && s.MonitoringEndedNs == 0
	}
	return !IsReauthentication(s) && (s.State == Approved || s.State == InReview || AwaitsRetake(s) && s.Past != nil) // a past comes with version 7
}

// IsCleared reports whether a session's customer is on file with no alert to be worked.
func IsCleared(s *command.Session) bool { return s.State == Approved || s.State == Monitored }

// concludedState returns the state that the outcome of its case gives a session.
func concludedState(s *command.Session, outcome string) string {
	switch {
	case !IsMonitoring(s) || outcome != Approved:
		return outcome
	case s.MonitoringEndedNs != 0:
		return Unmonitored
	}
	return Monitored
}

// MonitoringRecord returns a subject's monitoring record, or ErrNotFound.
func (v *View) MonitoringRecord(tenant, subject string) (*command.Session, error) {
	return FindMonitoringRecord(v, tenant, subject)
}

// FindMonitoringRecord returns a subject's monitoring record, or ErrNotFound. An application is none.
func FindMonitoringRecord(r db.Scanner, tenant, subject string) (*command.Session, error) {
	return findSessionOf(r, tenant, subject, func(s *command.Session) bool { return IsMonitoring(s) && !IsApplication(s) })
}

// findSessionOf returns the oldest of a subject's sessions that fits, or ErrNotFound. fits must accept nil.
func findSessionOf(r db.Scanner, tenant, subject string, fits func(*command.Session) bool) (found *command.Session, err error) {
	prefix := append(table.Key(tenant, subject), 0)
	r.Scan(table.SessionsBySubject, prefix, nil, func(k, _ []byte) bool {
		row := table.Key(tenant, string(k[len(prefix):]))
		if found, err = db.Load[command.Session](r, table.Sessions, row); err != nil {
			err = db.CorruptRowError(table.Sessions, row, err)
		}
		return err == nil && !fits(found)
	})
	if err == nil && !fits(found) {
		return nil, ErrNotFound
	}
	return found, err
}

// monitorCustomers starts or updates the monitoring of several customers, and raises their alerts. It refuses
// them all with SearchAgain if a subject or record is not the one that the proposer has sealed the data for.
func (a *applier) monitorCustomers(p *command.MonitorCustomers) error {
	t, err := a.LoadTenant()
	if err != nil {
		return err
	}
	if len(p.Customers) == 0 || p.Screened == nil || p.Reason == "" {
		return rule.Refuse(Malformed)
	}
	if err := a.checkScreenedVersions(p.Screened); err != nil {
		return err
	}
	for _, m := range p.Customers {
		if !rule.IsValidName(m.Session) || !rule.IsValidName(m.Subject.GetId()) || len(m.Identity) == 0 || !areIndexes(m.Numbers) {
			return rule.Refuse(Malformed)
		}
		if err := a.monitorCustomer(t, m); err != nil {
			return err
		}
		for _, h := range m.Raised {
			if !isValidListName(h.List) || !rule.IsValidName(h.Entry) || !rule.IsHashOrEmpty(h.Sum) || len(h.Sum) == 0 {
				return rule.Refuse(Malformed)
			}
			h.Session = m.Session
			if _, err := a.raiseHit(h, &command.RepeatScreening{Triage: p.Triage, Reason: p.Reason}, a.DeriveEventID(0)); err != nil {
				return err
			}
		}
	}
	return nil
}

func (a *applier) monitorCustomer(t *command.Tenant, m *command.MonitoredCustomer) error {
	if err := a.ensureMonitoredSubject(m.Subject); err != nil {
		return err
	}
	if err := a.addReference(m); err != nil {
		return err
	}
	s, err := FindMonitoringRecord(a, a.Tenant, m.Subject.Id)
	action := audit.MonitoringStart
	switch {
	case errors.Is(err, ErrNotFound):
		if a.Get(table.Sessions, table.Key(a.Tenant, m.Session)) != nil || a.Get(table.Blocked, table.Key(a.Tenant, m.Session)) != nil {
			return rule.Refuse(Exists)
		}
		s = &command.Session{Id: m.Session, Tenant: a.Tenant, Subject: m.Subject.Id, Kind: KindMonitoring, State: Monitored,
			CreatedBy: a.Actor.GetId(), CreatedNs: a.ProposedAtNs, ExpiresNs: a.ProposedAtNs}
		a.Put(table.SessionsBySubject, table.Key(a.Tenant, s.Subject, s.Id), nil)
		a.scheduleLoadTestExpiry(t, s.Id)
	case err != nil:
		return err
	case s.Id != m.Session:
		return rule.Refuse(SearchAgain)
	case s.MonitoringEndedNs == 0:
		kept, err := db.Load[command.Identity](a, table.Identities, table.Key(a.Tenant, s.Id))
		if err != nil {
			return db.CorruptRowError(table.Identities, table.Key(a.Tenant, s.Id), err)
		}
		if bytes.Equal(kept.Sealed, m.Identity) { // the command brings only alerts, or the news that a file has the customer
			return a.noteInFile(s)
		}
		action = audit.MonitoringUpdate
	case s.State == Unmonitored:
		s.State = Monitored
	}
	if s.Imported != nil && a.Type == command.Type_MONITOR_CUSTOMERS {
		s.Imported.NewSubject = false
	}
	if err := a.noteInFile(s); err != nil {
		return err
	}
	a.followUpOnImport(s)
	a.setMonitoringEnd(s, 0)
	a.Events = append(a.Events, &command.Event{
		Id:         a.DeriveEventID(0),
		Action:     string(action),
		ObjectType: "session",
		ObjectId:   s.Id,
		Subject:    s.Subject,
		Result:     string(audit.OK),
		RequestId:  a.Events[0].RequestId,
		Route:      a.Events[0].Route,
	})
	if err := a.Store(table.Identities, table.Key(a.Tenant, s.Id), &command.Identity{Sealed: m.Identity}); err != nil {
		return err
	}
	return cmp.Or(a.SaveSession(s), a.recordFile(s, func(e *command.PersonEntry) { e.Numbers = m.Numbers }))
}

// restsOnImports reports whether nothing but imports has said that the person of a monitoring record is a customer.
func restsOnImports(s *command.Session) bool { return s.Imported.GetNewRecord() && !s.Imported.InFile }

// AwaitsFile reports whether a screened file's row is news for a monitoring record, even if it has the same identity.
func (v *View) AwaitsFile(s *command.Session) bool { return hasStatuses(v) && restsOnImports(s) }

// noteInFile records that a screened file has named an imported customer.
func (a *applier) noteInFile(s *command.Session) error {
	if a.Type != command.Type_MONITOR_CUSTOMERS || !hasStatuses(a) || !restsOnImports(s) {
		return nil
	}
	s.Imported.InFile = true
	return a.SaveSession(s)
}

// ensureMonitoredSubject stores a subject that comes with a key. One that comes without must be on file.
func (a *applier) ensureMonitoredSubject(u *command.Subject) error {
	row, err := db.Load[command.Subject](a, table.Subjects, table.Key(a.Tenant, u.Id))
	switch {
	case err == nil && (a.isErased(row) || !IsPerson(row)):
		return rule.Refuse(SearchAgain)
	case !errors.Is(err, ErrNotFound):
		return err
	case len(u.Key) == 0:
		return rule.Refuse(SearchAgain)
	case len(u.Reference) == 0 || len(u.Reference) > rule.MaxName:
		return rule.Refuse(Malformed)
	case a.Get(table.References, table.Key(a.Tenant, string(u.Reference))) != nil:
		return rule.Refuse(SearchAgain)
	}
	row = &command.Subject{Id: u.Id, Tenant: a.Tenant, Key: u.Key, Reference: u.Reference, Sealed: u.Sealed, CreatedNs: u.CreatedNs}
	if !a.hasCurrentKeyEpoch(row) {
		return rule.Refuse(KeyEnded)
	}
	a.Put(table.References, table.Key(a.Tenant, string(u.Reference)), []byte(u.Id))
	return a.Store(table.Subjects, table.Key(a.Tenant, u.Id), row)
}

// endMonitoring stops the rescreening of a monitoring record, and so starts its retention periods. An open case
// stays open, because its alert was raised while the person was a customer.
func (a *applier) endMonitoring(p *command.EndMonitoring) error {
	s, err := a.loadSession(p.Session)
	switch {
	case err != nil:
		return err
	case !IsMonitoring(s):
		return rule.Refuse(NoSession)
	case s.State == Erased:
		return rule.Refuse(SubjectErased)
	case s.MonitoringEndedNs != 0:
		a.Events = nil // no change, so no audit event
		return nil
	case s.State == Monitored:
		s.State = Unmonitored
	}
	a.setMonitoringEnd(s, a.ProposedAtNs)
	return errors.Join(a.dropImportedRelationship(s), a.SaveSession(s))
}

// setMonitoringEnd records a change of a monitoring record. ns is 0 if the monitoring goes on.
func (a *applier) setMonitoringEnd(s *command.Session, ns int64) {
	if awaitsPromotion(a, s) { // the deadline is found by the time that changes here
		a.Del(table.Deadlines, rule.DeadlineKey(s.FinishedNs, deadlinePromote, s))
		a.Put(table.Deadlines, rule.DeadlineKey(a.ProposedAtNs, deadlinePromote, s), nil)
	}
	s.MonitoringEndedNs, s.FinishedNs = ns, a.ProposedAtNs
}
