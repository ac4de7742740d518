package raftlog

import (
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"golang.org/x/sys/unix"

	"gatehouse/store/disk"
)

// FS is the file system interface that a log needs.
type FS interface {
	// MakeDir durably creates a directory if it does not exist.
	MakeDir(path string) error
	// List returns the names in a directory, in any order.
	List(path string) ([]string, error)
	// Create creates an empty file. It fails if the file exists.
	Create(path string) (File, error)
	// Open opens an existing file for reading and writing.
	Open(path string) (File, error)
	// Rename renames a file, replacing any existing target.
	Rename(from, to string) error
	Remove(path string) error
	// SyncDir makes a directory's entries durable.
	SyncDir(path string) error
}

// File is an open file of an FS. Reads and writes may be concurrent.
type File interface {
	io.ReaderAt
	io.WriterAt
	io.Closer
	Size() (int64, error)
	Truncate(size int64) error
	// Sync makes the content and the size durable.
	Sync() error
}

// osFS is the real file system.
type osFS struct{ flag int }

func (osFS) MakeDir(path string) error    { return disk.MkdirAll(path) }
func (osFS) Rename(from, to string) error { return os.Rename(from, to) }
func (osFS) Remove(path string) error     { return os.Remove(path) }
func (osFS) SyncDir(path string) error    { return disk.SyncDir(path) }

func (osFS) List(path string) ([]string, error) {
	all, err := os.ReadDir(path)
	names := make([]string, len(all))
	for i, e := range all {
		names[i] = e.Name()
	}
	return names, err
}

func (osFS) Create(path string) (File, error) {
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return nil, err
	}
	return osFile{f}, nil
}

func (s osFS) Open(path string) (File, error) {
	f, err := os.OpenFile(path, s.flag, 0)
	if err != nil {
		return nil, err
	}
	return osFile{f}, nil
}

type osFile struct{ *os.File }

func (f osFile) Size() (int64, error) {
	info, err := f.Stat()
	if err != nil {
		return 0, err
	}
	if !info.Mode().IsRegular() {
		return 0, fmt.Errorf("%s is not a file", f.Name())
	}
	return info.Size(), nil
}

// maxWrite is the most bytes written by one system call. Linux caches a larger write as one large folio, and each
// later write and sync of a part of it visits all its blocks. With a megabyte of preallocated zeros in one folio,
// a batch took about a quarter more CPU time on ext4.
const maxWrite = 32 << 10

// WriteAt writes b in pieces of at most maxWrite.
func (f osFile) WriteAt(b []byte, at int64) (written int, err error) {
	for piece := range slices.Chunk(b, maxWrite) {
		n, err := f.File.WriteAt(piece, at+int64(written))
		if written += n; err != nil {
			return written, err
		}
	}
	return written, nil
}

// Sync calls fdatasync, which writes the metadata needed to find the content but not the timestamps.
func (f osFile) Sync() error {
	for {
		err := unix.Fdatasync(int(f.Fd()))
		if errors.Is(err, unix.EINTR) { // retry after a signal, as os.File.Sync does
			continue
		}
		if err != nil {
			return fmt.Errorf("%w: fdatasync of %s: %w", disk.ErrSync, f.Name(), err)
		}
		return nil
	}
}
