package installer

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"

	"gatehouse/store/disk"
	"gatehouse/store/disk/killpoint"
)

// Layout says where the parts of Gatehouse lie on a server:
//
//	/opt/gatehouse/releases/VERSION/bin/gatehouse
//	/opt/gatehouse/current  -> releases/VERSION    what the service runs
//	/opt/gatehouse/previous -> releases/VERSION    what it ran before
//	/usr/bin/gatehouse      -> /opt/gatehouse/current/bin/gatehouse
//
// A binary lies in a folder "bin" because the rules of SELinux let a service run
// what is in one (refpolicy, corecommands.fc).
type Layout struct {
	// Root is the folder that is or will be the server's "/"; empty: "/".
	Root string
}

const (
	home     = "/opt/gatehouse"
	current  = home + "/current"
	previous = home + "/previous"
	program  = "bin/gatehouse"
)

// ErrVersion: a name that no release has.
var ErrVersion = errors.New("not a version: use letters, digits, '.', '-', '+' and '~', as in 1.4.0")

// A version is the name of a folder.
var versionName = regexp.MustCompile(`^[0-9A-Za-z][0-9A-Za-z.+~-]{0,63}$`)

func (l Layout) path(p string) string { return filepath.Join("/", l.Root, p) }

// Home holds the releases and the links to them.
func (l Layout) Home() string { return l.path(home) }

// Release is the folder of a version.
func (l Layout) Release(version string) string {
	return filepath.Join(l.Home(), "releases", version)
}

// Binary of a version.
func (l Layout) Binary(version string) string { return filepath.Join(l.Release(version), program) }

// Current is the version that the service runs at its next start; "" where there is none.
func (l Layout) Current() (string, error) { return l.linked(current) }

// Previous is the version that was current before; "" where there is none.
func (l Layout) Previous() (string, error) { return l.linked(previous) }

func (l Layout) linked(link string) (string, error) {
	to, err := os.Readlink(l.path(link))
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	return filepath.Base(to), err
}

// Releases are the versions that are placed.
func (l Layout) Releases() ([]string, error) {
	entries, err := os.ReadDir(filepath.Join(l.Home(), "releases"))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	var all []string
	for _, e := range entries {
		if e.IsDir() && versionName.MatchString(e.Name()) { // others are unfinished
			all = append(all, e.Name())
		}
	}
	return all, err
}

// Place puts a binary beside the other releases, whole or not at all. What the
// service runs stays as it is.
func (l Layout) Place(version string, binary io.Reader) (err error) {
	if !versionName.MatchString(version) {
		return fmt.Errorf("%q is %w", version, ErrVersion)
	}
	to := l.Release(version)
	if _, err := os.Lstat(to); err == nil {
		return fmt.Errorf("release %s: %w in %s", version, fs.ErrExist, to)
	}
	if err := makeDir(filepath.Dir(to), 0o755); err != nil {
		return err
	}
	temp, err := os.MkdirTemp(filepath.Dir(to), ".new-")
	if err != nil {
		return err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, os.RemoveAll(temp))
		}
	}()
	file := filepath.Join(temp, program)
	if err := makeDir(filepath.Dir(file), 0o755); err != nil {
		return err
	}
	if err := writeProgram(file, binary); err != nil {
		return err
	}
	if err := errors.Join(os.Chmod(temp, 0o755), disk.SyncDir(filepath.Dir(file)), disk.SyncDir(temp)); err != nil {
		return err
	}
	killpoint.At(killpoint.ReleaseWritten)
	if err := os.Rename(temp, to); err != nil {
		return err
	}
	killpoint.At(killpoint.ReleasePlaced)
	return disk.SyncDir(filepath.Dir(to))
}

func writeProgram(path string, from io.Reader) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o755)
	if err != nil {
		return err
	}
	_, err = io.Copy(f, from)
	return errors.Join(err, f.Chmod(0o755), f.Sync(), f.Close())
}

// Switch makes a placed version the current one and remembers the one before. The
// service runs it from its next start on.
func (l Layout) Switch(version string) error {
	if _, err := os.Stat(l.Binary(version)); err != nil || !versionName.MatchString(version) {
		return fmt.Errorf("release %q is not in %s: %w", version, filepath.Dir(l.Release("x")), fs.ErrNotExist)
	}
	was, err := l.Current()
	if err != nil || was == version {
		return err
	}
	if was != "" {
		if err := link("releases/"+was, l.path(previous)); err != nil {
			return err
		}
	}
	return link("releases/"+version, l.path(current))
}

// link makes or replaces a symbolic link in one step.
func link(to, path string) error {
	temp := path + ".new"
	if err := os.Remove(temp); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := os.Symlink(to, temp); err != nil {
		return err
	}
	if err := os.Rename(temp, path); err != nil {
		return errors.Join(err, os.Remove(temp))
	}
	return disk.SyncDir(filepath.Dir(path))
}

// makeDir makes a folder and those above it; one that is there keeps its mode.
func makeDir(path string, mode fs.FileMode) error {
	if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := makeDir(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	if err := os.MkdirAll(path, mode); err != nil {
		return err
	}
	return os.Chmod(path, mode) // whatever the umask is
}
