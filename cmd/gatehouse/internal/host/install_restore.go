package host

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	backupcmd "gatehouse/cmd/gatehouse/internal/backup"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/installer"
	"gatehouse/store/backup"
)

// restoreFlags are the flags that 'gatehouse install --restore' passes on to 'gatehouse restore'.
type restoreFlags struct {
	on      bool
	standby bool // the node is filled by 'gatehouse standby init'
	given   map[string]string
}

// define adds the flags of 'gatehouse restore', except those that are settings of the node.
func (r *restoreFlags) define(fs *flag.FlagSet) {
	r.given = map[string]string{}
	fs.BoolVar(&r.on, "restore", false, "restore the cluster from a backup before the service starts: see 'gatehouse help restore'")
	fs.BoolVar(&r.standby, "standby", false, "make this server a standby that follows a backup: see 'gatehouse help standby init'")
	own := flag.NewFlagSet("restore", flag.ContinueOnError)
	backupcmd.RestoreCommand().Flags(own)
	own.VisitAll(func(f *flag.Flag) {
		if fs.Lookup(f.Name) != nil {
			return
		}
		define := fs.Func
		if b, ok := f.Value.(interface{ IsBoolFlag() bool }); ok && b.IsBoolFlag() {
			define = fs.BoolFunc
		}
		with := "with --restore: "
		if isPruneFlag(f.Name) {
			with = "with --restore, --standby or --prune: "
		}
		define(f.Name, with+f.Usage, func(value string) error {
			r.given[f.Name] = value
			return f.Value.Set(value)
		})
	})
}

// folders makes the backup's paths absolute, and returns those that are not in an object store.
func (r *restoreFlags) folders() (all []string, err error) {
	for _, name := range []string{"from", "keys-from"} {
		if (backup.Location{Address: r.given[name]}).IsRemote() {
			if r.given["store-credentials"] == "" {
				return nil, cli.Usagef("a store needs --store-credentials FILE")
			}
			continue
		}
		if r.given[name], err = filepath.Abs(r.given[name]); err != nil {
			return nil, err
		}
		all = append(all, r.given[name])
	}
	return all, nil
}

// checkRestore refuses flags that do not go together, before anything is changed.
func (in *installFlags) checkRestore() error {
	if in.prune.on || in.prune.days != 0 {
		return in.checkPrune()
	}
	if in.restore.standby {
		return in.checkStandby()
	}
	switch r := in.restore; {
	case !r.on && len(r.given) > 0:
		return cli.Usagef("--%s needs --restore", slices.Sorted(maps.Keys(r.given))[0])
	case !r.on:
		return nil
	case in.token != "" || in.root != "" || in.place:
		return cli.Usagef("--restore cannot be combined with --join, --root or --place")
	case r.given["from"] == "" || r.given["keys-from"] == "":
		return cli.Usagef("--restore needs --from DIR and --keys-from DIR")
	}
	_, err := cli.ParseApprovals(in.restore.given["approved-by"])
	return err
}

// checkStandby is checkRestore for --standby, which takes the flags that name a backup.
func (in *installFlags) checkStandby() error {
	r := in.restore
	for _, name := range []string{"accept-loss", "approved-by", "cluster-is-gone", "copy", "until"} {
		if _, given := r.given[name]; given {
			return cli.Usagef("--%s cannot be combined with --standby", name)
		}
	}
	switch {
	case r.on || in.token != "" || in.root != "" || in.place:
		return cli.Usagef("--standby cannot be combined with --restore, --join, --root or --place")
	case r.given["from"] == "" || r.given["keys-from"] == "":
		return cli.Usagef("--standby needs --from DIR and --keys-from DIR")
	}
	return nil
}

// installRestored installs the service with a node that is restored from a backup.
func (in *installFlags) installRestored(ctx context.Context, c *cli.Call, i *installer.Installation, out installResult) error {
	r := &restoreProcess{Call: c, flags: in.restore.given, program: i.Binary(i.Version), command: []string{"restore"}}
	if in.restore.standby {
		r.command, r.flags["node-name"] = []string{"standby", "init"}, in.config.Name
	}
	readOnly, _ := strconv.ParseBool(r.flags["copy"]) // false if the flag is absent
	folders, err := in.restore.folders()
	if err != nil {
		return err
	}
	i.Restore = &installer.Restore{Folders: folders, ReadOnly: readOnly, Run: r.run}
	r.flags["data"], r.flags["seal-file"] = i.Data, i.KeyFile
	if c := in.config.HSM; c.IsSet() {
		r.flags["hsm-library"], r.flags["hsm-token"], r.flags["hsm-pin-file"] = c.Library, c.Token, c.PINFile
		if c.Slot != "" {
			r.flags["hsm-slot"] = c.Slot
		}
	}
	steps, err := i.Steps()
	if err != nil {
		return err
	}
	if !in.dry {
		if err := r.readFiles(ctx); err != nil {
			return err
		}
		out.Next, out.Restored = in.postRestoreAdvice(i, steps), &r.result
	}
	err = in.run(ctx, c, steps, out)
	if failed := (*stepError)(nil); r.done && errors.As(err, &failed) {
		fmt.Fprintf(c.Err, "%s", r.result) // the result cannot be retrieved later
		return fmt.Errorf(
			"the backup was restored, but the step '%s' failed: %w; see 'journalctl -u gatehouse', then run 'gatehouse install' without --restore",
			failed.step, failed.err)
	}
	return err
}

// postRestoreAdvice returns what the operator has to do once the steps are done.
func (in *installFlags) postRestoreAdvice(i *installer.Installation, steps []installer.Step) string {
	text := "The restored node is running. Next:\n"
	if steps[len(steps)-1].What != installer.Start {
		text = "This server has no systemd: have your service manager run 'gatehouse run --config " + installer.ConfigFile +
			"' as the user " + installer.User + ". Then:\n"
	}
	if in.restore.standby {
		return strings.Replace(text, "restored node", "standby", 1) + "  - Check it: 'gatehouse standby status --data " + i.Data + "'."
	}
	text += "  - Use the credentials that you had: there is no setup code. The cluster's CA and its shares still work.\n"
	if in.config.Certificate == "" {
		text += "  - Only clients that do not trust the cluster's CA need " + filepath.Join(i.Data, "tls", "cert.pem") + " (--ca).\n"
	}
	if i.Restore.ReadOnly {
		return text + "  - This is a copy with real personal data: keep clients away from it, and wipe it when the trial is over."
	}
	join := "gatehouse install --join TOKEN"
	for _, dir := range i.Restore.Folders {
		join += " --backup-folder " + dir
	}
	return text + `  - Check 'gatehouse cluster status' until no pictures are missing, and 'gatehouse backup status'.
  - Add the other servers: 'gatehouse cluster invite' here, '` + join + `' there.
  - Send auditors the new keys ('gatehouse audit trust'), and see what else 'gatehouse ready' lists.`
}

// A restoreProcess is a 'gatehouse restore' that runs as the service's user, so that the node
// owns its files and a backup that the service could not use fails before the start.
type restoreProcess struct {
	*cli.Call
	program string
	command []string
	flags   map[string]string
	secret  string
	files   map[string][]byte // by flag: the content of files that only root may be able to read
	done    bool
	result  json.RawMessage // with --json
}

// readFiles reads the secret and the files for object stores while this process is root.
func (r *restoreProcess) readFiles(ctx context.Context) (err error) {
	if r.files, err = readStoreFiles(r.flags); err != nil {
		return err
	}
	r.secret, err = backupcmd.ReadRecoverySecret(ctx, r.Call, cmp.Or(r.flags["secret-file"], "-"))
	return err
}

// readStoreFiles returns the contents of the files for object stores, by the flags that name them.
func readStoreFiles(flags map[string]string) (files map[string][]byte, err error) {
	files = map[string][]byte{}
	for name, limit := range map[string]int64{"store-credentials": backupcmd.MaxCredentials, "store-ca": cli.MaxCertificate} {
		if path := flags[name]; path != "" {
			files[name], err = cli.ReadText(path, limit)
			if err != nil {
				return nil, err
			}
		}
	}
	return files, nil
}

func (r *restoreProcess) run(ctx context.Context, as *syscall.Credential) error {
	var stdout bytes.Buffer
	cmd := exec.CommandContext(ctx, r.program, r.command...)
	cmd.Dir, cmd.Stdin, cmd.Stdout, cmd.Stderr = "/", strings.NewReader(r.secret), &stdout, r.Err
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: as, Pdeathsig: syscall.SIGTERM}
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	flags := maps.Clone(r.flags)
	flags["secret-file"], flags["json"] = "-", fmt.Sprint(r.JSON)
	for name, content := range r.files {
		f, err := newMemoryFile(name, content)
		if err != nil {
			return err
		}
		defer f.Close()
		flags[name] = fmt.Sprintf("/proc/self/fd/%d", 3+len(cmd.ExtraFiles))
		cmd.ExtraFiles = append(cmd.ExtraFiles, f)
	}
	for _, name := range slices.Sorted(maps.Keys(flags)) {
		cmd.Args = append(cmd.Args, "--"+name+"="+flags[name])
	}
	err := cmd.Run()
	if cmd.ProcessState == nil {
		return err
	}
	if !cmd.ProcessState.Success() {
		return r.reportFailure(stdout.Bytes(), max(cmd.ProcessState.ExitCode(), cli.ExitFailure))
	}
	if r.done = true; r.JSON {
		r.result = stdout.Bytes()
		return nil
	}
	for line := range strings.Lines(stdout.String()) {
		if !strings.Contains(line, "gatehouse run ") && !strings.HasPrefix(line, "Start it") { // the service starts the node
			fmt.Fprint(r.Out, line)
		}
	}
	return nil
}

// reportFailure ends the command with the exit code of the restore, which has printed its reason.
func (r *restoreProcess) reportFailure(stdout []byte, code int) error {
	text := "the restore did not finish, so the service was not started: run the same command again"
	var printed struct{ Error cli.Problem }
	if json.Unmarshal(stdout, &printed) == nil && printed.Error.Detail != "" {
		text += " once this is fixed: " + printed.Error.Detail
	}
	return r.FailWithCode(errors.New(text), code)
}

// newMemoryFile returns a file without a path, which a child process can open more than once.
func newMemoryFile(name string, content []byte) (*os.File, error) {
	fd, err := unix.MemfdCreate(name, unix.MFD_CLOEXEC)
	if err != nil {
		return nil, fmt.Errorf("cannot pass --%s to the restore process: %w", name, err)
	}
	f := os.NewFile(uintptr(fd), name)
	if _, err := f.Write(content); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}
