package state

import (
	"bytes"
	"errors"

	"gatehouse/store/command"
	"gatehouse/store/state/table"
)

// ChangedSubjects returns the subjects of a tenant whose reference, sessions, results, identities or judgements may have changed
// since the position that an earlier call returned as next. If complete is false, changes are missing and the caller
// must read all subjects again. That is always so for position 0.
func (v *View) ChangedSubjects(tenant string, since uint64) (changed []string, next uint64, complete bool, err error) {
	writes, next := v.Changes(since)
	if writes == nil {
		return nil, next, false, nil
	}
	prefix := table.TenantPrefix(tenant)
	for t, k := range writes {
		rest, ours := bytes.CutPrefix(k, prefix)
		if !ours {
			continue
		}
		object, _, _ := bytes.Cut(rest, []byte{0})
		if t == table.Subjects || t == table.SessionsBySubject || t == table.Judgements || t == table.Revisions {
			changed = append(changed, string(object))
			continue
		}
		switch s, err := v.Session(tenant, string(object)); {
		case err == nil:
			changed = append(changed, s.Subject)
		case !errors.Is(err, ErrNotFound): // a deleted session has also left SessionsBySubject
			return nil, 0, false, err
		}
	}
	return changed, next, true, nil
}

// SubjectIDs is like Subjects, but decodes nothing.
func (v *View) SubjectIDs(tenant, after string, limit int) []string {
	return v.pageOfIDs(table.Subjects, tenant, after, limit)
}

// Subjects returns up to limit subjects of a tenant, starting after the given ID.
func (v *View) Subjects(tenant, after string, limit int) ([]*command.Subject, error) {
	return loadPage[command.Subject](v, table.Subjects, tenant, after, limit)
}
