package installer

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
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
	shared, err := i.sharedGroups(i.Restore.Folders)
	if err != nil {
		return nil, err
	}
	steps = append(steps, i.groupSteps(shared)...)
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

// backupDropIn returns the text of backupPaths, which is empty if the backup has no folders.
func (i *Installation) backupDropIn() (string, error) {
	folders := i.Restore.Folders
	if err := checkFolderNames(folders); err != nil {
		return "", err
	}
	shared, err := i.sharedGroups(folders)
	if err != nil || len(folders) == 0 {
		return "", err
	}
	return fmt.Sprintf("# Written by 'gatehouse install --restore'. Edit it when the backup moves.\n[Unit]\nRequiresMountsFor=%s\n\n[Service]\n%s",
		quoteWords("", folders), folderAccess(folders, shared, i.Restore.ReadOnly)), nil
}
