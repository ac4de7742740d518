package keys

import (
	"fmt"
	"io"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"gatehouse/store/disk"
)

// secretMode is the mode of all key files: accessible only to the owner.
const secretMode = 0o600

// groupAccessName is a file in the data directory that allows the group of the key files to access them.
const groupAccessName = "group-access"

// AllowGroupAccess sets whether the key files of a directory are accepted if their group can access them. Kubernetes gives it
// that access at each mount. The choice is kept in the directory, because the offline commands have no configuration.
func AllowGroupAccess(dir string, allow bool) error {
	path := filepath.Join(dir, groupAccessName)
	switch {
	case allow == allowsGroupAccess(dir):
		return nil
	case allow:
		return disk.WriteFile(path, []byte("the node was started with --group-access\n"), secretMode)
	}
	return os.Remove(path)
}

func allowsGroupAccess(dir string) bool {
	_, err := os.Lstat(filepath.Join(dir, groupAccessName))
	return err == nil
}

// readFile reads a key file of the directory dir, of at most limit bytes. It rejects a file that other users can access.
func readFile(dir, path string, limit int64) ([]byte, error) {
	// O_NONBLOCK keeps the open from blocking if the path is a FIFO.
	f, err := os.OpenFile(path, os.O_RDONLY|unix.O_NONBLOCK, 0)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	switch {
	case !info.Mode().IsRegular():
		return nil, fmt.Errorf("%s: a %v %w", path, info.Mode().Type(), ErrFormat)
	case info.Mode().Perm()&0o007 != 0:
		return nil, fmt.Errorf("%s (mode %04o) %w", path, info.Mode().Perm(), ErrPermissions)
	case info.Mode().Perm()&0o070 != 0 && !allowsGroupAccess(dir):
		return nil, fmt.Errorf("%s (mode %04o) %w; if Kubernetes' fsGroup has set that mode, start the node with --group-access instead",
			path, info.Mode().Perm(), ErrPermissions)
	case info.Size() > limit:
		return nil, fmt.Errorf("%s: %d bytes %w of %d", path, info.Size(), ErrLimit, limit)
	}
	// Read one byte more than Stat reported, to reject a file that is growing.
	data := make([]byte, info.Size()+1)
	n, err := io.ReadFull(f, data)
	switch err {
	case io.EOF, io.ErrUnexpectedEOF:
		return data[:n], nil
	case nil:
		return nil, fmt.Errorf("%s grew while it was read: it %w", path, ErrLimit)
	default:
		return nil, err
	}
}

// writeFile replaces a file atomically. It also wipes the old file, which may hold keys that the new one no
// longer has.
func writeFile(path string, data []byte) error {
	before := openForWipe(path)
	defer before.wipe()
	if err := disk.WriteFile(path, data, secretMode); err != nil {
		return fmt.Errorf("writing %s: %w", path, err)
	}
	return nil
}

// wipeHandle keeps a file open so that it can be wiped after it is unlinked.
type wipeHandle struct{ *os.File }

func openForWipe(path string) wipeHandle {
	f, err := os.OpenFile(path, os.O_WRONLY|unix.O_NONBLOCK, 0)
	if err != nil {
		return wipeHandle{} // no such file
	}
	return wipeHandle{f}
}

// wipe overwrites the file in place once it is unlinked. Flash and similar disks keep the old blocks until
// they reuse them, but those are encrypted and nothing relies on the wipe.
func (h wipeHandle) wipe() {
	if h.File == nil {
		return
	}
	defer h.Close()
	var st unix.Stat_t
	if unix.Fstat(int(h.Fd()), &st) != nil || st.Nlink != 0 || st.Mode&unix.S_IFMT != unix.S_IFREG {
		return
	}
	if _, err := h.WriteAt(make([]byte, st.Size), 0); err == nil {
		_ = h.Sync()
	}
}

// checkAbsent returns ErrExists if path exists.
func checkAbsent(path string) error {
	switch _, err := os.Lstat(path); {
	case err == nil:
		return fmt.Errorf("%s %w", path, ErrExists)
	case os.IsNotExist(err):
		return nil
	default:
		return err
	}
}
