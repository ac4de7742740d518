package state

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"slices"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/outbox"
	"gatehouse/store/state/table"
	"gatehouse/store/state/tiered"
)

// rolledBackMetaKeys lists the meta rows that a restore rolls back along with the tables they describe.
var rolledBackMetaKeys = [][]byte{
	table.MetaFormat, table.MetaApplied, table.MetaChecksums, table.MetaFacesMigrated, table.MetaCasesMigrated,
	table.MetaUsage, table.MetaRepaired, table.MetaModels, table.MetaMigration,
	table.MetaRollback, // the restore's new epoch removes it
}

func isRolledBack(metaKey []byte) bool {
	return bytes.HasPrefix(metaKey, table.RecomputationKey("")) || bytes.HasPrefix(metaKey, table.TrialKey("")) ||
		bytes.HasPrefix(metaKey, table.FullRescreeningKey("")) ||
		bytes.HasPrefix(metaKey, table.FilingKey("")) || bytes.HasPrefix(metaKey, table.RecordingKey("")) ||
		slices.ContainsFunc(rolledBackMetaKeys, func(m []byte) bool { return bytes.Equal(m, metaKey) })
}

const (
	mergeBatchRows   = 1024 // rows read before they are changed
	mergeCommitBatch = 64   // changes per commit, since each commit waits for the disk
)

// restoreMerger merges the newest state into one that was restored to an earlier time.
type restoreMerger struct {
	state      *State
	file       db.Writer
	rows       *db.Tables // rows of the restored state, which each commit replaces
	newestRows *db.Tables // rows of the newest state
	report     restoreReport
}

// MergeNewest completes a point-in-time restore by copying what must not be rolled back from the cluster's
// newest state. Erasures stay, and the keys are the newest ones. A credential works only if it is valid in
// both states, and a legal hold applies if it is in either. The audit logs, the index and the time are the
// newest ones. MergeNewest returns what was not undone, and what was lost that the operator may need. It removes
// unfinished imports from both states.
func (s *State) MergeNewest(newest *State) ([]RestoreNote, error) {
	r := restoreReport{}
	err := newest.Update(func(now db.Writer) error {
		return s.Update(func(then db.Writer) error {
			if err := errors.Join(now.Begin(), then.Begin()); err != nil {
				return err
			}
			return newMerger(s, then, now, r).merge(newMerger(newest, now, now, r))
		})
	})
	if err != nil {
		return nil, err
	}
	return r.sortedItems(), nil
}

func newMerger(s *State, file, newest db.Writer, r restoreReport) *restoreMerger {
	return &restoreMerger{state: s, file: file, rows: file.Tables(), newestRows: newest.Tables(), report: r}
}

// merge runs all steps. newest changes the newest state, from which only unfinished imports are removed.
func (m *restoreMerger) merge(newest *restoreMerger) error {
	index, _ := m.file.Position()
	newestIndex, newestTerm := newest.file.Position()
	then, err1 := db.Load[command.Found](m.rows, table.Meta, table.MetaFound)
	now, err2 := db.Load[command.Found](m.newestRows, table.Meta, table.MetaFound)
	if err := errors.Join(err1, err2); err != nil {
		return err
	}
	if then.Cluster != now.Cluster || newestIndex < index {
		return fmt.Errorf("%w: entry %d of cluster %s is not an ancestor of entry %d of cluster %s", ErrUnusable, index,
			then.Cluster, newestIndex, now.Cluster)
	}
	if err := m.dropImports(newest); err != nil {
		return m.file.Fail(err)
	}
	if err := m.checkSameHistory(); err != nil {
		return err
	}
	restoredTime := int64(db.MetaUint64(m.rows, table.MetaTime))
	m.file.SkipTo(newestIndex, newestTerm)
	for _, do := range []func() error{
		m.dropDeletedTenants, m.reportCluster, m.reportSubjects, m.reportTokenIssuers, m.reportCustomerImports,
		m.mergeTrust, m.mergeClients, m.mergeTokenClients, m.dropTrustProposals, m.dropInvitations, m.mergeMeta, m.mergeTier,
		m.takeNewestTables, m.mergeUsers, m.mergeWebhooks, m.mergeProviders, m.keepTenantAdmins,
		m.mergePolicies, m.mergeRetention, m.mergeLists, m.mergeUnlinks, m.mergeDetachments, m.mergeImpostors,
		m.mergeHolds, m.mergeSubjects, m.mergeRetiredFaces, m.mergeErasures, m.mergeOpenings,
		m.repeatUndoneImports, m.reportPictures, m.reportLostRows, func() error { return m.repeatTimeReset(restoredTime) },
	} {
		if err := do(); err != nil {
			return m.file.Fail(err)
		}
	}
	m.file.Publish()
	m.file.AddPending(1)
	return m.file.Commit()
}

// checkSameHistory refuses a point in time that an earlier restore has undone. The newest state knows nothing
// about the people of that time, not even which of them were erased.
func (m *restoreMerger) checkSameHistory() (err error) {
	undone := fmt.Errorf("%w: an earlier restore has undone that time; choose a time up to that restore's target, or after that restore", ErrUnusable)
	for _, t := range []table.Table{table.Users, table.Subjects} {
		m.rows.Scan(t, nil, nil, func(k, _ []byte) bool {
			if m.newestRows.Get(t, k) == nil && (t == table.Users || !m.isTransientSubject(k)) && !rule.IsTenantDeleted(m.newestRows, table.FirstPart(k)) {
				err = undone
			}
			return err == nil
		})
	}
	return err
}

// isTransientSubject reports whether a subject is deleted without leaving a row, as those of lists and load
// tests are.
func (m *restoreMerger) isTransientSubject(subject []byte) bool {
	u, err := db.Load[command.Subject](m.rows, table.Subjects, subject)
	if err != nil {
		return false
	}
	t, err := db.Load[command.Tenant](m.rows, table.Tenants, table.Key(u.Tenant))
	return err == nil && (u.List != "" || t.Test == LoadTestTenant)
}

// newApplier returns an applier for a change that no command makes. No other node repeats the change, so it
// follows the corrected rules regardless of the active version.
func (m *restoreMerger) newApplier(tenant string) *applier {
	index, term := m.file.Position()
	c := &command.Command{Id: "restore", Tenant: tenant, ProposedAtNs: int64(db.MetaUint64(m.newestRows, table.MetaTime))}
	a := newApplier(db.Tx{Tables: m.rows, Corrected: true}, c, Entry{Index: index, Term: term})
	a.Segments, a.rowBudget = m.state.segments, math.MaxInt
	return a
}

func (m *restoreMerger) flushWrites(t *db.Tx) error {
	if err := m.file.Flush(t); err != nil {
		return err
	}
	if m.file.AddPending(1) < mergeCommitBatch {
		return nil
	}
	err := errors.Join(m.file.Commit(), m.file.Begin())
	m.rows = m.file.Tables()
	return err
}

// eachRestoredRow calls do for every row of a restored table. do may change the table.
func (m *restoreMerger) eachRestoredRow(t table.Table, do func(k, v []byte) error) error {
	type row struct{ k, v []byte }
	for after := []byte(nil); ; {
		var some []row
		m.rows.Scan(t, nil, after, func(k, v []byte) bool {
			if !bytes.Equal(k, after) {
				some = append(some, row{bytes.Clone(k), bytes.Clone(v)})
			}
			return len(some) < mergeBatchRows
		})
		if len(some) == 0 {
			return nil
		}
		for _, r := range some {
			if err := do(r.k, r.v); err != nil {
				return err
			}
		}
		after = some[len(some)-1].k
	}
}

// copyNewestRows copies the rows that wanted selects from the newest state.
func (m *restoreMerger) copyNewestRows(t table.Table, wanted func(k []byte) bool) (err error) {
	a := m.newApplier("")
	m.newestRows.Scan(t, nil, nil, func(k, v []byte) bool {
		if old := m.rows.Get(t, k); (old != nil && bytes.Equal(old, v)) || !wanted(k) {
			return true
		}
		a.Put(t, k, v)
		if a.WriteCount() == mergeBatchRows {
			err = m.flushWrites(&a.Tx)
			a = m.newApplier("")
		}
		return err == nil
	})
	if err != nil {
		return err
	}
	return m.flushWrites(&a.Tx)
}

func (m *restoreMerger) clearTable(t table.Table) error {
	return m.eachRestoredRow(t, func(k, _ []byte) error {
		a := m.newApplier("")
		a.Del(t, k)
		return m.flushWrites(&a.Tx)
	})
}

func matchAnyKey([]byte) bool { return true }

// takeNewestTables replaces the tables that are declared to stay as they are today.
func (m *restoreMerger) takeNewestTables() error {
	for t := range table.Count {
		if t.OnRestore() != table.TakenFromNewest {
			continue
		}
		if err := m.replaceTable(t); err != nil {
			return err
		}
	}
	return nil
}

// dropInvitations keeps the join tokens of the earlier time from working again.
func (m *restoreMerger) dropInvitations() error {
	m.rows.Scan(table.Invitations, nil, nil, func(_, _ []byte) bool {
		m.report.add(clusterKept, "", "invitations", "The join tokens of that time no longer work.")
		return false
	})
	return m.clearTable(table.Invitations)
}

// replaceTable replaces a table with its content in the newest state.
func (m *restoreMerger) replaceTable(t table.Table) error {
	err := m.eachRestoredRow(t, func(k, _ []byte) error {
		if m.newestRows.Get(t, k) != nil {
			return nil
		}
		a := m.newApplier("")
		a.Del(t, k)
		return m.flushWrites(&a.Tx)
	})
	return errors.Join(err, m.copyNewestRows(t, matchAnyKey))
}

// mergeErasures copies the pending erasures from the newest state, including erasures of people who were
// added later.
func (m *restoreMerger) mergeErasures() error {
	if err := m.replaceTable(table.Erasures); err != nil {
		return err
	}
	return m.eachRestoredRow(table.Erasures, func(k, v []byte) error {
		e, err := decodeErasure(k, v)
		if err != nil || rule.IsTenantDeleted(m.newestRows, e.tenant) {
			return err
		}
		a := m.newApplier(e.tenant)
		a.Put(table.Subjects, table.Key(e.tenant, e.subject), m.newestRows.Get(table.Subjects, table.Key(e.tenant, e.subject)))
		return m.flushWrites(&a.Tx)
	})
}

func (m *restoreMerger) mergeMeta() error {
	err := m.eachRestoredRow(table.Meta, func(k, _ []byte) error {
		if isRolledBack(k) || m.newestRows.Get(table.Meta, k) != nil {
			return nil
		}
		a := m.newApplier("")
		a.Del(table.Meta, k)
		return m.flushWrites(&a.Tx)
	})
	return errors.Join(err, m.copyNewestRows(table.Meta, func(k []byte) bool { return !isRolledBack(k) }))
}

// mergeClients keeps the restored clients that have not been revoked since. It adds newer clients only for a
// tenant created later, or if the cluster would have no administrator.
func (m *restoreMerger) mergeClients() error {
	led := false
	err := m.eachRestoredRow(table.Clients, func(k, v []byte) error {
		c := &command.Client{}
		if err := proto.Unmarshal(v, c); err != nil {
			return db.CorruptRowError(table.Clients, k, err)
		}
		if c.RevokedNs != 0 {
			return nil
		}
		now, err := db.Load[command.Client](m.newestRows, table.Clients, k)
		if err == nil && now.RevokedNs == 0 {
			led = led || slices.Contains(c.Roles, PlatformAdmin)
			return errors.Join(m.mergeClientLimits(c, now), m.mergeClientKeys(c, now))
		}
		m.report.add(clientRevoked, c.Tenant, c.Id, "The client stays revoked.")
		a := m.newApplier(c.Tenant)
		a.unindexKeys(c)
		a.Del(table.Credentials, table.Key(byCertificate, string(c.Certificate)))
		c.RevokedNs = max(now.GetRevokedNs(), 1)
		if err := a.Store(table.Clients, k, c); err != nil {
			return err
		}
		return m.flushWrites(&a.Tx)
	})
	if err != nil {
		return err
	}
	var more []*command.Client
	m.newestRows.Scan(table.Clients, nil, nil, func(k, _ []byte) bool {
		var c *command.Client
		if c, err = db.Load[command.Client](m.newestRows, table.Clients, k); err != nil {
			return false
		}
		if m.rows.Get(table.Clients, k) == nil && c.RevokedNs == 0 &&
			(m.rows.Get(table.Tenants, table.Key(c.Tenant)) == nil || (!led && slices.Contains(c.Roles, PlatformAdmin))) {
			more = append(more, c)
		}
		return true
	})
	if err := errors.Join(err, m.mergeTenants()); err != nil {
		return err
	}
	return m.keepLaterClients(more)
}

// keepTenantAdmins adds the later administrators of each tenant that has no earlier one left.
func (m *restoreMerger) keepTenantAdmins() (err error) {
	var more []*command.Client
	m.newestRows.Scan(table.Clients, nil, nil, func(k, _ []byte) bool {
		var c *command.Client
		c, err = db.Load[command.Client](m.newestRows, table.Clients, k)
		if err != nil || m.rows.Get(table.Clients, k) != nil || c.RevokedNs != 0 || !slices.Contains(c.Roles, TenantAdmin) ||
			rule.IsTenantDeleted(m.rows, c.Tenant) {
			return err == nil
		}
		var led bool
		if led, err = m.newApplier(c.Tenant).hasTenantAdmin(); !led {
			more = append(more, c)
		}
		return err == nil
	})
	if err != nil {
		return err
	}
	return m.keepLaterClients(more)
}

func (m *restoreMerger) keepLaterClients(more []*command.Client) error {
	for _, c := range more {
		m.report.add(clientKept, c.Tenant, c.Id,
			"The client was created later and still works: its tenant is new, or no earlier administrator is left. Check who has its key.")
		a := m.newApplier(c.Tenant)
		if err := errors.Join(a.createClient(c.Tenant, c), m.flushWrites(&a.Tx)); err != nil {
			return err
		}
	}
	return nil
}

// mergeUsers keeps the restored users, with their newest secrets and the roles that they have in both states.
// All users are signed out.
func (m *restoreMerger) mergeUsers() error {
	if err := m.clearTable(table.UserNames); err != nil {
		return err
	}
	err := m.eachRestoredRow(table.Logins, func(k, v []byte) error {
		l := &command.Login{}
		if err := proto.Unmarshal(v, l); err != nil {
			return db.CorruptRowError(table.Logins, k, err)
		}
		a := m.newApplier("")
		m.report.add(signedOut, "", "", "All users are signed out of the console.")
		a.endLogin(loginRow{k, l})
		return m.flushWrites(&a.Tx)
	})
	if err != nil {
		return err
	}
	return m.eachRestoredRow(table.Users, func(k, v []byte) error {
		then := &command.User{}
		if err := proto.Unmarshal(v, then); err != nil {
			return db.CorruptRowError(table.Users, k, err)
		}
		u, err := db.Load[command.User](m.newestRows, table.Users, k)
		if err != nil {
			return db.CorruptRowError(table.Users, k, err)
		}
		u.Roles = slices.DeleteFunc(u.Roles, func(role string) bool { return !slices.Contains(then.Roles, role) })
		m.reportUser(then, u)
		a := m.newApplier(u.Tenant)
		if err := errors.Join(a.updateNameIndex(u.Id, nil, u.Login), a.updateNameIndex(u.Id, nil, u.External), a.Store(table.Users, k, u)); err != nil {
			return err
		}
		return m.flushWrites(&a.Tx)
	})
}

// mergeClientLimits gives a restored client the limits that were set later, so that a restore never widens its reach.
func (m *restoreMerger) mergeClientLimits(c, now *command.Client) error {
	then := proto.CloneOf(c)
	narrowClient(c, now)
	if proto.Equal(c, then) {
		return nil
	}
	m.report.add(clientKept, c.Tenant, c.Id, "The client was limited later, to its branch or to newer API versions. The limit stays.")
	a := m.newApplier(c.Tenant)
	return errors.Join(a.Store(table.Clients, table.Key(c.Tenant, c.Id), c), m.flushWrites(&a.Tx))
}

func narrowClient(c, now *command.Client) {
	c.MinApiVersion = max(c.MinApiVersion, now.MinApiVersion)
	if now.OwnBranch {
		c.Branch, c.OwnBranch = now.Branch, true
	}
}

// mergeWebhooks keeps the webhooks that still exist, with their newest configuration.
func (m *restoreMerger) mergeWebhooks() error {
	return m.eachRestoredRow(table.Webhooks, func(k, _ []byte) error {
		then, err1 := db.Load[command.Webhook](m.rows, table.Webhooks, k)
		now, err2 := db.LoadOptional[command.Webhook](m.newestRows, table.Webhooks, k)
		if err := errors.Join(err1, err2); err != nil {
			return err
		}
		m.reportWebhook(then, now)
		a := m.newApplier(then.Tenant)
		if now != nil {
			a.Put(table.Webhooks, k, m.newestRows.Get(table.Webhooks, k))
		} else if err := outbox.RemoveWebhook(&a.Context, &command.RemoveWebhook{Webhook: then.Id}); err != nil {
			return err
		}
		return m.flushWrites(&a.Tx)
	})
}

// mergeProviders keeps the identity providers whose issuer and client are unchanged.
func (m *restoreMerger) mergeProviders() error {
	return m.eachRestoredRow(table.Providers, func(k, v []byte) error {
		then := &command.Provider{}
		if err := proto.Unmarshal(v, then); err != nil {
			return db.CorruptRowError(table.Providers, k, err)
		}
		a := m.newApplier(then.Tenant)
		if now, err := db.Load[command.Provider](m.newestRows, table.Providers, k); err == nil && now.Issuer == then.Issuer && now.Client == then.Client {
			if !proto.Equal(then, now) {
				m.report.add(providerKept, then.Tenant,
					"", fmt.Sprintf("The identity provider %q keeps its newest secret, CA and mapping of groups to roles.", now.Issuer))
			}
			a.Put(table.Providers, k, m.newestRows.Get(table.Providers, k))
		} else {
			m.report.add(providerGone, then.Tenant, "",
				fmt.Sprintf("The identity provider %q was removed or replaced later, so the tenant has none. Set it again.", then.Issuer))
			a.Del(table.Providers, k)
		}
		return m.flushWrites(&a.Tx)
	})
}

// mergeTier takes the newest marks and deletions, because they describe what the targets hold now. Pictures
// that the restored state does not have are queued for deletion.
func (m *restoreMerger) mergeTier() error {
	if err := errors.Join(m.replaceTable(table.Tiered), m.replaceTable(table.TierDeletions)); err != nil {
		return err
	}
	return m.eachRestoredRow(table.Tiered, func(k, _ []byte) error {
		if m.rows.Get(table.Blobs, k) != nil {
			return nil
		}
		a := m.newApplier("")
		return errors.Join(tiered.Unmark(&a.Context, string(k)), m.flushWrites(&a.Tx))
	})
}
