package state

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state/eventlog"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// importPurgeOrder is purgeOrder with the audit logs, which an abandoned import does not leave behind.
func importPurgeOrder() []table.Table {
	return append(purgeOrder(), table.Cosignatures, table.Leaves, table.Hashes, table.Heads)
}

// abandonImport starts to delete the rows of an unfinished import. TICKs delete what one entry cannot.
func (a *applier) abandonImport(p *command.AbandonImport) error {
	is, err := db.Load[command.TenantImport](a, table.Meta, rule.ImportKey(p.Tenant))
	if errors.Is(err, ErrNotFound) || err == nil && p.Attempt != 0 && p.Attempt != is.Attempt {
		return rule.Refuse(NoImport)
	}
	if err != nil {
		return err
	}
	if a.Answer.Id = p.Tenant; is.Table != "" {
		a.Events = nil // no change, so no audit event
		return nil
	}
	_, err = a.purgeImport(is)
	return err
}

// purgeImport deletes as many rows of an import as the entry may, and the import's own row after the last.
func (a *applier) purgeImport(is *command.TenantImport) (done bool, err error) {
	if is.Table == "" {
		is.Table, is.Partial = importPurgeOrder()[0].Name(), nil
	}
	if is.Rows > 0 {
		if is.Table, is.From, err = a.purgeTenantRows(is.Tenant, is.Table, is.From); err != nil {
			return false, err
		}
	}
	if is.Rows == 0 || is.Table == "" {
		a.Del(table.Meta, rule.ImportKey(is.Tenant))
		return true, nil
	}
	return false, a.Store(table.Meta, rule.ImportKey(is.Tenant), is)
}

// nextImportToPurge returns an import that was abandoned, or has made no progress for too long at time ns, or nil.
func nextImportToPurge(r db.Scanner, ns int64) (*command.TenantImport, error) {
	all, err := loadImports(r)
	i := slices.IndexFunc(all, func(is *command.TenantImport) bool { return is.Table != "" || ns-is.ProgressNs > int64(ImportPatience) })
	if i < 0 {
		return nil, err
	}
	return all[i], err
}

func hasImportToPurge(v *View, ns int64) bool {
	is, _ := nextImportToPurge(v, ns) // the TICK reports the error
	return is != nil
}

// purgeAbandonedImports works on one import per entry, which bounds the entry.
func (a *applier) purgeAbandonedImports() error {
	is, err := nextImportToPurge(a, a.ProposedAtNs)
	if is == nil || err != nil {
		return err
	}
	if is.Table == "" {
		if _, err := eventlog.Append(&a.Context, audit.System, &command.Event{Id: a.DeriveEventID(0), Action: string(audit.TenantImportAbandon),
			ObjectType: "tenant", ObjectId: is.Tenant, Result: string(audit.OK), Reason: "no_progress"}); err != nil {
			return err
		}
	}
	_, err = a.purgeImport(is)
	return err
}

// dropImports removes the unfinished imports from the restored and from the newest state. It runs before the other
// steps of the merge, which then need not know of them.
func (m *restoreMerger) dropImports(newest *restoreMerger) error {
	for _, merger := range []*restoreMerger{m, newest} {
		all, err := loadImports(merger.rows)
		if err != nil {
			return err
		}
		for _, is := range all {
			m.report.add(importDropped, is.Tenant, "", "An unfinished import is dropped, with the data that it had added.")
			for done := false; !done; {
				a := merger.newApplier("")
				a.rowBudget = maxDeletedRows
				if done, err = a.purgeImport(is); err != nil {
					return err
				}
				if err := merger.flushWrites(&a.Tx); err != nil {
					return err
				}
				merger.newestRows = newest.rows // a commit replaces the reader
			}
		}
	}
	m.newestRows = newest.rows
	return m.reportLaterImports()
}

// reportLaterImports warns of the tenants that the restore empties. Their rows in tenants stay for the audit logs, so
// their exports would be refused.
func (m *restoreMerger) reportLaterImports() error {
	return db.EachRow(m.newestRows, table.Tenants, func(_ []byte, now *command.Tenant) error {
		if m.isImportedLater(now) {
			m.report.add(importDropped, now.Id, "imported", fmt.Sprintf("The tenant was imported later. Its data, rules and screening lists are gone, "+
				"so it stays suspended, and this cluster cannot import it again. To keep the data, restore to a time after %s.",
				time.Unix(0, now.Imported.AtNs).UTC().Format(time.RFC3339Nano)))
		}
		return nil
	})
}

func (m *restoreMerger) isImportedLater(now *command.Tenant) bool {
	return now.Imported != nil && now.Deletion == nil && m.rows.Get(table.Tenants, table.Key(now.Id)) == nil
}

// mergeTenants takes the newest rows of the tenants, and suspends for good those that were imported later. Their clients
// still work, and would otherwise have customers approved without the tenant's rules and screening lists.
func (m *restoreMerger) mergeTenants() error {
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
		a := m.newApplier(t.Id)
		t.SuspendedNs, t.Imported.Emptied = cmp.Or(t.SuspendedNs, max(a.ProposedAtNs, t.Imported.AtNs)), true
		if err := errors.Join(a.Store(table.Tenants, table.Key(t.Id), t), m.flushWrites(&a.Tx)); err != nil {
			return err
		}
	}
	return nil
}

// findImports notes the unfinished imports for IsBeingImported, and checks that none has the id of a tenant.
func (c *checker) findImports() error {
	c.Importing = map[string]bool{}
	return c.EachRow(table.Meta, table.TenantPrefix(table.MetaImport), func(k, v []byte) error {
		is := &command.TenantImport{}
		if ok, err := c.Decode(table.Meta, k, v, is); !ok {
			return err
		}
		ok := string(rule.ImportKey(is.Tenant)) == string(k) && c.Get(table.Tenants, table.Key(is.Tenant)) == nil
		if ok {
			c.Importing[is.Tenant] = true
		}
		return c.Expect(ok, "tenant", table.DescribeRow(table.Meta, k), "the import does not match its key, or its tenant exists")
	})
}
