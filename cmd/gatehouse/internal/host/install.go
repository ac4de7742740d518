package host

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"

	members "gatehouse/appliance/ops/membership"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/installer"
	"gatehouse/store/backup"
)

func InstallCommands() []cli.Command {
	var o uninstallOptions
	var in installFlags
	return []cli.Command{{
		Name: "install", Summary: "install this program as a systemd service",
		Manual: `
Checks the server as 'gatehouse doctor' does, then creates the user gatehouse, copies
this program to /opt/gatehouse/releases, writes /etc/gatehouse/gatehouse.yaml and a
systemd unit, and starts the service. It then prints the setup code and the next
command. It never prompts, and needs no network.

The flags of 'gatehouse run' go into the configuration file. Without them the node serves
on all addresses (port 8443, and 8444 for other nodes), and clients can reach it by the
server's name and address. Only --device, --runtime and --fp16 change an existing
configuration. For other settings, edit it, run 'gatehouse config check', and restart
the service.

--device cuda:0 sets the node up for a GPU, also if it is already installed. The command
copies the CUDA pack that --runtime names into the release, gives the service access to
the GPUs, and adds a unit that loads NVIDIA's modules before each start. --device cpu
undoes all that. Either takes effect when you restart the service.

To turn a manually started node into a service, stop the node and run this command with
the flags that you started it with. The node keeps its data, and remembers --peer,
--node-name and --seal-file.

--backup-folder lets the service write to a mounted folder of the backup or the storage
tier. It shares an empty folder with the group 4242, through which all servers reach it.
A running node needs --restart too: do that on one server at a time.

--seal-file puts a new node's key file on another medium. If it names a directory, the
key gets a folder of its own there.

--prune installs no node, but a timer that runs 'gatehouse backup prune' every day. It
keeps a copy of --store-credentials for root alone, and refuses them on a node's server.

--join makes the server a node of an existing cluster: pass the token that 'gatehouse
cluster invite' prints on another server.

--restore restores a cluster from its backup on this server, with the flags of
'gatehouse restore'. The command restores the data as the user gatehouse, gives the
service access to the backup's folders, and starts the service. Only root needs read
access to the files with the secret and the credentials. If the restore fails or is
interrupted, the service is not started: repeat the command.

--standby does the same with 'gatehouse standby init', and the service then follows the
backup until it is promoted.

It is safe to run the command again: it performs only the missing steps. It
restarts a node only with --restart, and never replaces the release that a node runs.

Exit codes: 0 installed; 1 failure, or a check failed; 2 wrong usage; 3 the token or the
CUDA pack is refused, or the cluster rejected the node; with --restore, also the exit
codes of 'gatehouse restore'.

Examples:
  gatehouse install --dry-run
  gatehouse install --name idv.bank.example
  gatehouse install --device cuda:0 --runtime gatehouse-cuda.pack
  gatehouse install --join ghj1.eyJ… --backup-folder /mnt/backup --backup-folder /mnt/keys
  gatehouse install --prune --from /mnt/backup --keys-from /mnt/keys
  gatehouse install --restore --from /mnt/backup --keys-from /mnt/keys`,
		Flags: func(fs *flag.FlagSet) {
			in.define(fs)
			fs.StringVar(&in.token, "join", "", "join the cluster that issued this `TOKEN`")
			fs.StringVar(&in.root,
				"root", "", "install into the system that is mounted at this `DIR`; host names and addresses are not detected, so set them with flags")
			fs.BoolVar(&in.dry, "dry-run", false, "print what would be done, and change nothing")
			fs.BoolVar(&in.force, "force", false, "install even if a check fails; with --prune, replace the timer of another backup")
			fs.BoolVar(&in.place, "place", false, "only copy this release to /opt/gatehouse/releases, as a package does")
			fs.Func("backup-folder", "let the service write to this `DIR` of a backup or the storage tier (repeatable)", func(dir string) error {
				if dir == "" || (backup.Location{Address: dir}).IsRemote() {
					return errors.New("it takes a folder; an object store needs nothing on the servers")
				}
				dir, err := filepath.Abs(dir)
				in.folders = append(in.folders, dir)
				return err
			})
			fs.BoolVar(&in.restart, "restart", false, "restart the node if it is running, so that the changes take effect")
			in.restore.define(fs)
			in.prune.define(fs)
		},
		Run: in.install,
	}, {
		Name: "uninstall", Plain: true, Summary: "remove the service from this server and keep its data",
		Manual: `
Stops the service and any prune timer, and removes their units and /opt/gatehouse. The
data, the key file, the configuration and the user gatehouse are kept, and a later
'gatehouse install' reuses them.

If the node belongs to a cluster that continues without it, run 'gatehouse cluster remove'
on another node first.

Example:
  gatehouse uninstall --dry-run`,
		Flags: func(fs *flag.FlagSet) {
			fs.BoolVar(&o.dryRun, "dry-run", false, "print what would be done, and change nothing")
			fs.StringVar(&o.root, "root", "", "remove it from the system that is mounted at this `DIR`")
		},
		Run: o.run,
	}}
}

type uninstallOptions struct {
	dryRun bool
	root   string
}

func (o *uninstallOptions) run(ctx context.Context, c *cli.Call, _ []string) error {
	i := installer.Installation{Layout: installer.Layout{Root: o.root}, Run: runProgram}
	steps, err := i.RemovalSteps()
	if err != nil {
		return err
	}
	return runSteps(ctx, c, steps, o.dryRun, installResult{Next: "the data, the key file and " + installer.ConfigFile + " were kept"})
}

// installFlags holds the flags of 'gatehouse install', which include a node's settings.
type installFlags struct {
	runFlags
	token, root       string
	dry, force, place bool
	folders           []string
	restart           bool
	prune             pruneFlags
	restore           restoreFlags
	packSum           string // identifies the CUDA pack that this program accepts
}

// installResult is the output of 'gatehouse install'.
type installResult struct {
	Checks []installer.Check `json:"checks,omitempty"`
	Steps  []string          `json:"steps"`
	DryRun bool              `json:"dry_run,omitempty"`
	Setup  string            `json:"setup,omitempty"` // the command with the one-time code
	Next   string            `json:"next,omitempty"`
	// Restored is the result of 'gatehouse restore --json', once that has run.
	Restored *json.RawMessage `json:"restored,omitempty"`
}

func (in *installFlags) install(ctx context.Context, c *cli.Call, _ []string) (err error) {
	in.call = c
	if in.root != "" && in.token != "" {
		return cli.Usagef("--join works on the server itself, not with --root")
	}
	if err := in.checkRestore(); err != nil {
		return err
	}
	if !in.dry && os.Getuid() != 0 {
		return errors.New("only root can install a service: run it with sudo")
	}
	i := &installer.Installation{Layout: installer.Layout{Root: in.root}, Version: c.Build.Version, Program: "/proc/self/exe", Run: runProgram}
	i.Folders, i.Restart = in.folders, in.restart
	if in.prune.on {
		return in.installPrune(ctx, c, i)
	}
	if in.place {
		steps, err := i.ReleaseSteps()
		if err != nil {
			return err
		}
		return runSteps(ctx, c, steps, in.dry, installResult{})
	}
	if in.packSum, err = ownPackSum(); err != nil {
		return err
	}
	if err := in.configure(c, i); err != nil {
		return err
	}
	var out installResult
	if in.root == "" {
		s, err := in.requirements(i.Layout)
		if err != nil {
			return err
		}
		out.Checks = s.Check(ctx)
		if installer.AnyFailed(out.Checks) && !in.force && !in.dry {
			showChecks(c, out.Checks)
			return errors.New("a check failed, so nothing was installed; fix it, or add --force")
		}
	}
	if err := in.prepareJoin(c, i); err != nil {
		return err
	}
	if in.restore.on || in.restore.standby {
		return in.installRestored(ctx, c, i, out)
	}
	steps, err := i.Steps()
	if err != nil {
		return err
	}
	if (i.NewConfig != "" || len(i.Folders) > 0) && in.root == "" && !in.restart &&
		!slices.ContainsFunc(steps, func(s installer.Step) bool { return s.What == installer.Start }) {
		out.Next = "a running node uses the new settings after a restart: systemctl restart gatehouse"
	}
	return in.run(ctx, c, steps, out)
}

// run prints the checks and runs the steps.
func (in *installFlags) run(ctx context.Context, c *cli.Call, steps []installer.Step, out installResult) error {
	if found, err := exec.LookPath("gatehouse"); err == nil && in.root == "" {
		dir, err := filepath.EvalSymlinks(filepath.Dir(found)) // /bin may be /usr/bin
		if err == nil && dir != filepath.Dir(installer.Command) {
			out.Next = strings.TrimSpace(fmt.Sprintf("%s\n\n%s is found before %s, which the service uses: delete it", out.Next, found, installer.Command))
		}
	}
	if !c.JSON && out.Checks != nil {
		showChecks(c, out.Checks)
		fmt.Fprintln(c.Out)
	}
	return runSteps(ctx, c, steps, in.dry, out)
}

// configure determines the node's settings, from the existing configuration file or from the flags.
func (in *installFlags) configure(c *cli.Call, i *installer.Installation) error {
	file := filepath.Join("/", in.root, installer.ConfigFile)
	if in.file != "" {
		return cli.Usagef("the service reads %s: copy the file there instead of using --config", installer.ConfigFile)
	}
	if in.config.SealFile != "" {
		path, err := filepath.Abs(in.config.SealFile)
		if err := cmp.Or(err, in.flags.Set("seal-file", i.KeyFileAt(path))); err != nil {
			return err
		}
	}
	changes, err := in.takeGPUFlags(i)
	if err != nil {
		return err
	}
	if _, err := os.Stat(file); err == nil {
		there, err := changeSettings(file, changes, i)
		if err != nil {
			return err
		}
		if err := in.checkConflicts(there); err != nil {
			return err
		}
		in.runFlags, in.call = *there, c
	} else if !errors.Is(err, fs.ErrNotExist) {
		return err
	} else if err := in.applyServiceDefaults(i.Layout); err != nil {
		return err
	}
	node, err := i.ReadNode(in.config.Data)
	if err != nil {
		return err
	}
	settings, values := nodeSettings(newRunFlags().flags), map[string][]string{}
	in.flags.Visit(func(f *flag.Flag) {
		if settings[f.Name] != nil {
			values[f.Name] = flagValues(f)
		}
	})
	i.Config, i.Data, i.KeyFile = exampleConfig(settings, values), in.config.Data, in.config.SealFile
	i.PINFile, i.PackSum = in.config.HSM.PINFile, in.packSum
	i.GPU.Access, i.GPU.NeedsPack = in.setting("runtime") != "", in.setting("runtime") == installer.CUDAPack
	if i.KeyFile == "" && node == nil {
		i.KeyFile = i.Data + ".seal" // the node's default
	}
	for _, f := range nodeSettings(in.flags) {
		if isPath(f) && !isList(f) && f.Value.String() != "" {
			i.Reads = append(i.Reads, f.Value.String())
		}
	}
	for _, sink := range in.config.Forward {
		if path, ok := strings.CutPrefix(sink, "file://"); ok {
			path, _, _ = strings.Cut(path, "?")
			i.Writes = append(i.Writes, filepath.Dir(path))
		}
	}
	return nil
}

// checkConflicts rejects flags that contradict the existing configuration.
func (in *installFlags) checkConflicts(there *runFlags) error {
	var differ []string
	in.flags.Visit(func(f *flag.Flag) {
		if is := nodeSettings(there.flags)[f.Name]; is != nil && strings.Join(flagValues(f), ", ") != strings.Join(flagValues(is), ", ") {
			differ = append(differ, "--"+f.Name)
		}
	})
	if len(differ) == 0 {
		return nil
	}
	return cli.Usagef("%s already exists and conflicts with %s: edit the file, then run 'systemctl restart gatehouse'", there.file, strings.Join(differ, ", "))
}

// applyServiceDefaults fills in the defaults of a new service, and validates the settings like a
// configuration file. It adds names and addresses only if the service will run on this host, and skips
// settings that an existing node has stored.
func (r *runFlags) applyServiceDefaults(l installer.Layout) error {
	set := map[string]bool{}
	r.flags.Visit(func(f *flag.Flag) { set[f.Name] = true })
	for name, f := range nodeSettings(r.flags) {
		if _, listed := f.Value.(*validatedFlag); set[name] && isPath(f) && !listed && f.Value.String() != "" && !filepath.IsAbs(f.Value.String()) {
			path, err := filepath.Abs(f.Value.String())
			if err != nil {
				return err
			}
			if err := r.flags.Set(name, path); err != nil {
				return err
			}
		}
	}
	data := cmp.Or(r.config.Data, installer.Data)
	node, err := l.ReadNode(data)
	if err != nil && !errors.Is(err, fs.ErrPermission) { // any user may run 'doctor'
		return err
	}
	defaults := [][2]string{{"data", data}, {"listen", "0.0.0.0:8443"}, {"seal-file", installer.KeyFile}}
	if node == nil {
		node = &installer.Node{}
	} else {
		defaults[2][1] = l.MovedKeyFile(node, data)
	}
	if host, err := os.Hostname(); err == nil && l.Root == "" {
		short, _, _ := strings.Cut(host, ".")
		set["node-name"] = set["node-name"] || node.Name != ""
		defaults = append(defaults, [2]string{"node-name", short}, [2]string{"name", host})
	}
	if address, err := detectHostAddress(); err == nil && l.Root == "" {
		set["peer"] = set["peer"] || node.Peer != ""
		defaults = append(defaults, [2]string{"peer", net.JoinHostPort(address, "8444")}, [2]string{"name", address})
	}
	for _, d := range defaults {
		if !set[d[0]] && d[1] != "" {
			if err := r.flags.Set(d[0], d[1]); err != nil {
				return err
			}
		}
	}
	var wrong []string
	r.file = installer.ConfigFile // validate as the configuration file it will become
	for _, w := range r.check() {
		wrong = append(wrong, w.message)
	}
	if r.file = ""; len(wrong) > 0 {
		return cli.Usagef("%s", strings.Join(wrong, "; "))
	}
	return nil
}

// detectHostAddress returns this server's global IPv4 address. It fails unless there is exactly one.
func detectHostAddress() (string, error) {
	all, err := net.InterfaceAddrs()
	if err != nil {
		return "", err
	}
	var found []string
	for _, a := range all {
		if n, ok := a.(*net.IPNet); ok && n.IP.To4() != nil && n.IP.IsGlobalUnicast() {
			found = append(found, n.IP.String())
		}
	}
	if len(found) != 1 {
		return "", fmt.Errorf("this server has %d addresses (%s)", len(found), strings.Join(found, ", "))
	}
	return found[0], nil
}

// prepareJoin adds the step that joins the token's cluster, unless the node is already a member.
func (in *installFlags) prepareJoin(c *cli.Call, i *installer.Installation) error {
	if in.token == "" {
		return nil
	}
	token, err := members.ParseToken(in.token)
	if err != nil {
		return c.FailWithCode(err, cli.ExitRefused)
	}
	node, err := i.ReadNode(i.Data)
	if err != nil {
		return err
	}
	if node != nil {
		if node.Cluster != token.Cluster {
			return fmt.Errorf("%s holds a node of another cluster: run 'gatehouse uninstall', then delete the directory and its key file, and try again",
				i.Data)
		}
		return nil
	}
	if in.config.Peer == "" {
		_, err := detectHostAddress()
		return cli.Usagef("requires --peer HOST:PORT, at which the other nodes reach this one: %v", err)
	}
	_, err = os.Stat(installer.ConfigFile)
	writesConfig := errors.Is(err, fs.ErrNotExist)
	i.Join = func(ctx context.Context, as *syscall.Credential) error {
		args := []string{"cluster", "join", in.token, "--data", i.Data, "--seal-file", i.KeyFile, "--peer", in.config.Peer, "--name", in.config.Name}
		args = append(args, cli.HSMArgs(in.config.HSM)...)
		if in.config.PeerListen != "" {
			args = append(args, "--peer-listen", in.config.PeerListen)
		}
		cmd := exec.CommandContext(ctx, i.Binary(i.Version), args...)
		cmd.Dir = "/"
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: as}
		out, err := cmd.CombinedOutput()
		said := errors.New(strings.TrimPrefix(strings.TrimSpace(string(out)), "gatehouse: "))
		switch exit := (*exec.ExitError)(nil); {
		case !errors.As(err, &exit): // it could not be started, or succeeded
			return err
		case exit.ExitCode() == cli.ExitRefused:
			if writesConfig { // it would conflict with the flags that the refusal asks for
				said = errors.Join(said, os.Remove(installer.ConfigFile))
			}
			return c.FailWithCode(said, cli.ExitRefused)
		}
		return said
	}
	return nil
}

// maxErrorOutput is how many trailing bytes of a failed program's output runProgram puts in its error.
const maxErrorOutput = 2 << 10

func runProgram(ctx context.Context, name string, args ...string) error {
	out, err := exec.CommandContext(ctx, name, args...).CombinedOutput()
	if err != nil {
		return fmt.Errorf("%s: %w: %s", name, err, bytes.TrimSpace(out[max(0, len(out)-maxErrorOutput):]))
	}
	return nil
}

// A stepError reports which installation step failed.
type stepError struct {
	step string
	err  error
}

func (e *stepError) Error() string {
	return fmt.Sprintf("%s: %v; run the same command again once that is fixed", e.step, e.err)
}

func (e *stepError) Unwrap() error { return e.err }

// runSteps runs the steps in order, or only prints them if dry is set.
func runSteps(ctx context.Context, c *cli.Call, steps []installer.Step, dry bool, out installResult) error {
	out.Steps, out.DryRun = []string{}, dry
	say := func(format string, a ...any) {
		if !c.JSON {
			fmt.Fprintf(c.Out, format, a...)
		}
	}
	for _, s := range steps {
		if dry {
			say("would  %s\n", s.What)
		} else if err := s.Do(ctx); err != nil {
			return &stepError{s.What, err}
		} else {
			say("done   %s\n", s.What)
		}
		out.Steps = append(out.Steps, s.What)
	}
	if len(steps) == 0 {
		say("nothing to do\n")
	}
	if !dry && out.Restored == nil && slices.Contains(out.Steps, installer.Start) {
		out.Setup = readSetupCommand(ctx)
	}
	if c.JSON {
		c.Print(out)
		return nil
	}
	if out.Setup != "" {
		say("\nThis node is not set up yet. Create the first administrator with this one-time code:\n\n  %s\n", out.Setup)
	}
	if out.Next != "" && !dry {
		say("\n%s\n", out.Next)
	}
	return nil
}

// setupCommandLine matches the command that a node prints at start until it is set up.
var setupCommandLine = regexp.MustCompile(`gatehouse setup --server \S+ --ca \S+ --code \S+`)

// readSetupCommand returns the setup command from the service's journal, or "" if there is none.
func readSetupCommand(ctx context.Context) string {
	start, err := exec.CommandContext(ctx, "systemctl", "show", "--property=InvocationID", "--value", "gatehouse.service").Output()
	if err != nil {
		return ""
	}
	journal, err := exec.CommandContext(ctx, "journalctl", "--output=cat", "--no-pager", "_SYSTEMD_INVOCATION_ID="+strings.TrimSpace(string(start))).Output()
	if err != nil {
		return ""
	}
	return string(setupCommandLine.Find(journal))
}
