package installer

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"unicode"
)

// backupPaths is the drop-in that lets the service reach the backup. It is separate from paths.conf, which is
// regenerated from a configuration file that does not name the backup.
const backupPaths = customUnit + ".d/backup.conf"

// ErrHasNode means that a restore would overwrite a node.
var ErrHasNode = errors.New("already holds a node")

// Restore describes the backup from which an installation fills its node.
type Restore struct {
	Folders  []string // absolute paths of the backup's folders; object stores need none
	ReadOnly bool     // the node must not write to the folders
	// Run restores the backup with the credentials that the service will have.
	Run func(context.Context, *syscall.Credential) error
}

// restoreSteps returns the steps that fill the node. The service stays disabled until they succeed, because
// on an empty directory it would create a new cluster.
func (i *Installation) restoreSteps() (steps []Step, err error) {
	if i.Restore == nil {
		return nil, nil
	}
	if _, err := os.Stat(i.path(filepath.Join(i.Data, "restoring"))); i.hasNode && err != nil { // the file marks an interrupted restore
		return nil, fmt.Errorf("%s %w: to start that one, run 'gatehouse install' without --restore; to replace it, stop the service and move the directory "+
			"and its key file away", i.Data, ErrHasNode)
	}
	if i.isServiceActive() {
		return nil, errors.New("the service is running: stop it with 'systemctl stop gatehouse' first")
	}
	if _, err := os.Lstat(i.path(enabledLink)); err == nil {
		steps = append(steps, Step{"disable the service until the restore has succeeded", i.autostartAction("disable")})
	}
	shared, err := i.sharedGroups()
	if err != nil {
		return nil, err
	}
	for _, gid := range shared {
		if !i.hasGroup(gid) { // systemd refuses a group without a name
			steps = append(steps, Step{fmt.Sprintf("create the group %d of the backup's folder", gid), func(ctx context.Context) error {
				if i.hasGroup(gid) { // the new user's own group got this number
					return nil
				}
				return i.Run(ctx, "systemd-sysusers", "--root="+i.path("/"), "--inline", fmt.Sprintf("g %s-backup-%d %d", User, gid, gid))
			}})
		}
	}
	return append(steps, Step{"restore the backup into " + i.Data + " as the user " + User, func(ctx context.Context) error {
		as, err := i.serviceCredential(ctx, shared...)
		if err != nil {
			return err
		}
		for _, dir := range i.Restore.Folders {
			// The group bits also reflect any ACL.
			if st, err := os.Stat(i.path(dir)); err == nil && st.Mode()&0o055 == 0 && st.Sys().(*syscall.Stat_t).Uid != as.Uid {
				return fmt.Errorf("%s is readable only by its owner, which is not the user %s (%d): see 'gatehouse manual docs/operations/restore.md'",
					dir, User, as.Uid)
			}
		}
		return i.Restore.Run(ctx, as)
	}}), nil
}

// sharedGroups returns the groups with which an operator has shared the backup's folders. The setgid bit
// distinguishes such a group from a folder's incidental group.
func (i *Installation) sharedGroups() (gids []uint32, err error) {
	for _, dir := range i.Restore.Folders {
		st, err := os.Stat(i.path(dir))
		if err == nil && !st.IsDir() {
			err = syscall.ENOTDIR
		}
		if err != nil {
			return nil, fmt.Errorf("the backup's folder %s cannot be used; check the path, and that it is mounted: %w", dir, err)
		}
		if gid := st.Sys().(*syscall.Stat_t).Gid; st.Mode()&fs.ModeSetgid != 0 && gid != 0 && !slices.Contains(gids, gid) {
			gids = append(gids, gid)
		}
	}
	return gids, nil
}

// hasGroup reports whether a group has this ID. Under an alternate Root, only that root's /etc/group is read.
func (l Layout) hasGroup(gid uint32) bool {
	id := fmt.Sprint(gid)
	if l.Root == "" {
		_, err := user.LookupGroupId(id)
		return err == nil
	}
	b, _ := os.ReadFile(l.path("/etc/group")) // without the file there is no group
	return strings.Contains(string(b), ":"+id+":")
}

// backupDropIn returns the text of backupPaths, which is empty if the backup has no folders.
func (i *Installation) backupDropIn() (string, error) {
	var quoted, optional []string
	for _, dir := range i.Restore.Folders {
		// ProtectHome and PrivateTmp hide these: see systemd.exec(5).
		if slices.ContainsFunc([]string{"/home", "/root", "/run/user", "/tmp", "/var/tmp"}, func(hidden string) bool { return isUnderDir(dir, hidden) }) {
			return "", fmt.Errorf("the service cannot see %s, because it is in a home or temporary directory: move or mount the backup elsewhere, such as /mnt",
				dir)
		}
		if strings.ContainsAny(dir, `"\`) || strings.ContainsFunc(dir, unicode.IsControl) {
			return "", fmt.Errorf("a systemd unit cannot name %q: use a path without quotes, backslashes and control characters", dir)
		}
		dir = strings.ReplaceAll(dir, "%", "%%")
		quoted, optional = append(quoted, `"`+dir+`"`), append(optional, `"-`+dir+`"`)
	}
	shared, err := i.sharedGroups()
	if err != nil || len(quoted) == 0 {
		return "", err
	}
	access := "ReadWritePaths"
	if i.Restore.ReadOnly {
		access = "ReadOnlyPaths"
	}
	text := fmt.Sprintf("# Written by 'gatehouse install --restore'. Edit it when the backup moves.\n[Unit]\nRequiresMountsFor=%s\n\n[Service]\n%s=%s\n",
		strings.Join(quoted, " "), access, strings.Join(optional, " "))
	for _, gid := range shared {
		text += fmt.Sprintf("SupplementaryGroups=%d\n", gid)
	}
	if len(shared) > 0 {
		// The unit forbids chown and setting the setgid bit, so a new folder keeps the group only if it needs no chmod.
		text += "UMask=0007\n"
	}
	return text, nil
}
