package state

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"

	bolt "go.etcd.io/bbolt"
	"google.golang.org/protobuf/proto"

	"gatehouse/store/command"
)

// key joins parts with zero bytes. Only the last part may contain one.
func key(parts ...string) []byte {
	n := len(parts)
	for _, p := range parts {
		n += len(p)
	}
	b := make([]byte, 0, n)
	for i, p := range parts {
		if i > 0 {
			b = append(b, 0)
		}
		b = append(b, p...)
	}
	return b
}

// tenantPrefix returns the key prefix of a tenant's rows.
func tenantPrefix(tenant string) []byte { return append(key(tenant), 0) }

// uint64Key encodes n in big-endian order, so that keys sort numerically.
func uint64Key(n uint64) string {
	var b [8]byte
	binary.BigEndian.PutUint64(b[:], n)
	return string(b[:])
}

// tableReader reads tables of one bbolt transaction.
type tableReader struct {
	tables  [tableCount]storedTable
	journal *journal // nil unless the tables are those of an open State
	cache   rowCache
}

func newRows(tx *bolt.Tx) (*tableReader, error) {
	r := &tableReader{}
	for t := range tableCount {
		b := tx.Bucket([]byte(t.name()))
		if b == nil && t >= firstLateTable && metaUint64(r, metaVersion) < lateTablesVersion {
			continue // the file is only being verified; opening it adds the table
		}
		if b == nil {
			return nil, fmt.Errorf("%w: %w: table %s is missing", ErrUnusable, ErrDamaged, t.name())
		}
		switch t {
		case blobs, tiered, references, metadata, replays: // Their keys are hashes, so both halves of a page fill again.
		default:
			b.FillPercent = fillPercent
		}
		r.tables[t] = storedTable{table: t, bucket: b}
	}
	if t := r.firstUncovered(); t != nil && t.coverage() == someRows {
		progress, err := load[command.ChecksumProgress](r, meta, metaChecksums)
		t.require(err == nil)
		t.boundary = progress.Boundary
	}
	return r, nil
}

// fillPercent is how full bbolt leaves a page when it splits it. Most keys begin with a time or a number, so
// rows are appended, and with the default half of each page would stay empty.
const fillPercent = 0.9

func (r *tableReader) get(t table, k []byte) []byte { return r.tables[t].get(k) }

// getNearby returns a function like get for many keys of one table. It tries the rows after its previous result
// before it searches the tree, which saves the search for keys that mostly ascend in small steps.
func (r *tableReader) getNearby(t table) func(k []byte) []byte {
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

// scan calls do for the rows whose key begins with prefix and is not before
// from, until it returns false.
func (r *tableReader) scan(t table, prefix, from []byte, do func(k, v []byte) bool) {
	if bytes.Compare(from, prefix) < 0 {
		from = prefix
	}
	for c := r.tables[t].seek(from); c.key != nil && bytes.HasPrefix(c.key, prefix); c.advance() {
		if !do(c.key, c.value()) {
			return
		}
	}
}

// scanReverse is like scan, but runs backwards from the last row with the prefix that sorts before to.
func (r *tableReader) scanReverse(t table, prefix, to []byte, do func(k, v []byte) bool) {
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

// lastKey returns the last key of a tenant's rows, or nil if there are none.
func (r *tableReader) lastKey(t table, tenant string) []byte {
	return r.keyBefore(t, tenant, append(key(tenant), 1))
}

// keyBefore returns the last key of a tenant's rows that sorts before end, or nil.
func (r *tableReader) keyBefore(t table, tenant string, end []byte) []byte {
	stored := &r.tables[t]
	at, _, _ := stored.find(end)
	k, _ := stored.previous(stored.finder, end, at)
	if bytes.Compare(k, tenantPrefix(tenant)) < 0 {
		return nil
	}
	return k
}

// uncheckedKey returns the first key of a table that is not before from, or nil. It verifies no checksum.
func (r *tableReader) uncheckedKey(t table, from []byte) []byte {
	k, _ := r.tables[t].bucket.Cursor().Seek(from)
	return k
}

// countRows returns the number of committed rows in all tables. It reads every page.
func (r *tableReader) countRows() (n int) {
	for _, t := range r.tables {
		n += t.bucket.Stats().KeyN
	}
	return n
}

// reader reads rows. It is implemented by views and by commands in progress.
type reader interface {
	get(t table, k []byte) []byte
	lastKey(t table, tenant string) []byte
}

// load decodes one row. Errors: ErrNotFound, ErrUnusable.
func load[T any, P interface {
	*T
	proto.Message
}](r reader, t table, k []byte) (P, error) {
	return decodeRow[T, P](t, k, r.get(t, k))
}

// decodeRow decodes b, the value of a row that was looked up. It returns ErrNotFound if b is nil.
func decodeRow[T any, P interface {
	*T
	proto.Message
}](t table, k, b []byte) (P, error) {
	if b == nil {
		return nil, ErrNotFound
	}
	m := P(new(T))
	if err := proto.Unmarshal(b, m); err != nil {
		return nil, corruptRowError(t, k, err)
	}
	return m, nil
}

// corruptRowError returns the error for a row that does not decode, or that is missing although another row
// refers to it.
func corruptRowError(table table, key []byte, cause error) error {
	err := fmt.Errorf("cannot load row %q of table %s: %v", key, table.name(), cause)
	if errors.Is(cause, ErrNotFound) || errors.As(cause, new(danglingRefError)) {
		return danglingRefError{err}
	}
	return fmt.Errorf("%w: %w", ErrUnusable, err)
}

// tx buffers the changes of one command. Its own reads see them at once, and they are written to the file
// atomically.
type tx struct {
	*tableReader
	writes  []pendingWrite
	pending map[string]int // table and key → last write; nil up to maxUnindexedWrites
	// corrected selects the rules of version 5 over those of 0.3.0: see sinceRuleFixes.
	corrected bool
}

// maxUnindexedWrites is the number of writes up to which a linear search beats a map. An event makes six.
const maxUnindexedWrites = 16

type pendingWrite struct {
	table table
	key   []byte
	value []byte // nil for a deletion
}

func pendingKey(t table, k []byte) string { return string(rune(t)) + string(k) }

func (t *tx) get(tb table, k []byte) []byte {
	if w := t.lastWrite(tb, k); w != nil {
		return w.value
	}
	if row := t.cachedRow(tb, k); row != nil {
		return row.value
	}
	return t.tableReader.get(tb, k)
}

// lastWrite returns the command's last write to a row, or nil.
func (t *tx) lastWrite(tb table, k []byte) *pendingWrite {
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

func (t *tx) lastKey(tb table, tenant string) []byte {
	k := t.tableReader.lastKey(tb, tenant)
	for k != nil && t.get(tb, k) == nil {
		k = t.tableReader.keyBefore(tb, tenant, k)
	}
	for _, w := range t.writes {
		if w.table == tb && bytes.HasPrefix(w.key, tenantPrefix(tenant)) && bytes.Compare(w.key, k) > 0 && t.get(tb, w.key) != nil {
			k = w.key
		}
	}
	return k
}

func (t *tx) set(tb table, k, v []byte) {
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
func (t *tx) indexWrites() {
	if len(t.writes) <= maxUnindexedWrites {
		return
	}
	t.pending = make(map[string]int, 2*maxUnindexedWrites)
	for i, w := range t.writes {
		t.pending[pendingKey(w.table, w.key)] = i
	}
}

// truncate drops all but the first n writes.
func (t *tx) truncate(n int) {
	if n < len(t.writes) {
		t.writes, t.pending = t.writes[:n], nil
		t.indexWrites()
	}
}

func (t *tx) put(tb table, k, v []byte) {
	if v == nil {
		v = []byte{}
	}
	t.set(tb, k, v)
}

func (t *tx) del(tb table, k []byte) { t.set(tb, k, nil) }

func (t *tx) store(tb table, k []byte, m proto.Message) error {
	b, err := proto.MarshalOptions{Deterministic: true}.Marshal(m)
	if err != nil {
		return err
	}
	t.put(tb, k, b)
	return nil
}

// flush writes the changes and extends the write-set chain h = SHA-256(h ‖ table ‖ key ‖ value or
// tombstone), each with its length. scratch is a buffer that is reused across commands.
func (t *tx) flush(h [32]byte, scratch *[]byte) ([32]byte, error) {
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
func (t *tx) digest(h [32]byte) [32]byte {
	for _, w := range t.writes {
		h = sha256.Sum256(w.appendHashInput(nil, h))
	}
	return h
}

// appendHashInput appends the input for the next hash of the chain to b.
func (w *pendingWrite) appendHashInput(b []byte, h [32]byte) []byte {
	name := w.table.name()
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

// writeCount returns the number of writes so far.
func (t *tx) writeCount() int { return len(t.writes) }

// checkKeys returns an error if a write after the first n has a key that bbolt would reject in the middle of flush.
func (t *tx) checkKeys(n int) error {
	for _, w := range t.writes[n:] {
		if size := len(w.key); w.value != nil && (size == 0 || size > bolt.MaxKeySize) {
			return fmt.Errorf("invalid key length in table %s: %d bytes", w.table.name(), size)
		}
	}
	return nil
}
