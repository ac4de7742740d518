package installer_test

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/installer"
)

const (
	backupDropIn = "/etc/systemd/system/gatehouse.service.d/backup.conf"
	atBoot       = "/etc/systemd/system/multi-user.target.wants/gatehouse.service"
)

// restoring returns an installation whose restore leaves a node behind.
func restoring(t *testing.T, folders ...string) *installer.Installation {
	i := image(t)
	for _, dir := range folders {
		save(t, i.Root, dir+"/piece", "")
	}
	i.Restore = &installer.Restore{Folders: folders, Run: func(context.Context, *syscall.Credential) error {
		save(t, i.Root, installer.Data+"/node.json", `{"cluster": "clu_06c2t0e6o1qk5f3b2a1s9d8f7g"}`)
		return nil
	}}
	return i
}

func install(ctx context.Context, i *installer.Installation) error {
	all, err := i.Steps()
	for _, s := range all {
		if err == nil {
			err = s.Do(ctx)
		}
	}
	return err
}

func TestFailedRestoreLeavesTheServiceDisabled(t *testing.T) {
	i := restoring(t, "/mnt/100% backup", "/mnt/keys")
	working, broken := i.Restore, errors.New("wrong secret")
	i.Restore = nil // an earlier installation has enabled the service
	if err := install(t.Context(), i); err != nil {
		t.Fatal(err)
	}
	i.Restore = &installer.Restore{Run: func(context.Context, *syscall.Credential) error { return broken }}
	require.ErrorIs(t, install(t.Context(), i), broken)
	if _, err := os.Lstat(i.Root + atBoot); err == nil {
		t.Error("the next boot would found an empty cluster")
	}

	i.Restore = working
	if err := install(t.Context(), i); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Lstat(i.Root + atBoot); err != nil {
		t.Error(err)
	}
	if err := install(t.Context(), i); !errors.Is(err, installer.ErrHasNode) {
		t.Errorf("a restore over a node: %v", err)
	}
	save(t, i.Root, installer.Data+"/restoring", "")
	if err := install(t.Context(), i); err != nil {
		t.Errorf("after an interruption at the very end: %v", err)
	}

	i.Restore = nil // a later installation keeps the drop-in
	err := install(t.Context(), i)
	b, _ := os.ReadFile(i.Root + backupDropIn)
	want := "[Unit]\n" + `RequiresMountsFor="/mnt/100%% backup" "/mnt/keys"` + "\n\n[Service]\n" + `ReadWritePaths="-/mnt/100%% backup" "-/mnt/keys"` + "\n"
	require.NoError(t, err)
	assert.True(t, strings.HasSuffix(string(b), want), "end of ReadFile: %q", b)
}

func TestRestoreOfACopyFromASharedFolder(t *testing.T) {
	i := restoring(t, "/mnt/backup")
	gid := os.Getgid()
	if os.Getuid() == 0 {
		gid = 4242
	} else if gid == 0 {
		t.Skip("root's group is never passed on")
	}
	if err := errors.Join(os.Chown(i.Root+"/mnt/backup", -1, gid), os.Chmod(i.Root+"/mnt/backup", fs.ModeSetgid|0o770)); err != nil {
		t.Fatal(err)
	}
	var as *syscall.Credential
	i.Restore.ReadOnly, i.Restore.Run = true, func(_ context.Context, c *syscall.Credential) error { as = c; return nil }
	if err := install(t.Context(), i); err != nil {
		t.Fatal(err)
	}
	if int(as.Uid) != serviceID() || !slices.Contains(as.Groups, uint32(gid)) {
		t.Errorf("it restored as %+v", as)
	}
	b, err := os.ReadFile(i.Root + backupDropIn)
	want := fmt.Sprintf("[Service]\nReadOnlyPaths=\"-/mnt/backup\"\nSupplementaryGroups=%d\nUMask=0007\n", gid)
	require.NoError(t, err)
	assert.True(t, strings.HasSuffix(string(b), want), "end of ReadFile: %q", b)
}

func TestRestoreRefusesFoldersThatTheServiceCannotUse(t *testing.T) {
	for dir, want := range map[string]string{
		"/home/anna/b": "cannot see", "/var/tmp/b": "cannot see", "/mnt/a\nUser=root": "cannot name", "/mnt/absent": "mounted",
	} {
		i := restoring(t)
		i.Restore.Folders = []string{dir}
		_, err := i.Steps()
		assert.ErrorContains(t, err, want, "%q", dir)
	}
}
