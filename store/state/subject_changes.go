package state

import (
	"bytes"
	"errors"

	"gatehouse/store/command"
)

// journalSize is the number of changes that a reader may fall behind: several seconds of the fastest import.
const journalSize = 1 << 16

// journal remembers the latest writes to the rows that identify customers, so that an index in memory can follow
// them. It is local to the node and no part of the state.
type journal struct {
	ring []journalEntry // nil until somebody reads it
	// The entries from first up to, but not including, next are valid unless the ring has overwritten them.
	first, next uint64
}

type journalEntry struct {
	table table
	key   []byte
}

func (j *journal) note(t table, k []byte) {
	if j == nil || j.ring == nil {
		return
	}
	switch t {
	case subjects, sessionsBySubject, results, identities, cases, judgements, revisions:
		j.ring[j.next%journalSize] = journalEntry{t, k}
		j.next++
	}
}

// reset makes every reader start over, because the whole state was replaced.
func (j *journal) reset() {
	j.next++
	j.first = j.next
}

// ChangedSubjects returns the subjects of a tenant whose reference, sessions, results, identities or judgements may have changed
// since the position that an earlier call returned as next. If complete is false, changes are missing and the caller
// must read all subjects again. That is always so for position 0.
func (v *View) ChangedSubjects(tenant string, since uint64) (changed []string, next uint64, complete bool, err error) {
	j := v.journal
	if j.ring == nil {
		j.ring = make([]journalEntry, journalSize)
		j.reset()
	}
	if since < j.first || j.next-since > journalSize {
		return nil, j.next, false, nil
	}
	prefix := tenantPrefix(tenant)
	for ; since < j.next; since++ {
		e := j.ring[since%journalSize]
		rest, ours := bytes.CutPrefix(e.key, prefix)
		if !ours {
			continue
		}
		object, _, _ := bytes.Cut(rest, []byte{0})
		if e.table == subjects || e.table == sessionsBySubject || e.table == judgements || e.table == revisions {
			changed = append(changed, string(object))
			continue
		}
		switch s, err := v.Session(tenant, string(object)); {
		case err == nil:
			changed = append(changed, s.Subject)
		case !errors.Is(err, ErrNotFound): // a deleted session has also left sessionsBySubject
			return nil, 0, false, err
		}
	}
	return changed, j.next, true, nil
}

// SubjectIDs is like Subjects, but decodes nothing.
func (v *View) SubjectIDs(tenant, after string, limit int) []string {
	return v.pageOfIDs(subjects, tenant, after, limit)
}

// Subjects returns up to limit subjects of a tenant, starting after the given ID.
func (v *View) Subjects(tenant, after string, limit int) ([]*command.Subject, error) {
	return loadPage[command.Subject](v, subjects, tenant, after, limit)
}
