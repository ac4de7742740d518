package installer_test

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/installer"
	"gatehouse/store/keys"
)

// serviceID returns the service user's id in the test images. A user other than root can only chown to
// itself.
func serviceID() int {
	if id := os.Getuid(); id != 0 {
		return id
	}
	return 990
}

// image installs into a temporary root. The two systemd programs that it calls are faked by a line and a
// link.
func image(t *testing.T) *installer.Installation {
	t.Helper()
	root := t.TempDir()
	save(t, root, "medium/gatehouse", "release 1")
	return &installer.Installation{
		Layout: installer.Layout{Root: root}, Version: "1.0.0", Program: filepath.Join(root, "medium/gatehouse"),
		Config: "data: /var/lib/gatehouse\n", Data: installer.Data, KeyFile: installer.KeyFile,
		Run: func(_ context.Context, name string, args ...string) error {
			unit, wants := args[len(args)-1], root+"/etc/systemd/system/multi-user.target.wants"
			if strings.HasSuffix(unit, ".timer") {
				wants = root + "/etc/systemd/system/timers.target.wants"
			}
			switch {
			case name == "systemd-sysusers":
				save(t, root, "etc/passwd", fmt.Sprintf("gatehouse:x:%d:%d::/:/usr/sbin/nologin\n", serviceID(), os.Getgid()))
				return nil
			case name == "systemctl" && slices.Contains(args, "enable"):
				return errors.Join(os.MkdirAll(wants, 0o755), os.Symlink("/usr/lib/systemd/system/"+unit, wants+"/"+unit))
			case name == "systemctl" && slices.Contains(args, "disable"):
				return os.Remove(wants + "/" + unit)
			}
			return fmt.Errorf("%s %q is not for an image", name, args)
		},
	}
}

func steps(t *testing.T, all []installer.Step, err error) (said []string) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range all {
		require.NoError(t, s.Do(t.Context()), s.What)
		said = append(said, s.What)
	}
	return said
}

func TestInstall(t *testing.T) {
	i := image(t)
	all, err := i.Steps()
	if len(steps(t, all, err)) == 0 {
		t.Fatal("nothing was to be done")
	}
	for path, mode := range map[string]fs.FileMode{
		"usr/bin/gatehouse": fs.ModeSymlink | 0o777, "opt/gatehouse/current/bin/gatehouse": 0o755, "etc/gatehouse/gatehouse.yaml": 0o644,
		"usr/lib/systemd/system/gatehouse.service": 0o644, "var/lib/gatehouse": fs.ModeDir | 0o700, "var/lib/gatehouse-key": fs.ModeDir | 0o700,
	} {
		st, err := os.Lstat(filepath.Join(i.Root, path))
		if err != nil || st.Mode() != mode {
			t.Errorf("%s: %v, %v; want %v", path, st, err, mode)
			continue
		}
		if owner := int(st.Sys().(*syscall.Stat_t).Uid); strings.HasPrefix(path, "var") && owner != serviceID() {
			t.Errorf("%s belongs to %d", path, owner)
		}
	}
	save(t, i.Root, "etc/gatehouse/gatehouse.yaml", "data: /var/lib/gatehouse\nqueue: 7\n")
	all, err = i.Steps()
	if again := steps(t, all, err); len(again) > 0 {
		t.Errorf("again: %q", again)
	}

	// Another release is installed beside it, and the service keeps running its own.
	save(t, i.Root, "medium/gatehouse", "release 2")
	if _, err := i.Steps(); err == nil {
		t.Error("another build with the same version was taken for this one")
	}
	i.Version = "2.0.0"
	all, err = i.Steps()
	steps(t, all, err)
	if now, err := i.Current(); now != "1.0.0" || err != nil {
		t.Errorf("the service would run %q, %v", now, err)
	}

	save(t, i.Root, "var/lib/gatehouse/state.db", "people")
	all, err = i.RemovalSteps()
	steps(t, all, err)
	for path, stays := range map[string]bool{"var/lib/gatehouse/state.db": true, "var/lib/gatehouse-key": true, "etc/gatehouse/gatehouse.yaml": true,
		"opt/gatehouse": false, "usr/bin/gatehouse": false, "usr/lib/systemd/system/gatehouse.service": false,
		"etc/systemd/system/multi-user.target.wants/gatehouse.service": false} {
		if _, err := os.Lstat(filepath.Join(i.Root, path)); (err == nil) != stays {
			t.Errorf("after the removal %s: %v", path, err)
		}
	}
}

// Conflicts are reported, and nothing is changed.
func TestWhatIsInTheWay(t *testing.T) {
	for _, c := range []struct {
		file string
		want error
	}{
		{"etc/systemd/system/gatehouse.service", installer.ErrOwnUnit},
		{"usr/bin/gatehouse", installer.ErrConflict},
		{"media/stick/other", installer.ErrWrongOwner},
	} {
		i := image(t)
		i.KeyFile = "/media/stick/key"
		save(t, i.Root, c.file, "somebody's")
		if os.Getuid() != 0 && errors.Is(c.want, installer.ErrWrongOwner) {
			continue // all files belong to this user, who is also the service user
		}
		if _, err := i.Steps(); !errors.Is(err, c.want) {
			t.Errorf("%s: %v, want %v", c.file, err, c.want)
		}
	}
}

// A manually run node keeps its key file, at the recorded path or moved with its directory. The service
// cannot see files in a home directory.
func TestANodeThatIsThere(t *testing.T) {
	i := image(t)
	const cluster = "clu_06c2t0e6o1qk5f3b2a1s9d8f7g"
	i.KeyFile = ""
	dir := i.Root + installer.Data
	save(t, i.Root, installer.Data+"/node.json", `{"cluster": "`+cluster+`", "name": "server-1"}`)
	_, err := keys.Create(dir, cluster, rand.Reader, func(s *keys.Store) error { _, err := s.AddKeyFile(dir + ".seal"); return err })
	if err != nil {
		t.Fatal(err)
	}
	remembers := func(key string) {
		t.Helper()
		b, err := os.ReadFile(dir + "/seal.json")
		if err == nil {
			err = os.WriteFile(dir+"/seal.json", regexp.MustCompile(`"path": ".*"`).ReplaceAll(b, []byte(`"path": "`+key+`"`)), 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	remembers("/home/anna/data.seal")
	n, err := i.ReadNode(installer.Data)
	require.NoError(t, err)
	assert.Equal(t, "server-1", n.Name, "Name")
	assert.Equal(t, installer.Data+".seal", i.MovedKeyFile(n, installer.Data), "MovedKeyFile")
	save(t, i.Root, "home/anna/data.seal", "")
	if _, err := i.Steps(); !errors.Is(err, installer.ErrHome) {
		t.Errorf("its key file is in a home directory: %v", err)
	}
	remembers(installer.Data + ".seal")
	n, err = i.ReadNode(installer.Data)
	require.NoError(t, err)
	assert.Empty(t, i.MovedKeyFile(n, installer.Data), "MovedKeyFile")
	all, err := i.Steps()
	steps(t, all, err)
	if b, err := os.ReadFile(i.Root + "/etc/systemd/system/gatehouse.service.d/paths.conf"); err != nil ||
		!strings.Contains(string(b), installer.Data+".seal") {
		t.Errorf("the key file cannot get a new secret: %q, %v", b, err)
	}
	for _, path := range []string{dir + "/seal.json", dir + ".seal"} {
		st, err := os.Stat(path)
		require.NoError(t, err, path)
		assert.Equal(t, serviceID(), int(st.Sys().(*syscall.Stat_t).Uid), "%s: Sys.Uid", path)
	}
	all, err = i.Steps()
	if again := steps(t, all, err); len(again) > 0 {
		t.Errorf("again: %q", again)
	}
}

// The unit lets the node write exactly where its current configuration requires.
func TestDataElsewhere(t *testing.T) {
	i := image(t)
	i.Data, i.Writes = "/srv/bank data", []string{"/var/log/gatehouse", "/srv/siem"}
	all, err := i.Steps()
	steps(t, all, err)
	const dropIn = "etc/systemd/system/gatehouse.service.d/paths.conf"
	b, err := os.ReadFile(filepath.Join(i.Root, dropIn))
	require.NoError(t, err)
	assert.Contains(t, string(b), `ReadWritePaths="-/srv/bank data" "-/srv/siem"`+"\n")
	i.Data, i.Writes = installer.Data, nil
	all, err = i.Steps()
	steps(t, all, err)
	if _, err := os.Stat(filepath.Join(i.Root, dropIn)); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the drop-in stays: %v", err)
	}
}

// systemdAnalyze returns the program, or skips the test where it cannot run.
func systemdAnalyze(t *testing.T) string {
	t.Helper()
	analyze, err := exec.LookPath("systemd-analyze")
	if err != nil {
		t.Skip("systemd-analyze is not installed")
	}
	if _, err := os.Stat("/run/systemd"); err != nil && os.Geteuid() != 0 {
		t.Skip("systemd has not booted this system, and systemd-analyze then needs root")
	}
	return analyze
}

func TestExposureOfTheUnit(t *testing.T) {
	analyze := systemdAnalyze(t)
	// The threshold is 1.5; it counts in tenths.
	out, err := exec.Command(analyze, "security", "--offline=true", "--threshold=15", "--no-pager", "gatehouse.service").CombinedOutput()
	assert.NoError(t, err, "%s", out)
}

// Hardened servers have a umask that would hide the program from the service.
func TestStrictUmask(t *testing.T) {
	i := image(t)
	i.Data = "/srv/bank/data"
	defer syscall.Umask(syscall.Umask(0o077))
	all, err := i.Steps()
	steps(t, all, err)
	for _, path := range []string{i.Binary(i.Version), i.Root + installer.ConfigFile, i.Root + "/srv/bank"} {
		for ; path != i.Root && path != i.Root+"/etc"; path = filepath.Dir(path) {
			st, err := os.Stat(path)
			require.NoError(t, err, path)
			assert.NotZero(t, st.Mode()&0o004, "%s: Mode & 0o004", path)
		}
	}
}

func TestForwardingToAnothersDirectory(t *testing.T) {
	i := image(t)
	i.Writes = []string{"/srv/siem"}
	save(t, i.Root, "srv/siem/other.log", "")
	_, err := i.Steps()
	assert.ErrorIs(t, err, installer.ErrWrongOwner)
}

func TestEarlierUnitIsReportedAndReplaced(t *testing.T) {
	const unit = "usr/lib/systemd/system/gatehouse.service"
	i := image(t)
	server := installer.Server{Layout: i.Layout}
	assert.Empty(t, server.CheckUnit(), "warnings without a unit")

	save(t, i.Root, unit, strings.Replace(installer.Unit, "OOMPolicy=continue\n", "", 1))
	assert.Len(t, server.CheckUnit(), 1, "warnings of an earlier unit")

	all, err := i.Steps()
	steps(t, all, err)
	installed, err := os.ReadFile(filepath.Join(i.Root, unit))
	require.NoError(t, err)
	assert.Contains(t, string(installed), "\nOOMPolicy=continue\n")
	assert.Contains(t, string(installed), "\nKillMode=mixed\n")
	assert.Empty(t, server.CheckUnit(), "warnings after the installation")
}
