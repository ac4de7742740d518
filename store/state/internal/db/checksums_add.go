package db

import (
	"bytes"
	"crypto/sha256"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/command"
	"gatehouse/store/state/table"
)

// maxChecksumBytes limits the rows of one step, during which the state is locked. A row counts as at least
// minChecksumCost, which makes 4,096 small ones.
const (
	maxChecksumBytes = 1 << 20
	minChecksumCost  = 256
)

// firstUncovered returns the first table that has rows without checksums, or nil.
func (r *Tables) firstUncovered() *storedTable {
	for t := range table.FirstLate {
		if r.tables[t].coverage() != allRows {
			return &r.tables[t]
		}
	}
	return nil
}

// TakeChecksumStep gives checksums to some rows. Their digest stays in the file until the next step has confirmed
// it, so neither a restart nor a copy of the file evades the comparison.
func (t *Tx) TakeChecksumStep(step uint64) error {
	if t.firstUncovered() == nil {
		return t.tables[table.Meta].write(table.MetaChecksums, nil)
	}
	digest, boundary, err := t.addChecksums()
	if err != nil {
		return err
	}
	b, err := proto.Marshal(&command.ChecksumProgress{Next: &command.ChecksumRows{Step: step, Digest: digest}, Boundary: boundary})
	if err != nil {
		return err
	}
	return t.tables[table.Meta].write(table.MetaChecksums, b)
}

// addChecksums gives checksums to the next maxChecksumBytes of rows. It returns their digest, and the key at which
// it has stopped within a table.
func (r *Tables) addChecksums() (digest, boundary []byte, err error) {
	var sum [sha256.Size]byte
	var scratch []byte
	room := maxChecksumBytes
	for t := r.firstUncovered(); t != nil && room > 0; t = r.firstUncovered() {
		var rows []linkedRow
		first, c := t.seek(nil).key, t.seek(t.boundary)
		for ; c.key != nil && (room > 0 || t.table == table.Meta); c.advance() { // meta holds the boundary, so it cannot have one
			w := pendingWrite{t.table, c.key, c.value()}
			rows = append(rows, linkedRow{w.key, w.value, c.next})
			room -= max(minChecksumCost, len(w.key)+len(w.value))
			if t.table != table.Meta || !bytes.Equal(w.key, table.MetaApplied) { // nodes commit at different entries
				scratch = w.appendHashInput(scratch[:0], sum)
				sum = sha256.Sum256(scratch)
			}
		}
		t.boundary, boundary = c.key, c.key
		coverage := uint64(allRows)
		if boundary != nil {
			coverage = someRows
		}
		if err := t.storeHeader(coverage, first); err != nil {
			return nil, nil, err
		}
		for _, row := range rows {
			if err := t.store(row.key, row.value, row.next); err != nil {
				return nil, nil, err
			}
		}
	}
	sum = sha256.Sum256(append(sum[:], boundary...))
	return sum[:], boundary, nil
}

// BeginWithChecksums gives checksums to the few rows of a new cluster, which need no comparison.
func (t *Tx) BeginWithChecksums() error {
	_, _, err := t.addChecksums()
	return err
}

// HasChecksums reports whether every row has a checksum.
func (r *Tables) HasChecksums() bool { return r.firstUncovered() == nil }
