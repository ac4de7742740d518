package state

import (
	"bytes"
	"errors"
	"slices"

	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state/eventlog"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// A tenant is deleted in four steps. Its row becomes a tombstone without a key, which ends all access. TICKs purge its
// other rows. A row in erasures with an empty subject then has a renewal destroy its keys, and each node wipe its disk,
// as for a person. The last step closes its audit log.

// carryOutDeletion deletes a tenant whose deletion is approved, or stores how far the check has come.
func (a *applier) carryOutDeletion(t *command.Tenant, r *command.TenantRequest) (err error) {
	if r.Checked, err = a.checkDeletable(t, r.Checked); err != nil {
		return err
	}
	if r.Checked != "" {
		return a.Store(table.Tenants, table.Key(t.Id), t)
	}
	e := &command.Event{Action: string(audit.TenantDelete), Result: string(audit.OK)}
	describeTenantRequest(e, r)
	rule.AddFact(e, "requested_by", r.By.GetId())
	rule.AddFact(e, "approved_by", r.ApprovedBy.GetId())
	if err := a.logInBothLogs(t.Id, e); err != nil {
		return err
	}
	return a.buryTenant(t, &command.TenantDeletion{RequestedBy: r.By, ApprovedBy: r.ApprovedBy})
}

// logInBothLogs writes an event about a tenant, which the state derives itself, to its log and to the system log.
func (a *applier) logInBothLogs(tenant string, e *command.Event) error {
	e.ObjectType, e.ObjectId = "tenant", tenant
	for _, log := range []string{tenant, audit.System} {
		e.Id = a.DeriveEventID(0)
		if _, err := eventlog.Append(&a.Context, log, e); err != nil {
			return err
		}
	}
	return nil
}

// checkDeletable refuses the command unless the tenant may be deleted. No export may be open, because it could not be
// made afterwards. Under active or pending retention periods every person must be erased, which retention does by itself
// when the periods end. It looks at a bounded number of subjects after the given one, and returns the last if there are
// more. What it has seen stays true: a suspended tenant gains no person.
func (a *applier) checkDeletable(t *command.Tenant, after string) (last string, err error) {
	if err := a.refusePlatformTenant(t.Id); err != nil {
		return "", err
	}
	if t.SuspendedNs == 0 {
		return "", rule.Refuse(NotSuspended)
	}
	if _, held := a.keySuffixes(table.Holds, table.TenantPrefix(t.Id), "", 0); held {
		return "", rule.Refuse(OnHold)
	}
	open, err := tenantRequests(a, t, a.MonotonicTime())
	if err != nil {
		return "", err
	}
	if ExportRequest(open) != nil {
		return "", rule.Refuse(ExportOpen)
	}
	r, err := RetentionWithProposal(a, t.Id)
	if err != nil || blockingPeriods(t, r) == nil {
		return "", err
	}
	ids, more := a.keySuffixes(table.Subjects, table.TenantPrefix(t.Id), after, maxRowsScanned)
	for _, id := range ids {
		u, err := db.Load[command.Subject](a, table.Subjects, table.Key(t.Id, id))
		if err != nil {
			return "", err
		}
		if IsPerson(u) && !a.isErased(u) {
			return "", rule.Refuse(UnderRetention)
		}
	}
	if more {
		last = ids[len(ids)-1]
	}
	return last, nil
}

// blockingPeriods returns the retention periods that keep a tenant from being deleted, or nil if there are none. Periods
// count from their proposal, so that a deletion cannot overtake their approval or their waiting day. Of active and
// pending periods the longer counts.
func blockingPeriods(t *command.Tenant, r *command.Retention) *command.Periods {
	if t.Test != "" || r.Periods == nil && r.Next == nil {
		return nil
	}
	return longerPeriods(r.Periods, r.Next)
}

// buryTenant replaces a tenant's row by its tombstone, after which TICKs and the key rotation do the rest.
func (a *applier) buryTenant(t *command.Tenant, d *command.TenantDeletion) error {
	a.dropTenantRequest(t, ActionDelete)
	a.dropTenantRequest(t, ActionExport)
	d.AtNs, d.Table = a.ProposedAtNs, PurgeOrder()[0].Name()
	a.Del(table.Retentions, table.Key(t.Id)) // it would schedule new deadlines
	a.Del(table.Quotas, table.Key(t.Id))     // it reserves workers
	a.Answer.Id = t.Id                       // notifies the galleries on all nodes
	return a.Store(table.Tenants, table.Key(t.Id),
		&command.Tenant{Id: t.Id, Name: t.Name, CreatedNs: t.CreatedNs, Test: t.Test, SuspendedNs: t.SuspendedNs, Deletion: d,
			Imported: t.Imported, Exports: t.Exports})
}

// tenantsBeingDeleted returns the tenants for whose deletion a TICK at time ns has work.
func tenantsBeingDeleted(r db.Scanner, ns int64) (ids []string) {
	if rule.IsLegacy(r, rule.SinceTenantLife) {
		return nil
	}
	r.Scan(table.Tenants, nil, nil, func(k, _ []byte) bool {
		t, _ := db.Load[command.Tenant](r, table.Tenants, k) // the next use of the row reports the error
		if (t.GetDeletion().GetTable() != "" || slices.ContainsFunc(t.GetRequests(), isDeletionApproved)) && !(task{table.Tenants, k}).isParked(r, ns) {
			ids = append(ids, string(k))
		}
		return true
	})
	return ids
}

// continueTenantDeletions works on one tenant per entry, which bounds the entry.
func (a *applier) continueTenantDeletions() error {
	ids := tenantsBeingDeleted(a, a.ProposedAtNs)
	if len(ids) == 0 {
		return nil
	}
	return a.runTask(task{table.Tenants, table.Key(ids[0])}, func() error {
		t, err := db.Load[command.Tenant](a, table.Tenants, table.Key(ids[0]))
		if err != nil {
			return err
		}
		if t.Deletion != nil {
			return a.continuePurge(t)
		}
		r := t.Requests[slices.IndexFunc(t.Requests, isDeletionApproved)]
		var refused rule.RefusalError
		if err := a.carryOutDeletion(t, r); !errors.As(err, &refused) {
			return err
		}
		e := &command.Event{Action: string(audit.TenantDelete), Result: string(audit.Refused), Reason: string(refused.Code)}
		describeTenantRequest(e, r)
		a.dropTenantRequest(t, ActionDelete)
		return errors.Join(a.logInBothLogs(t.Id, e), a.Store(table.Tenants, table.Key(t.Id), t))
	})
}

// continuePurge deletes more rows of a deleted tenant. After the last one it queues the destruction of its keys, so that
// the wipe that follows covers all rows.
func (a *applier) continuePurge(t *command.Tenant) error {
	d := t.Deletion
	var err error
	if d.Table, d.From, err = a.PurgeTenantRows(t.Id, d.Table, d.From); err != nil {
		return err
	}
	if d.Table == "" {
		d.PurgedNs, d.Purged = a.ProposedAtNs, a.Index
		a.Put(table.Erasures, tenantErasureKey(t), encodeEpoch(1, a.ProposedAtNs))
	}
	return a.Store(table.Tenants, table.Key(t.Id), t)
}

// tenantErasureKey returns the key of the erasure of a whole tenant, which has no subject.
func tenantErasureKey(t *command.Tenant) []byte {
	return table.Key(table.Uint64Key(t.Deletion.Purged)+t.Id, "")
}

// finishTenantDeletion records that no member has anything left of a tenant. It is the last event of the tenant's log.
func (a *applier) finishTenantDeletion(tenant string) error {
	t, err := db.Load[command.Tenant](a, table.Tenants, table.Key(tenant))
	if err != nil || t.Deletion == nil {
		return db.CorruptRowError(table.Tenants, table.Key(tenant), errors.Join(err, ErrNotFound))
	}
	t.Deletion.FinalNs = a.ProposedAtNs
	if err := a.logInBothLogs(tenant, &command.Event{Action: string(audit.TenantDeleteFinalise), Result: string(audit.OK)}); err != nil {
		return err
	}
	return a.Store(table.Tenants, table.Key(tenant), t)
}

// PurgeOrder returns the tables from which a deleted tenant's rows are removed. Its own row, its audit logs and its
// pending erasures stay. The tables that are read across all tenants come first, before the rows that they refer to.
// Deadlines come last, because an erasure counts as unfinished while it has one.
func PurgeOrder() []table.Table {
	all := []table.Table{table.Credentials, table.Jobs, table.SimulatedReviews, table.Outbox, table.AbandonedEvents, table.Webhooks, table.Logins, table.Blobs}
	for _, t := range table.OfTenants() {
		if t != table.Tenants && t != table.Erasures && t != table.Deadlines && t.Ownership() != table.OwnedByLog && !slices.Contains(all, t) {
			all = append(all, t)
		}
	}
	return append(all, table.Deadlines)
}

// rowsPerBlob is what a blob costs of an entry's row budget, because each node must also remove its file.
const rowsPerBlob = 4

// PurgeTenantRows deletes a tenant's rows in PurgeOrder within the entry's row budget, starting in the named table at
// the key from. It returns where to go on, or "" at the end.
func (a *applier) PurgeTenantRows(tenant, name string, from []byte) (string, []byte, error) {
	order := PurgeOrder()
	if rule.IsImporting(a, tenant) {
		order = importPurgeOrder()
	}
	first := slices.IndexFunc(order, func(t table.Table) bool { return t.Name() == name })
	if first < 0 {
		return "", nil, db.CorruptRowError(table.Tenants, table.Key(tenant), ErrNotFound)
	}
	passed := 0
	for _, t := range order[first:] {
		var next []byte
		var doomed [][]byte
		db.ScanTenantRows(a, t, tenant, from, func(k, _ []byte, own bool) bool {
			switch {
			case a.rowBudget <= 0 || passed == maxDeletedRows:
				next = bytes.Clone(k)
			case !own:
				passed++
			case t == table.Blobs:
				a.rowBudget, doomed = max(0, a.rowBudget-rowsPerBlob), append(doomed, bytes.Clone(k))
			default:
				a.rowBudget, doomed = a.rowBudget-1, append(doomed, bytes.Clone(k))
			}
			return next == nil
		})
		for _, k := range doomed {
			if err := a.purgeRow(t, k); err != nil {
				return "", nil, err
			}
		}
		if next != nil {
			return t.Name(), next, nil
		}
		from = nil
	}
	return "", nil, nil
}

func (a *applier) purgeRow(t table.Table, k []byte) error {
	if t == table.Blobs {
		return a.releaseBlob(string(k))
	}
	a.Del(t, k)
	return nil
}
