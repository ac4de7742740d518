package installer_test

import (
	"errors"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"gatehouse/installer"
	"gatehouse/store/disk"
)

// save writes a file of a server's root.
func save(t *testing.T, root, name, text string) {
	t.Helper()
	path := filepath.Join(root, name)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

func find(t *testing.T, all []installer.Check, name string) installer.Check {
	t.Helper()
	i := slices.IndexFunc(all, func(c installer.Check) bool { return c.Name == name })
	if i < 0 {
		t.Fatalf("nothing is said of %s: %+v", name, all)
	}
	return all[i]
}

func TestChecksOfTheMachine(t *testing.T) {
	type said struct {
		verdict installer.Verdict
		words   string
	}
	const swaps = "Filename\t\t\t\tType\t\tSize\n"
	for _, c := range []struct {
		name, libc string
		files      map[string]string
		want       map[string]said
	}{{
		"good", "2.100", map[string]string{
			"proc/meminfo": "MemTotal:       16316412 kB\nMemFree: 1 kB\n",
			"proc/swaps":   swaps + "/dev/zram0 partition 1\n",
			"etc/passwd":   "root:x:0:0::/:/bin/sh\ngatehouse:x:990:990::/:/bin/sh\n",
		}, map[string]said{"memory": {installer.Pass, "15.6 GiB"}, "swap": {installer.Pass, "none"},
			"service user": {installer.Pass, "gatehouse"}, "C library": {installer.Pass, "2.100"}},
	}, {
		"usable", "2.34", map[string]string{
			"proc/meminfo": "MemTotal:        4028340 kB\n",
			"proc/swaps":   swaps + "/dev/dm-1                               partition\t2097148\n",
		}, map[string]said{"memory": {installer.Warn, "8 GiB"}, "swap": {installer.Warn, "/dev/dm-1"},
			"service user": {installer.Pass, "none yet"}, "C library": {installer.Pass, "2.34"}},
	}, {
		"bad", "2.28", map[string]string{
			"proc/meminfo": "MemTotal:        1000000 kB\n",
			"etc/passwd":   "gatehouse:x:0:0::/:/bin/sh\n",
		}, map[string]said{"memory": {installer.Fail, "at least 2 GiB"},
			"service user": {installer.Fail, "root"}, "C library": {installer.Fail, "2.34"}},
	}} {
		t.Run(c.name, func(t *testing.T) {
			root := t.TempDir()
			for file, text := range c.files {
				save(t, root, file, text)
			}
			s := installer.Server{Layout: installer.Layout{Root: root}, Data: "/var/lib/gatehouse", Libc: "2.34", LibcHere: c.libc}
			all := s.Check(t.Context())
			for name, want := range c.want {
				got := find(t, all, name)
				if got.Verdict != want.verdict || !strings.Contains(got.Found+got.Remedy, want.words) ||
					(got.Remedy == "") != (want.verdict == installer.Pass) {
					t.Errorf("%+v, want %+v", got, want)
				}
			}
			if c.name == "bad" && !installer.AnyFailed(all) {
				t.Error("nothing failed")
			}
			if left, err := filepath.Glob(root + "/.gatehouse-probe-*"); err != nil || len(left) > 0 {
				t.Errorf("left behind: %q, %v", left, err)
			}
		})
	}
}

// Where SELinux enforces, systemd starts only a program with the right label.
func TestSELinux(t *testing.T) {
	root := t.TempDir()
	s := installer.Server{Layout: installer.Layout{Root: root}, Data: "/var/lib/gatehouse"}
	is := func(want installer.Verdict, words string) {
		t.Helper()
		if got := find(t, s.Check(t.Context()), "SELinux"); got.Verdict != want || !strings.Contains(got.Found+got.Remedy, words) {
			t.Errorf("%+v, want %s: %s", got, want, words)
		}
	}
	is(installer.Pass, "off")
	save(t, root, "sys/fs/selinux/enforce", "0")
	is(installer.Pass, "permissive")
	save(t, root, "sys/fs/selinux/enforce", "1")
	is(installer.Pass, "enforcing")
	if err := errors.Join(s.InstallRelease("1.0.0", strings.NewReader("x")), s.SwitchRelease("1.0.0")); err != nil {
		t.Fatal(err)
	}
	for label, want := range map[string]installer.Verdict{"system_u:object_r:bin_t:s0\x00": installer.Pass,
		"unconfined_u:object_r:usr_t:s0\x00": installer.Fail} {
		if err := unix.Setxattr(s.Binary("1.0.0"), "security.selinux", []byte(label), 0); err != nil {
			t.Skip("this user or file system can give no labels:", err)
		}
		is(want, map[installer.Verdict]string{installer.Pass: "enforcing", installer.Fail: "restorecon -R /opt/gatehouse"}[want])
	}
}

func TestFileSystems(t *testing.T) {
	const table = `22 28 0:21 / /proc rw,relatime - proc proc rw
28 1 254:0 / / rw,relatime - ext4 /dev/vda rw
30 28 254:1 / /data rw,noatime shared:1 - xfs /dev/vdb rw,nobarrier
31 28 254:2 / /data/good rw,noatime shared:1 - xfs /dev/vdc rw,attr2
32 28 0:40 / /mnt/bank\040share rw - nfs4 nas:/x rw,vers=4.2
33 28 0:41 / /run rw - tmpfs tmpfs rw
34 28 0:42 / /media ro - ext4 /dev/sdb ro
35 28 0:43 / /pool rw - zfs pool rw
`
	for path, want := range map[string]installer.Verdict{
		"/var/lib/gatehouse": installer.Pass, "/database": installer.Pass, "/data/x": installer.Fail, "/data/good": installer.Pass,
		"/mnt/bank share/x": installer.Fail, "/run/x": installer.Fail, "/media/x": installer.Fail, "/pool/x": installer.Warn,
	} {
		if got := installer.JudgeMount(table, path); got.Verdict != want {
			t.Errorf("%s: %+v, want %s", path, got, want)
		}
	}
}

func TestSlowDisks(t *testing.T) {
	for took, want := range map[time.Duration]installer.Verdict{time.Millisecond: installer.Pass, 30 * time.Millisecond: installer.Warn,
		2 * time.Second: installer.Fail} {
		if got := installer.JudgeSyncs(took, took, took); got.Verdict != want {
			t.Errorf("%v: %+v, want %s", took, got, want)
		}
	}
}

// A port in use is the running node's, or somebody else's.
func TestPorts(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	_, port, err := net.SplitHostPort(l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	s := installer.Server{Data: t.TempDir(), Listen: []string{l.Addr().String(), "203.0.113.7:0"}}
	all := s.Check(t.Context())
	if got := find(t, all, "port "+port); got.Verdict != installer.Fail || !strings.Contains(got.Remedy, port) {
		t.Errorf("a port in use: %+v", got)
	}
	if got := find(t, all, "port 0"); got.Verdict != installer.Fail || !strings.Contains(got.Remedy, "peer-listen") {
		t.Errorf("another server's address: %+v", got)
	}
	lock, err := disk.Lock(filepath.Join(s.Data, "lock"))
	if err != nil {
		t.Fatal(err)
	}
	if got := find(t, s.Check(t.Context()), "port "+port); got.Verdict != installer.Pass {
		t.Errorf("the running node's port: %+v", got)
	}
	if err := lock.Close(); err != nil {
		t.Fatal(err)
	}
	if s.IsRunning() {
		t.Error("a node runs that does not")
	}
}
