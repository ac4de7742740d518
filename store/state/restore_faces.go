package state

import (
	"errors"

	"gatehouse/store/command"
)

// mergeRetiredFaces keeps a restore from putting a face back on file that people have since found not to be the customer's. Its
// approval gets a case, in which two people can undo that, as they could have before the restore.
func (m *restoreMerger) mergeRetiredFaces() error {
	return eachRow(m.newestRows, persons, func(k []byte, now *command.Person) error {
		record := &Record{Entries: now.Entries}
		for _, e := range record.Entries {
			isAcceptedAnew := record.Entry(e.Session) != e
			if isAcceptedAnew || !isDisowned(e) {
				continue
			}
			if err := m.retireFace(firstPart(k), e.Session); err != nil {
				return err
			}
		}
		return nil
	})
}

// isDisowned reports whether an entry's face is retired, and not just for a newer one of the same person.
func isDisowned(e *command.PersonEntry) bool {
	isReplaced := e.ReplacedAs != "" && e.ReplacedAs != EarlierSamePerson
	return e.Face != "" && (isReplaced || e.RevokedBy > 0)
}

// retireFace disputes a session, if its face is on file in the restored state.
func (m *restoreMerger) retireFace(tenant, session string) error {
	a := m.newApplier(tenant)
	s, err := a.loadLiveSession(session)
	if s == nil || !keepsRecords(a, tenant) {
		return err
	}
	record, err := loadRecord(a, tenant, s.Subject)
	if err != nil {
		return err
	}
	if e := record.Entry(session); e == nil || !HasFace(e) {
		return nil
	}

	m.report.add(faceRetired, tenant, s.Id, "The face of this session was retired later, and stays so. The customer has a case.")
	return errors.Join(a.dispute(s), m.flushWrites(&a.tx))
}
