package restore

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/outbox"
	"gatehouse/store/state/table"
)

// A restore rolls back a tenant's settings, as long as that loses no data.

// mergePolicies keeps the restored policies, as sealed under the newest keys.
func (m *merger) mergePolicies() error {
	return m.eachRestoredRow(table.Policies, func(k, _ []byte) error {
		then, err := db.Load[command.Policy](m.rows, table.Policies, k)
		if err != nil {
			return err
		}
		now, err := db.Load[command.Policy](m.newestRows, table.Policies, k)
		if errors.Is(err, state.ErrNotFound) || (err == nil && !bytes.Equal(then.Sum, now.Sum)) {
			return nil
		}
		if !proto.Equal(then, now) {
			m.reportKeys()
		}
		a := m.newEdit(then.Tenant)
		a.Put(table.Policies, k, m.newestRows.Get(table.Policies, k))
		return errors.Join(err, m.flush(a))
	})
}

// mergeRetention keeps the longer of the restored and the newest retention periods. A pending proposal of
// shorter ones is dropped, because it may have been withdrawn since.
func (m *merger) mergeRetention() error {
	return m.eachRestoredRow(table.Retentions, func(k, _ []byte) error {
		tenant := string(k)
		then, err1 := state.RetentionWithProposal(m.rows, tenant)
		now, err2 := state.LoadRetention(m.newestRows, tenant)
		if err := errors.Join(err1, err2); err != nil {
			return err
		}
		a := m.newEdit(tenant)
		if then.Next != nil {
			m.report.add(retentionGone, tenant, "",
				fmt.Sprintf("The proposal of shorter retention periods (%s) is dropped. Propose them again.", describePeriods(then.Next)))
		}
		kept, err := a.KeepLongerPeriods(now.Periods)
		if state.ExtendsAnyPeriod(kept, then.Periods) {
			m.report.add(retentionKept, tenant, "", "Retention periods that were extended later stay so: "+describePeriods(kept)+".")
		}
		return errors.Join(err, m.flush(a))
	})
}

// mergeLists takes the newest copy of a list if one of its restored versions has since been deleted along
// with its key. Everybody is then rescreened against the whole list.
func (m *merger) mergeLists() error {
	return m.eachRestoredRow(table.Lists, func(k, _ []byte) error {
		then, err := db.Load[command.List](m.rows, table.Lists, k)
		if err != nil {
			return err
		}
		owner := func(v *command.ListVersion) []byte { return table.Key(then.Tenant, v.Subject) }
		if !slices.ContainsFunc(state.ListVersions(then), func(v *command.ListVersion) bool { return m.newestRows.Get(table.Subjects, owner(v)) == nil }) {
			return nil
		}
		m.report.add(listKept, then.Tenant, then.Name, "The screening list stays as it was last, because a version of that time is no longer kept.")
		a := m.newEdit(then.Tenant)
		for _, v := range state.ListVersions(then) {
			a.DeleteListVersion(v)
		}
		now, err := db.Load[command.List](m.newestRows, table.Lists, k)
		if errors.Is(err, state.ErrNotFound) {
			a.Del(table.Lists, k)
			return m.flush(a)
		}
		if err != nil {
			return err
		}
		for _, v := range state.ListVersions(now) {
			a.Put(table.Subjects, owner(v), m.newestRows.Get(table.Subjects, owner(v)))
		}
		for _, f := range state.ListFiles(now) {
			a.Put(table.Blobs, table.Key(f.Blob), k)
		}
		now.Without, now.Repeat = then.Without, nil
		a.StartRescreening(now)
		return errors.Join(a.SaveList(now), m.flush(a))
	})
}

// mergeWebhooks keeps the webhooks that still exist, with their newest configuration.
func (m *merger) mergeWebhooks() error {
	return m.eachRestoredRow(table.Webhooks, func(k, _ []byte) error {
		then, err1 := db.Load[command.Webhook](m.rows, table.Webhooks, k)
		now, err2 := db.LoadOptional[command.Webhook](m.newestRows, table.Webhooks, k)
		if err := errors.Join(err1, err2); err != nil {
			return err
		}
		m.reportWebhook(then, now)
		a := m.newEdit(then.Tenant)
		if now != nil {
			a.Put(table.Webhooks, k, m.newestRows.Get(table.Webhooks, k))
		} else if err := outbox.RemoveWebhook(&a.Context, &command.RemoveWebhook{Webhook: then.Id}); err != nil {
			return err
		}
		return m.flush(a)
	})
}

// mergeTrust keeps the newest trust stores, so that a restore neither brings back a removed CSCA nor drops a CRL.
// It must run before mergeClients copies the newest tenant rows, which name the versions.
func (m *merger) mergeTrust() error {
	return db.EachRow(m.newestRows, table.Tenants, func(k []byte, now *command.Tenant) error {
		then, err := db.LoadOptional[command.Tenant](m.rows, table.Tenants, k)
		if err != nil || len(state.TrustVersions(then))+len(state.TrustVersions(now)) == 0 {
			return err
		}
		if !proto.Equal(then.GetTrust(), now.Trust) || !proto.Equal(then.GetTrustWaiting(), now.TrustWaiting) {
			m.report.add(trustKept, now.Id, "", "The trust store is the newest one.")
		}
		if !proto.Equal(then.GetStatusLists(), now.StatusLists) {
			m.report.add(trustKept, now.Id, "", "The wallets' status lists are the newest ones.")
		}
		a := m.newEdit(now.Id)
		for _, v := range state.TrustVersions(then) {
			a.DeleteTrustVersion(v)
		}
		for _, v := range state.TrustVersions(now) {
			a.Put(table.Subjects, table.Key(now.Id, v.Subject), m.newestRows.Get(table.Subjects, table.Key(now.Id, v.Subject)))
			a.Put(table.Blobs, table.Key(v.Blob), table.Key(now.Id, state.TrustOwner))
			if old := m.rows.Get(table.Subjects, table.Key(now.Id, v.Subject)); old != nil &&
				!slices.Equal(old, a.Get(table.Subjects, table.Key(now.Id, v.Subject))) {
				m.reportKeys()
			}
		}
		return m.flush(a)
	})
}

// dropTrustProposals drops the pending versions. Their proposer may be gone from the restored state, and with it
// what the four-eyes check knows about who issued the credential.
func (m *merger) dropTrustProposals() error {
	return m.eachRestoredRow(table.Tenants, func(k, _ []byte) error {
		t, err := db.Load[command.Tenant](m.rows, table.Tenants, k)
		if err != nil || t.TrustWaiting == nil {
			return err
		}
		m.report.add(trustGone, t.Id, "", "The pending change of the trust store is dropped. Propose it again.")
		a := m.newEdit(t.Id)
		a.DeleteTrustVersion(t.TrustWaiting)
		t.TrustWaiting = nil
		return errors.Join(a.Store(table.Tenants, k, t), m.flush(a))
	})
}
