package state

import (
	"cmp"
	"errors"
	"slices"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/audit"
	"gatehouse/store/command"
)

// maxUndone limits the customers that one entry of an undo changes, so that verifications do not wait for it.
const maxUndone = 16

// continueUndo takes an import away from the next customers. A confirmed finding ends one step before its row goes, because the
// follow-up needs the face to find the customers whom it has reached.
func (a *applier) continueUndo(m *command.CustomerImport) error {
	ids, more := a.keySuffixes(sessions, tenantPrefix(a.Tenant), m.UndoneThrough, maxRowsScanned)
	limit, waiting := m.Erased+m.Kept+maxUndone, uint64(0)
	for _, id := range ids {
		if m.Erased+m.Kept+waiting == limit {
			return nil
		}
		s, err := a.loadLiveSession(id)
		if err == nil && ImportEntry(s, m.Id) != nil {
			var mustWait bool
			if mustWait, err = a.dismissImportedFinding(s, m); mustWait {
				waiting++
			} else if err == nil {
				err = a.undoRow(m, s)
			}
		}
		if err != nil {
			return err
		}
		if waiting == 0 {
			m.UndoneThrough = id
		}
	}
	if !more && waiting == 0 {
		m.State, m.UndoneThrough = ImportUndone, ""
	}
	return nil
}

// undoRow erases a customer who exists only because of an import. Any other loses what the import has added.
func (a *applier) undoRow(m *command.CustomerImport, s *command.Session) error {
	u, err := load[command.Subject](a, subjects, key(s.Tenant, s.Subject))
	if err != nil {
		return err
	}
	untouched, err := a.isUntouched(u, s)
	if err != nil {
		return err
	}
	e := &command.Event{Id: a.deriveEventID(0), Action: string(audit.MonitoringImportRow), ObjectType: "session", ObjectId: s.Id, Subject: u.Id,
		Result: string(audit.OK), Reason: "import_undone", Facts: map[string]string{"import": m.Id}}
	a.Events = append(a.Events, e)
	if untouched {
		m.Erased++
		e.Action, e.ObjectType, e.ObjectId = string(audit.SubjectEraseRestrict), "subject", u.Id
		return cmp.Or(a.withdrawFromSuspicions(s), a.erasePerson(u, e))
	}
	m.Kept++
	a.answer.Sessions = append(a.answer.Sessions, s.Id)
	return a.withdrawImportEntry(s, m.Id)
}

// isUntouched reports whether nobody has done anything with a customer since one import created them. An alert that nobody has
// worked on does not count.
func (a *applier) isUntouched(u *command.Subject, s *command.Session) (bool, error) {
	c, err1 := loadOptional[command.Case](a, cases, key(s.Tenant, s.Id))
	judged, err2 := loadJudgements(a, s.Tenant, []string{u.Id})
	byStaff := func(step *command.Step) bool { return step.Action != StepReopen || step.Reason == "" }
	isWorked := len(judged) > 0 || len(c.GetComments()) > 0 || slices.ContainsFunc(c.GetSteps(), byStaff)
	isAlone := len(s.Imported.Entries) == 1 && len(sessionsOfPerson(a, s.Tenant, u.Id)) == 1 && len(linkedSubjects(a, s.Tenant, u.Id)) == 1
	isAnnotated := len(u.Notes) > 0 || len(Attachments(s)) > 0 || a.hasAnyHold(u) || !hasImportedRelationship(u, s)
	return s.Imported.NewSubject && isAlone && !isWorked && !isAnnotated, errors.Join(err1, err2)
}

// withdrawImportEntry takes an import's status, risk, dates and face from a record. Pictures that are needed as evidence stay, but are
// no longer the face on file.
func (a *applier) withdrawImportEntry(s *command.Session, id string) error {
	status := ImportedStatus(s)
	s.Imported.Entries = slices.DeleteFunc(s.Imported.Entries, func(e *command.ImportEntry) bool { return e.Import == id })
	if err := a.reopenImportedFinding(s); err != nil {
		return err
	}
	needed, err1 := needsImportedPictures(a, s)
	f, err2 := loadOptional[command.Finding](a, findings, findingKey(s))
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
	return cmp.Or(err, a.saveSession(s))
}

// repeatUndoneImports keeps a restore from bringing back the faces and findings that an undo has withdrawn.
func (m *restoreMerger) repeatUndoneImports() error {
	undone := map[string]*command.CustomerImport{}
	err := eachRow(m.rows, customerImports, func(_ []byte, of *command.CustomerImport) error {
		if of.State == ImportUndone || of.UndoneThrough != "" {
			undone[of.Id] = of
		}
		return nil
	})
	if err != nil || len(undone) == 0 {
		return err
	}
	return m.eachRestoredRow(sessions, func(k, _ []byte) error {
		a := m.newApplier(firstPart(k))
		s, err := load[command.Session](a, sessions, k)
		for _, e := range slices.Clone(s.GetImported().GetEntries()) {
			if of := undone[e.Import]; of != nil && (of.State == ImportUndone || s.Id <= of.UndoneThrough) {
				_, failed := a.dismissImportedFinding(s, of)
				err = cmp.Or(err, failed, a.withdrawImportEntry(s, e.Import))
			}
		}
		return errors.Join(err, m.flushWrites(&a.tx))
	})
}

// reportCustomerImports tells the operator of imports that were open at, or have changed since, the restore time.
func (m *restoreMerger) reportCustomerImports() error {
	return eachRow(m.newestRows, tenants, func(k []byte, now *command.Tenant) error {
		then, err1 := loadOptional[command.Tenant](m.rows, tenants, k)
		were, err2 := loadCustomerImports(m.rows, now.Id)
		are, err3 := loadCustomerImports(m.newestRows, now.Id)
		isSame := slices.EqualFunc(were, are, func(a, b *command.CustomerImport) bool { return proto.Equal(a, b) })
		wasOpen := int64(metaUint64(m.rows, metaTime)) < now.ImportingUntilNs
		if !isSame || wasOpen || then.GetImportingUntilNs() != now.ImportingUntilNs {
			m.report.add(customerImportKept, now.Id, "",
				"Imports of customers stay approved or undone. Rows that were imported later are gone: run those imports again.")
		}
		return errors.Join(err1, err2, err3)
	})
}
