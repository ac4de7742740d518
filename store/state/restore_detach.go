package state

import (
	"cmp"
	"errors"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/table"
)

// mergeDetachments repeats the detachments that happened after the restore time, like the erasures.
func (m *restoreMerger) mergeDetachments() error {
	var detached []*command.Session
	successors := map[string]*command.Session{}
	err := db.EachRow(m.newestRows, table.Sessions, func(k []byte, now *command.Session) error {
		if now.AlertsOf != "" && now.State != Erased {
			successors[now.AlertsOf] = now
		}
		if now.DetachedNs == 0 {
			return nil
		}
		s, err := db.LoadOptional[command.Session](m.rows, table.Sessions, k)
		if s != nil && s.State != Erased {
			detached = append(detached, s)
		}
		return err
	})
	for _, s := range detached {
		if err != nil {
			break
		}
		m.report.add(sessionDetached, s.Tenant, s.Id, "The session stays detached, and its alerts stay in their own record.")
		a := m.newApplier(s.Tenant)
		err = errors.Join(a.repeatDetachment(s), m.keepSuccessor(a, successors[s.Id]), m.flushWrites(&a.Tx))
	}
	return err
}

// repeatDetachment detaches a session that two people have detached in another history.
func (a *applier) repeatDetachment(s *command.Session) error {
	records, err1 := a.takeRecords(s)
	_, err2 := a.takeJudgements(s.Subject, records, nil)
	return errors.Join(err1, err2, a.detach(s))
}

// keepSuccessor copies the monitoring record that has taken over a detached session's alerts, if there is one. The alerts
// that were not cleared open a new case.
func (m *restoreMerger) keepSuccessor(a *applier, now *command.Session) error {
	u, err := db.LoadOptional[command.Subject](m.newestRows, table.Subjects, table.Key(now.GetTenant(), now.GetSubject()))
	if u == nil || u.ErasedNs != 0 {
		return err
	}
	row := table.Key(now.Tenant, now.Id)
	a.Put(table.Identities, row, m.newestRows.Get(table.Identities, row))
	a.Put(table.SessionsBySubject, table.Key(now.Tenant, u.Id, now.Id), nil)
	for _, t := range []table.Table{table.Judgements, table.ScreeningRecords} {
		m.newestRows.Scan(t, append(table.Key(now.Tenant, u.Id), 0), nil, func(k, v []byte) bool { a.Put(t, k, v); return true })
	}
	var alerts []*command.Raised
	if now.State == InReview || now.State == Rejected {
		alerts, err = loadRaisedHits(m.newestRows, now.Tenant, now.Id)
	}
	c, caseErr := db.LoadOptional[command.Case](m.newestRows, table.Cases, row)
	for _, h := range alerts {
		if h.Triage = (&command.Triage{Priority: cmp.Or(c.GetTriage().GetPriority(), 2), Desk: QueueCompliance}); c.GetState() == CaseOpen {
			h.Triage.WithinNs, h.Triage.Second = max(1, c.DueNs-a.MonotonicTime()), c.Triage.GetSecond()
		}
	}
	u.Person = "" // the person whom it was linked to since may be gone
	s := &command.Session{Id: now.Id, Tenant: now.Tenant, Subject: u.Id, Kind: KindMonitoring, State: Monitored, AlertsOf: now.AlertsOf,
		CreatedBy: now.CreatedBy, CreatedNs: now.CreatedNs, ExpiresNs: now.ExpiresNs}
	return errors.Join(err, caseErr, a.Store(table.Subjects, table.Key(u.Tenant, u.Id), u),
		a.saveSession(s), m.keepFinding(a, now, s), a.raiseOnce(s.Id, alerts))
}

// keepFinding copies the finding, documents and face of the successor now to its restored row s.
func (m *restoreMerger) keepFinding(a *applier, now, s *command.Session) error {
	if now.Marks == nil {
		return nil
	}
	f, err1 := db.LoadOptional[command.Finding](m.newestRows, table.Findings, findingKey(now))
	t, err2 := db.LoadOptional[command.Template](m.newestRows, table.Templates, table.Key(now.Tenant, now.Id))
	if t != nil && a.checkTemplateModels(t) != nil { // the restored state has another model pack
		t = nil
	}
	return errors.Join(err1, err2, a.inherit(s, now.Marks, f, t), a.fileAlerts(s))
}

// mergeUnlinks undoes the links that were found wrong after the restore time. Otherwise the erasure of one of the two
// people, which the restore repeats, would erase the other too.
func (m *restoreMerger) mergeUnlinks() error {
	return m.eachRestoredRow(table.Links, func(k, _ []byte) error {
		parts := table.SplitKey(k, 3)
		now, err := db.LoadOptional[command.Subject](m.newestRows, table.Subjects, table.Key(parts[0], parts[2]))
		if now == nil || now.Person == parts[1] {
			return err
		}
		a := m.newApplier(parts[0])
		first, err1 := db.Load[command.Subject](a, table.Subjects, table.Key(parts[0], parts[1]))
		u, err2 := db.Load[command.Subject](a, table.Subjects, table.Key(parts[0], parts[2]))
		if err := errors.Join(err1, err2); err != nil {
			return db.CorruptRowError(table.Links, k, err)
		}
		m.report.add(subjectUnlinked, u.Tenant, u.Id, "The subject stays separate from "+first.Id+".")
		return errors.Join(a.separate(u, first), m.flushWrites(&a.Tx))
	})
}

// mergeImpostors keeps the later records of impostors whose victims have been erased since, because the restore repeats that erasure.
func (m *restoreMerger) mergeImpostors() error {
	return db.EachRow(m.newestRows, table.Subjects, func(k []byte, u *command.Subject) error {
		if u.ImpostorIn == "" || u.ErasedNs != 0 || m.rows.Get(table.Subjects, k) != nil {
			return nil
		}
		now, err := findMonitoringRecord(m.newestRows, u.Tenant, u.Id)
		if err != nil {
			return err
		}
		original, err := loadOriginal(m.newestRows, now)
		if original != nil || err != nil || m.rows.Get(table.Tenants, table.Key(u.Tenant)) == nil {
			return err
		}

		m.report.add(impostorKept, u.Tenant, u.Id, "This later record of an impostor stays, because the victim stays erased.")
		a := m.newApplier(u.Tenant)
		return errors.Join(m.keepSuccessor(a, now), m.flushWrites(&a.Tx))
	})
}

// returnImpostor gives an impostor's face back to the victim's session, if their record u is erased now only because its finding has
// ended later. The restore undoes that ending, so a follow-up makes a new record.
func (m *restoreMerger) returnImpostor(a *applier, u, now *command.Subject) error {
	if now.GetImpostorIn() != "" {
		return nil
	}
	s, f, err := a.loadKeptFinding(u)
	if s == nil {
		return err
	}

	f.KeptIn, u.ImpostorIn = "", ""
	a.requestQuietFollowUp(s.Tenant, s.Subject)
	return a.Store(table.Findings, findingKey(s), f)
}
