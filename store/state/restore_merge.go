package state

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"slices"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/command"
)

// rolledBackMetaKeys lists the meta rows that a restore rolls back along with the tables they describe.
var rolledBackMetaKeys = [][]byte{
	metaFormat, metaApplied, metaChecksums, metaFacesMigrated, metaCasesMigrated, metaUsage, metaRepaired, metaModels, metaMigration,
	metaRollback, // the restore's new epoch removes it
}

func isRolledBack(metaKey []byte) bool {
	return bytes.HasPrefix(metaKey, recomputationKey("")) || bytes.HasPrefix(metaKey, trialKey("")) || bytes.HasPrefix(metaKey, fullRescreeningKey("")) ||
		bytes.HasPrefix(metaKey, filingKey("")) || bytes.HasPrefix(metaKey, recordingKey("")) ||
		slices.ContainsFunc(rolledBackMetaKeys, func(m []byte) bool { return bytes.Equal(m, metaKey) })
}

const (
	mergeBatchRows   = 1024 // rows read before they are changed
	mergeCommitBatch = 64   // changes per commit, since each commit waits for the disk
)

// restoreMerger merges the newest state into one that was restored to an earlier time.
type restoreMerger struct {
	state      *State
	file       Writer
	rows       *tableReader // rows of the restored state, which each commit replaces
	newestRows *tableReader // rows of the newest state
	report     restoreReport
}

// MergeNewest completes a point-in-time restore by copying what must not be rolled back from the cluster's
// newest state. Erasures stay, and the keys are the newest ones. A credential works only if it is valid in
// both states, and a legal hold applies if it is in either. The audit logs, the index and the time are the
// newest ones. MergeNewest returns what was not undone, and what was lost that the operator may need. It removes
// unfinished imports from both states.
func (s *State) MergeNewest(newest *State) ([]RestoreNote, error) {
	r := restoreReport{}
	err := newest.Update(func(now Writer) error {
		return s.Update(func(then Writer) error {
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

func newMerger(s *State, file, newest Writer, r restoreReport) *restoreMerger {
	return &restoreMerger{state: s, file: file, rows: file.Tables(), newestRows: newest.Tables(), report: r}
}

// merge runs all steps. newest changes the newest state, from which only unfinished imports are removed.
func (m *restoreMerger) merge(newest *restoreMerger) error {
	index, _ := m.file.Position()
	newestIndex, newestTerm := newest.file.Position()
	then, err1 := load[command.Found](m.rows, meta, metaFound)
	now, err2 := load[command.Found](m.newestRows, meta, metaFound)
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
	restoredTime := int64(metaUint64(m.rows, metaTime))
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
	for _, t := range []table{users, subjects} {
		m.rows.scan(t, nil, nil, func(k, _ []byte) bool {
			if m.newestRows.get(t, k) == nil && (t == users || !m.isTransientSubject(k)) && !isTenantDeleted(m.newestRows, firstPart(k)) {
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
	u, err := load[command.Subject](m.rows, subjects, subject)
	if err != nil {
		return false
	}
	t, err := load[command.Tenant](m.rows, tenants, key(u.Tenant))
	return err == nil && (u.List != "" || t.Test == LoadTestTenant)
}

// newApplier returns an applier for a change that no command makes. No other node repeats the change, so it
// follows the corrected rules regardless of the active version.
func (m *restoreMerger) newApplier(tenant string) *applier {
	index, term := m.file.Position()
	return &applier{tx: tx{tableReader: m.rows, corrected: true}, entry: Entry{Index: index, Term: term}, answer: &command.Answer{},
		segments: m.state.segments, entryCounters: entryCounters{rowBudget: math.MaxInt},
		Command: &command.Command{Id: "restore", Tenant: tenant, ProposedAtNs: int64(metaUint64(m.newestRows, metaTime))}}
}

func (m *restoreMerger) flushWrites(t *tx) error {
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
func (m *restoreMerger) eachRestoredRow(t table, do func(k, v []byte) error) error {
	type row struct{ k, v []byte }
	for after := []byte(nil); ; {
		var some []row
		m.rows.scan(t, nil, after, func(k, v []byte) bool {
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
func (m *restoreMerger) copyNewestRows(t table, wanted func(k []byte) bool) (err error) {
	a := m.newApplier("")
	m.newestRows.scan(t, nil, nil, func(k, v []byte) bool {
		if old := m.rows.get(t, k); old != nil && bytes.Equal(old, v) || !wanted(k) {
			return true
		}
		a.put(t, k, v)
		if a.writeCount() == mergeBatchRows {
			err = m.flushWrites(&a.tx)
			a = m.newApplier("")
		}
		return err == nil
	})
	if err != nil {
		return err
	}
	return m.flushWrites(&a.tx)
}

func (m *restoreMerger) clearTable(t table) error {
	return m.eachRestoredRow(t, func(k, _ []byte) error {
		a := m.newApplier("")
		a.del(t, k)
		return m.flushWrites(&a.tx)
	})
}

func matchAnyKey([]byte) bool { return true }

// takeNewestTables replaces the tables that are declared to stay as they are today.
func (m *restoreMerger) takeNewestTables() error {
	for t := range tableCount {
		if tableSpecs[t].onRestore != takenFromNewest {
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
	m.rows.scan(invitations, nil, nil, func(_, _ []byte) bool {
		m.report.add(clusterKept, "", "invitations", "The join tokens of that time no longer work.")
		return false
	})
	return m.clearTable(invitations)
}

// replaceTable replaces a table with its content in the newest state.
func (m *restoreMerger) replaceTable(t table) error {
	err := m.eachRestoredRow(t, func(k, _ []byte) error {
		if m.newestRows.get(t, k) != nil {
			return nil
		}
		a := m.newApplier("")
		a.del(t, k)
		return m.flushWrites(&a.tx)
	})
	return errors.Join(err, m.copyNewestRows(t, matchAnyKey))
}

// mergeErasures copies the pending erasures from the newest state, including erasures of people who were
// added later.
func (m *restoreMerger) mergeErasures() error {
	if err := m.replaceTable(erasures); err != nil {
		return err
	}
	return m.eachRestoredRow(erasures, func(k, v []byte) error {
		e, err := decodeErasure(k, v)
		if err != nil || isTenantDeleted(m.newestRows, e.tenant) {
			return err
		}
		a := m.newApplier(e.tenant)
		a.put(subjects, key(e.tenant, e.subject), m.newestRows.get(subjects, key(e.tenant, e.subject)))
		return m.flushWrites(&a.tx)
	})
}

func (m *restoreMerger) mergeMeta() error {
	err := m.eachRestoredRow(meta, func(k, _ []byte) error {
		if isRolledBack(k) || m.newestRows.get(meta, k) != nil {
			return nil
		}
		a := m.newApplier("")
		a.del(meta, k)
		return m.flushWrites(&a.tx)
	})
	return errors.Join(err, m.copyNewestRows(meta, func(k []byte) bool { return !isRolledBack(k) }))
}

// mergeClients keeps the restored clients that have not been revoked since. It adds newer clients only for a
// tenant created later, or if the cluster would have no administrator.
func (m *restoreMerger) mergeClients() error {
	led := false
	err := m.eachRestoredRow(clients, func(k, v []byte) error {
		c := &command.Client{}
		if err := proto.Unmarshal(v, c); err != nil {
			return corruptRowError(clients, k, err)
		}
		if c.RevokedNs != 0 {
			return nil
		}
		now, err := load[command.Client](m.newestRows, clients, k)
		if err == nil && now.RevokedNs == 0 {
			led = led || slices.Contains(c.Roles, PlatformAdmin)
			return errors.Join(m.mergeClientLimits(c, now), m.mergeClientKeys(c, now))
		}
		m.report.add(clientRevoked, c.Tenant, c.Id, "The client stays revoked.")
		a := m.newApplier(c.Tenant)
		a.unindexKeys(c)
		a.del(credentials, key(byCertificate, string(c.Certificate)))
		c.RevokedNs = max(now.GetRevokedNs(), 1)
		if err := a.store(clients, k, c); err != nil {
			return err
		}
		return m.flushWrites(&a.tx)
	})
	if err != nil {
		return err
	}
	var more []*command.Client
	m.newestRows.scan(clients, nil, nil, func(k, _ []byte) bool {
		var c *command.Client
		if c, err = load[command.Client](m.newestRows, clients, k); err != nil {
			return false
		}
		if m.rows.get(clients, k) == nil && c.RevokedNs == 0 && (m.rows.get(tenants, key(c.Tenant)) == nil || !led && slices.Contains(c.Roles, PlatformAdmin)) {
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
	m.newestRows.scan(clients, nil, nil, func(k, _ []byte) bool {
		var c *command.Client
		c, err = load[command.Client](m.newestRows, clients, k)
		if err != nil || m.rows.get(clients, k) != nil || c.RevokedNs != 0 || !slices.Contains(c.Roles, TenantAdmin) || isTenantDeleted(m.rows, c.Tenant) {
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
		if err := errors.Join(a.createClient(c.Tenant, c), m.flushWrites(&a.tx)); err != nil {
			return err
		}
	}
	return nil
}

// mergeUsers keeps the restored users, with their newest secrets and the roles that they have in both states.
// All users are signed out.
func (m *restoreMerger) mergeUsers() error {
	if err := m.clearTable(userNames); err != nil {
		return err
	}
	err := m.eachRestoredRow(logins, func(k, v []byte) error {
		l := &command.Login{}
		if err := proto.Unmarshal(v, l); err != nil {
			return corruptRowError(logins, k, err)
		}
		a := m.newApplier("")
		m.report.add(signedOut, "", "", "All users are signed out of the console.")
		a.endLogin(loginRow{k, l})
		return m.flushWrites(&a.tx)
	})
	if err != nil {
		return err
	}
	return m.eachRestoredRow(users, func(k, v []byte) error {
		then := &command.User{}
		if err := proto.Unmarshal(v, then); err != nil {
			return corruptRowError(users, k, err)
		}
		u, err := load[command.User](m.newestRows, users, k)
		if err != nil {
			return corruptRowError(users, k, err)
		}
		u.Roles = slices.DeleteFunc(u.Roles, func(role string) bool { return !slices.Contains(then.Roles, role) })
		m.reportUser(then, u)
		a := m.newApplier(u.Tenant)
		if err := errors.Join(a.updateNameIndex(u.Id, nil, u.Login), a.updateNameIndex(u.Id, nil, u.External), a.store(users, k, u)); err != nil {
			return err
		}
		return m.flushWrites(&a.tx)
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
	return errors.Join(a.store(clients, key(c.Tenant, c.Id), c), m.flushWrites(&a.tx))
}

func narrowClient(c, now *command.Client) {
	c.MinApiVersion = max(c.MinApiVersion, now.MinApiVersion)
	if now.OwnBranch {
		c.Branch, c.OwnBranch = now.Branch, true
	}
}

// mergeWebhooks keeps the webhooks that still exist, with their newest configuration.
func (m *restoreMerger) mergeWebhooks() error {
	return m.eachRestoredRow(webhooks, func(k, _ []byte) error {
		then, err1 := load[command.Webhook](m.rows, webhooks, k)
		now, err2 := loadOptional[command.Webhook](m.newestRows, webhooks, k)
		if err := errors.Join(err1, err2); err != nil {
			return err
		}
		m.reportWebhook(then, now)
		a := m.newApplier(then.Tenant)
		if now != nil {
			a.put(webhooks, k, m.newestRows.get(webhooks, k))
		} else if err := a.removeWebhook(&command.RemoveWebhook{Webhook: then.Id}); err != nil {
			return err
		}
		return m.flushWrites(&a.tx)
	})
}

// mergeProviders keeps the identity providers whose issuer and client are unchanged.
func (m *restoreMerger) mergeProviders() error {
	return m.eachRestoredRow(providers, func(k, v []byte) error {
		then := &command.Provider{}
		if err := proto.Unmarshal(v, then); err != nil {
			return corruptRowError(providers, k, err)
		}
		a := m.newApplier(then.Tenant)
		if now, err := load[command.Provider](m.newestRows, providers, k); err == nil && now.Issuer == then.Issuer && now.Client == then.Client {
			if !proto.Equal(then, now) {
				m.report.add(providerKept, then.Tenant,
					"", fmt.Sprintf("The identity provider %q keeps its newest secret, CA and mapping of groups to roles.", now.Issuer))
			}
			a.put(providers, k, m.newestRows.get(providers, k))
		} else {
			m.report.add(providerGone, then.Tenant, "",
				fmt.Sprintf("The identity provider %q was removed or replaced later, so the tenant has none. Set it again.", then.Issuer))
			a.del(providers, k)
		}
		return m.flushWrites(&a.tx)
	})
}
