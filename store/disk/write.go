// Package disk provides crash-safe operations on a local file system: atomic file writes, folder creation,
// and a process lock. It must never retry a failed fsync (the affected pages may be lost) or leave a partial
// file under its final name.
//
// It assumes that a rename within a folder is atomic, and that an fsync of a file and of its folder makes
// both durable (ext4, xfs).
package disk

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
)

// WriteFile writes data to path atomically and durably. On error the previous file is untouched, except that
// if the final fsync of the folder fails, the new file is in place but may not survive a crash. A temporary
// file .NAME.tmp from an earlier crash is replaced. Callers must serialise writes to one path.
func WriteFile(path string, data []byte, perm os.FileMode) (err error) {
	temp := filepath.Join(filepath.Dir(path), "."+filepath.Base(path)+".tmp")
	// A leftover is removed, not truncated: it may have other permissions.
	if err := os.Remove(temp); err != nil && !os.IsNotExist(err) {
		return err
	}
	f, err := os.OpenFile(temp, os.O_WRONLY|os.O_CREATE|os.O_EXCL, perm)
	if err != nil {
		return err
	}
	defer func() {
		if err != nil {
			f.Close()
			os.Remove(temp)
		}
	}()
	if err := f.Chmod(perm); err != nil { // regardless of the umask
		return err
	}
	if _, err := f.Write(data); err != nil {
		return err
	}
	if err := f.Sync(); err != nil {
		return fmt.Errorf("%w: fsync of %s: %w", ErrSync, temp, err)
	}
	if err := f.Close(); err != nil {
		return err
	}
	if err := os.Rename(temp, path); err != nil {
		return err
	}
	return SyncDir(filepath.Dir(path))
}

// SyncDir makes the names in a folder durable.
func SyncDir(dir string) error {
	d, err := os.Open(dir)
	if err != nil {
		return err
	}
	defer d.Close()
	if err := d.Sync(); err != nil {
		return fmt.Errorf("%w: fsync of folder %s: %w", ErrSync, dir, err)
	}
	return nil
}

// MkdirAll durably creates dir and any missing parents, with mode 0700. Existing folders are left unchanged.
func MkdirAll(dir string) error {
	info, err := os.Stat(dir)
	if err == nil {
		if !info.IsDir() {
			return fmt.Errorf("%s is a file, not a folder", dir)
		}
		return nil
	}
	if !os.IsNotExist(err) {
		return err
	}
	parent := filepath.Dir(dir)
	if parent != dir {
		if err := MkdirAll(parent); err != nil {
			return err
		}
	}
	if err := os.Mkdir(dir, 0o700); err != nil && !os.IsExist(err) {
		return err
	}
	return SyncDir(parent)
}

// ErrSync means that a write or fsync failed, so the disk's contents are unknown. The process must stop and
// must not retry.
var ErrSync = errors.New("the disk failed to store a file: check the disk before the next start")

// ErrLocked is wrapped with the path of the lock file.
var ErrLocked = errors.New("is locked by another process: stop that one first")
