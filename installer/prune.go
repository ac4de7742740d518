package installer

import (
	"cmp"
	"context"
	_ "embed" // for the units
	"errors"
	"io/fs"
	"os"
	"slices"
	"strings"
)

const (
	pruneTimerName   = "gatehouse-prune.timer"
	pruneTimerFile   = "/etc/systemd/system/" + pruneTimerName
	pruneTimerLink   = "/etc/systemd/system/timers.target.wants/" + pruneTimerName
	pruneServiceFile = "/etc/systemd/system/gatehouse-prune.service"
	pruneCredentials = "/etc/gatehouse/prune-credentials"
	pruneAuthority   = "/etc/gatehouse/prune-ca.pem"
)

//go:embed gatehouse-prune.service
var pruneService string

//go:embed gatehouse-prune.timer
var pruneTimer string

// ErrNodeWouldDelete means that credentials that can destroy the backup would be stored on a server of the cluster.
var ErrNodeWouldDelete = errors.New("this server has a node, and whoever breaks into a node must not be able to delete the backup: " +
	"install the timer on a server outside the cluster")

// ErrOtherBackup means that a backup would lose its timer.
var ErrOtherBackup = errors.New("this server already prunes another backup: use another server for a second one, or add --force if the backup has moved")

// Prune describes the daily 'gatehouse backup prune' of a server.
type Prune struct {
	From    string   // the address of the backup's data
	Replace bool     // the timer may be taken from another backup
	Args    []string // its other flags, but those for the two files below
	Folders []string // absolute paths of the backup's folders; object stores need none
	// Credentials and Authority are the contents of the files for object stores, or empty.
	Credentials, Authority string
}

// PruneSteps returns the remaining steps that install the program and a timer for p, but no node.
func (i *Installation) PruneSteps(p Prune) ([]Step, error) {
	if p.Credentials != "" && i.exists(ConfigFile) {
		return nil, ErrNodeWouldDelete
	}
	args := append([]string{"--from=" + p.From}, p.Args...)
	if was, err := os.ReadFile(i.path(pruneServiceFile)); err == nil && !p.Replace && !strings.Contains(string(was), commandLine(args[:1])) {
		return nil, ErrOtherBackup
	}
	release, err1 := i.ReleaseSteps()
	account, err2 := i.userSteps()
	sharing, groups, err3 := i.folderSteps(p.Folders)
	if err := cmp.Or(err1, err2, err3, checkWords(args)); err != nil {
		return nil, err
	}
	service := pruneService
	if len(p.Folders) > 0 {
		service += folderAccess(p.Folders, groups, false)
	}
	if p.Credentials != "" { // systemd opens the file, so that only root need be able to
		service, args = service+"StandardInput=file:"+pruneCredentials+"\n", append(args, "--store-credentials=-")
	}
	if p.Authority != "" {
		args = append(args, "--store-ca="+pruneAuthority)
	}
	service += "ExecStart=" + current + "/" + program + " backup prune " + commandLine(args) + "\n"
	files, err := i.unitSteps([][2]string{
		{pruneCredentials, p.Credentials}, {pruneAuthority, p.Authority}, {pruneServiceFile, service}, {pruneTimerFile, pruneTimer},
	})
	steps := slices.Concat(release, account, sharing, files)
	if !i.exists(pruneTimerLink) {
		steps = append(steps, Step{"prune the backup every day", i.switchUnit("enable", pruneTimerName)})
	}
	return steps, err
}

// commandLine quotes arguments for ExecStart=, which also expands variables.
func commandLine(args []string) string { return strings.ReplaceAll(quoteWords("", args), "$", "$$") }

// onlyPrunes reports whether the server has the timer and no node. No upgrade command then chooses its release.
func (l Layout) onlyPrunes() bool { return l.exists(pruneTimerFile) && !l.exists(ConfigFile) }

func (l Layout) exists(file string) bool {
	_, err := os.Lstat(l.path(file))
	return !errors.Is(err, fs.ErrNotExist)
}

// switchUnit returns the action that enables and starts a unit, or disables and stops it.
func (i *Installation) switchUnit(verb, unit string) func(context.Context) error {
	args := []string{verb, "--quiet", "--now", unit}
	if !i.hasSystemd() {
		args = []string{"--root=" + i.path("/"), verb, "--quiet", unit}
	}
	return func(ctx context.Context) error { return i.Run(ctx, "systemctl", args...) }
}
