package state

import (
	"errors"
	"slices"

	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state/eventlog"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// importPurgeOrder is PurgeOrder with the audit logs, which an abandoned import does not leave behind.
func importPurgeOrder() []table.Table {
	return append(PurgeOrder(), table.Cosignatures, table.Leaves, table.Hashes, table.Heads)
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
	a.Answer.Id = p.Tenant
	if is.Table != "" {
		a.Events = nil // no change, so no audit event
		return nil
	}
	_, err = a.PurgeImport(is)
	return err
}

// PurgeImport deletes as many rows of an import as the entry may, and the import's own row after the last.
func (a *applier) PurgeImport(is *command.TenantImport) (done bool, err error) {
	if is.Table == "" {
		is.Table, is.Partial = importPurgeOrder()[0].Name(), nil
	}
	if is.Rows > 0 {
		if is.Table, is.From, err = a.PurgeTenantRows(is.Tenant, is.Table, is.From); err != nil {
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
	all, err := LoadImports(r)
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
		if _, err := eventlog.Append(&a.Context, audit.System, &command.Event{
			Id:         a.DeriveEventID(0),
			Action:     string(audit.TenantImportAbandon),
			ObjectType: "tenant",
			ObjectId:   is.Tenant,
			Result:     string(audit.OK),
			Reason:     "no_progress",
		}); err != nil {
			return err
		}
	}
	_, err = a.PurgeImport(is)
	return err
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
