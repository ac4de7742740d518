package restore

import (
	"errors"
	"slices"

	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/table"
)

// mergeRetiredFaces keeps a restore from putting a face back on file that people have since found not to be the customer's. Its
// approval gets a case, in which two people can undo that, as they could have before the restore.
func (m *merger) mergeRetiredFaces() error {
	return db.EachRow(m.newestRows, table.Persons, func(k []byte, now *command.Person) error {
		i := slices.IndexFunc(now.Entries, isDisowned)
		if i < 0 {
			return nil
		}
		return m.retireFaces(table.FirstPart(k), now.Entries[i].Subject)
	})
}

// isDisowned reports whether an entry's face is retired, and not just for a newer one of the same person.
func isDisowned(e *command.PersonEntry) bool {
	isReplaced := e.ReplacedAs != "" && e.ReplacedAs != state.EarlierSamePerson
	return e.Face != "" && (isReplaced || e.RevokedBy > 0)
}

// retireFaces disputes the sessions of a subject's person whose face is on file in the restored state, and disowned in the newest.
func (m *merger) retireFaces(tenant, subject string) error {
	a := m.newEdit(tenant)
	restored, err1 := state.LoadRecord(a, tenant, subject)
	newest, err2 := state.LoadRecord(m.newestRows, tenant, subject)
	if err := errors.Join(err1, err2); err != nil {
		return err
	}

	var disputed []string
	for _, e := range restored.Entries {
		if now := newest.Entry(e.Session); now == nil || !isDisowned(now) || !state.HasFace(e) {
			continue
		}
		m.report.add(faceRetired, tenant, e.Session, "The face of this session was retired later, and stays so. The customer has a case.")
		disputed = slices.Concat(disputed, restored.Revoke(e.Session, 1), []string{e.Session})
	}

	if len(disputed) > 0 && state.KeepsRecords(a, tenant) { // otherwise the migration finds them by their disputed cases
		if err := a.SaveRecord(restored); err != nil {
			return err
		}
	}
	return errors.Join(a.Question(disputed), a.SettleCases(), m.flush(a))
}
