package db

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"

	bolt "go.etcd.io/bbolt"
	"golang.org/x/sys/unix"

	"gatehouse/store/state/table"
)

// Layout of a bbolt page (see its package internal/common): a header with id, flags, element count and
// overflow page count, then the elements. Each element holds the offset of its key, relative to itself.
const (
	pageHeader  = 16
	elementSize = 16
	branchPage  = 1
	leafPage    = 2
	bucketLeaf  = 1 // flag of a leaf element whose value is a table
	bucketSize  = 16
	// Four rows of the largest size may share a page.
	maxPage = 8 * table.MaxValue
)

// Inspect reads and validates every page of a bbolt file. bbolt panics on a damaged page, and when it opens a
// file for writing it does so in its own goroutine, where the panic cannot be recovered. So the file is
// checked here first.
func Inspect(path string) error { return inspectFile(path, func(*bolt.Tx) error { return nil }) }

// Verify is like Inspect for a closed state, and also verifies the checksums of its rows.
func Verify(path string) error {
	return inspectFile(path, func(tx *bolt.Tx) error { return verifyRows(tx, unthrottled) })
}

// verifyRows reads every row if the file has checksums, and panics at damage. It calls may for each chunk of rows.
func verifyRows(tx *bolt.Tx, may func(bytes int) error) error {
	const chunk = 64 << 10
	if b := tx.Bucket([]byte(table.Meta.Name())); b != nil && b.Sequence() == 0 {
		return nil // an earlier release's file, which may lack tables
	}
	r, err := newTables(tx)
	read := 0
	for t := table.Meta; t < table.Count && err == nil && r.tables[t].bucket != nil; t++ {
		r.Scan(t, nil, nil, func(k, v []byte) bool {
			for read += len(k) + len(v); read >= chunk && err == nil; read -= chunk {
				err = may(chunk)
			}
			return err == nil
		})
	}
	return err
}

// inspectFile validates the pages of a file, and then calls next.
func inspectFile(path string, next func(*bolt.Tx) error) (err error) {
	defer recoverAsDamage(&err)()
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	if info.Size() == 0 { // bbolt would initialise it as a new database
		return errors.New("the file is empty")
	}
	db, err := bolt.Open(path, 0o600, &bolt.Options{ReadOnly: true, Timeout: 1e9})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	return db.View(func(tx *bolt.Tx) error {
		if tx.Size() > info.Size() {
			return fmt.Errorf("the file is truncated: %d bytes of %d", info.Size(), tx.Size())
		}
		free, err := readFreelist(f, int64(db.Info().PageSize))
		if err != nil {
			return err
		}
		if err := inspectPages(f, tx, free); err != nil {
			return err
		}
		return next(tx)
	})
}

// inspectPages validates the pages of a transaction. free is its freelist, or nil.
func inspectPages(f io.ReaderAt, tx *bolt.Tx, free *freelist) error {
	p := newPageReader(f, tx)
	p.seen = make([]bool, p.pages)
	if _, err := p.walk(uint64(tx.Cursor().Bucket().RootPage()), true, nil, nil); err != nil {
		return err
	}
	if free == nil {
		return nil
	}
	for _, id := range free.ids {
		if p.seen[id] {
			return fmt.Errorf("page %d is in use but also in the freelist", id)
		}
		p.seen[id] = true
	}
	return nil
}

// pageReader reads the pages of a bbolt file.
type pageReader struct {
	file  io.ReaderAt
	size  int64
	pages uint64
	seen  []bool // if nil, walk does not descend
	last  []byte // buffer of the last read
}

func newPageReader(f io.ReaderAt, tx *bolt.Tx) *pageReader {
	size := int64(tx.DB().Info().PageSize)
	return &pageReader{file: f, size: size, pages: uint64(tx.Size() / size)}
}

// read returns n pages starting at id. The result is valid until the next call.
func (p *pageReader) read(id, n uint64) ([]byte, error) {
	if size := int(n) * int(p.size); len(p.last) < size {
		p.last = make([]byte, size)
	}
	b := p.last[:int(n)*int(p.size)]
	_, err := p.file.ReadAt(b, int64(id)*p.size)
	return b, err
}

// walk validates a page and its descendants, whose keys must begin with low and stay below high, and returns
// the page. tables is true in the root tree, whose values are tables.
func (p *pageReader) walk(id uint64, tables bool, low, high []byte) ([]byte, error) {
	if id < 2 || id >= p.pages {
		return nil, fmt.Errorf("page %d does not exist", id)
	}
	b, err := p.read(id, 1)
	if err != nil {
		return nil, err
	}
	more := uint64(binary.NativeEndian.Uint32(b[12:]))
	if binary.NativeEndian.Uint64(b) != id || more >= maxPage/uint64(p.size) || id+more >= p.pages {
		return nil, fmt.Errorf("the header of page %d is damaged", id)
	}
	for i := id; i <= id+more && p.seen != nil; i++ {
		if p.seen[i] {
			return nil, fmt.Errorf("page %d is referred to twice", i)
		}
		p.seen[i] = true
	}
	if more > 0 {
		if b, err = p.read(id, 1+more); err != nil {
			return nil, err
		}
	}
	if binary.NativeEndian.Uint16(b[8:]) != leafPage || tables { // other pages are read while this one is still in use
		b = bytes.Clone(b)
	}
	if err := p.checkElements(b, tables, low, high); err != nil {
		return nil, fmt.Errorf("page %d: %w", id, err)
	}
	return b, nil
}

func (p *pageReader) checkElements(b []byte, tables bool, low, high []byte) error {
	if len(b) < pageHeader {
		return errors.New("missing page header")
	}
	flags, count := binary.NativeEndian.Uint16(b[8:]), int(binary.NativeEndian.Uint16(b[10:]))
	if flags != leafPage && (flags != branchPage || count == 0) || pageHeader+count*elementSize > len(b) {
		return errors.New("the page header is damaged")
	}
	if flags == branchPage && p.seen != nil {
		p.readAhead(b, count)
	}
	var last []byte
	for i := range count {
		place := pageHeader + i*elementSize
		e := b[place:]
		field := func(n int) uint64 { return uint64(binary.NativeEndian.Uint32(e[n:])) }
		pos, keySize, valueSize := field(0), field(4), uint64(0)
		if flags == leafPage {
			pos, keySize, valueSize = field(4), field(8), field(12)
		}
		if pos+keySize+valueSize > uint64(len(e)) || keySize == 0 {
			return fmt.Errorf("element %d lies outside the page", i)
		}
		key, value := e[pos:][:keySize], e[pos+keySize:][:valueSize]
		if i > 0 && bytes.Compare(key, last) <= 0 || i == 0 && low != nil && !bytes.Equal(key, low) || high != nil && bytes.Compare(key, high) >= 0 {
			return fmt.Errorf("element %d is out of order", i)
		}
		last = key
		var err error
		switch {
		case p.seen == nil:
		case flags == branchPage:
			next := high
			if i+1 < count {
				if next, err = branchKey(b, i+1); err != nil {
					return err
				}
			}
			_, err = p.walk(childPage(b, i), tables, key, next)
		case tables != (field(0) == bucketLeaf), tables && valueSize < bucketSize:
			err = fmt.Errorf("element %d has the wrong type (table or value)", i)
		case tables:
			if root := binary.NativeEndian.Uint64(value); root != 0 {
				_, err = p.walk(root, false, nil, nil)
			} else { // a small table is stored inline
				err = p.checkElements(value[bucketSize:], false, nil, nil)
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// readAhead asks the kernel to prefetch the children of a branch page, which takes a disk about as long as
// reading one. It does nothing for a throttled reader.
func (p *pageReader) readAhead(b []byte, count int) {
	f, ok := p.file.(*os.File)
	if !ok {
		return
	}
	for i := 0; i < count; {
		first, n := childPage(b, i), uint64(0)
		for ; i < count && childPage(b, i) == first+n; i++ { // merge adjacent pages
			n++
		}
		_ = unix.Fadvise(int(f.Fd()), int64(first)*p.size, int64(n)*p.size, unix.FADV_WILLNEED) // only a hint
	}
}

// childPage returns the page id in element i of a branch page.
func childPage(b []byte, i int) uint64 {
	return binary.NativeEndian.Uint64(b[pageHeader+i*elementSize+8:])
}

// branchKey returns the key of element i of a branch page, the lower bound of that child's keys.
func branchKey(b []byte, i int) ([]byte, error) {
	e := b[pageHeader+i*elementSize:]
	pos, size := uint64(binary.NativeEndian.Uint32(e)), uint64(binary.NativeEndian.Uint32(e[4:]))
	if pos+size > uint64(len(e)) || size == 0 {
		return nil, fmt.Errorf("element %d lies outside the page", i)
	}
	return e[pos:][:size], nil
}
