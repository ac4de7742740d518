package state

import (
	"cmp"
	"errors"
	"slices"

	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/table"
)

// maxUndone limits the customers that one entry of an undo changes, so that verifications do not wait for it.
const maxUndone = 16

// continueUndo takes an import away from the next customers.
func (a *applier) continueUndo(m *command.CustomerImport) error {
	ids, more := a.keySuffixes(table.Sessions, table.TenantPrefix(a.Tenant), m.UndoneThrough, maxRowsScanned)
	limit, waiting := m.Erased+m.Kept+maxUndone, map[string]bool{} // by subject
	for _, id := range ids {
		if m.Erased+m.Kept+uint64(len(waiting)) == limit {
			return nil
		}
		s, err := a.loadLiveSession(id)
		if err == nil && ImportEntry(s, m.Id) != nil && !waiting[s.Subject] {
			var mustWait bool
			if mustWait, err = a.undoSubject(m, s.Subject); mustWait {
				waiting[s.Subject] = true
			}
		}
		if err != nil {
			return err
		}
		if len(waiting) == 0 {
			m.UndoneThrough = id
		}
	}
	if !more && len(waiting) == 0 {
		m.State, m.UndoneThrough = ImportUndone, ""
	}
	return nil
}

// undoSubject takes an import away from a subject's record and application. If that ends a confirmed finding, the rest must wait for
// the next step, because the follow-up needs the face to find the customers whom it has reached.
func (a *applier) undoSubject(m *command.CustomerImport, subject string) (mustWait bool, err error) {
	var rows []*command.Session
	for _, id := range sessionsOfSubject(a, a.Tenant, subject) {
		s, err := a.loadLiveSession(id)
		if err != nil {
			return false, err
		}
		if ImportEntry(s, m.Id) == nil {
			continue
		}
		if mustWait, err := a.DismissImportedFinding(s, m); mustWait || err != nil {
			return mustWait, err
		}
		rows = append(rows, s)
	}
	return false, a.undoRows(m, rows)
}

// undoRows erases somebody who exists only because of an import. Anybody else loses what the import has added.
func (a *applier) undoRows(m *command.CustomerImport, rows []*command.Session) error {
	s := rows[0]
	u, err := db.Load[command.Subject](a, table.Subjects, table.Key(s.Tenant, s.Subject))
	if err != nil {
		return err
	}
	untouched, err := a.isUntouched(u, rows)
	if err != nil {
		return err
	}
	e := &command.Event{
		Id:         a.DeriveEventID(0),
		Action:     string(audit.MonitoringImportRow),
		ObjectType: "session",
		ObjectId:   s.Id,
		Subject:    u.Id,
		Result:     string(audit.OK),
		Reason:     "import_undone",
		Facts:      map[string]string{"import": m.Id},
	}
	a.Events = append(a.Events, e)
	if untouched {
		m.Erased++
		e.Action, e.ObjectType, e.ObjectId = string(audit.SubjectEraseRestrict), "subject", u.Id
		return cmp.Or(a.withdrawFromSuspicions(s), a.erasePerson(u, e))
	}
	m.Kept++
	a.Answer.Sessions = append(a.Answer.Sessions, s.Id)
	for _, s := range rows {
		err = cmp.Or(err, a.WithdrawImportEntry(s, m.Id))
	}
	return err
}

// isUntouched reports whether nobody has done anything with a person since one import created them with some rows. An alert that nobody
// has worked on does not count, nor does a case that only a finding of the undone import had opened.
func (a *applier) isUntouched(u *command.Subject, rows []*command.Session) (bool, error) {
	judged, err := loadJudgements(a, u.Tenant, []string{u.Id})
	isAlone := len(SessionsOfPerson(a, u.Tenant, u.Id)) == len(rows) && len(LinkedSubjects(a, u.Tenant, u.Id)) == 1
	isAnnotated := len(u.Notes) > 0 || a.hasAnyHold(u) || !hasImportedRelationship(u, rows[0])
	is := rows[0].Imported.NewSubject && isAlone && !isAnnotated && len(judged) == 0

	byStaff := func(step *command.Step) bool {
		return (step.Action != StepReopen || step.Reason == "") && step.Reason != StepReasonDismissed
	}
	for _, s := range rows {
		c, failed := db.LoadOptional[command.Case](a, table.Cases, table.Key(s.Tenant, s.Id))
		isWorked := len(c.GetComments()) > 0 || slices.ContainsFunc(c.GetSteps(), byStaff)
		is, err = is && !isWorked && len(s.Imported.Entries) == 1 && len(Attachments(s)) == 0, errors.Join(err, failed)
	}
	return is, err
}

// WithdrawImportEntry takes an import's status, risk, dates and face from a record. Pictures that are needed as evidence stay, but are
// no longer the face on file.
func (a *applier) WithdrawImportEntry(s *command.Session, id string) error {
	status := ImportedStatus(s)
	s.Imported.Entries = slices.DeleteFunc(s.Imported.Entries, func(e *command.ImportEntry) bool { return e.Import == id })
	if err := a.reopenImportedFinding(s); err != nil {
		return err
	}
	needed, err1 := needsImportedPictures(a, s)
	f, err2 := db.LoadOptional[command.Finding](a, table.Findings, FindingKey(s))
	err := errors.Join(err1, err2)
	switch {
	case err != nil || HasImportedPictures(s), IsApplication(s) && Stands(f):
	case needed:
		err = a.forgetImportedFace(s)
	default:
		err = a.deleteImportedPictures(s)
	}
	if err == nil && !IsImported(s) {
		s.Imported.NewSubject = false
	}
	if err == nil && (!IsImported(s) || ImportedStatus(s) != status) {
		err = a.settleRelationship(s)
	}
	return cmp.Or(err, a.SaveSession(s))
}
