package state

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"slices"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// revise counts a change to something that a subject's standing is computed from. It returns the new revision, or 0 if
// the subject has none.
func (a *applier) revise(tenant, subject string) uint64 {
	if rule.IsLegacy(a, sinceFindings) {
		return 0
	}
	k := table.Key(tenant, subject)
	if u, err := db.Load[command.Subject](a, table.Subjects, k); err != nil || u.ErasedNs != 0 { // the next use of the row reports the error
		return 0
	}
	n := revisionIn(a.Get(table.Revisions, k)) + 1
	a.Put(table.Revisions, k, []byte(table.Uint64Key(n)))
	return n
}

func revisionIn(row []byte) uint64 {
	if len(row) != 8 {
		return 0
	}
	return binary.BigEndian.Uint64(row)
}

// Basis returns the revisions of some people, and of all who have presented some documents. A command that carries it is
// refused with SearchAgain if the standing of any of them has changed since.
func (v *View) Basis(tenant string, subjects []string, documents [][]byte) *command.Basis {
	b := &command.Basis{Subjects: subjects, Documents: documents}
	b.Sum = sumRevisions(v, tenant, b)
	return b
}

func sumRevisions(r db.Scanner, tenant string, b *command.Basis) []byte {
	all := slices.Clone(b.Subjects)
	for _, d := range b.Documents {
		all = append(all, loadSharers(r, tenant, d)...)
	}
	h := sha256.New()
	for _, one := range all {
		for _, subject := range LinkedSubjects(r, tenant, one) {
			h.Write(table.Key(subject, table.Uint64Key(revisionIn(r.Get(table.Revisions, table.Key(tenant, subject))))))
		}
	}
	return h.Sum(nil)
}

// checkBases refuses a decision that rests on a standing which has changed. A basis may be nil.
func (a *applier) checkBases(all ...*command.Basis) error {
	for _, b := range all {
		if b != nil && !bytes.Equal(b.Sum, sumRevisions(a, a.Tenant, b)) {
			return rule.Refuse(SearchAgain)
		}
	}
	return nil
}
