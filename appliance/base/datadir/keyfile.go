package datadir

import (
	"fmt"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// KeyFilePath returns the path of a node's first key file.
func KeyFilePath(given, data string) (string, error) {
	if given == "" {
		return data + ".seal", nil
	}
	return filepath.Abs(given)
}

// CheckNewKeyFile returns an error if no key file can be created at path.
func CheckNewKeyFile(path string) error {
	if _, err := os.Lstat(path); err == nil {
		return fmt.Errorf("%w: the key file %s already exists and may belong to another node: mount that node's disk if it is missing, "+
			"or name a new one with --seal-file", ErrData, path)
	}
	if err := unix.Access(filepath.Dir(path), unix.W_OK|unix.X_OK); err != nil {
		return fmt.Errorf("the key file %s cannot be created: %w: name a place where this user may write with --seal-file", path, err)
	}
	return nil
}
