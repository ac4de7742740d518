package db

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"

	bolt "go.etcd.io/bbolt"

	"gatehouse/store/state/table"
)

// A row's checksum covers its table, key and value, and the key of the next row. Each row thus also proves that
// none is missing after it. The table's header does that for the first row, and has the key nil in this file.
const checksumSize = 4

// The upper half of a bucket's sequence number says which rows have checksums, and the lower half is the header's
// checksum. The marks differ in many bits, so that no flip turns one into another.
const (
	noRows   = 0
	someRows = 0x534f4d45 // "SOME"
	allRows  = 0x46554c4c // "FULL"
)

// damagedTable is the value of the panic that reports a wrong checksum. It takes the same way as bbolt's panic
// about a damaged page, so no reader can mistake it for a missing row.
type damagedTable table.Table

func (t damagedTable) String() string {
	return "a row of table " + table.Table(t).Name() + " is altered or missing"
}

// storedTable reads and writes a bucket within one transaction, and maintains and verifies its checksums.
type storedTable struct {
	table     table.Table
	bucket    *bolt.Bucket
	boundary  []byte       // with someRows, the first key that has no checksum
	finder    *bolt.Cursor // reused by get and write
	newest    linkedRow    // the row that was stored last, if it has a checksum; its value includes that
	newestSum uint32       // its checksum without the next key
	written   [][]byte     // the keys that the transaction has changed
	shrunk    bool         // it has deleted a row
}

// linkedRow is a row with the key that follows it.
type linkedRow struct{ key, value, next []byte }

func (t *storedTable) require(intact bool) {
	if !intact {
		panic(damagedTable(t.table))
	}
}

func (t *storedTable) coverage() uint64 {
	mark := t.bucket.Sequence() >> 32
	t.require(mark == allRows || mark == someRows || mark == noRows)
	return mark
}

func (t *storedTable) hasChecksum(k []byte) bool {
	mark := t.coverage()
	return mark == allRows || mark == someRows && bytes.Compare(k, t.boundary) < 0
}

func (t *storedTable) checksum(k, v, next []byte) uint32 {
	return extendChecksum(extendChecksum(extendChecksum(uint32(t.table+1)<<16+uint32(len(k)), k), v), next)
}

func extendChecksum(sum uint32, b []byte) uint32 {
	return crc32.Update(sum, crc32.MakeTable(crc32.Castagnoli), b) // the table is shared
}

// verify checks a stored row and the key that follows it, and returns the row's value.
func (t *storedTable) verify(k, stored, next []byte) []byte {
	if !t.hasChecksum(k) {
		return stored
	}
	if k == nil {
		t.require(uint32(t.bucket.Sequence()) == t.checksum(nil, nil, next))
		return nil
	}
	n := len(stored) - checksumSize
	t.require(n >= 0 && binary.BigEndian.Uint32(stored[n:]) == t.checksum(k, stored[:n], next))
	return stored[:n:n]
}

// previous moves c back from the row at, or from the end if at is nil, and returns the verified row there. It
// proves that the table has no other row before at that is not before k.
func (t *storedTable) previous(c *bolt.Cursor, k, at []byte) (before, value []byte) {
	before, stored := c.Prev()
	if before == nil { // bbolt also stops at a page whose rows were deleted since the last commit
		first, _ := t.bucket.Cursor().First()
		for before == nil && first != nil && (at == nil || bytes.Compare(first, at) < 0) {
			before, stored = c.Prev()
		}
	}
	t.require(before == nil || bytes.Compare(before, k) < 0)
	t.require(at == nil || bytes.Compare(k, at) <= 0)
	return before, t.verify(before, stored, at)
}

// find moves the finder to the first row that is not before k, and returns that row unverified.
func (t *storedTable) find(k []byte) (at, stored []byte, found bool) {
	if t.finder == nil {
		t.finder = t.bucket.Cursor()
	}
	at, stored = t.finder.Seek(k)
	return at, stored, at != nil && bytes.Equal(at, k)
}

func (t *storedTable) get(k []byte) []byte {
	at, stored, found := t.find(k)
	if !found {
		t.previous(t.finder, k, at)
		return nil
	}
	next, _ := t.finder.Next()
	return t.verify(at, stored, next)
}

// write stores a row, or deletes it if v is nil. It verifies each checksum that it replaces, so that it hides no damage.
func (t *storedTable) write(k, v []byte) error {
	// Most writes repeat or follow the previous one, and need no search.
	if n := t.newest; v != nil && n.key != nil && bytes.Compare(n.key, k) <= 0 && (n.next == nil || bytes.Compare(k, n.next) < 0) {
		end := len(n.value) - checksumSize
		binary.BigEndian.PutUint32(n.value[end:], extendChecksum(t.newestSum, k)) // bbolt refers to it until the commit
		return t.store(k, v, n.next)
	}
	t.newest = linkedRow{}
	next, stored, found := t.find(k)
	if !found {
		before, value := t.previous(t.finder, k, next)
		if v == nil {
			return nil
		}
		if err := t.link(before, value, k); err != nil {
			return err
		}
		return t.store(k, v, next)
	}
	next, _ = t.finder.Next()
	t.verify(k, stored, next)
	if v != nil {
		return t.store(k, v, next)
	}
	t.find(k)
	before, value := t.previous(t.finder, k, k)
	t.find(k)
	if err := t.finder.Delete(); err != nil {
		return err
	}
	t.written, t.shrunk = append(t.written, k), true
	return t.link(before, value, next)
}

// link renews the checksum of a row that is followed by another key now.
func (t *storedTable) link(k, v, next []byte) error {
	switch {
	case !t.hasChecksum(k):
		return nil
	case k == nil:
		return t.storeHeader(t.coverage(), next)
	}
	return t.store(k, v, next)
}

func (t *storedTable) storeHeader(coverage uint64, first []byte) error {
	return t.bucket.SetSequence(coverage<<32 | uint64(t.checksum(nil, nil, first)))
}

func (t *storedTable) store(k, v, next []byte) error {
	t.written = append(t.written, k)
	if !t.hasChecksum(k) {
		t.newest = linkedRow{}
		return t.bucket.Put(k, v)
	}
	stored := append(make([]byte, 0, len(v)+checksumSize), v...)
	t.newestSum = t.checksum(k, v, nil)
	stored = binary.BigEndian.AppendUint32(stored, extendChecksum(t.newestSum, next))
	t.newest = linkedRow{k, stored, next}
	return t.bucket.Put(k, stored)
}

// cursor reads a table forwards. It stays one row ahead, because a row is verified with the next key.
type cursor struct {
	table            *storedTable
	bolt             *bolt.Cursor
	key, stored      []byte // key is nil at the end
	next, nextStored []byte
}

// seek returns a cursor at the first row that is not before k.
func (t *storedTable) seek(k []byte) cursor {
	c := cursor{table: t, bolt: t.bucket.Cursor()}
	c.next, c.nextStored = c.bolt.Seek(k)
	if len(k) == 0 || !bytes.Equal(c.next, k) {
		t.previous(c.bolt, k, c.next)
		c.bolt.Seek(k)
	}
	c.advance()
	return c
}

// advance moves to the next row. That none was skipped is known only if value was called before.
func (c *cursor) advance() {
	c.key, c.stored = c.next, c.nextStored
	if c.key != nil {
		c.next, c.nextStored = c.bolt.Next()
	}
}

func (c *cursor) value() []byte { return c.table.verify(c.key, c.stored, c.next) }
