package installer

import (
	"context"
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

// Layout describes where Gatehouse is installed on a server:
//
//	/opt/gatehouse/releases/VERSION/bin/gatehouse
//	/opt/gatehouse/releases/VERSION/gatehouse-cuda.pack    on a node with a GPU
//	/opt/gatehouse/releases/VERSION/lib                    the files of that pack
//	/opt/gatehouse/current  -> releases/VERSION    what the service runs
//	/opt/gatehouse/previous -> releases/VERSION    what it ran before
//	/usr/bin/gatehouse      -> /opt/gatehouse/current/bin/gatehouse
//
// Binaries are in a "bin" directory because SELinux policy lets a service execute files there (refpolicy,
// corecommands.fc).
type Layout struct {
	// Root is the directory that is, or will be, the server's "/". Empty means "/".
	Root string
}

const (
	home     = "/opt/gatehouse"
	current  = home + "/current"
	previous = home + "/previous"
	program  = "bin/gatehouse"
)

// ErrVersion reports an invalid version name.
var ErrVersion = errors.New("not a version: use letters, digits, '.', '-', '+' and '~', as in 1.4.0")

// A version is used as a directory name.
var versionName = regexp.MustCompile(`^[0-9A-Za-z][0-9A-Za-z.+~-]{0,63}$`)

func (l Layout) path(p string) string { return filepath.Join("/", l.Root, p) }

// Home returns the directory that holds the releases and their links.
func (l Layout) Home() string { return l.path(home) }

// Release returns the directory of a version.
func (l Layout) Release(version string) string {
	return filepath.Join(l.Home(), "releases", version)
}

// Binary returns the path of a version's binary.
func (l Layout) Binary(version string) string { return filepath.Join(l.Release(version), program) }

// Current returns the version that the service runs at its next start, or "".
func (l Layout) Current() (string, error) { return l.linkedVersion(current) }

// Previous returns the version that was current before, or "".
func (l Layout) Previous() (string, error) { return l.linkedVersion(previous) }

func (l Layout) linkedVersion(link string) (string, error) {
	to, err := os.Readlink(l.path(link))
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	return filepath.Base(to), err
}

// Releases returns the installed versions.
func (l Layout) Releases() ([]string, error) {
	entries, err := os.ReadDir(filepath.Join(l.Home(), "releases"))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	var all []string
	for _, e := range entries {
		if e.IsDir() && versionName.MatchString(e.Name()) { // other entries are incomplete installations
			all = append(all, e.Name())
		}
	}
	return all, err
}

// InstallRelease atomically installs a binary beside the other releases. It does not change the current
// release.
func (l Layout) InstallRelease(version string, binary io.Reader) (err error) {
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
	if err := writeNew(file, binary, 0o755); err != nil {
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

// AllowReleases lets the service run the installed releases under SELinux and fapolicyd. It follows each change to their files.
func (l Layout) AllowReleases(ctx context.Context, run RunFunc) error {
	return errors.Join(l.Relabel(ctx, run, l.Home()), l.updateTrust(ctx))
}

// SwitchRelease makes an installed version current and records the previous version. It takes effect at the
// service's next start.
func (l Layout) SwitchRelease(version string) error {
	if _, err := os.Stat(l.Binary(version)); err != nil || !versionName.MatchString(version) {
		return fmt.Errorf("release %q is not in %s: %w", version, filepath.Dir(l.Release("x")), fs.ErrNotExist)
	}
	was, err := l.Current()
	if err != nil || was == version {
		return err
	}
	if was != "" {
		if err := replaceSymlink("releases/"+was, l.path(previous)); err != nil {
			return err
		}
	}
	return replaceSymlink("releases/"+version, l.path(current))
}

// replaceSymlink atomically creates or replaces a symbolic link.
func replaceSymlink(to, path string) error {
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

// makeDir creates a directory and its parents. An existing directory keeps its mode.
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
	return os.Chmod(path, mode) // regardless of the umask
}
