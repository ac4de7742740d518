package state

import (
	"cmp"
	"slices"

	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/table"
)

// OpenSoonOver is OpenLazy with another size of what is large.
func OpenSoonOver(path string, size int64) (*State, error) {
	return open(path, db.Options{LazySize: max(size, 1)})
}

// Tables returns the table names.
func Tables() (names []string) {
	for t := range table.Count {
		names = append(names, t.Name())
	}
	return names
}

// RestoreRule reports whether a table is declared to return to the earlier time, or to stay as it is today.
func RestoreRule(name string) (isRolledBack, isNewest bool) {
	t, ok := table.ByName(name)
	return ok && t.OnRestore() == table.RolledBack, ok && t.OnRestore() == table.TakenFromNewest
}

// SetBudget lowers how many rows of people one entry may delete, so that a few people are
// enough to use it up.
func (s *State) SetBudget(rows int) { s.budget = rows }

// CacheLeaves makes Check decode the same bytes of a leaf only once.
func (s *State) CacheLeaves() {
	cache := map[string]*audit.Leaf{}
	s.decodeLeaf = func(b []byte) (l *audit.Leaf, err error) {
		if l = cache[string(b)]; l == nil {
			if l, err = audit.DecodeLeaf(b); err == nil {
				cache[string(b)] = l
			}
		}
		return l, err
	}
}

// Rows returns a copy of a table.
func (v *View) Rows(name string) map[string]string {
	all := map[string]string{}
	v.Scan(table.Table(slices.Index(Tables(), name)), nil, nil, func(k, row []byte) bool {
		all[string(k)] = string(row)
		return true
	})
	return all
}

// Keys returns the keys of a table.
func (v *View) Keys(name string) (all []string) {
	v.Scan(table.Table(slices.Index(Tables(), name)), nil, nil, func(k, _ []byte) bool {
		all = append(all, string(k))
		return true
	})
	return all
}

// RetentionStart returns when a person's retention periods begin.
func (v *View) RetentionStart(tenant, subject string) (int64, error) {
	u, err := v.Subject(tenant, subject)
	if err != nil {
		return 0, err
	}
	g, err := deletionDates(v, u, &command.Periods{}, v.Time())
	return g.EndedNs, err
}

// Question is one read of the state.
type Question func(*View) string

// Ask returns the answer, or reports damage without failing the state.
func (q Question) Ask(v *View) (answer string, damaged bool) {
	defer func() {
		if p := recover(); p != nil {
			damaged = db.IsDamagePanic(p)
		}
	}()
	return q(v), false
}

// Questions returns a lookup of each row, and short scans in both directions from the gap after it.
func (v *View) Questions() (all []Question) {
	for t := table.Meta + 1; t < table.Count; t++ {
		for _, k := range append(v.Keys(t.Name()), "") {
			all = append(all, func(v *View) string {
				if row := v.Get(t, table.Key(k)); row != nil {
					return string(row)
				}
				return "missing"
			})
			for _, scan := range []func(*View, table.Table, []byte, []byte, func(k, v []byte) bool){(*View).Scan, (*View).ScanReverse} {
				all = append(all, func(v *View) (rows string) {
					n := 0
					scan(v, t, nil, table.Key(k, ""), func(k, row []byte) bool {
						rows += string(k) + string(row)
						n++
						return n < 2
					})
					return rows
				})
			}
		}
	}
	return all
}

// ProposalsOutsideTheTable returns the proposals that a row holds, apart from drafts whose proposal is in the table.
func (v *View) ProposalsOutsideTheTable() ([]*command.OpenProposal, error) {
	all, err := legacyProposalsOfCluster(v, "")
	for _, tenant := range liveTenantIDs(v) {
		own, failed := legacyProposalsOfTenant(v, tenant)
		all = append(all, own...)
		err = cmp.Or(err, failed)
	}
	drafts := onlyKinds(all, ProposedTrust, ProposedListVersion, ProposedImport)
	return slices.DeleteFunc(all, func(open *command.OpenProposal) bool {
		return slices.Contains(drafts, open) && v.Get(table.Proposals, keyOfProposal(open)) != nil
	}), err
}
