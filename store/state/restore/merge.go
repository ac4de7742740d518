// Package restore merges a cluster's newest state into one that was restored to an earlier time, and reports what stays
// and what is gone. It writes outside the log, so it must never run on a state that other nodes share.
package restore

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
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
		bytes.HasPrefix(metaKey, table.StatusesKey("")) ||
		slices.ContainsFunc(rolledBackMetaKeys, func(m []byte) bool { return bytes.Equal(m, metaKey) })
}

const (
	mergeBatchRows   = 1024 // rows read before they are changed
	mergeCommitBatch = 64   // changes per commit, since each commit waits for the disk
)

// merger merges the newest state into one that was restored to an earlier time.
type merger struct {
	state      *state.State
	file       db.Writer
	rows       *db.Tables // rows of the restored state, which each commit replaces
	newestRows *db.Tables // rows of the newest state
	report     report
}

// MergeNewest completes a point-in-time restore by copying what must not be rolled back from the cluster's
// newest state. Erasures stay, and the keys are the newest ones. A credential works only if it is valid in
// both states, and a legal hold applies if it is in either. The audit logs, the index and the time are the
// newest ones. MergeNewest returns what was not undone, and what was lost that the operator may need. It removes
// unfinished imports from both states.
func MergeNewest(s *state.State, newest *state.State) ([]Note, error) {
	r := report{}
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

func newMerger(s *state.State, file, newest db.Writer, r report) *merger {
	return &merger{state: s, file: file, rows: file.Tables(), newestRows: newest.Tables(), report: r}
}

// merge runs all steps. newest changes the newest state, from which only unfinished imports are removed.
func (m *merger) merge(newest *merger) error {
	index, _ := m.file.Position()
	newestIndex, newestTerm := newest.file.Position()
	then, err1 := db.Load[command.Found](m.rows, table.Meta, table.MetaFound)
	now, err2 := db.Load[command.Found](m.newestRows, table.Meta, table.MetaFound)
	if err := errors.Join(err1, err2); err != nil {
		return err
	}
	if then.Cluster != now.Cluster || newestIndex < index {
		return fmt.Errorf("%w: entry %d of cluster %s is not an ancestor of entry %d of cluster %s", state.ErrUnusable, index,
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
		m.repeatUndoneImports, m.dropProposals, m.reportPictures, m.reportLostRows,
		func() error { return m.repeatTimeReset(restoredTime) },
		m.settleStatuses,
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
func (m *merger) checkSameHistory() (err error) {
	undone := fmt.Errorf("%w: an earlier restore has undone that time; choose a time up to that restore's target, or after that restore", state.ErrUnusable)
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
func (m *merger) isTransientSubject(subject []byte) bool {
	u, err := db.Load[command.Subject](m.rows, table.Subjects, subject)
	if err != nil {
		return false
	}
	t, err := db.Load[command.Tenant](m.rows, table.Tenants, table.Key(u.Tenant))
	return err == nil && (u.List != "" || t.Test == state.LoadTestTenant)
}

// newEdit begins a change of a tenant, at the time of the newest state.
func (m *merger) newEdit(tenant string) state.Edit {
	now := int64(db.MetaUint64(m.newestRows, table.MetaTime))
	return m.state.NewEdit(m.file, &command.Command{Id: "restore", Tenant: tenant, ProposedAtNs: now})
}

func (m *merger) flush(a state.Edit) error {
	if err := m.file.Flush(&a.Tx); err != nil {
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
func (m *merger) eachRestoredRow(t table.Table, do func(k, v []byte) error) error {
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
func (m *merger) copyNewestRows(t table.Table, wanted func(k []byte) bool) (err error) {
	a := m.newEdit("")
	m.newestRows.Scan(t, nil, nil, func(k, v []byte) bool {
		if old := m.rows.Get(t, k); (old != nil && bytes.Equal(old, v)) || !wanted(k) {
			return true
		}
		a.Put(t, k, v)
		if a.WriteCount() == mergeBatchRows {
			err = m.flush(a)
			a = m.newEdit("")
		}
		return err == nil
	})
	if err != nil {
		return err
	}
	return m.flush(a)
}

func (m *merger) clearTable(t table.Table) error {
	return m.eachRestoredRow(t, func(k, _ []byte) error {
		a := m.newEdit("")
		a.Del(t, k)
		return m.flush(a)
	})
}

func matchAnyKey([]byte) bool { return true }

// takeNewestTables replaces the tables that are declared to stay as they are today.
func (m *merger) takeNewestTables() error {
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
func (m *merger) dropInvitations() error {
	m.rows.Scan(table.Invitations, nil, nil, func(_, _ []byte) bool {
		m.report.add(clusterKept, "", "invitations", "The join tokens of that time no longer work.")
		return false
	})
	return m.clearTable(table.Invitations)
}

// dropProposals keeps an act that was rejected since, or that was meant for another state, from being approved.
func (m *merger) dropProposals() error {
	a := m.newEdit("")
	homes, err := a.DropProposals()
	for _, home := range homes {
		m.report.add(proposalGone, home, "", "The acts that awaited a second person are dropped. Propose them again.")
	}
	return errors.Join(err, m.flush(a))
}

// replaceTable replaces a table with its content in the newest state.
func (m *merger) replaceTable(t table.Table) error {
	err := m.eachRestoredRow(t, func(k, _ []byte) error {
		if m.newestRows.Get(t, k) != nil {
			return nil
		}
		a := m.newEdit("")
		a.Del(t, k)
		return m.flush(a)
	})
	return errors.Join(err, m.copyNewestRows(t, matchAnyKey))
}

// mergeErasures copies the pending erasures from the newest state, including erasures of people who were
// added later.
func (m *merger) mergeErasures() error {
	if err := m.replaceTable(table.Erasures); err != nil {
		return err
	}
	return m.eachRestoredRow(table.Erasures, func(k, v []byte) error {
		e, err := state.DecodeErasure(k, v)
		if err != nil || rule.IsTenantDeleted(m.newestRows, e.Tenant) {
			return err
		}
		a := m.newEdit(e.Tenant)
		a.Put(table.Subjects, table.Key(e.Tenant, e.Subject), m.newestRows.Get(table.Subjects, table.Key(e.Tenant, e.Subject)))
		return m.flush(a)
	})
}

func (m *merger) mergeMeta() error {
	err := m.eachRestoredRow(table.Meta, func(k, _ []byte) error {
		if isRolledBack(k) || m.newestRows.Get(table.Meta, k) != nil {
			return nil
		}
		a := m.newEdit("")
		a.Del(table.Meta, k)
		return m.flush(a)
	})
	return errors.Join(err, m.copyNewestRows(table.Meta, func(k []byte) bool { return !isRolledBack(k) }))
}

// mergeTier takes the newest marks and deletions, because they describe what the targets hold now. Pictures
// that the restored state does not have are queued for deletion.
func (m *merger) mergeTier() error {
	if err := errors.Join(m.replaceTable(table.Tiered), m.replaceTable(table.TierDeletions)); err != nil {
		return err
	}
	return m.eachRestoredRow(table.Tiered, func(k, _ []byte) error {
		if m.rows.Get(table.Blobs, k) != nil {
			return nil
		}
		a := m.newEdit("")
		return errors.Join(tiered.Unmark(&a.Context, string(k)), m.flush(a))
	})
}

// repeatTimeReset adjusts a restored state whose time was ahead, if that has been reset since.
func (m *merger) repeatTimeReset(restored int64) error {
	a := m.newEdit("")
	if restored <= a.ProposedAtNs {
		return nil
	}
	return errors.Join(a.Redate(restored), m.flush(a))
}
