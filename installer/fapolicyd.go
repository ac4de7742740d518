package installer

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"gatehouse/installer/bundle"
	"gatehouse/store/disk"
)

// fapolicyd lets a service run only the programs and libraries of a package or a trust file, and releases belong to no package.
// The libraries inside the program need no entry: they are loaded from a memfd, which is on no mount that fapolicyd watches.
const (
	fapolicydConfig = "/etc/fapolicyd"
	fapolicydPID    = "/run/fapolicyd.pid"
	trustFile       = fapolicydConfig + "/trust.d/gatehouse"
	// reloadTimeout limits the wait for the daemon, which reads the files of all packages again.
	reloadTimeout = 30 * time.Second
)

func (l Layout) hasFapolicyd() bool { return l.exists(fapolicydConfig) }

func (l Layout) isFapolicydRunning() bool {
	b, err := os.ReadFile(l.path(fapolicydPID))
	pid := strings.TrimSpace(string(b))
	return err == nil && pid != "" && l.exists("/proc/"+pid)
}

// trustEntries returns the text of the trust file (fapolicyd.trust(5)). It covers every release, so that a rollback needs no change.
func (l Layout) trustEntries() (string, error) {
	versions, err := l.Releases()
	if err != nil {
		return "", err
	}
	var text strings.Builder
	var server Layout // the paths are those of the server, also in an image
	add := func(path string, f bundle.File) { fmt.Fprintln(&text, path, f.Bytes, f.SHA256) }
	for _, v := range versions {
		binary, err := describeFile(l.Binary(v))
		if errors.Is(err, fs.ErrNotExist) { // a partly deleted release
			continue
		}
		if err != nil {
			return "", err
		}
		add(server.Binary(v), binary)
		for _, f := range l.listedLibraries(v) {
			if strings.Contains(f.Name, ".so") {
				add(filepath.Join(server.librariesOf(v), f.Name), f)
			}
		}
	}
	return text.String(), nil
}

func (l Layout) isTrustCurrent() bool {
	want, err := l.trustEntries()
	has, _ := os.ReadFile(l.path(trustFile)) // a missing file lists nothing
	return err == nil && string(has) == want
}

// updateTrust makes fapolicyd, if it is installed, trust exactly the releases on this server.
func (l Layout) updateTrust(ctx context.Context) error {
	if !l.hasFapolicyd() {
		return nil
	}
	entries, err := l.trustEntries()
	if err != nil {
		return err
	}
	path := l.path(trustFile)
	if entries == "" {
		err = os.RemoveAll(path)
	} else {
		err = errors.Join(makeDir(filepath.Dir(path), 0o755), disk.WriteFile(path, []byte(entries), 0o644))
	}
	if err != nil || !l.isFapolicydRunning() {
		return err
	}
	return reloadFapolicyd(ctx, entries)
}

// reloadFapolicyd has the daemon read its trust files, and waits until it has the entries, because the service may be started
// next. It is no error if they never appear: the server's own rules may allow the program, and checkFapolicyd reports it.
func reloadFapolicyd(ctx context.Context, entries string) error {
	limited, cancel := context.WithTimeout(ctx, reloadTimeout)
	defer cancel()
	if out, err := exec.CommandContext(limited, "fapolicyd-cli", "--update").CombinedOutput(); err != nil {
		return fmt.Errorf("fapolicyd-cli --update: %w: %s; restart fapolicyd, and run this command again", err, bytes.TrimSpace(out))
	}
	for limited.Err() == nil && !hasFapolicydLoaded(limited, entries) {
		time.Sleep(time.Second)
	}
	return ctx.Err()
}

// hasFapolicydLoaded reports whether the daemon's database has all entries.
func hasFapolicydLoaded(ctx context.Context, entries string) bool {
	database, _ := exec.CommandContext(ctx, "fapolicyd-cli", "--dump-db").Output() // after an error, entries are missing
	for line := range strings.Lines(entries) {
		if !bytes.Contains(database, []byte(" "+line)) {
			return false
		}
	}
	return true
}

func (s Server) checkFapolicyd(ctx context.Context) Check {
	const name, remedy = "fapolicyd", "run 'gatehouse install --place'"
	entries, err := os.ReadFile(s.path(trustFile))
	release, _ := s.Current() // it is empty after an error
	running := s.isFapolicydRunning()
	switch {
	case release == "":
		return passCheck(name, "installed; 'gatehouse install' makes it trust the program")
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		return warnCheck(name, err.Error(), "run this as root")
	case running && !bytes.Contains(entries, []byte(Layout{}.Binary(release)+" ")):
		return failCheck(name, trustFile+" does not list release "+release, "its default rules keep the service from starting: "+remedy)
	case !s.isTrustCurrent():
		return warnCheck(name, trustFile+" does not match the installed releases", remedy)
	case len(s.GPUs) > 0 && s.listedLibraries(release) == nil:
		return warnCheck(name, "the CUDA libraries are not part of the release, and so not trusted", "run 'gatehouse install --runtime FILE'")
	case !running:
		return passCheck(name, "not running; its trust file lists the releases")
	case !hasFapolicydLoaded(ctx, string(entries)):
		return warnCheck(name, "it has not loaded "+trustFile,
			"use fapolicyd 1.1 or later, have 'file' in the setting trust of "+fapolicydConfig+"/fapolicyd.conf, and restart it")
	}
	return passCheck(name, "trusts the installed releases")
}
