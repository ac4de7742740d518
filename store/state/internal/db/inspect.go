package db

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/fnv"
	"io"
	"os"
	"runtime"
	"runtime/debug"
	"strings"

	bolt "go.etcd.io/bbolt"
)

// inspection is a check of every page and row of a file that is in use. For a large file it also replaces the check at
// the start. That is possible if the file has a freelist, because bbolt then reads pages only on demand.
type inspection struct {
	tx   *bolt.Tx // pins the file as it was, so that no page is reused
	file *os.File
	free *freelist
	stop chan struct{} // closed when the state is being closed or replaced
	done chan struct{} // closed when tx is released
}

// newInspection prepares an inspection of the last commit. f.mu must be held if the state is in use.
func (f *File) newInspection() (*inspection, error) {
	tx, err := f.beginTx(false)
	if err != nil {
		return nil, err
	}
	free, err := readFreelist(f.file, int64(f.db.Info().PageSize))
	if err == nil && free != nil && free.txid != uint64(tx.ID()) {
		err = errors.New("the freelist does not belong to the newest transaction")
	}
	if err != nil {
		return nil, f.fail(errors.Join(wrapDamaged(f.path, err), tx.Rollback()))
	}
	return &inspection{tx: tx, file: f.file, free: free, stop: make(chan struct{}), done: make(chan struct{})}, nil
}

// run checks the pages, which it reads from f, and then the rows.
func (i *inspection) run(f io.ReaderAt, may func(bytes int) error) (err error) {
	defer recoverAsDamage(&err)()
	if err := inspectPages(f, i.tx, i.free); err != nil {
		return err
	}
	return verifyRows(i.tx, may)
}

func (i *inspection) close() error {
	defer close(i.done)
	return i.tx.Rollback()
}

// stopInspection cancels a deferred or running inspection, and waits until it has released the file. f.mu
// must be held.
func (f *File) stopInspection() (err error) {
	if f.deferred != nil {
		err = f.deferred.close()
		f.deferred = nil
	}
	if f.inspecting != nil {
		close(f.inspecting.stop)
		<-f.inspecting.done
		f.inspecting = nil
	}
	return err
}

var errInspectionStopped = errors.New("the file is closed")

// Inspect checks every page and row, while the state stays in use. It calls may with the size of each read, and stops
// if that fails. Only one call may run at a time.
// Errors: ErrDamaged, which fails the state; ErrClosed if the file was closed or replaced meanwhile; the
// error of may.
func (f *File) Inspect(may func(bytes int) error) (err error) {
	f.mu.Lock()
	i := f.deferred
	if i == nil {
		if i, err = f.newInspection(); err != nil {
			f.mu.Unlock()
			return err
		}
	}
	f.deferred, f.inspecting = nil, i
	f.mu.Unlock()
	var asked error
	ask := func(bytes int) error {
		select {
		case <-i.stop:
			asked = errInspectionStopped
		default:
			asked = may(bytes)
		}
		return asked
	}
	err = i.run(&throttledReader{i.file, ask}, ask)
	closed := i.close()
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.inspecting != i { // the file was replaced or closed
		return ErrClosed
	}
	f.inspecting = nil
	switch {
	case asked != nil:
		return asked
	case err != nil:
		return f.fail(wrapDamaged(f.path, err))
	}
	return closed
}

// InspectNow commits, and checks every page and row at full speed. Reads and writes continue meanwhile. Error:
// ErrDamaged, which fails the state.
func (f *File) InspectNow() error {
	if err := f.Commit(); err != nil {
		return err
	}
	f.mu.Lock()
	db := f.db
	i, err := f.newInspection()
	f.mu.Unlock()
	if err != nil {
		return err
	}
	if err = i.run(i.file, unthrottled); err != nil {
		err = wrapDamaged(f.path, err)
	}
	return f.failIfDamaged(db, errors.Join(err, i.close()))
}

// InspectIfSmall is InspectNow for a file that its receiver checks in full before using it. The sender thus learns of
// damage that would make every transfer fail.
func (f *File) InspectIfSmall() error {
	if size, _ := f.Size(); size > LazyInspectSize {
		return nil
	}
	return f.InspectNow()
}

func unthrottled(int) error { return nil }

type throttledReader struct {
	file io.ReaderAt
	ask  func(bytes int) error
}

func (r *throttledReader) ReadAt(b []byte, off int64) (int, error) {
	if err := r.ask(len(b)); err != nil {
		return 0, err
	}
	return r.file.ReadAt(b, off)
}

// recoverAsDamage returns a function, to be deferred, that turns any panic into ErrDamaged. That includes a
// memory fault from reading beyond the mapped file.
func recoverAsDamage(err *error) func() {
	before := debug.SetPanicOnFault(true)
	return func() {
		debug.SetPanicOnFault(before)
		if p := recover(); p != nil {
			*err = errors.Join(*err, fmt.Errorf("%w: %v", ErrDamaged, p))
		}
	}
}

// recoverBoltPanic returns a function, to be deferred with f.mu held, that makes a bbolt panic on a damaged
// page fail the state instead of crashing the process. Other panics propagate.
func (f *File) recoverBoltPanic(err *error) func() {
	before := debug.SetPanicOnFault(true) // for a page beyond the end of the file
	return func() {
		debug.SetPanicOnFault(before)
		p := recover()
		if p == nil {
			return
		}
		if !IsDamagePanic(p) {
			panic(p)
		}
		*err = f.fail(wrapDamaged(f.path, p))
	}
}

// IsDamagePanic reports whether a panic comes from a checksum, from bbolt or from a memory fault.
func IsDamagePanic(p any) bool {
	switch p.(type) {
	case damagedTable, interface{ Addr() uintptr }:
		return true
	}
	calls := make([]uintptr, 16)
	frames := runtime.CallersFrames(calls[:runtime.Callers(3, calls)]) // skip this function and the deferred one
	for {
		f, more := frames.Next()
		if !strings.HasPrefix(f.Function, "runtime.") {
			return strings.HasPrefix(f.Function, "go.etcd.io/bbolt")
		}
		if !more {
			return false
		}
	}
}

// Layout of a bbolt meta page (see its package internal/common): a header; magic, version, page size and
// flags, 4 bytes each; then root page, root sequence, freelist page, page count, transaction id and an FNV-1a
// checksum of the preceding fields, 8 bytes each.
const (
	metaSize         = 64
	metaFree         = 32
	metaPages        = 40
	metaTx           = 48
	metaChecksum     = 56
	metaMagic        = 0xED0CDAED
	noFreeList       = ^uint64(0)
	freePage         = 0x10 // flag of a freelist page
	freelistOverflow = 0xFFFF
)

// freelist is the freelist of a file, with the transaction it belongs to.
type freelist struct {
	txid uint64
	ids  []uint64
}

// readFreelist returns the file's freelist, or nil if it has none. It checks that the list is sorted and
// within the file, because bbolt trusts it.
func readFreelist(f io.ReaderAt, pageSize int64) (*freelist, error) {
	var newest []byte
	for at := range int64(2) {
		b := make([]byte, pageHeader+metaSize)
		if _, err := f.ReadAt(b, at*pageSize); err != nil {
			return nil, err
		}
		m := b[pageHeader:]
		sum := fnv.New64a()
		sum.Write(m[:metaChecksum])
		good := binary.NativeEndian.Uint32(m) == metaMagic && binary.NativeEndian.Uint64(m[metaChecksum:]) == sum.Sum64()
		if good && (newest == nil || binary.NativeEndian.Uint64(m[metaTx:]) > binary.NativeEndian.Uint64(newest[metaTx:])) {
			newest = m
		}
	}
	if newest == nil {
		return nil, errors.New("both meta pages are damaged")
	}
	at, end := binary.NativeEndian.Uint64(newest[metaFree:]), binary.NativeEndian.Uint64(newest[metaPages:])
	if at == noFreeList {
		return nil, nil
	}
	list := &freelist{txid: binary.NativeEndian.Uint64(newest[metaTx:])}
	return list, list.read(f, pageSize, at, end)
}

func (l *freelist) read(f io.ReaderAt, pageSize int64, at, end uint64) error {
	bad := fmt.Errorf("page %d, the list of free pages, is damaged", at)
	b := make([]byte, pageHeader+8)
	if at < 2 || at >= end {
		return bad
	}
	if _, err := f.ReadAt(b, int64(at)*pageSize); err != nil {
		return err
	}
	count, more := uint64(binary.NativeEndian.Uint16(b[10:])), uint64(binary.NativeEndian.Uint32(b[12:]))
	if binary.NativeEndian.Uint64(b) != at || binary.NativeEndian.Uint16(b[8:]) != freePage || more >= end-at {
		return bad
	}
	from := int64(pageHeader)
	if count == freelistOverflow { // the first element holds the count
		count, from = binary.NativeEndian.Uint64(b[pageHeader:]), pageHeader+8
	}
	if count > end || from+8*int64(count) > int64(1+more)*pageSize {
		return bad
	}
	b = make([]byte, 8*count)
	if _, err := f.ReadAt(b, int64(at)*pageSize+from); err != nil {
		return err
	}
	last := uint64(1)
	for ; len(b) > 0; b = b[8:] {
		id := binary.NativeEndian.Uint64(b)
		if id <= last || id >= end || id >= at && id <= at+more {
			return bad
		}
		l.ids, last = append(l.ids, id), id
	}
	return nil
}

// canDeferInspection reports whether a file is larger than soon bytes and has a freelist. Without one, bbolt
// would read every page on open anyway.
func canDeferInspection(path string, soon int64) (bool, error) {
	info, err := os.Stat(path)
	if err != nil || info.Size() <= soon {
		return false, err
	}
	db, err := bolt.Open(path, 0o600, &bolt.Options{ReadOnly: true, Timeout: 1e9})
	if err != nil {
		return false, err
	}
	pageSize, size := int64(db.Info().PageSize), int64(0)
	err = errors.Join(db.View(func(tx *bolt.Tx) error { size = tx.Size(); return nil }), db.Close())
	if err != nil || size > info.Size() {
		return false, err // Inspect reports the details
	}
	f, err := os.Open(path)
	if err != nil {
		return false, err
	}
	defer f.Close()
	free, err := readFreelist(f, pageSize)
	return free != nil, err
}
