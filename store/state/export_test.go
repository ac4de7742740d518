package state

import (
	"io"
	"slices"

	"gatehouse/store/audit"
	"gatehouse/store/command"
)

// OpenSoonOver is OpenLazy with another size of what is large.
func OpenSoonOver(path string, size int64) (*State, error) { return open(path, false, size) }

// List limits the number of free pages that are listed at each commit.
func (s *State) List(most int) { s.freelistLimit = most }

// HasWrittenFreelist reports whether the last commit included the freelist.
func (s *State) HasWrittenFreelist() bool { return !s.freelistUnwritten }

// Passing returns a writer that skips the first written bytes, which w already has.
func Passing(w io.Writer, written int64) io.Writer { return &snapshotWriter{w, written} }

// Tables returns the table names.
func Tables() (names []string) {
	for t := range tableCount {
		names = append(names, t.name())
	}
	return names
}

// RestoreRule reports whether a table is declared to return to the earlier time, or to stay as it is today.
func RestoreRule(name string) (isRolledBack, isNewest bool) {
	t, ok := tableByName(name)
	return ok && tableSpecs[t].onRestore == rolledBack, ok && tableSpecs[t].onRestore == takenFromNewest
}

// SubjectFields returns the fields of a subject that have the given rule.
var SubjectFields = subjectFields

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
	v.scan(table(slices.Index(Tables(), name)), nil, nil, func(k, row []byte) bool {
		all[string(k)] = string(row)
		return true
	})
	return all
}

// Keys returns the keys of a table.
func (v *View) Keys(name string) (all []string) {
	v.scan(table(slices.Index(Tables(), name)), nil, nil, func(k, _ []byte) bool {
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
