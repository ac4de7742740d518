package host

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"text/tabwriter"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/datadir"
	"gatehouse/appliance/base/manual"
	"gatehouse/appliance/client"
	"gatehouse/appliance/offline"
	"gatehouse/appliance/ops/membership"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/installer"
	"gatehouse/store/keys/hsm"
)

func DoctorCommand() cli.Command {
	var o doctorOptions
	return cli.Command{
		Name: "doctor", Online: true, Summary: "check this server, and the node that runs on it",
		Manual: `
Checks whether this server meets a node's requirements: CPU, memory, C library, kernel,
clock, swap, file system, disk speed, ports. Each row says what was found, and what to
do if it is not right. 'gatehouse install' does the same checks first. The check
'models' warns if the program was built with the model pack 'starter'.

If the settings name a GPU, it also checks NVIDIA's driver, the module nvidia-uvm, the
device files, the service's access to them, each GPU's compute capability and memory,
and the CUDA pack. To check a GPU before you install anything, name it with --device.

If the settings name an HSM, it checks the library, the token, its mechanisms and the
PIN file, without logging in. Run as root, it does so as the node's user.

If a node runs here, the last rows show its own health and that of its cluster. For the
details, the profile must have the key of an administrator, or of a client with the role
monitor. On a standby, the last row shows whether it follows the backup.

The command reads the settings from /etc/gatehouse/gatehouse.yaml, or from the file
given with --config. It measures the disk speed for up to a second, by writing a small
file next to the data.

Exit codes: 0 nothing failed; 1 at least one check failed.

Examples:
  gatehouse doctor --json
  gatehouse doctor --device cuda:0 --runtime gatehouse-cuda.pack`,
		Flags: func(fs *flag.FlagSet) {
			fs.StringVar(&o.config, "config", "", "check with the settings in this `FILE` (default: "+installer.ConfigFile+", if it exists)")
			fs.StringVar(&o.device, "device", "", "check this `DEVICE` instead of the configured one: cuda:0, or several: cuda:0,cuda:1")
			fs.StringVar(&o.runtime, "runtime", "", "check this CUDA pack `FILE` instead of the configured one")
		},
		Run: o.run,
	}
}

type doctorOptions struct{ config, device, runtime string }

func (o *doctorOptions) run(ctx context.Context, c *cli.Call, _ []string) error {
	if _, _, err := cli.ParseDevices(cmp.Or(o.device, "cpu")); err != nil {
		return err
	}
	r, err := loadServiceSettings(o.config)
	if err != nil {
		return err
	}
	r.call.Device, r.call.CUDA.Pack = cmp.Or(o.device, r.call.Device), cmp.Or(o.runtime, r.call.CUDA.Pack)
	s, err := r.requirements(installer.Layout{})
	if err != nil {
		return err
	}
	var running []installer.Check
	var asking sync.WaitGroup // A node that hangs takes all the time that the command has.
	switch {
	case c.Node.Server == "" && s.IsRunning() && datadir.IsStandby(r.config.Data):
		running = append(running, r.checkRunningStandby(ctx))
	case c.Node.Server != "" || s.IsRunning():
		asking.Go(func() { running = r.checkNode(ctx, c) })
	}
	all := append(s.Check(ctx), checkModels(r.call))
	all = append(all, r.checkRuntime()...)
	if o.device == "" && len(s.GPUs) > 0 && r.call.CUDA.Pack == "" { // --device alone asks only about the GPU
		all = append(all, installer.Check{Name: "CUDA pack", Verdict: installer.Fail, Found: "device names a GPU, but runtime is not set",
			Remedy: "run 'gatehouse install --runtime FILE' with the CUDA pack of this release, or set runtime to its path"})
	}
	asking.Wait()
	all = slices.Concat(all, r.checkHSM(ctx), running) // checkHSM gives up root, so it runs last
	showChecks(c, all)
	if installer.AnyFailed(all) {
		c.Exit = cli.ExitFailure
	}
	return nil
}

// checkModels checks the model pack of this program, or the one that the node's settings name.
func checkModels(c *cli.Call) installer.Check {
	p, err := c.OpenPack()
	switch {
	case err != nil:
		return installer.Check{Name: "models", Verdict: installer.Fail, Found: err.Error(), Remedy: "restore the pack or the program from the release"}
	case p.IsStarter():
		return installer.Check{Name: "models", Verdict: installer.Warn, Found: "pack starter, whose liveness model refuses many live faces",
			Remedy: "build with the MiniFASNet files: make MODELS=DIR"}
	}
	return installer.Check{Name: "models", Verdict: installer.Pass, Found: "pack " + p.ID + ", version " + p.Version}
}

// loadServiceSettings returns the settings in file or in the service's file. If there is neither, it returns
// those of a new installation.
func loadServiceSettings(file string) (*runFlags, error) {
	r := newRunFlags()
	r.file, r.packOptional = file, true
	if file == "" {
		if _, err := os.Stat(installer.ConfigFile); errors.Is(err, fs.ErrNotExist) {
			return r, r.applyServiceDefaults(installer.Layout{})
		}
		r.file = installer.ConfigFile
	}
	_, err := r.loadSettings()
	return r, err
}

// requirements returns what these settings require of the server.
func (r *runFlags) requirements(l installer.Layout) (*installer.Server, error) {
	v, err := readVersions(r.call.Build)
	if err != nil {
		return nil, err
	}
	s := &installer.Server{Layout: l, Data: r.config.Data, Listen: []string{r.config.Listen}, GPUs: r.gpuNumbers(),
		Libc: v.LibcAlone, LibcHere: v.HostLibc}
	if found, _ := filepath.Glob("/usr/lib*/*/libstdc++.so.6"); len(found) > 0 { // Debian
		s.Libc = v.Libc
	} else if _, err := os.Stat("/usr/lib64/libstdc++.so.6"); err == nil {
		s.Libc = v.Libc
	}
	for _, more := range []string{r.config.Console, r.config.Capture.Listen, cmp.Or(r.config.PeerListen, r.config.Peer)} {
		if more != "" {
			s.Listen = append(s.Listen, more)
		}
	}
	return s, nil
}

// showChecks prints the rows, each with its remedy.
func showChecks(c *cli.Call, all []installer.Check) {
	if c.JSON || c.JSONL {
		c.Print(map[string][]installer.Check{"checks": all})
		return
	}
	t := tabwriter.NewWriter(c.Out, 0, 0, 2, ' ', 0)
	for _, k := range all {
		fmt.Fprintf(t, "%s\t%s\t%s\n", formatVerdict(k.Verdict), k.Name, cli.OneLine(k.Found))
		if k.Remedy != "" {
			fmt.Fprintf(t, "\t\t-> %s\n", cli.OneLine(k.Remedy))
		}
	}
	_ = t.Flush() // c.Out records any write error
}

func formatVerdict(v installer.Verdict) string {
	if v == installer.Pass {
		return "pass"
	}
	return strings.ToUpper(string(v))
}

// checkNode runs the health checks of the local node, or of the node that the flags select.
func (r *runFlags) checkNode(ctx context.Context, c *cli.Call) []installer.Check {
	node, err := r.nodeClient(c)
	if err != nil {
		return []installer.Check{{Name: "node", Verdict: installer.Warn, Found: "the node is running but cannot be queried: " + err.Error(),
			Remedy: "name its administrator's profile with --profile"}}
	}
	cluster := make(chan []installer.Check, 1)
	go func() { cluster <- checkCluster(ctx, node) }()
	ready, warning, err := cli.Ask(ctx, node, (*client.Client).Ready)
	problems := <-cluster
	if err != nil {
		return []installer.Check{{Name: "node", Verdict: installer.Fail, Found: err.Error(), Remedy: "see its log: journalctl -u gatehouse"}}
	}
	var all []installer.Check
	for _, k := range ready.Checks {
		one := installer.Check{Name: "node: " + k.Name, Verdict: installer.Pass, Found: cli.ValueOr(k.Detail, "in order")}
		if !k.Ok {
			one.Verdict, one.Remedy = installer.Fail, "see the rows 'cluster' below, and 'gatehouse manual docs/runbook.md'"
		}
		all = append(all, one)
	}
	if len(all) == 0 {
		all = append(all, readinessCheck(ready.Ready))
	}
	if warning != "" {
		all = slices.Insert(all, 0, installer.Check{Name: "node", Verdict: installer.Warn, Found: warning, Remedy: "see its log: journalctl -u gatehouse"})
	}
	return append(all, problems...)
}

// checkCluster returns a row for each of the cluster's problems.
func checkCluster(ctx context.Context, node *cli.StatusClient) []installer.Check {
	s, _, err := cli.Ask(ctx, node, (*client.Client).Cluster)
	if p := (*client.Problem)(nil); errors.As(err, &p) && cli.ExitCodeForStatus(p.Status) == cli.ExitDenied {
		return nil // only readiness is public
	}
	if err != nil {
		return []installer.Check{{Name: "cluster", Verdict: installer.Fail, Found: err.Error(), Remedy: "see 'gatehouse manual docs/runbook.md'"}}
	}
	return clusterChecks(s)
}

func readinessCheck(ready bool) installer.Check {
	if ready {
		return installer.Check{Name: "node", Verdict: installer.Pass, Found: "ready"}
	}
	return installer.Check{Name: "node", Verdict: installer.Fail, Found: "not ready: sealed, not set up, without a majority, or still starting",
		Remedy: "run this again with an administrator's --profile, or see journalctl -u gatehouse"}
}

func clusterChecks(s *api.Cluster) (all []installer.Check) {
	add := func(failed bool, found, remedy string) {
		verdict := installer.Warn
		if failed {
			verdict = installer.Fail
		}
		all = append(all, installer.Check{Name: "cluster", Verdict: verdict, Found: found, Remedy: remedy})
	}
	for _, p := range cli.ValueOr(s.Problems, nil) {
		add(membership.IsOutage(p), p.Kind+": "+p.Cause, manual.Cite(p.Fix, p.Runbook))
	}
	if all == nil {
		return []installer.Check{{Name: "cluster", Verdict: installer.Pass, Found: fmt.Sprintf("%s, nothing to do", cli.Plural(len(s.Members), "node"))}}
	}
	return all
}

// nodeClient returns a client for the node that the profile or flags select. Without either, it returns an
// unauthenticated client for the local node, whose readiness is public.
func (r *runFlags) nodeClient(c *cli.Call) (*cli.StatusClient, error) {
	node, err := c.Node.StatusClient()
	if err == nil || c.Node.IsSet() || !errors.Is(err, cli.ErrSignedOut) {
		return node, err
	}
	host, port, err := net.SplitHostPort(r.config.Listen)
	if err != nil {
		return nil, err
	}
	if ip := net.ParseIP(host); host == "" || ip.IsUnspecified() {
		host = "localhost"
	}
	file := r.config.Certificate
	if file == "" {
		file = filepath.Join(r.config.Data, "tls", "cert.pem")
	}
	ca, err := cli.ReadText(file, cli.MaxProfile)
	if err != nil {
		return nil, err
	}
	return c.Node.NewStatusClient(client.Config{Server: "https://" + net.JoinHostPort(host, port), CA: ca})
}

// checkRunningStandby checks the standby that runs on this server. A standby is never ready, so the checks of a
// node would fail.
func (r *runFlags) checkRunningStandby(ctx context.Context) installer.Check {
	s, err := (&offline.StandbyControl{Data: r.config.Data}).Status(ctx)
	if err != nil {
		return installer.Check{Name: "standby", Verdict: installer.Fail, Found: err.Error(), Remedy: "see its log: journalctl -u gatehouse"}
	}
	check := installer.Check{Name: "standby", Verdict: installer.Pass, Found: fmt.Sprintf("%s, %.0f s behind", s.Condition, s.LagSeconds)}
	if s.Condition != offline.Following || s.Problem != "" || !s.Approvers {
		check.Verdict, check.Remedy = installer.Fail, "'gatehouse standby status --data "+r.config.Data+"' says what is wrong"
	}
	return check
}

// checkHSM checks the configured HSM. It never logs in, so it cannot use up a PIN try. It gives up root for good,
// because root can open a token that the node cannot.
func (r *runFlags) checkHSM(ctx context.Context) []installer.Check {
	c := r.config.HSM
	if !c.IsSet() {
		return nil
	}
	as, err := r.becomeNodeUser(ctx)
	if err != nil {
		return []installer.Check{{Name: "HSM", Verdict: installer.Fail, Found: "cannot check as the node's user: " + err.Error()}}
	}
	c.LoginFile = filepath.Join(r.config.Data, datadir.HSMLoginFile)
	token, err := hsm.Inspect(ctx, c)
	check := installer.Check{Name: "HSM", Verdict: installer.Pass,
		Found: fmt.Sprintf("token %q (%s %s) is present; the PIN was not tried", c.Token, token.Manufacturer, token.Model)}
	switch {
	case err != nil && as != "":
		check.Verdict, check.Found, check.Remedy = installer.Fail, err.Error(), "correct that, and let the user "+as+" use the library's files and the token"
	case err != nil:
		check.Verdict, check.Found, check.Remedy = installer.Fail, err.Error(), "correct that; run this check as root or as the node's user"
	case token.CountLow:
		check.Verdict, check.Found = installer.Warn, fmt.Sprintf("token %q has seen a wrong PIN since its last login", c.Token)
		check.Remedy = "check the PIN file of every node and standby"
	}
	return append([]installer.Check{check}, checkMechanisms(token.Lacks)...)
}

// checkMechanisms names the mechanisms that a token lacks, and says what follows from that.
func checkMechanisms(lacks []hsm.Mechanism) (all []installer.Check) {
	const name = "HSM mechanisms"
	switch noGCM := slices.Contains(lacks, hsm.GCM); {
	case noGCM && slices.Contains(lacks, hsm.CBC):
		all = append(all, installer.Check{Name: name, Verdict: installer.Fail, Found: fmt.Sprintf("the token has neither %s nor %s", hsm.GCM, hsm.CBC),
			Remedy: "enable one of them in the token's policy, or update its firmware"})
	case noGCM:
		all = append(all, installer.Check{Name: name, Verdict: installer.Pass, Found: fmt.Sprintf("the token lacks %s, so the node uses %s", hsm.GCM, hsm.CBC)})
	}
	if slices.Contains(lacks, hsm.KeyGen) {
		all = append(all, installer.Check{Name: name, Verdict: installer.Warn, Found: fmt.Sprintf("the token lacks %s", hsm.KeyGen),
			Remedy: "enable it, or make an AES key with the vendor's tool and name it with --hsm-key"})
	}
	return all
}
