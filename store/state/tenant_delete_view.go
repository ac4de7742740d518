package state

import (
	"errors"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// TenantRecord is like Tenant, but also returns the tombstone of a deleted tenant, which has Deletion set.
func (v *View) TenantRecord(id string) (*command.Tenant, error) {
	return db.Load[command.Tenant](v, table.Tenants, table.Key(id))
}

// TenantRecords is like Tenants, but includes the tombstones.
func (v *View) TenantRecords() (all []*command.Tenant, err error) {
	err = db.EachRow(v.Tables, table.Tenants, func(_ []byte, t *command.Tenant) error { all = append(all, t); return nil })
	return all, err
}

// IsTenantDeleted reports whether the id is that of a deleted tenant.
func (v *View) IsTenantDeleted(id string) bool { return rule.IsTenantDeleted(v, id) }

// DeletionBlockers counts what keeps a tenant from being deleted.
type DeletionBlockers struct {
	Holds         int
	OpenEndedHold bool  // a hold has no end date
	HoldsUntilNs  int64 // the latest end date of a hold
	People        int   // whose retention period runs, or has not begun
	Customers     int   // those of them whose relationship is active, so that their period has no end yet
	RetainedNs    int64 // the latest end of a retention period
	Unapproved    bool  // the only periods are a proposal, so retention deletes nobody until it is approved
}

// CountDeletionBlockers adds a bounded number of a tenant's subjects after the given id to b. next is the cursor for
// the next call, or empty at the end.
func (v *View) CountDeletionBlockers(t *command.Tenant, after string, b *DeletionBlockers) (next string, err error) {
	r, err := v.Retention(t.Id)
	if err != nil {
		return "", err
	}
	periods := blockingPeriods(t, r)
	retains := periods != nil
	b.Unapproved = retains && r.Periods == nil && r.FromNs == 0
	if !retains && v.LastKey(table.Holds, t.Id) == nil {
		return "", nil
	}
	page, err := loadPage[command.Subject](v, table.Subjects, t.Id, after, maxPerTick)
	if err != nil {
		return "", err
	}
	for _, u := range page {
		if u.ErasedNs != 0 || !IsPerson(u) || u.Person != "" {
			continue
		}
		held, err := v.PersonHolds(u)
		if err != nil {
			return "", err
		}
		for _, h := range held {
			b.Holds, b.OpenEndedHold, b.HoldsUntilNs = b.Holds+1, b.OpenEndedHold || h.UntilNs == 0, max(b.HoldsUntilNs, h.UntilNs)
		}
		if !retains {
			continue
		}
		dates, err := deletionDates(v, u, periods, v.Time())
		if err != nil {
			return "", err
		}
		if b.People, b.RetainedNs = b.People+1, max(b.RetainedNs, dates.ResultsNs); dates.EndedNs == 0 {
			b.Customers++
		}
	}
	if len(page) == maxPerTick {
		next = page[len(page)-1].Id
	}
	return next, nil
}

// findDeletedTenants notes the tombstones for isLeftOver.
func (c *checker) findDeletedTenants() {
	c.Deleted = map[string]*command.TenantDeletion{}
	c.Scan(table.Tenants, nil, nil, func(k, _ []byte) bool {
		if d := rule.LoadOrNil[command.Tenant](c, table.Tenants, string(k)).GetDeletion(); d != nil {
			c.Deleted[string(k)] = d
		}
		return true
	})
}

// checkDeletedTenant checks that a tombstone has no key, that the purge has left nothing behind, and that the
// destruction of the tenant's keys is queued until it is final.
func (c *checker) checkDeletedTenant(id string) error {
	t, at := rule.LoadOrNil[command.Tenant](c, table.Tenants, id), table.DescribeRow(table.Tenants, table.Key(id))
	d := t.Deletion
	err := errors.Join(
		c.Expect(len(t.Key)+len(t.Connectors)+len(t.Requests) == 0, "tenant", at, "the tenant is deleted but still has a key, secrets or requests"),
		c.Expect((d.Table == "" && d.FinalNs == 0) == (c.Get(table.Erasures, tenantErasureKey(t)) != nil), "tenant", at,
			"the destruction of the deleted tenant's keys is not queued, or queued at the wrong time"))
	for _, of := range PurgeOrder() {
		if of.Name() == d.Table || err != nil {
			break
		}
		db.ScanTenantRows(c, of, id, nil, func(k, _ []byte, own bool) bool {
			err = c.Expect(!own, "tenant", table.DescribeRow(of, k), "the row is left over from a deleted tenant")
			return err == nil && !own
		})
	}
	return err
}
