package installer

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"slices"
	"strings"
	"syscall"
	"unicode"
)

// backupGroup is the group that gets a new backup's folders. NFS identifies users by number, and each server may number
// the service's user differently. Earlier manuals had operators create this group by hand.
const backupGroup = 4242

// ErrNotShared means that the service could not write to a folder that other servers use too.
var ErrNotShared = errors.New("is not shared with the service")

// folderSteps returns the steps that share the folders with all servers' services, and the groups that a service needs for
// them. It changes only an empty folder, because any other may hold files that are not the backup's.
func (i *Installation) folderSteps(folders []string) (steps []Step, groups []uint32, err error) {
	if err := checkFolderNames(folders); err != nil {
		return nil, nil, err
	}
	uid, _ := i.lookupServiceUID() // root's if there is no such user yet
	for _, dir := range folders {
		shared, err := i.sharedGroups([]string{dir})
		if err != nil {
			return nil, nil, err
		}
		path := i.path(dir)
		st, err := os.Stat(path)
		if err != nil {
			return nil, nil, err
		}
		writable := st.Mode()&0o002 != 0 || uid != 0 && int(st.Sys().(*syscall.Stat_t).Uid) == uid
		switch name := i.groupName(backupGroup); {
		case len(shared) > 0 && st.Mode()&0o070 == 0o070:
		case len(shared) > 0 || !isEmptyDir(path):
			if !writable {
				return nil, nil, fmt.Errorf("%[1]s %[2]w: name an empty folder or, if it holds only the backup, run 'chgrp -R %[3]d %[1]s && "+
					"chmod -R g+rwX %[1]s && find %[1]s -type d -exec chmod g+s {} +' on its file server", dir, ErrNotShared, backupGroup)
			}
		case name != "" && !strings.HasPrefix(name, User):
			return nil, nil, fmt.Errorf("%[1]s %[2]w, and the group %[3]d is %[4]s on this server: choose a number that no server uses, "+
				"and run 'chgrp NUMBER %[1]s && chmod 2770 %[1]s'", dir, ErrNotShared, backupGroup, name)
		default:
			shared = []uint32{backupGroup}
			steps = append(steps, Step{fmt.Sprintf("share %s with the group %d", dir, backupGroup), func(context.Context) error {
				err := os.Chown(path, -1, backupGroup)
				if err == nil {
					err = os.Chmod(path, fs.ModeSetgid|0o770)
				}
				if err != nil && !writable { // an SMB share has no owners, and NFS may squash root
					return fmt.Errorf("%w; run 'chgrp %d DIR && chmod 2770 DIR' on its file server", err, backupGroup)
				}
				return nil
			}})
		}
		groups = append(groups, shared...)
	}
	slices.Sort(groups)
	groups = slices.Compact(groups)
	return append(i.groupSteps(groups), steps...), groups, nil
}

// folderUnits returns the steps that share Folders, and a drop-in for each folder, so that a later installation can add
// one without naming the others. A node does not wait for the mount, because it must serve while its backup is away.
func (i *Installation) folderUnits() (steps []Step, units [][2]string, err error) {
	if steps, _, err = i.folderSteps(i.Folders); err != nil {
		return nil, nil, err
	}
	for _, dir := range i.Folders {
		_, groups, err := i.folderSteps([]string{dir})
		if err != nil {
			return nil, nil, err
		}
		units = append(units, [2]string{customUnit + ".d/folder" + strings.NewReplacer("-", "--", "/", "-").Replace(dir) + ".conf",
			"# Written by 'gatehouse install --backup-folder'.\n[Unit]\nAfter=remote-fs.target\n\n[Service]\n" + folderAccess([]string{dir}, groups, false)})
	}
	return steps, units, nil
}

// sharedGroups returns the groups with which folders are shared. The setgid bit distinguishes such a group from a folder's
// incidental group.
func (l Layout) sharedGroups(folders []string) (gids []uint32, err error) {
	for _, dir := range folders {
		st, err := os.Stat(l.path(dir))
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

// groupSteps returns the steps that name the groups, because systemd refuses a group without a name.
func (i *Installation) groupSteps(gids []uint32) (steps []Step) {
	for _, gid := range gids {
		if i.groupName(gid) != "" {
			continue
		}
		steps = append(steps, Step{fmt.Sprintf("create the group %d of the backup's folder", gid), func(ctx context.Context) error {
			if i.groupName(gid) != "" { // the new user's own group got this number
				return nil
			}
			return i.Run(ctx, "systemd-sysusers", "--root="+i.path("/"), "--inline", fmt.Sprintf("g %s-backup-%d %d", User, gid, gid))
		}})
	}
	return steps
}

// groupName returns the name of the group with this ID, or "". Under an alternate Root, only that root's /etc/group is read.
func (l Layout) groupName(gid uint32) string {
	id := fmt.Sprint(gid)
	if l.Root == "" {
		if g, err := user.LookupGroupId(id); err == nil {
			return g.Name
		}
		return ""
	}
	b, _ := os.ReadFile(l.path("/etc/group")) // without the file there is no group
	for line := range strings.Lines(string(b)) {
		if f := strings.Split(line, ":"); len(f) > 2 && f[2] == id {
			return f[0]
		}
	}
	return ""
}

// isEmptyDir reports whether a directory holds nothing but what a new file system has.
func isEmptyDir(path string) bool {
	all, err := os.ReadDir(path)
	return err == nil && !slices.ContainsFunc(all, func(e fs.DirEntry) bool { return e.Name() != "lost+found" && e.Name() != ".snapshot" })
}

// checkFolderNames refuses the folders that a unit cannot reach or name.
func checkFolderNames(folders []string) error {
	for _, dir := range folders {
		// ProtectHome and PrivateTmp hide these: see systemd.exec(5).
		if slices.ContainsFunc([]string{"/home", "/root", "/run/user", "/tmp", "/var/tmp"}, func(hidden string) bool { return isUnderDir(dir, hidden) }) {
			return fmt.Errorf("the service cannot see %s, because it is in a home or temporary directory: move or mount the backup elsewhere, such as /mnt",
				dir)
		}
	}
	return checkWords(folders)
}

// checkWords refuses what quoteWords cannot quote.
func checkWords(words []string) error {
	for _, w := range words {
		if strings.ContainsAny(w, `"\`) || strings.ContainsFunc(w, unicode.IsControl) {
			return fmt.Errorf("a systemd unit cannot name %q: use a path without quotes, backslashes and control characters", w)
		}
	}
	return nil
}

// quoteWords returns words as the value of a unit's setting, each with a prefix.
func quoteWords(prefix string, words []string) string {
	var quoted []string
	for _, w := range words {
		quoted = append(quoted, `"`+prefix+strings.ReplaceAll(w, "%", "%%")+`"`)
	}
	return strings.Join(quoted, " ")
}

// folderAccess returns the lines that let a service use folders, which need not be mounted when it starts.
func folderAccess(folders []string, groups []uint32, readOnly bool) string {
	text := "ReadWritePaths="
	if readOnly {
		text = "ReadOnlyPaths="
	}
	text += quoteWords("-", folders) + "\n"
	for _, gid := range groups {
		text += fmt.Sprintf("SupplementaryGroups=%d\n", gid)
	}
	if len(groups) > 0 {
		// The unit forbids chown and setting the setgid bit, so a new folder keeps the group only if it needs no chmod.
		text += "UMask=0007\n"
	}
	return text
}
