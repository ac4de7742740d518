package installer

import (
	"bytes"
	"context"
	_ "embed"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"gatehouse/store/disk"
)

const (
	// ConfigFile is the configuration file that the unit uses.
	ConfigFile = "/etc/gatehouse/gatehouse.yaml"
	// Data and KeyFile are the default data directory and the default key file that unseals it.
	Data    = "/var/lib/gatehouse"
	KeyFile = "/var/lib/gatehouse-key/key"

	// Command is the path by which operators run the program.
	Command = "/usr/bin/gatehouse"

	logs = "/var/log/gatehouse" // created for the service by systemd

	unitName = "gatehouse.service"
	unitFile = "/usr/lib/systemd/system/" + unitName
	// customUnit is the path of an administrator's own unit, which overrides the installed unit.
	customUnit  = "/etc/systemd/system/" + unitName
	pathsDropIn = customUnit + ".d/paths.conf"
	enabledLink = "/etc/systemd/system/multi-user.target.wants/" + unitName
)

// Unit is the systemd unit of the service.
//
//go:embed gatehouse.service
var Unit string

// Errors for things that block an installation.
var (
	ErrOwnUnit    = errors.New("is a custom unit that would override the installed unit")
	ErrConflict   = errors.New("already exists and does not belong to this installation: move it away")
	ErrWrongOwner = errors.New("belongs to another user, so that the node cannot create files there")
	ErrRunning    = errors.New("a node is running that the service does not manage: stop it first")
	ErrHome       = errors.New(
		"is in a home directory, which the service cannot see: move it elsewhere, " +
			"see " + startedByHand)
)

// startedByHand is the command that explains how to turn such a node into a service.
const startedByHand = "'gatehouse manual docs/operations/install.md#a-node-that-you-started-by-hand'"

// RunFunc runs a system command and waits for it to exit.
type RunFunc func(ctx context.Context, name string, args ...string) error

// Installation describes the desired state of a server.
type Installation struct {
	Layout
	Version string
	Program string   // path of the release's binary
	Config  string   // contents of the configuration file, if none exists yet
	Data    string   // data directory from the configuration
	KeyFile string   // if empty, the node remembers the path
	Writes  []string // other directories that the node writes to
	Reads   []string // other files that it reads
	Folders []string // of backups and storage tiers, which other servers use too
	Restart bool     // a running service is restarted
	PINFile string   // of the HSM, if the node has one
	GPU     GPUSetup
	PackSum string // SHA-256 of the manifest of the release's CUDA pack
	// NewConfig, if not empty, replaces the text of the existing configuration file.
	NewConfig string
	// Join joins a cluster as the service's user, before the service starts. If it is nil, the node creates a
	// new cluster.
	Join func(context.Context, *syscall.Credential) error
	// Restore, if not nil, fills the node from a backup before the service starts.
	Restore *Restore
	Run     RunFunc

	hasNode  bool     // the data directory already holds a node
	keyFiles []string // that node's key files that are present
}

// Step is one change to the server.
type Step struct {
	What string // description, such as "create the user gatehouse"
	Do   func(context.Context) error
}

// ReleaseSteps returns the steps that install the release beside the others. If there is no current release,
// or no node that depends on it, it becomes current.
func (i *Installation) ReleaseSteps() (steps []Step, err error) {
	installed, err := i.isInstalled()
	if err != nil {
		return nil, err
	}
	if !installed {
		steps = append(steps, Step{"copy release " + i.Version + " to " + i.Release(i.Version), i.copyRelease})
	}
	if i.hasFapolicyd() && (!installed || !i.isTrustCurrent()) {
		steps = append(steps, Step{"list the releases in " + trustFile, i.updateTrust})
	}
	now, err := i.Current()
	if err != nil {
		return nil, err
	}
	if now == "" || now != i.Version && i.onlyPrunes() {
		steps = append(steps, Step{"make it the current release", func(context.Context) error { return i.SwitchRelease(i.Version) }})
	}
	to, path := current+"/"+program, i.path(Command)
	switch was, err := os.Readlink(path); {
	case errors.Is(err, fs.ErrNotExist), err != nil && sameFile(path, i.Program):
		steps = append(steps, Step{"link " + Command + " to it", func(context.Context) error {
			return errors.Join(makeDir(filepath.Dir(path), 0o755), replaceSymlink(to, path))
		}})
	case err != nil || was != to:
		return nil, fmt.Errorf("%s %w", path, ErrConflict)
	}
	return steps, nil
}

// isInstalled reports whether the release is already installed. A different build of the same version is an
// error.
func (i *Installation) isInstalled() (bool, error) {
	there := i.Binary(i.Version)
	if _, err := os.Stat(there); errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	same, err := sameContents(there, i.Program)
	if err == nil && !same {
		err = fmt.Errorf("%s is another build of release %s: remove %s, unless the service uses it", there, i.Version, i.Release(i.Version))
	}
	return same, err
}

func (i *Installation) copyRelease(ctx context.Context) error {
	f, err := os.Open(i.Program)
	if err != nil {
		return err
	}
	defer f.Close()
	if err := i.InstallRelease(i.Version, f); err != nil {
		return err
	}
	return i.Relabel(ctx, i.Run, i.Home())
}

// Start is the description of the last step, which is omitted without systemd.
const Start = "start the service"

// Steps returns the remaining steps in order; there are none on a fully installed server. A failed step can
// be repeated.
func (i *Installation) Steps() ([]Step, error) {
	if st, err := os.Lstat(i.path(customUnit)); err == nil && st.Mode().IsRegular() {
		return nil, fmt.Errorf("%s %w: see %s", i.path(customUnit), ErrOwnUnit, startedByHand)
	}
	if i.exists(pruneCredentials) && !i.exists(ConfigFile) {
		return nil, fmt.Errorf("%s can delete the backup, which no node may: move the prune timer to another server, and run 'gatehouse uninstall' here",
			pruneCredentials)
	}
	node, err := i.ReadNode(i.Data)
	if err != nil {
		return nil, err
	}
	i.hasNode, i.keyFiles = node != nil, nil
	if node != nil {
		for _, f := range node.KeyFiles {
			if _, err := os.Stat(i.path(f)); err == nil { // skip key files that were moved or are on unplugged media
				i.keyFiles = append(i.keyFiles, f)
			}
		}
	}
	for _, p := range slices.Concat([]string{i.Data, i.KeyFile}, i.keyFiles, i.Writes, i.Reads) {
		if slices.ContainsFunc([]string{"/home", "/root", "/run/user"}, func(home string) bool { return isUnderDir(p, home) }) { // systemd.exec(5), ProtectHome
			return nil, fmt.Errorf("%s %w", p, ErrHome)
		}
	}
	steps, err := i.ReleaseSteps()
	if err != nil {
		return nil, err
	}
	for _, more := range []func() ([]Step, error){
		i.userSteps, i.packSteps, i.librarySteps, i.fileSteps, i.packRemovalSteps, i.directorySteps, i.pinSteps, i.restoreSteps, i.serviceSteps,
	} {
		s, err := more()
		if err != nil {
			return nil, err
		}
		steps = append(steps, s...)
	}
	return steps, nil
}

// fileSteps returns the steps that write the unit and the configuration. An existing configuration changes only
// by NewConfig.
func (i *Installation) fileSteps() (steps []Step, err error) {
	if _, err := os.Stat(i.path(ConfigFile)); errors.Is(err, fs.ErrNotExist) {
		steps = append(steps, i.writeStep(ConfigFile, i.Config))
	} else if i.NewConfig != "" {
		steps = append(steps, Step{"change the devices in " + ConfigFile, i.replaceConfig})
	}
	sharing, units, err := i.folderUnits()
	if err != nil {
		return nil, err
	}
	units = slices.Concat([][2]string{{unitFile, Unit}, {pathsDropIn, i.dropIn()}}, i.gpuUnits(), units)
	if i.Restore != nil {
		text, err := i.backupDropIn()
		if err != nil {
			return nil, err
		}
		units = append(units, [2]string{backupPaths, text})
	}
	written, err := i.unitSteps(units)
	return slices.Concat(steps, sharing, written), err
}

// unitSteps returns the steps that give files their texts, and make systemd read them. An empty text removes its file.
func (i *Installation) unitSteps(units [][2]string) (steps []Step, err error) {
	for _, f := range units {
		file, text := f[0], f[1]
		b, err := os.ReadFile(i.path(file))
		switch {
		case err != nil && !errors.Is(err, fs.ErrNotExist):
			return nil, err
		case string(b) == text:
			continue
		case text == "":
			steps = append(steps, Step{"remove " + file, func(context.Context) error { return os.Remove(i.path(file)) }})
		default:
			steps = append(steps, i.writeStep(file, text))
		}
	}
	if len(steps) > 0 && i.hasSystemd() {
		steps = append(steps, Step{"reload the systemd units", func(ctx context.Context) error { return i.Run(ctx, "systemctl", "daemon-reload") }})
	}
	return steps, nil
}

// replaceConfig atomically replaces the configuration file, and keeps its owner, its mode and a link to it.
func (i *Installation) replaceConfig(ctx context.Context) error {
	path, err := filepath.EvalSymlinks(i.path(ConfigFile))
	if err != nil {
		return err
	}
	if root, err := filepath.EvalSymlinks(i.path("/")); err != nil || root != "/" && !isUnderDir(path, root) {
		return fmt.Errorf("%s links to %s, outside of the image", i.path(ConfigFile), path)
	}
	st, err := os.Stat(path)
	if err != nil {
		return err
	}
	if err := disk.WriteFile(path, []byte(i.NewConfig), st.Mode().Perm()); err != nil {
		return err
	}
	owner := st.Sys().(*syscall.Stat_t)
	return errors.Join(os.Chown(path, int(owner.Uid), int(owner.Gid)), i.Relabel(ctx, i.Run, path))
}

func (i *Installation) writeStep(file, text string) Step {
	return Step{"write " + file, func(context.Context) error {
		if err := makeDir(filepath.Dir(i.path(file)), 0o755); err != nil {
			return err
		}
		if file == pruneCredentials {
			return disk.WriteFile(i.path(file), []byte(text), 0o600)
		}
		return disk.WriteFile(i.path(file), []byte(text), 0o644)
	}}
}

// dropIn returns a systemd drop-in that allows writes to configured paths that the unit does not cover.
func (i *Installation) dropIn() string {
	var all []string
	dirs := append([]string{i.Data}, i.Writes...)
	for _, file := range append([]string{i.KeyFile}, i.keyFiles...) { // the node rewrites key files with new secrets
		switch dir := filepath.Dir(file); {
		case file == "":
		case file == i.KeyFile && i.isServiceDir(dir):
			dirs = append(dirs, dir)
		default:
			dirs = append(dirs, file)
		}
	}
	for _, dir := range dirs {
		if !slices.ContainsFunc([]string{Data, filepath.Dir(KeyFile), logs}, func(own string) bool { return isUnderDir(dir, own) }) {
			all = append(all, `"-`+dir+`"`) // "-": a removable medium may be unplugged
		}
	}
	if len(all) == 0 {
		return ""
	}
	slices.Sort(all)
	return "# Written by 'gatehouse install' from " + ConfigFile + ".\n[Unit]\nAfter=remote-fs.target\n\n[Service]\nReadWritePaths=" +
		strings.Join(slices.Compact(all), " ") + "\n"
}

// isServiceDir reports whether a directory belongs, or will belong, to the service's user. The node creates
// key files only in such directories.
func (i *Installation) isServiceDir(dir string) bool {
	owner, err := ownerOf(i.path(dir))
	if err != nil || i.isNewKeyMedium(dir) {
		return true
	}
	uid, err := i.lookupServiceUID()
	return err == nil && owner == uid
}

// isNewKeyMedium reports whether a new node's key file goes into an empty directory, such as a new medium's, which can be
// handed to the service. An empty /mnt or /media is the system's.
func (i *Installation) isNewKeyMedium(dir string) bool {
	st, err1 := os.Stat(i.path(dir))
	parent, err2 := os.Stat(i.path(filepath.Dir(dir)))
	return !i.hasNode && err1 == nil && err2 == nil && dir == filepath.Dir(i.KeyFile) && isEmptyDir(i.path(dir)) &&
		(filepath.Dir(dir) != "/" || st.Sys().(*syscall.Stat_t).Dev != parent.Sys().(*syscall.Stat_t).Dev)
}

// KeyFileAt returns the key file for a path that an operator has named. In a directory it gets a folder of its own, so that
// the service need not be able to write to the rest of the medium.
func (l Layout) KeyFileAt(path string) string {
	if st, err := os.Stat(l.path(path)); err == nil && st.IsDir() {
		return filepath.Join(path, "gatehouse-key", "key")
	}
	return path
}

// isOnlyOwnerWritable reports whether only its owner can write to a directory. The group bits also reflect
// any ACL.
func isOnlyOwnerWritable(path string) bool {
	st, err := os.Stat(path)
	return err == nil && st.Mode()&0o022 == 0
}

func isUnderDir(path, dir string) bool { return path == dir || strings.HasPrefix(path, dir+"/") }

// directorySteps returns the steps that give the service's user the directories that the node writes to,
// their contents, and its key files.
func (i *Installation) directorySteps() (steps []Step, err error) {
	uid, err := i.lookupServiceUID()
	if errors.Is(err, errNoUser) {
		uid = -1 // matches no existing owner
	} else if err != nil {
		return nil, err
	}
	dirs := append([]string{i.Data}, i.Writes...)
	if !i.hasNode && i.KeyFile != "" {
		dirs = append(dirs, filepath.Dir(i.KeyFile))
	}
	for _, dir := range dirs {
		path := i.path(dir)
		owner, err := ownerOf(path)
		switch {
		case errors.Is(err, fs.ErrNotExist):
			steps = append(steps, Step{"create " + dir + " for the user " + User, func(context.Context) error {
				return errors.Join(makeDir(path, 0o700), i.chownToService(path))
			}})
		case err != nil:
			return nil, err
		case dir != i.Data && owner != uid && i.isNewKeyMedium(dir):
			steps = append(steps, i.chownStep(dir))
		case !i.hasNode && dir == filepath.Dir(i.KeyFile) && dir != i.Data && owner != uid:
			return nil, fmt.Errorf("%s %w: use --seal-file %s, which gives the key a folder of its own there", path, ErrWrongOwner, dir)
		case dir == i.Data && owner != uid:
			if (Server{Layout: i.Layout, Data: i.Data}).IsRunning() {
				return nil, fmt.Errorf("%s: %w", path, ErrRunning)
			}
			steps = append(steps, i.chownStep(dir))
		case owner != uid && !isUnderDir(dir, i.Data) && !isUnderDir(dir, logs) && isOnlyOwnerWritable(path):
			return nil, fmt.Errorf("%s %w: name a new directory, or let the user %s write there", path, ErrWrongOwner, User)
		}
	}
	files := append([]string{i.KeyFile}, i.keyFiles...)
	slices.Sort(files)
	for _, file := range slices.Compact(files) {
		if owner, err := ownerOf(i.path(file)); file != "" && err == nil && owner != uid { // a missing key file may be plugged in later
			steps = append(steps, i.chownStep(file))
		}
	}
	return steps, nil
}

func (i *Installation) chownStep(path string) Step {
	return Step{"hand " + path + " to the user " + User, func(ctx context.Context) error {
		return errors.Join(i.chownToService(i.path(path)), i.Relabel(ctx, i.Run, i.path(path)))
	}}
}

// serviceSteps returns the steps that join the cluster, and enable and start the service.
func (i *Installation) serviceSteps() (steps []Step, err error) {
	if i.Join != nil {
		steps = append(steps, Step{"join the cluster", func(ctx context.Context) error {
			as, err := i.serviceCredential(ctx)
			if err != nil {
				return err
			}
			return i.Join(ctx, as)
		}})
	}
	if _, err := os.Lstat(i.path(enabledLink)); errors.Is(err, fs.ErrNotExist) || i.Restore != nil { // a restore disables the service first
		steps = append(steps, Step{"start the service at every boot", i.autostartAction("enable")})
	}
	switch active := i.isServiceActive(); {
	case i.hasSystemd() && !active:
		steps = append(steps, Step{Start, func(ctx context.Context) error { return i.Run(ctx, "systemctl", "start", unitName) }})
	case active && i.Restart:
		steps = append(steps, Step{"restart the service", func(ctx context.Context) error { return i.Run(ctx, "systemctl", "restart", unitName) }})
	}
	return steps, nil
}

// autostartAction returns the action of a step that enables or disables the service.
func (i *Installation) autostartAction(verb string) func(context.Context) error {
	args := []string{verb, "--quiet", unitName}
	if i.Root != "" {
		args = append([]string{"--root=" + i.Root}, args...)
	}
	return func(ctx context.Context) error { return i.Run(ctx, "systemctl", args...) }
}

func (i *Installation) isServiceActive() bool {
	return i.hasSystemd() && i.Run(context.Background(), "systemctl", "is-active", "--quiet", unitName) == nil
}

func (l Layout) hasSystemd() bool {
	if l.Root != "" {
		return false
	}
	_, err := os.Stat("/run/systemd/system") // sd_booted(3)
	return err == nil
}

func sameFile(a, b string) bool {
	x, err1 := os.Stat(a)
	y, err2 := os.Stat(b)
	return err1 == nil && err2 == nil && os.SameFile(x, y)
}

// sameContents reports whether two files have the same bytes.
func sameContents(a, b string) (bool, error) {
	if sameFile(a, b) {
		return true, nil
	}
	x, err := os.Open(a)
	if err != nil {
		return false, err
	}
	defer x.Close()
	y, err := os.Open(b)
	if err != nil {
		return false, err
	}
	defer y.Close()
	var p, q [1 << 16]byte
	for {
		n, err1 := io.ReadFull(x, p[:])
		m, err2 := io.ReadFull(y, q[:])
		if !bytes.Equal(p[:n], q[:m]) {
			return false, nil
		}
		if err1 != nil || err2 != nil { // at EOF both fail
			ended := func(err error) bool { return errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) }
			if ended(err1) && ended(err2) {
				return true, nil
			}
			return false, errors.Join(err1, err2)
		}
	}
}
