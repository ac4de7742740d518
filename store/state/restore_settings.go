package state

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/table"
)

// A restore rolls back a tenant's settings, as long as that loses no data.

// mergePolicies keeps the restored policies, as sealed under the newest keys.
func (m *restoreMerger) mergePolicies() error {
	return m.eachRestoredRow(table.Policies, func(k, _ []byte) error {
		then, err := db.Load[command.Policy](m.rows, table.Policies, k)
		if err != nil {
			return err
		}
		now, err := db.Load[command.Policy](m.newestRows, table.Policies, k)
		if errors.Is(err, ErrNotFound) || err == nil && !bytes.Equal(then.Sum, now.Sum) {
			return nil
		}
		if !proto.Equal(then, now) {
			m.reportKeys()
		}
		a := m.newApplier(then.Tenant)
		a.Put(table.Policies, k, m.newestRows.Get(table.Policies, k))
		return errors.Join(err, m.flushWrites(&a.Tx))
	})
}

// mergeRetention keeps the longer of the restored and the newest retention periods. A pending proposal of
// shorter ones is dropped, because it may have been withdrawn since.
func (m *restoreMerger) mergeRetention() error {
	return m.eachRestoredRow(table.Retentions, func(k, _ []byte) error {
		tenant := string(k)
		then, err1 := loadRetention(m.rows, tenant)
		now, err2 := loadRetention(m.newestRows, tenant)
		if err := errors.Join(err1, err2); err != nil {
			return err
		}
		a := m.newApplier(tenant)
		if then.Next != nil {
			m.report.add(retentionGone, tenant, "",
				fmt.Sprintf("The proposal of shorter retention periods (%s) is dropped. Propose them again.", describePeriods(then.Next)))
		}
		kept, err := a.keepLongerPeriods(now.Periods)
		if extendsAnyPeriod(kept, then.Periods) {
			m.report.add(retentionKept, tenant, "", "Retention periods that were extended later stay so: "+describePeriods(kept)+".")
		}
		return errors.Join(err, m.flushWrites(&a.Tx))
	})
}

// keepLongerPeriods is the rule of mergeRetention, which also applies after a rollback. It returns the new periods.
func (a *applier) keepLongerPeriods(n *command.Periods) (*command.Periods, error) {
	r, err := db.LoadOptional[command.Retention](a, table.Retentions, table.Key(a.Tenant))
	if r == nil {
		return nil, err
	}
	a.Del(table.Deadlines, periodsDeadlineKey(a.Tenant, r))
	clearProposal(r)
	if p := r.Periods; extendsAnyPeriod(n, p) {
		r.Periods = longerPeriods(p, n)
	}
	return r.Periods, a.Store(table.Retentions, table.Key(a.Tenant), r)
}

func extendsAnyPeriod(n, p *command.Periods) bool {
	return p != nil && n != nil && (n.Pictures > p.Pictures || n.Templates > p.Templates || n.Results > p.Results ||
		RecordingMonths(n) > RecordingMonths(p))
}

// mergeLists takes the newest copy of a list if one of its restored versions has since been deleted along
// with its key. Everybody is then rescreened against the whole list.
func (m *restoreMerger) mergeLists() error {
	return m.eachRestoredRow(table.Lists, func(k, _ []byte) error {
		then, err := db.Load[command.List](m.rows, table.Lists, k)
		if err != nil {
			return err
		}
		owner := func(v *command.ListVersion) []byte { return table.Key(then.Tenant, v.Subject) }
		if !slices.ContainsFunc(listVersions(then), func(v *command.ListVersion) bool { return m.newestRows.Get(table.Subjects, owner(v)) == nil }) {
			return nil
		}
		m.report.add(listKept, then.Tenant, then.Name, "The screening list stays as it was last, because a version of that time is no longer kept.")
		a := m.newApplier(then.Tenant)
		for _, v := range listVersions(then) {
			a.deleteListVersion(v)
		}
		now, err := db.Load[command.List](m.newestRows, table.Lists, k)
		if errors.Is(err, ErrNotFound) {
			a.Del(table.Lists, k)
			return m.flushWrites(&a.Tx)
		}
		if err != nil {
			return err
		}
		for _, v := range listVersions(now) {
			a.Put(table.Subjects, owner(v), m.newestRows.Get(table.Subjects, owner(v)))
		}
		for _, f := range listFiles(now) {
			a.Put(table.Blobs, table.Key(f.Blob), k)
		}
		now.Without, now.Repeat = then.Without, nil
		a.startRescreening(now)
		return errors.Join(a.saveList(now), m.flushWrites(&a.Tx))
	})
}
