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

// MaxResealed limits the rows resealed by one entry. A user's row is a few hundred bytes.
const MaxResealed = 256

func (a *applier) requestRotation() {
	a.Put(table.Meta, table.MetaRotate, binary.BigEndian.AppendUint64(nil, uint64(a.ProposedAtNs)))
}

// rotateKeys requests the replacement of all existing keys.
func (a *applier) rotateKeys(*command.RotateKeys) error {
	a.requestRotation()
	a.Answer.Id = KeyRotationID
	return nil
}

// resealableTable returns the named table, if it holds data sealed under the key-ring or a tenant's key.
func resealableTable(name string) (table.Table, bool) {
	for _, t := range []table.Table{table.Meta, table.Tenants, table.Users, table.Webhooks, table.Providers, table.Policies} {
		if t.Name() == name {
			return t, true
		}
	}
	return 0, false
}

// resealRows replaces rows with re-encrypted ones. It skips rows that have changed since the proposer read
// them, and the proposer reads those again.
func (a *applier) resealRows(p *command.Reseal) error {
	if len(p.Rows) == 0 || len(p.Rows) > MaxResealed {
		return rule.Refuse(Malformed)
	}
	a.Answer.Id = KeyRotationID
	for _, r := range p.Rows {
		t, ok := resealableTable(r.Table)
		sealed := bytes.Equal(r.Key, table.MetaAuthority) || bytes.Equal(r.Key, table.MetaBackup) ||
			(!rule.IsLegacy(a, sinceSecondBackup) && bytes.Equal(r.Key, table.MetaSecondBackup)) ||
			(!rule.IsLegacy(a, sinceTier) && bytes.Equal(r.Key, table.MetaTier)) ||
			(!rule.IsLegacy(a, sinceClusterTrust) && bytes.Equal(r.Key, table.MetaAPIAuthority))
		if !ok || len(r.Row) == 0 || (t == table.Meta && !sealed) {
			return rule.Refuse(Malformed)
		}
		if sum := sha256.Sum256(a.Get(t, r.Key)); bytes.Equal(sum[:], r.Before) {
			a.Put(t, r.Key, r.Row)
		}
	}
	return nil
}

// RotationCutoff returns the time before which keys must be replaced, or 0 if no rotation was requested.
func (v *View) RotationCutoff() int64 { return int64(db.MetaUint64(v, table.MetaRotate)) }

// SealedRows returns the keys and raw rows of a table that RESEAL may replace, sorted by key. parts selects a
// tenant's rows or a single row.
func (v *View) SealedRows(name string, parts ...string) (keys, rows [][]byte) {
	t, ok := resealableTable(name)
	if !ok {
		return nil, nil
	}
	of := table.Key(parts...)
	v.Scan(t, of, nil, func(k, row []byte) bool {
		if t != table.Meta && rule.IsTenantDeleted(v, table.FirstPart(k)) { // it has no key
			return true
		}
		if bytes.Equal(k, of) || len(of) == 0 || len(k) > len(of) && k[len(of)] == 0 {
			keys, rows = append(keys, bytes.Clone(k)), append(rows, bytes.Clone(row))
		}
		return true
	})
	return keys, rows
}

// OldShards returns a tenant's shards whose erasure keys are older than before, with their epochs.
func (v *View) OldShards(t *command.Tenant, before int64) *command.Shards {
	old := &command.Shards{Tenant: t.Id}
	for shard := range 256 {
		epoch, since := uint32(1), max(t.CreatedNs, t.GetImported().GetAtNs())
		if b := v.Get(table.Shards, table.Key(t.Id, string([]byte{byte(shard)}))); len(b) == 12 {
			epoch, since = binary.BigEndian.Uint32(b), int64(binary.BigEndian.Uint64(b[4:]))
		}
		if since < before {
			old.Shards, old.Epochs = append(old.Shards, byte(shard)), append(old.Epochs, epoch)
		}
	}
	return old
}

// ScanCursor is a position in the tables, for FindBytes.
type ScanCursor struct {
	table table.Table
	after []byte
	Done  bool
}

// FindBytes scans a bounded number of rows, starting at at, for a value that contains one of the byte
// sequences. It returns the table name of the first match, or "", and advances at.
func (v *View) FindBytes(begins [][]byte, at *ScanCursor) (found string) {
	looked := 0
	for ; at.table < table.Count; at.table, at.after = at.table+1, nil {
		v.Scan(at.table, nil, at.after, func(k, row []byte) bool {
			if looked++; looked > maxRowsScanned {
				at.after = bytes.Clone(k) // the next call starts with this row
				return false
			}
			if slices.ContainsFunc(begins, func(b []byte) bool { return bytes.Contains(row, b) }) {
				found = at.table.Name()
			}
			return found == ""
		})
		if looked > maxRowsScanned || found != "" {
			return found
		}
	}
	at.Done = true
	return ""
}
