package state

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/command"
)

// A restore rolls back a tenant's settings, as long as that loses no data.

// mergePolicies keeps the restored policies, as sealed under the newest keys.
func (m *restoreMerger) mergePolicies() error {
	return m.eachRestoredRow(policies, func(k, _ []byte) error {
		then, err := load[command.Policy](m.rows, policies, k)
		if err != nil {
			return err
		}
		now, err := load[command.Policy](m.newestRows, policies, k)
		if errors.Is(err, ErrNotFound) || err == nil && !bytes.Equal(then.Sum, now.Sum) {
			return nil
		}
		if !proto.Equal(then, now) {
			m.reportKeys()
		}
		a := m.newApplier(then.Tenant)
		a.put(policies, k, m.newestRows.get(policies, k))
		return errors.Join(err, m.flushWrites(&a.tx))
	})
}

// mergeRetention keeps the longer of the restored and the newest retention periods. A pending proposal of
// shorter ones is dropped, because it may have been withdrawn since.
func (m *restoreMerger) mergeRetention() error {
	return m.eachRestoredRow(retentions, func(k, _ []byte) error {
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
		return errors.Join(err, m.flushWrites(&a.tx))
	})
}

// keepLongerPeriods is the rule of mergeRetention, which also applies after a rollback. It returns the new periods.
func (a *applier) keepLongerPeriods(n *command.Periods) (*command.Periods, error) {
	r, err := loadOptional[command.Retention](a, retentions, key(a.Tenant))
	if r == nil {
		return nil, err
	}
	a.del(deadlines, periodsDeadlineKey(a.Tenant, r))
	clearProposal(r)
	if p := r.Periods; extendsAnyPeriod(n, p) {
		r.Periods = longerPeriods(p, n)
	}
	return r.Periods, a.store(retentions, key(a.Tenant), r)
}

func extendsAnyPeriod(n, p *command.Periods) bool {
	return p != nil && n != nil && (n.Pictures > p.Pictures || n.Templates > p.Templates || n.Results > p.Results ||
		RecordingMonths(n) > RecordingMonths(p))
}

// mergeLists takes the newest copy of a list if one of its restored versions has since been deleted along
// with its key. Everybody is then rescreened against the whole list.
func (m *restoreMerger) mergeLists() error {
	return m.eachRestoredRow(lists, func(k, _ []byte) error {
		then, err := load[command.List](m.rows, lists, k)
		if err != nil {
			return err
		}
		owner := func(v *command.ListVersion) []byte { return key(then.Tenant, v.Subject) }
		if !slices.ContainsFunc(listVersions(then), func(v *command.ListVersion) bool { return m.newestRows.get(subjects, owner(v)) == nil }) {
			return nil
		}
		m.report.add(listKept, then.Tenant, then.Name, "The screening list stays as it was last, because a version of that time is no longer kept.")
		a := m.newApplier(then.Tenant)
		for _, v := range listVersions(then) {
			a.deleteListVersion(v)
		}
		now, err := load[command.List](m.newestRows, lists, k)
		if errors.Is(err, ErrNotFound) {
			a.del(lists, k)
			return m.flushWrites(&a.tx)
		}
		if err != nil {
			return err
		}
		for _, v := range listVersions(now) {
			a.put(subjects, owner(v), m.newestRows.get(subjects, owner(v)))
		}
		for _, f := range listFiles(now) {
			a.put(blobs, key(f.Blob), k)
		}
		now.Without, now.Repeat = then.Without, nil
		a.startRescreening(now)
		return errors.Join(a.saveList(now), m.flushWrites(&a.tx))
	})
}
