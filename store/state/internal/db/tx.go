package db

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"iter"

	bolt "go.etcd.io/bbolt"
	"google.golang.org/protobuf/proto"

	"gatehouse/store/command"
	"gatehouse/store/state/table"
)

// Tables reads tables of one bbolt transaction.
type Tables struct {
	tables  [table.Count]storedTable
	journal *journal // nil unless the tables are those of an open State
	cache   rowCache
}

func newTables(tx *bolt.Tx) (*Tables, error) {
	r := &Tables{}
	for t := range table.Count {
		b := tx.Bucket([]byte(t.Name()))
		if b == nil && t >= table.FirstLate && t.MayBeMissing(MetaUint64(r, table.MetaVersion)) {
			continue // the file is only being verified; opening it adds the table
		}
		if b == nil {
			return nil, fmt.Errorf("%w: %w: table %s is missing", ErrUnusable, ErrDamaged, t.Name())
		}
		switch t {
		case table.Blobs, table.Tiered, table.References, table.Metadata, table.Replays: // Their keys are hashes, so both halves of a page fill again.
		default:
			b.FillPercent = fillPercent
		}
		r.tables[t] = storedTable{table: t, bucket: b}
	}
	if t := r.firstUncovered(); t != nil && t.coverage() == someRows {
		progress, err := Load[command.ChecksumProgress](r, table.Meta, table.MetaChecksums)
		t.require(err == nil)
		t.boundary = progress.Boundary
	}
	return r, nil
}

// fillPercent is how full bbolt leaves a page when it splits it. Most keys begin with a time or a number, so
// rows are appended, and with the default half of each page would stay empty.
const fillPercent = 0.9

// Get returns the value of a row, or nil if it is missing.
func (r *Tables) Get(t table.Table, k []byte) []byte { return r.tables[t].get(k) }

// GetNearby returns a function like Get for many keys of one table. It tries the rows after its previous result
// before it searches the tree, which saves the search for keys that mostly ascend in small steps.
func (r *Tables) GetNearby(t table.Table) func(k []byte) []byte {
	const maxSteps = 8
	var c cursor
	return func(k []byte) []byte {
		for i := 0; i < maxSteps && c.key != nil && bytes.Compare(c.key, k) < 0; i++ {
			c.advance()
		}
		if !bytes.Equal(c.key, k) {
			c = r.tables[t].seek(k)
		}
		if c.key == nil || !bytes.Equal(c.key, k) {
			return nil
		}
		return c.value()
	}
}

// Scan calls do for the rows whose key begins with prefix and is not before
// from, until it returns false.
func (r *Tables) Scan(t table.Table, prefix, from []byte, do func(k, v []byte) bool) {
	if bytes.Compare(from, prefix) < 0 {
		from = prefix
	}
	for c := r.tables[t].seek(from); c.key != nil && bytes.HasPrefix(c.key, prefix); c.advance() {
		if !do(c.key, c.value()) {
			return
		}
	}
}

// ScanReverse is like Scan, but runs backwards from the last row with the prefix that sorts before to.
func (r *Tables) ScanReverse(t table.Table, prefix, to []byte, do func(k, v []byte) bool) {
	if !bytes.HasPrefix(r.tables[t].seek(prefix).key, prefix) {
		return
	}
	c := r.tables[t].bucket.Cursor()
	at, _ := c.Seek(to)
	k, v := r.tables[t].previous(c, to, at)
	for k != nil && bytes.Compare(k, prefix) >= 0 && do(k, v) {
		k, v = r.tables[t].previous(c, k, k)
	}
}

// LastKey returns the last key of a tenant's rows, or nil if there are none.
func (r *Tables) LastKey(t table.Table, tenant string) []byte {
	return r.keyBefore(t, tenant, append(table.Key(tenant), 1))
}

// keyBefore returns the last key of a tenant's rows that sorts before end, or nil.
func (r *Tables) keyBefore(t table.Table, tenant string, end []byte) []byte {
	stored := &r.tables[t]
	at, _, _ := stored.find(end)
	k, _ := stored.previous(stored.finder, end, at)
	if bytes.Compare(k, table.TenantPrefix(tenant)) < 0 {
		return nil
	}
	return k
}

// UncheckedKey returns the first key of a table that is not before from, or nil. It verifies no checksum.
func (r *Tables) UncheckedKey(t table.Table, from []byte) []byte {
	k, _ := r.tables[t].bucket.Cursor().Seek(from)
	return k
}

// CountRows returns the number of committed rows in all tables. It reads every page.
func (r *Tables) CountRows() (n int) {
	for _, t := range r.tables {
		n += t.bucket.Stats().KeyN
	}
	return n
}

// Tx buffers the changes of one command. Its own reads see them at once, and they are written to the file
// atomically.
type Tx struct {
	*Tables
	writes  []pendingWrite
	pending map[string]int // table and key → last write; nil up to maxUnindexedWrites
	// LegacyDefects reproduces the defects of 0.3.0, which version 5 has corrected. One is that scans miss these writes.
	LegacyDefects bool
}

// maxUnindexedWrites is the number of writes up to which a linear search beats a map. An event makes six.
const maxUnindexedWrites = 16

type pendingWrite struct {
	table table.Table
	key   []byte
	value []byte // nil for a deletion
}

func pendingKey(t table.Table, k []byte) string { return string(rune(t)) + string(k) }

// Get is like Tables.Get, but sees the command's own writes.
func (t *Tx) Get(tb table.Table, k []byte) []byte {
	if w := t.lastWrite(tb, k); w != nil {
		return w.value
	}
	if row := t.cachedRow(tb, k); row != nil {
		return row.value
	}
	return t.Tables.Get(tb, k)
}

// lastWrite returns the command's last write to a row, or nil.
func (t *Tx) lastWrite(tb table.Table, k []byte) *pendingWrite {
	if t.pending != nil {
		if i, ok := t.pending[pendingKey(tb, k)]; ok {
			return &t.writes[i]
		}
		return nil
	}
	for i := len(t.writes) - 1; i >= 0; i-- {
		if w := &t.writes[i]; w.table == tb && bytes.Equal(w.key, k) {
			return w
		}
	}
	return nil
}

// LastKey is like Tables.LastKey, but sees the command's own writes.
func (t *Tx) LastKey(tb table.Table, tenant string) []byte {
	k := t.Tables.LastKey(tb, tenant)
	for k != nil && t.Get(tb, k) == nil {
		k = t.Tables.keyBefore(tb, tenant, k)
	}
	for _, w := range t.writes {
		if w.table == tb && bytes.HasPrefix(w.key, table.TenantPrefix(tenant)) && bytes.Compare(w.key, k) > 0 && t.Get(tb, w.key) != nil {
			k = w.key
		}
	}
	return k
}

func (t *Tx) set(tb table.Table, k, v []byte) {
	if t.writes == nil {
		t.writes = make([]pendingWrite, 0, maxUnindexedWrites/2)
	}
	t.writes = append(t.writes, pendingWrite{tb, k, v})
	if t.pending != nil {
		t.pending[pendingKey(tb, k)] = len(t.writes) - 1
	} else {
		t.indexWrites()
	}
}

// indexWrites builds the map of pending writes, if there are more than maxUnindexedWrites.
func (t *Tx) indexWrites() {
	if len(t.writes) <= maxUnindexedWrites {
		return
	}
	t.pending = make(map[string]int, 2*maxUnindexedWrites)
	for i, w := range t.writes {
		t.pending[pendingKey(w.table, w.key)] = i
	}
}

// Truncate drops all but the first n writes.
func (t *Tx) Truncate(n int) {
	if n < len(t.writes) {
		t.writes, t.pending = t.writes[:n], nil
		t.indexWrites()
	}
}

// Put writes a row. A nil value is stored as an empty one.
func (t *Tx) Put(tb table.Table, k, v []byte) {
	if v == nil {
		v = []byte{}
	}
	t.set(tb, k, v)
}

// Del deletes a row.
func (t *Tx) Del(tb table.Table, k []byte) { t.set(tb, k, nil) }

// Store writes a message in the encoding that is the same on every node.
func (t *Tx) Store(tb table.Table, k []byte, m proto.Message) error {
	b, err := proto.MarshalOptions{Deterministic: true}.Marshal(m)
	if err != nil {
		return err
	}
	t.Put(tb, k, b)
	return nil
}

// flush writes the changes and extends the write-set chain h = SHA-256(h ‖ table ‖ key ‖ value or
// tombstone), each with its length. scratch is a buffer that is reused across commands.
func (t *Tx) flush(h [32]byte, scratch *[]byte) ([32]byte, error) {
	for _, w := range t.writes {
		if err := t.tables[w.table].write(w.key, w.value); err != nil {
			return h, err
		}
		t.cache.update(&w)
		t.journal.note(w.table, w.key)
		*scratch = w.appendHashInput((*scratch)[:0], h)
		h = sha256.Sum256(*scratch)
	}
	return h, nil
}

// digest returns the hash that flush would return, without writing anything.
func (t *Tx) digest(h [32]byte) [32]byte {
	for _, w := range t.writes {
		h = sha256.Sum256(w.appendHashInput(nil, h))
	}
	return h
}

// appendHashInput appends the input for the next hash of the chain to b.
func (w *pendingWrite) appendHashInput(b []byte, h [32]byte) []byte {
	name := w.table.Name()
	b = append(b, h[:]...)
	b = append(b, byte(len(name)))
	b = append(b, name...)
	b = binary.BigEndian.AppendUint32(b, uint32(len(w.key)))
	b = append(b, w.key...)
	if w.value == nil {
		return append(b, 0)
	}
	b = append(b, 1)
	b = binary.BigEndian.AppendUint64(b, uint64(len(w.value)))
	return append(b, w.value...)
}

// Writes returns the table and the key of each write so far, in order.
func (t *Tx) Writes() iter.Seq2[table.Table, []byte] {
	return func(yield func(table.Table, []byte) bool) {
		for _, w := range t.writes {
			if !yield(w.table, w.key) {
				return
			}
		}
	}
}

// WriteCount returns the number of writes so far.
func (t *Tx) WriteCount() int { return len(t.writes) }

// CheckKeys returns an error if a write after the first n has a key that bbolt would reject in the middle of flush.
func (t *Tx) CheckKeys(n int) error {
	for _, w := range t.writes[n:] {
		if size := len(w.key); w.value != nil && (size == 0 || size > bolt.MaxKeySize) {
			return fmt.Errorf("invalid key length in table %s: %d bytes", w.table.Name(), size)
		}
	}
	return nil
}
