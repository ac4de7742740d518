package state

import (
	"bytes"
	"crypto/sha256"
	"fmt"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/command"
)

// sinceChecksums is the version from which rows have checksums.
const sinceChecksums = 7

// maxChecksumBytes limits the rows of one step, during which the state is locked. A row counts as at least
// minChecksumCost, which makes 4,096 small ones.
const (
	maxChecksumBytes = 1 << 20
	minChecksumCost  = 256
)

// metaChecksums is the key of the ChecksumProgress. The row describes this node's file, and so is no part of the state hash.
var metaChecksums = []byte("checksums")

// NextChecksumStep returns the payload of the next CHECKSUM_ROWS according to this node's rows, or nil if none is due.
// It may be proposed only if a majority of the voters returns the same.
func (v *View) NextChecksumStep() (*command.ChecksumRows, error) {
	progress, err := loadOptional[command.ChecksumProgress](v, meta, metaChecksums)
	if progress == nil && err == nil && v.Version() >= sinceChecksums && !v.HasChecksums() {
		return &command.ChecksumRows{}, nil
	}
	return progress.GetNext(), err
}

// firstUncovered returns the first table that has rows without checksums, or nil.
func (r *tableReader) firstUncovered() *storedTable {
	for t := range firstLateTable {
		if r.tables[t].coverage() != allRows {
			return &r.tables[t]
		}
	}
	return nil
}

// checksumRows is the rule of CHECKSUM_ROWS. It compares the rows of the previous step with the majority's, and
// ignores a repeated step.
func (a *applier) checksumRows(p *command.ChecksumRows) error {
	own, err := (&View{tableReader: a.tableReader}).NextChecksumStep()
	if own == nil || own.Step != p.Step {
		return err
	}
	if !bytes.Equal(own.Digest, p.Digest) {
		return fmt.Errorf("%w: %w: rows from an earlier release differ from those of the other nodes", ErrUnusable, ErrDamaged)
	}
	a.afterFlush = func() error { return a.takeChecksumStep(p.Step + 1) }
	return nil
}

// takeChecksumStep gives checksums to some rows. Their digest stays in the file until the next step has confirmed
// it, so neither a restart nor a copy of the file evades the comparison.
func (t *tx) takeChecksumStep(step uint64) error {
	if t.firstUncovered() == nil {
		return t.tables[meta].write(metaChecksums, nil)
	}
	digest, boundary, err := t.addChecksums()
	if err != nil {
		return err
	}
	b, err := proto.Marshal(&command.ChecksumProgress{Next: &command.ChecksumRows{Step: step, Digest: digest}, Boundary: boundary})
	if err != nil {
		return err
	}
	return t.tables[meta].write(metaChecksums, b)
}

// addChecksums gives checksums to the next maxChecksumBytes of rows. It returns their digest, and the key at which
// it has stopped within a table.
func (r *tableReader) addChecksums() (digest, boundary []byte, err error) {
	var sum [sha256.Size]byte
	var scratch []byte
	room := maxChecksumBytes
	for t := r.firstUncovered(); t != nil && room > 0; t = r.firstUncovered() {
		var rows []linkedRow
		first, c := t.seek(nil).key, t.seek(t.boundary)
		for ; c.key != nil && (room > 0 || t.table == meta); c.advance() { // meta holds the boundary, so it cannot have one
			w := pendingWrite{t.table, c.key, c.value()}
			rows = append(rows, linkedRow{w.key, w.value, c.next})
			room -= max(minChecksumCost, len(w.key)+len(w.value))
			if t.table != meta || !bytes.Equal(w.key, metaApplied) { // nodes commit at different entries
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

// beginWithChecksums gives checksums to the few rows of a new cluster, which need no comparison.
func (t *tx) beginWithChecksums() error {
	_, _, err := t.addChecksums()
	return err
}

// HasChecksums reports whether every row has a checksum.
func (r *tableReader) HasChecksums() bool { return r.firstUncovered() == nil }
