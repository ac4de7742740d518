package blob

import (
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"sync"

	"gatehouse/store/disk"
)

// Config configures a Store.
type Config struct {
	Rand io.Reader                                         // source of salts; crypto/rand if nil
	Free func(path string) (free, total uint64, err error) // disk.FreeSpace if nil
	// ReserveBytes is the free space below which Put fails, so that the Raft log and the audit log can still grow.
	ReserveBytes uint64
}

// Store holds the blobs of one data directory. It is safe for concurrent use.
type Store struct {
	blobs, temp, quarantine string
	config                  Config

	moving sync.Mutex // one Quarantine at a time
	// Folders that this process has made durable, by the first byte of a name.
	folders [256]struct {
		sync.Mutex
		durable [256]bool
	}

	// System calls, which tests replace to inject faults.
	create  func(dir string) (file, error)
	syncDir func(dir string) error
}

type file interface {
	io.WriteCloser
	Sync() error
	Name() string
}

// Ref identifies a stored object.
type Ref struct {
	Name         string // hex SHA-256 of the stored bytes
	Stored, Size int64  // size on disk, plaintext size
}

// Open opens the store in the data directory dir, creating any missing folders.
func Open(dir string, c Config) (*Store, error) {
	if c.Rand == nil {
		c.Rand = rand.Reader
	}
	if c.Free == nil {
		c.Free = disk.FreeSpace
	}
	blobs := filepath.Join(dir, "blobs")
	s := &Store{
		blobs: blobs, temp: filepath.Join(blobs, "tmp"), quarantine: filepath.Join(dir, "quarantine"),
		config:  c,
		create:  func(dir string) (file, error) { return os.CreateTemp(dir, "put-") }, // mode 0600
		syncDir: disk.SyncDir,
	}
	for _, d := range []string{s.temp, s.quarantine} {
		if err := disk.MkdirAll(d); err != nil {
			return nil, writeError("creating the blob folders", err)
		}
	}
	for _, d := range []string{dir, blobs} { // a crash may have skipped their fsync
		if err := s.syncDir(d); err != nil {
			return nil, syncError("creating the blob folders", err)
		}
	}
	return s, nil
}

// Exists reports whether a blob exists, and returns its stored size.
func (s *Store) Exists(name string) (size int64, ok bool, err error) {
	path, err := s.path(name)
	if err != nil {
		return 0, false, err
	}
	info, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return 0, false, nil
	}
	if err != nil {
		return 0, false, err
	}
	return info.Size(), info.Mode().IsRegular(), nil
}

// Remove deletes a blob durably. This alone does not erase a subject: the subject's key must also be
// destroyed.
func (s *Store) Remove(name string) error {
	path, err := s.path(name)
	if err != nil {
		return err
	}
	if err := os.Remove(path); err != nil {
		if errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("%w: %s", ErrNotFound, name)
		}
		return writeError("removing a blob", err)
	}
	if err := s.syncDir(filepath.Dir(path)); err != nil {
		return syncError("removing a blob", err)
	}
	return nil
}

// Clean removes the temporary files left by a crash and returns their number. Call it only at startup,
// because it would delete the file of a running Put.
func (s *Store) Clean() (n int, err error) {
	entries, err := os.ReadDir(s.temp)
	if err != nil {
		return 0, err
	}
	for _, e := range entries {
		if err := os.Remove(filepath.Join(s.temp, e.Name())); err != nil {
			return n, writeError("removing an unfinished blob", err)
		}
		n++
	}
	return n, nil
}

// path returns a blob's path, or ErrNotFound if name is invalid.
func (s *Store) path(name string) (string, error) {
	if !isValidName(name) {
		return "", fmt.Errorf("%w: invalid name (expected 64 lower-case hex digits)", ErrNotFound)
	}
	return filepath.Join(s.blobs, name[:2], name[2:4], name), nil
}

func isValidName(s string) bool {
	b, err := hex.DecodeString(s)
	return err == nil && len(b) == 32 && hex.EncodeToString(b) == s
}

// openFile returns a blob's file and size, or ErrNotFound.
func (s *Store) openFile(name string) (*os.File, int64, error) {
	path, err := s.path(name)
	if err != nil {
		return nil, 0, err
	}
	f, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, 0, fmt.Errorf("%w: %s", ErrNotFound, name)
	}
	if err != nil {
		return nil, 0, err
	}
	info, err := f.Stat()
	if err == nil && !info.Mode().IsRegular() {
		err = fmt.Errorf("%w: %s is not a regular file", ErrDamaged, path)
	}
	if err != nil {
		f.Close()
		return nil, 0, err
	}
	return f, info.Size(), nil
}
