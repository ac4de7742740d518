package restore

import (
	"cmp"
	"errors"
	"slices"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/table"
)

// repeatUndoneImports keeps a restore from bringing back the faces and findings that an undo has withdrawn.
func (m *merger) repeatUndoneImports() error {
	undone := map[string]*command.CustomerImport{}
	err := db.EachRow(m.rows, table.CustomerImports, func(_ []byte, of *command.CustomerImport) error {
		if of.State == state.ImportUndone || of.UndoneThrough != "" {
			undone[of.Id] = of
		}
		return nil
	})
	if err != nil || len(undone) == 0 {
		return err
	}
	return m.eachRestoredRow(table.Sessions, func(k, _ []byte) error {
		a := m.newEdit(table.FirstPart(k))
		s, err := db.Load[command.Session](a, table.Sessions, k)
		for _, e := range slices.Clone(s.GetImported().GetEntries()) {
			if of := undone[e.Import]; of != nil && (of.State == state.ImportUndone || s.Id <= of.UndoneThrough) {
				_, failed := a.DismissImportedFinding(s, of)
				err = cmp.Or(err, failed, a.WithdrawImportEntry(s, e.Import))
			}
		}
		return errors.Join(err, m.flush(a))
	})
}

// reportCustomerImports tells the operator of imports that were open at, or have changed since, the restore time.
func (m *merger) reportCustomerImports() error {
	return db.EachRow(m.newestRows, table.Tenants, func(k []byte, now *command.Tenant) error {
		then, err1 := db.LoadOptional[command.Tenant](m.rows, table.Tenants, k)
		were, err2 := state.LoadCustomerImports(m.rows, now.Id)
		are, err3 := state.LoadCustomerImports(m.newestRows, now.Id)
		isSame := slices.EqualFunc(were, are, func(a, b *command.CustomerImport) bool { return proto.Equal(a, b) })
		wasOpen := int64(db.MetaUint64(m.rows, table.MetaTime)) < now.ImportingUntilNs
		if !isSame || wasOpen || then.GetImportingUntilNs() != now.ImportingUntilNs {
			m.report.add(customerImportKept, now.Id, "",
				"Imports of customers stay approved or undone. Rows that were imported later are gone: run those imports again.")
		}
		return errors.Join(err1, err2, err3)
	})
}
