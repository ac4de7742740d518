package state

import (
	"bytes"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/table"
)

func erasedReferenceKey(tenant string, day int64, reference []byte) []byte {
	return table.Key(tenant, table.Uint64Key(uint64(max(0, day)))+string(reference))
}

// rememberErasedReference keeps the blind index of a reference while an import is open, because its file may still have the
// person. An undo leaves none, so that the corrected file can follow. A restore takes the table from the newest state.
func (a *applier) rememberErasedReference(u *command.Subject) error {
	if a.Type != command.Type_ERASE_SUBJECT && a.Type != command.Type_TICK && a.Type != command.Type_REAPPLY {
		return nil
	}
	t, err := db.LoadOptional[command.Tenant](a, table.Tenants, table.Key(u.Tenant))
	if now := a.MonotonicTime(); now < t.GetImportingUntilNs() {
		a.Put(table.ErasedReferences, erasedReferenceKey(u.Tenant, now/nsPerDay, u.Reference), nil)
	}
	return err
}

// WasErased reports whether the person with a reference's blind index was erased during an import, in the last ImportDays.
func (v *View) WasErased(tenant string, reference []byte) bool {
	return wasErased(v, tenant, reference, v.Time())
}

func wasErased(r db.Reader, tenant string, reference []byte, ns int64) bool {
	for ago := range int64(ImportDays + 1) {
		if r.Get(table.ErasedReferences, erasedReferenceKey(tenant, ns/nsPerDay-ago, reference)) != nil {
			return true
		}
	}
	return false
}

// pruneErasedReferences deletes those that no open import can need, a bounded number per entry.
func (a *applier) pruneErasedReferences() error {
	var old [][]byte
	a.Scan(table.Tenants, nil, nil, func(tenant, _ []byte) bool {
		needed := erasedReferenceKey(string(tenant), a.MonotonicTime()/nsPerDay-ImportDays, nil)
		a.Scan(table.ErasedReferences, table.TenantPrefix(string(tenant)), nil, func(k, _ []byte) bool {
			if bytes.Compare(k, needed) >= 0 || len(old) == maxDeletedRows {
				return false
			}
			old = append(old, bytes.Clone(k))
			return true
		})
		return true
	})
	for _, k := range old {
		a.Del(table.ErasedReferences, k)
	}
	return nil
}
