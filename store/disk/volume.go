//go:build !js

package disk

import (
	"errors"
	"fmt"
	"io"
	"os"

	"golang.org/x/sys/unix"
)

// FreeSpace returns the bytes available to this user on the file system that contains path, and its total
// size.
func FreeSpace(path string) (free, total uint64, err error) {
	var s unix.Statfs_t
	if err := unix.Statfs(path, &s); err != nil {
		return 0, 0, &os.PathError{Op: "statfs", Path: path, Err: err}
	}
	// Frsize is the unit of the counts (statvfs(3)); Bavail leaves out what is
	// reserved for root.
	return s.Bavail * uint64(s.Frsize), s.Blocks * uint64(s.Frsize), nil
}

// Lock takes an exclusive lock on the file at path, creating it if necessary. It returns ErrLocked instead of
// waiting. The lock is released by Close or when the process exits.
func Lock(path string) (io.Closer, error) {
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}
	err = unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB)
	if err == nil {
		return lockFile{f}, nil // never remove the file: two processes could then hold the lock
	}
	f.Close()
	if errors.Is(err, unix.EWOULDBLOCK) {
		return nil, fmt.Errorf("%s %w", path, ErrLocked)
	}
	return nil, &os.PathError{Op: "flock", Path: path, Err: err}
}

// lockFile is a file whose lock is held.
type lockFile struct{ file *os.File }

// Close releases the lock before it closes the file. A child process that is being started shares the descriptor for a
// moment, and would otherwise keep the lock.
func (l lockFile) Close() error {
	_ = unix.Flock(int(l.file.Fd()), unix.LOCK_UN) // closing releases it too, only later
	return l.file.Close()
}
