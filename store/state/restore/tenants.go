package restore

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/table"
)

// dropDeletedTenants removes from the restored state all that is left of the tenants that were deleted later. It runs
// before the other steps of the merge, which then need not know of them.
func (m *merger) dropDeletedTenants() error {
	return db.EachRow(m.newestRows, table.Tenants, func(k []byte, now *command.Tenant) error {
		then, err := db.LoadOptional[command.Tenant](m.rows, table.Tenants, k)
		if err != nil {
			return err
		}
		if now.Deletion == nil {
			m.reportTenantStatus(then, now)
			return nil
		}
		if !bytes.Equal(m.rows.Get(table.Tenants, k), m.newestRows.Get(table.Tenants, k)) {
			m.report.add(tenantDeleted, now.Id, "", "The tenant stays deleted.")
		}
		for name, from := state.PurgeOrder()[0].Name(), []byte(nil); name != ""; {
			a := m.newEdit("")
			a.LimitDeletions()
			a.Put(table.Tenants, k, m.newestRows.Get(table.Tenants, k))
			if name, from, err = a.PurgeTenantRows(now.Id, name, from); err != nil {
				return err
			}
			if err := m.flush(a); err != nil {
				return err
			}
		}
		return nil
	})
}

// reportTenantStatus reports that a tenant keeps its newest status. then is nil if it was created later.
func (m *merger) reportTenantStatus(then, now *command.Tenant) {
	switch {
	case then.GetSuspendedNs() == now.SuspendedNs:
	case now.SuspendedNs != 0:
		m.report.add(tenantKept, now.Id, "suspended", "The tenant was suspended later, and stays suspended.")
	default:
		m.report.add(tenantKept, now.Id, "suspended", "The tenant was suspended at that time, and stays resumed.")
	}
	same := func(a, b *command.TenantRequest) bool {
		return a.Id == b.Id && a.ApprovedNs == b.ApprovedNs && a.Checked == b.Checked
	}
	if !slices.EqualFunc(then.GetRequests(), now.Requests, same) {
		m.report.add(tenantKept, now.Id, "requests", "The requests to export or delete the tenant are the newest ones.")
	}
}

// dropImports removes the unfinished imports from the restored and from the newest state. It runs before the other
// steps of the merge, which then need not know of them.
func (m *merger) dropImports(newest *merger) error {
	for _, each := range []*merger{m, newest} {
		all, err := state.LoadImports(each.rows)
		if err != nil {
			return err
		}
		for _, is := range all {
			m.report.add(importDropped, is.Tenant, "", "An unfinished import is dropped, with the data that it had added.")
			for done := false; !done; {
				a := each.newEdit("")
				a.LimitDeletions()
				if done, err = a.PurgeImport(is); err != nil {
					return err
				}
				if err := each.flush(a); err != nil {
					return err
				}
				each.newestRows = newest.rows // a commit replaces the reader
			}
		}
	}
	m.newestRows = newest.rows
	return m.reportLaterImports()
}

// reportLaterImports warns of the tenants that the restore empties. Their rows in tenants stay for the audit logs, so
// their exports would be refused.
func (m *merger) reportLaterImports() error {
	return db.EachRow(m.newestRows, table.Tenants, func(_ []byte, now *command.Tenant) error {
		if m.isImportedLater(now) {
			m.report.add(importDropped, now.Id, "imported", fmt.Sprintf("The tenant was imported later. Its data, rules and screening lists are gone, "+
				"so it stays suspended, and this cluster cannot import it again. To keep the data, restore to a time after %s.",
				time.Unix(0, now.Imported.AtNs).UTC().Format(time.RFC3339Nano)))
		}
		return nil
	})
}

func (m *merger) isImportedLater(now *command.Tenant) bool {
	return now.Imported != nil && now.Deletion == nil && m.rows.Get(table.Tenants, table.Key(now.Id)) == nil
}

// mergeTenants takes the newest rows of the tenants, and suspends for good those that were imported later. Their clients
// still work, and would otherwise have customers approved without the tenant's rules and screening lists.
func (m *merger) mergeTenants() error {
	var emptied []*command.Tenant
	err := db.EachRow(m.newestRows, table.Tenants, func(_ []byte, now *command.Tenant) error {
		if m.isImportedLater(now) {
			emptied = append(emptied, now)
		}
		return nil
	})
	if err := errors.Join(err, m.copyNewestRows(table.Tenants, matchAnyKey)); err != nil {
		return err
	}
	for _, t := range emptied {
		a := m.newEdit(t.Id)
		t.SuspendedNs, t.Imported.Emptied = cmp.Or(t.SuspendedNs, max(a.ProposedAtNs, t.Imported.AtNs)), true
		if err := errors.Join(a.Store(table.Tenants, table.Key(t.Id), t), m.flush(a)); err != nil {
			return err
		}
	}
	return nil
}
