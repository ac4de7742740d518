package state

import (
	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/table"
)

// This file stores the statuses of the customers from before version 9, also those of a tenant that is imported from such a cluster.
// The tenant serves meanwhile, because a status that is not stored yet is computed.

// tenantToMigrate returns a tenant whose statuses are not all stored yet, or "".
func tenantToMigrate(r db.Scanner) (tenant string) {
	if !hasStatuses(r) {
		return ""
	}
	r.Scan(table.Tenants, nil, nil, func(k, _ []byte) bool {
		if id := string(k); !isBackfillDone(r, table.StatusesKey(id)) && storesStatuses(r, id) {
			tenant = id
		}
		return tenant == ""
	})
	return tenant
}

// migrateStatuses settles the next subjects of a tenant. It sends no webhook events, because nothing has happened to them.
func (a *applier) migrateStatuses() error {
	tenant := tenantToMigrate(a)
	if tenant == "" {
		return nil
	}
	a.isQuiet = true
	defer func() { a.isQuiet = false }()

	mark := table.StatusesKey(tenant)
	ids, more := a.keySuffixes(table.Subjects, table.TenantPrefix(tenant), string(a.Get(table.Meta, mark)), maxPerTick)
	settled := map[subjectKey]string{}
	for _, id := range ids {
		settle := func() error {
			if err := a.migrateCase(tenant, id); err != nil {
				return err
			}
			return a.settleStatus(subjectKey{tenant, id}, settled)
		}
		if _, err := a.runIsolated(task{table.Subjects, table.Key(tenant, id)}, settle); err != nil {
			return err
		}
	}

	if more {
		a.Put(table.Meta, mark, []byte(ids[len(ids)-1]))
	} else {
		a.Put(table.Meta, mark, nil)
	}
	return nil
}

// IsHeldWithoutCase reports whether u is the first subject of a customer whose rows disagree: their approval stands beside their own
// alert or true match, and no case is open. The migration opens one.
func (v *View) IsHeldWithoutCase(u *command.Subject) (bool, error) {
	if u.Person != "" {
		return false, nil
	}
	computed, err := computeStatus(v, u)
	return computed.unexplained != "", err
}
