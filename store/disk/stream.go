//go:build !js

package disk

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// DirectWriter writes a large file sequentially with direct I/O. In the page cache the file would evict the
// working set and delay the fsync of other files. If the file system does not support direct I/O, each chunk
// is flushed to disk before the next is written.
type DirectWriter struct {
	file   *os.File
	part   []byte // buffered data
	direct bool
}

const (
	// streamPart is the number of bytes per write. It takes 5 ms at 200 MB/s, which is how long the fsync of
	// another file may be delayed.
	streamPart = 1 << 20
	// streamBlock is the alignment of direct writes: the largest logical block size of disks.
	streamBlock = 4096
)

// NewDirectWriter returns a DirectWriter that writes to f, which must be empty.
func NewDirectWriter(f *os.File) *DirectWriter {
	// Go page-aligns a slice this large. If it does not, the first direct write fails and flush falls back to
	// buffered I/O.
	s := &DirectWriter{file: f, part: make([]byte, 0, streamPart)}
	s.direct = s.setDirect(true) == nil
	return s
}

// setDirect turns O_DIRECT on or off.
func (w *DirectWriter) setDirect(on bool) error {
	flags, err := unix.FcntlInt(w.file.Fd(), unix.F_GETFL, 0)
	if err != nil {
		return err
	}
	flags &^= unix.O_DIRECT
	if on {
		flags |= unix.O_DIRECT
	}
	_, err = unix.FcntlInt(w.file.Fd(), unix.F_SETFL, flags)
	return err
}

func (w *DirectWriter) Write(b []byte) (n int, err error) {
	for len(b) > 0 {
		k := min(len(b), cap(w.part)-len(w.part))
		w.part = append(w.part, b[:k]...)
		n, b = n+k, b[k:]
		if len(w.part) == cap(w.part) {
			if err := w.flush(); err != nil {
				return n, err
			}
		}
	}
	return n, nil
}

// flush writes the buffered data.
func (w *DirectWriter) flush() error {
	if w.direct && len(w.part)%streamBlock == 0 {
		n, err := w.file.Write(w.part)
		w.part = append(w.part[:0], w.part[n:]...)
		if !errors.Is(err, unix.EINVAL) {
			return err
		}
	}
	if w.direct { // a partial last block, or direct I/O failed
		if err := w.setDirect(false); err != nil {
			return err
		}
		w.direct = false
	}
	n, err := w.file.Write(w.part)
	w.part = w.part[:0]
	if err != nil || n == 0 {
		return err
	}
	at, err := w.file.Seek(0, io.SeekCurrent)
	if err != nil {
		return err
	}
	const now = unix.SYNC_FILE_RANGE_WAIT_BEFORE | unix.SYNC_FILE_RANGE_WRITE | unix.SYNC_FILE_RANGE_WAIT_AFTER
	if err := unix.SyncFileRange(int(w.file.Fd()), at-int64(n), int64(n), now); err != nil {
		return fmt.Errorf("%w: flushing %s: %w", ErrSync, w.file.Name(), err)
	}
	return nil
}

// Sync makes the written data durable. Call it once, at the end.
func (w *DirectWriter) Sync() error {
	if err := w.flush(); err != nil {
		return err
	}
	return w.file.Sync()
}

// Close closes the file. Without a previous Sync, the file is incomplete.
func (w *DirectWriter) Close() error { return w.file.Close() }

// CopyFile durably copies a file to a path that must not exist. If the copy fails, it is removed.
func CopyFile(from, to string, perm os.FileMode) (err error) {
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	defer in.Close()
	out, err := os.OpenFile(to, os.O_CREATE|os.O_EXCL|os.O_WRONLY, perm)
	if err != nil {
		return err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, os.Remove(to))
		}
	}()
	stream := NewDirectWriter(out)
	_, err = io.Copy(stream, in)
	if err == nil {
		err = stream.Sync()
	}
	if err = errors.Join(err, stream.Close()); err != nil {
		return err
	}
	return SyncDir(filepath.Dir(to))
}
