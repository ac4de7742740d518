package db

import (
	"bytes"
	"slices"

	"gatehouse/store/state/table"
)

// Scan is like Tables.Scan, but runs within a command. It sees the command's own writes, as Get
// does. With LegacyDefects it sees only the writes of earlier commands.
func (t *Tx) Scan(tb table.Table, prefix, from []byte, do func(k, v []byte) bool) {
	own := t.writtenKeys(tb, prefix, func(k []byte) bool { return bytes.Compare(k, from) >= 0 })
	t.mergeScan(tb, own, bytes.Compare, func(do func(k, v []byte) bool) { t.Tables.Scan(tb, prefix, from, do) }, do)
}

// ScanReverse is like Tables.ScanReverse, but runs within a command. It sees the same writes as scan.
func (t *Tx) ScanReverse(tb table.Table, prefix, to []byte, do func(k, v []byte) bool) {
	own := t.writtenKeys(tb, prefix, func(k []byte) bool { return bytes.Compare(k, to) < 0 })
	descending := func(a, b []byte) int { return bytes.Compare(b, a) }
	t.mergeScan(tb, own, descending, func(do func(k, v []byte) bool) { t.Tables.ScanReverse(tb, prefix, to, do) }, do)
}

// writtenKeys returns the keys in a range that the command has written or deleted.
func (t *Tx) writtenKeys(tb table.Table, prefix []byte, inRange func(k []byte) bool) (keys [][]byte) {
	if t.LegacyDefects {
		return nil
	}
	for i := range t.writes {
		if w := &t.writes[i]; w.table == tb && bytes.HasPrefix(w.key, prefix) && inRange(w.key) {
			keys = append(keys, w.key)
		}
	}
	return keys
}

// mergeScan calls do, in key order, for the stored rows merged with the command's own writes. The scan sees
// deletions and changes that do makes, but does not visit rows that do adds.
func (t *Tx) mergeScan(tb table.Table, own [][]byte, order func(a, b []byte) int, stored func(func(k, v []byte) bool), do func(k, v []byte) bool) {
	if t.LegacyDefects {
		stored(do)
		return
	}
	slices.SortFunc(own, order)
	own = slices.CompactFunc(own, bytes.Equal)
	more := true
	visit := func(k, v []byte) {
		if w := t.lastWrite(tb, k); w != nil {
			v = w.value
		}
		more = v == nil || do(k, v)
	}
	stored(func(k, v []byte) bool {
		for ; more && len(own) > 0 && order(own[0], k) <= 0; own = own[1:] {
			if !bytes.Equal(own[0], k) {
				visit(own[0], nil)
			}
		}
		if more {
			visit(k, v)
		}
		return more
	})
	for ; more && len(own) > 0; own = own[1:] {
		visit(own[0], nil)
	}
}
