package restore

import (
	"cmp"
	"errors"

	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/table"
)

// mergeDetachments repeats the detachments that happened after the restore time, like the erasures.
func (m *merger) mergeDetachments() error {
	var detached []*command.Session
	successors := map[string]*command.Session{}
	err := db.EachRow(m.newestRows, table.Sessions, func(k []byte, now *command.Session) error {
		if now.AlertsOf != "" && now.State != state.Erased {
			successors[now.AlertsOf] = now
		}
		if now.DetachedNs == 0 {
			return nil
		}
		s, err := db.LoadOptional[command.Session](m.rows, table.Sessions, k)
		if s != nil && s.State != state.Erased {
			detached = append(detached, s)
		}
		return err
	})
	for _, s := range detached {
		if err != nil {
			break
		}
		m.report.add(sessionDetached, s.Tenant, s.Id, "The session stays detached, and its alerts stay in their own record.")
		a := m.newEdit(s.Tenant)
		err = errors.Join(a.RepeatDetachment(s), m.keepSuccessor(a, successors[s.Id]), a.SettleCases(), m.flush(a))
	}
	return err
}

// keepSuccessor copies the monitoring record that has taken over a detached session's alerts, if there is one. The alerts
// that were not cleared open a new case.
func (m *merger) keepSuccessor(a state.Edit, now *command.Session) error {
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
	if now.State == state.InReview || now.State == state.Rejected {
		alerts, err = state.LoadRaisedHits(m.newestRows, now.Tenant, now.Id)
	}
	c, caseErr := db.LoadOptional[command.Case](m.newestRows, table.Cases, row)
	for _, h := range alerts {
		h.Triage = (&command.Triage{Priority: cmp.Or(c.GetTriage().GetPriority(), 2), Desk: state.QueueCompliance})
		if c.GetState() == state.CaseOpen {
			h.Triage.WithinNs, h.Triage.Second = max(1, c.DueNs-a.MonotonicTime()), c.Triage.GetSecond()
		}
	}
	u.Person = "" // the person whom it was linked to since may be gone
	s := &command.Session{
		Id:        now.Id,
		Tenant:    now.Tenant,
		Subject:   u.Id,
		Kind:      state.KindMonitoring,
		State:     state.Monitored,
		AlertsOf:  now.AlertsOf,
		CreatedBy: now.CreatedBy,
		CreatedNs: now.CreatedNs,
		ExpiresNs: now.ExpiresNs,
	}
	return errors.Join(err, caseErr, a.Store(table.Subjects, table.Key(u.Tenant, u.Id), u),
		a.SaveSession(s), m.keepFinding(a, now, s), a.RaiseOnce(s.Id, alerts))
}

// keepFinding copies the finding, documents and face of the successor now to its restored row s.
func (m *merger) keepFinding(a state.Edit, now, s *command.Session) error {
	if now.Marks == nil {
		return nil
	}
	f, err1 := db.LoadOptional[command.Finding](m.newestRows, table.Findings, state.FindingKey(now))
	t, err2 := db.LoadOptional[command.Template](m.newestRows, table.Templates, table.Key(now.Tenant, now.Id))
	if t != nil && a.CheckTemplateModels(t) != nil { // the restored state has another model pack
		t = nil
	}
	return errors.Join(err1, err2, a.Inherit(s, now.Marks, f, t), a.FileAlerts(s))
}

// mergeUnlinks undoes the links that were found wrong after the restore time. Otherwise the erasure of one of the two
// people, which the restore repeats, would erase the other too.
func (m *merger) mergeUnlinks() error {
	return m.eachRestoredRow(table.Links, func(k, _ []byte) error {
		parts := table.SplitKey(k, 3)
		now, err := db.LoadOptional[command.Subject](m.newestRows, table.Subjects, table.Key(parts[0], parts[2]))
		if now == nil || now.Person == parts[1] {
			return err
		}
		a := m.newEdit(parts[0])
		first, err1 := db.Load[command.Subject](a, table.Subjects, table.Key(parts[0], parts[1]))
		u, err2 := db.Load[command.Subject](a, table.Subjects, table.Key(parts[0], parts[2]))
		if err := errors.Join(err1, err2); err != nil {
			return db.CorruptRowError(table.Links, k, err)
		}
		m.report.add(subjectUnlinked, u.Tenant, u.Id, "The subject stays separate from "+first.Id+".")
		return errors.Join(a.Separate(u, first), a.SettleCases(), m.flush(a))
	})
}

// mergeImpostors keeps the later records of impostors whose victims have been erased since, because the restore repeats that erasure.
func (m *merger) mergeImpostors() error {
	return db.EachRow(m.newestRows, table.Subjects, func(k []byte, u *command.Subject) error {
		if u.ImpostorIn == "" || u.ErasedNs != 0 || m.rows.Get(table.Subjects, k) != nil {
			return nil
		}
		now, err := state.FindMonitoringRecord(m.newestRows, u.Tenant, u.Id)
		if err != nil {
			return err
		}
		original, err := state.LoadOriginal(m.newestRows, now)
		if original != nil || err != nil || m.rows.Get(table.Tenants, table.Key(u.Tenant)) == nil {
			return err
		}

		m.report.add(impostorKept, u.Tenant, u.Id, "This later record of an impostor stays, because the victim stays erased.")
		a := m.newEdit(u.Tenant)
		return errors.Join(m.keepSuccessor(a, now), m.flush(a))
	})
}

// returnImpostor gives an impostor's face back to the victim's session, if their record u is erased now only because its finding has
// ended later. The restore undoes that ending, so a follow-up makes a new record.
func (m *merger) returnImpostor(a state.Edit, u, now *command.Subject) error {
	if now.GetImpostorIn() != "" {
		return nil
	}
	s, f, err := a.LoadKeptFinding(u)
	if s == nil {
		return err
	}

	f.KeptIn, u.ImpostorIn = "", ""
	a.RequestQuietFollowUp(s.Tenant, s.Subject)
	return a.Store(table.Findings, state.FindingKey(s), f)
}
