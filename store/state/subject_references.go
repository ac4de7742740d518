package state

import (
	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

const (
	sinceOtherReferences = 8
	// maxOtherReferences bounds a subject's row. A workbook gives one, and one more for each change of its cells' format.
	maxOtherReferences = 8
)

// CanAddReference reports whether MonitoredCustomer.other_reference can give a subject one more reference.
func (v *View) CanAddReference(u *command.Subject) bool {
	return v.Version() >= sinceOtherReferences && len(u.OtherReferences) < maxOtherReferences
}

// referencesOf returns the blind indexes that find a subject, which may be nil.
func referencesOf(u *command.Subject) [][]byte {
	if len(u.GetReference()) == 0 {
		return u.GetOtherReferences()
	}
	return append([][]byte{u.Reference}, u.OtherReferences...)
}

// addReference lets a customer's other reference find their subject too. It never takes a reference from anybody.
func (a *applier) addReference(m *command.MonitoredCustomer) error {
	if len(m.OtherReference) == 0 || rule.IsLegacy(a, sinceOtherReferences) {
		return nil
	}
	u, err := db.Load[command.Subject](a, table.Subjects, table.Key(a.Tenant, m.Subject.Id))
	row := table.Key(a.Tenant, string(m.OtherReference))
	switch owner := a.Get(table.References, row); {
	case err != nil || string(owner) == u.Id:
		return err
	case len(m.OtherReference) > rule.MaxName:
		return rule.Refuse(Malformed)
	case owner != nil || len(u.OtherReferences) >= maxOtherReferences:
		return rule.Refuse(SearchAgain)
	}
	u.OtherReferences = append(u.OtherReferences, m.OtherReference)
	if len(m.Subject.Sealed) > 0 {
		u.Sealed = m.Subject.Sealed
	}
	a.Put(table.References, row, []byte(u.Id))
	return a.Store(table.Subjects, table.Key(a.Tenant, u.Id), u)
}
