package installer_test

import (
	"errors"
	"io/fs"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/installer"
)

// mounted returns an image with empty folders of root's.
func mounted(t *testing.T, folders ...string) *installer.Installation {
	t.Helper()
	if os.Getuid() != 0 {
		t.Skip("only root can give a folder away")
	}
	i := image(t)
	for _, dir := range folders {
		if err := os.MkdirAll(i.Root+dir+"/lost+found", 0o755); err != nil {
			t.Fatal(err)
		}
	}
	return i
}

func wantLines(t *testing.T, file string, lines ...string) {
	t.Helper()
	b, err := os.ReadFile(file)
	for _, line := range lines {
		if !strings.Contains(string(b), line+"\n") {
			t.Errorf("%s lacks %q: %s, %v", file, line, b, err)
		}
	}
}

func TestBackupFoldersAddUp(t *testing.T) {
	i := mounted(t, "/mnt/backup", "/mnt/tier")
	for _, dir := range []string{"/mnt/backup", "/mnt/tier"} {
		i.Folders = []string{dir}
		if err := install(t.Context(), i); err != nil {
			t.Fatal(err)
		}
	}
	for _, name := range []string{"backup", "tier"} {
		st, err := os.Stat(i.Root + "/mnt/" + name)
		require.NoError(t, err, name)
		assert.Equal(t, fs.ModeDir|fs.ModeSetgid|0o770, st.Mode(), "%s: Mode", name)
		assert.EqualValues(t, 4242, st.Sys().(*syscall.Stat_t).Gid, "%s: Sys.Gid", name)
		wantLines(t, i.Root+"/etc/systemd/system/gatehouse.service.d/folder-mnt-"+name+".conf",
			`ReadWritePaths="-/mnt/`+name+`"`, "SupplementaryGroups=4242", "UMask=0007")
	}
	save(t, i.Root, "mnt/tier/piece", "")
	save(t, i.Root, "etc/group", "gatehouse-backup-4242:x:4242:\n")
	if left, err := i.Steps(); err != nil || len(left) > 0 {
		t.Errorf("a second run: %v, %v", left, err)
	}
}

func TestFoldersThatAreNotGivenAway(t *testing.T) {
	for file, text := range map[string]string{"mnt/backup/payroll": "", "etc/group": "tellers:x:4242:\n"} {
		i := mounted(t, "/mnt/backup")
		i.Folders = []string{"/mnt/backup"}
		save(t, i.Root, file, text)
		if _, err := i.Steps(); !errors.Is(err, installer.ErrNotShared) {
			t.Errorf("with %s: %v", file, err)
		}
	}
}

func TestKeyFileOnAnotherMedium(t *testing.T) {
	for named, dir := range map[string]string{"/media/new/key": "/media/new", "/media/used": "/media/used/gatehouse-key"} {
		i := mounted(t, "/media/new")
		save(t, i.Root, "media/used/other", "")
		i.KeyFile = i.KeyFileAt(named)
		if err := install(t.Context(), i); err != nil {
			t.Fatal(err)
		}
		st, err := os.Stat(i.Root + dir)
		require.NoError(t, err, i.KeyFile)
		assert.Equal(t, serviceID(), int(st.Sys().(*syscall.Stat_t).Uid), "%s: Sys.Uid", i.KeyFile)
		assert.Equal(t, dir+"/key", i.KeyFile, "KeyFile")
		wantLines(t, i.Root+"/etc/systemd/system/gatehouse.service.d/paths.conf", `ReadWritePaths="-`+dir+`"`)
	}
}

func TestPruneTimer(t *testing.T) {
	i := mounted(t, "/mnt/keys")
	p := installer.Prune{From: "https://s3.test/100%$", Args: []string{"--keys-from=/mnt/keys"}, Folders: []string{"/mnt/keys"}, Credentials: "secret"}
	all, err := i.PruneSteps(p)
	steps(t, all, err)
	wantLines(t, i.Root+"/etc/systemd/system/gatehouse-prune.service", "SupplementaryGroups=4242", "StandardInput=file:/etc/gatehouse/prune-credentials",
		`backup prune "--from=https://s3.test/100%%$$" "--keys-from=/mnt/keys" "--store-credentials=-"`)
	credentials := i.Root + "/etc/gatehouse/prune-credentials"
	st, err := os.Stat(credentials)
	require.NoError(t, err)
	assert.EqualValues(t, 0o600, st.Mode(), "Mode")
	if _, err := i.Steps(); err == nil {
		t.Error("a node would be installed beside credentials that can delete the backup")
	}
	if _, err := i.PruneSteps(installer.Prune{From: "https://s3.test/second"}); !errors.Is(err, installer.ErrOtherBackup) {
		t.Errorf("for a second backup: %v", err)
	}

	i.Version = "1.1.0"
	all, err = i.ReleaseSteps()
	steps(t, all, err)
	if now, err := i.Current(); now != i.Version {
		t.Errorf("after a newer package it prunes with release %s, %v", now, err)
	}

	all, err = i.RemovalSteps()
	steps(t, all, err)
	if _, err := os.Stat(credentials); err == nil {
		t.Error("the credentials outlast the timer")
	}
	if err := install(t.Context(), i); err != nil {
		t.Fatal(err)
	}
	if _, err := i.PruneSteps(p); !errors.Is(err, installer.ErrNodeWouldDelete) {
		t.Errorf("beside a node: %v", err)
	}
}
