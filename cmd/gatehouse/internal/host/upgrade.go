package host

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"gatehouse/appliance/base/datadir"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/installer"
	"gatehouse/installer/bundle"
	"gatehouse/installer/upgrade"
	"gatehouse/store/disk"
)

func UpgradeCommands() []cli.Command {
	var u upgradeOptions
	return []cli.Command{bundleCommand(), {
		Name: "upgrade stage", Args: "FILE", Plain: true, Summary: "stage a release on this server without activating it",
		Manual: `
Checks a release bundle like 'gatehouse bundle verify', and unpacks its program to
/opt/gatehouse/releases/VERSION. The node keeps running its current release until
'gatehouse upgrade apply'. If the command is interrupted, run it again.

The command refuses a release that is older than this server's current release.

On a node with a GPU, --runtime adds the release's CUDA pack. It is needed only if the
pack differs from that of the current release.

Exit codes: 0 staged; 1 failure; 3 the bundle is refused, or the release lacks its CUDA
pack: the message says why.

Example:
  gatehouse upgrade stage gatehouse-0.8.0.bundle`,
		Flags: func(fs *flag.FlagSet) {
			u.defineRoot(fs)
			u.defineRuntime(fs)
		},
		Run: u.runStage,
	}, {
		Name: "upgrade apply", Online: true, Summary: "upgrade this node to the newest staged release",
		Manual: `
Changes the release of this server's node, while the other nodes keep serving:

  1. The new program loads its models and runs them here, beside the node.
  2. The node gets no new work, completes what it has, and hands over leadership.
  3. It is restarted with the new release.
  4. Once it has been healthy for ten seconds, it gets work again. The command waits
     while the node saves or loads its galleries, or catches up. After five minutes
     without such progress, the node is rolled back to the earlier release.

Upgrade one server at a time, the leader last. The command fails if another node is down
or being upgraded. On the leader, it also fails until all other nodes are upgraded, and
names the server to upgrade first. It does not wait for inference nodes. If the command
or the server crashes, run the command again: it continues where it stopped.

On a node with a GPU, the new release shares the current release's CUDA pack if it
accepts it. Otherwise it needs its own: name that with --runtime, here or when you stage
the release. The earlier release keeps its pack for a rollback.

You can roll back ('gatehouse upgrade back') until you finalise the
upgrade ('gatehouse cluster finalise').

Coming from a release before 0.7.0, stop all nodes, and run the new program with
--stopped. It tests the release and makes it the current one, without asking the cluster
or starting the node. See 'gatehouse manual upgrade'.

Run the command as root, with a platform administrator's profile. The profile must
include the address of this server's node. A standby needs no profile: it is only tested
and restarted.

Exit codes: 0 the node runs the release; 1 failure, including an automatic
rollback; 3 refused, nothing was changed: the message says why; 5 no node can be reached.

Example:
  gatehouse upgrade apply`,
		Flags: u.defineApply,
		Run:   u.runApply,
	}, {
		Name: "upgrade status", Online: true, Summary: "show the releases on this server and on each node",
		Manual: `
Prints the releases on this server, the release that each node of the cluster runs, and
what to do next here.

Example:
  gatehouse upgrade status`,
		Flags: u.defineNode, Run: u.runStatus,
	}, {
		Name: "upgrade back", Online: true, Summary: "roll this node back to the previous release",
		Manual: `
Rolls this server's node back to its previous release, with the same steps as 'gatehouse
upgrade apply'. No data stored since the upgrade is lost. You can leave the other
nodes as they are: the two releases work together.

If a majority of the nodes is unreachable, for example because the new release does not
work, the command rolls this node back without checking the other nodes.

Once the cluster has been finalised, no node can be rolled back.

Exit codes: like 'gatehouse upgrade apply'.

Example:
  gatehouse upgrade back`,
		Flags: u.defineChange, Run: u.runBack,
	}}
}

// upgradeOptions holds this server's paths and its restart command.
type upgradeOptions struct {
	root, pack, data, restart string
	isStopped                 bool
}

func (u *upgradeOptions) defineRoot(fs *flag.FlagSet) {
	fs.StringVar(&u.root, "root", "", "use the releases in `DIR`/opt/gatehouse (default: those in /opt/gatehouse)")
}

func (u *upgradeOptions) defineRuntime(fs *flag.FlagSet) {
	fs.StringVar(&u.pack, "runtime", "", "the release's CUDA pack, a `FILE`, for a node with a GPU")
}

func (u *upgradeOptions) defineNode(fs *flag.FlagSet) {
	u.defineRoot(fs)
	fs.StringVar(&u.data, "data", installer.Data, "the data `DIR` of this server's node")
	fs.StringVar(&u.restart, "restart", "systemctl restart gatehouse", "restart the node with this shell `COMMAND`")
}

func (u *upgradeOptions) defineChange(fs *flag.FlagSet) {
	u.defineNode(fs)
	u.defineRuntime(fs)
}

func (u *upgradeOptions) defineApply(fs *flag.FlagSet) {
	u.defineChange(fs)
	fs.BoolVar(&u.isStopped, "stopped", false, "change the release of a stopped node, and leave it stopped")
}

func (u *upgradeOptions) runApply(ctx context.Context, c *cli.Call, _ []string) error {
	if u.isStopped {
		return u.applyToStopped(ctx, c)
	}
	return u.change(ctx, c, (*upgrade.Server).Apply, (*upgrade.Server).ApplyToStandby)
}

// applyToStopped holds the directory's lock, so that the node cannot start with the old release meanwhile.
func (u *upgradeOptions) applyToStopped(ctx context.Context, c *cli.Call) error {
	path := filepath.Join(u.data, "lock")
	if _, err := os.Stat(path); err != nil { // a new one would belong to root
		return c.FailWithCode(fmt.Errorf("no node has run in %s: name its directory with --data: %w", u.data, err), cli.ExitRefused)
	}
	lock, err := disk.Lock(path)
	if errors.Is(err, disk.ErrLocked) {
		return c.FailWithCode(errors.New("the node is running: stop it first, with 'systemctl stop gatehouse'"), cli.ExitRefused)
	}
	if err != nil {
		return err
	}
	defer lock.Close()

	s := u.newServer(c, nil)
	return reportChange(c, s, s.ApplyToStopped(ctx))
}

func (u *upgradeOptions) runBack(ctx context.Context, c *cli.Call, _ []string) error {
	return u.change(ctx, c, (*upgrade.Server).RollBackToPrevious, (*upgrade.Server).RollBackStandby)
}

// stageResult is the output of 'upgrade stage'.
type stageResult struct {
	Version string `json:"version"`
	Program string `json:"program"`
}

func (u *upgradeOptions) runStage(ctx context.Context, c *cli.Call, args []string) error {
	l, name := installer.Layout{Root: u.root}, args[0]
	keys, err := bundle.ParseKeys(c.Build.ReleaseKeys)
	if err != nil {
		return err
	}
	b, f, err := openRelease(name, keys)
	if err != nil {
		return err
	}
	defer f.Close()
	now, err := l.Current()
	if err != nil {
		return err
	}
	if now != "" && upgrade.CompareVersions(b.Version, now) < 0 {
		return cli.Refusef(name,
			"release %s is older than %s, which this server runs; to go back to the release before, use 'gatehouse upgrade back'",
			b.Version, now)
	}
	program, err := b.File(bundle.Program)
	if err != nil {
		return &cli.InputError{File: name, Err: err}
	}
	err = l.InstallRelease(b.Version, program)
	isNew := err == nil
	if errors.Is(err, fs.ErrExist) {
		err = checkSameProgram(l, b)
	}
	if errors.Is(err, installer.ErrVersion) || errors.Is(err, bundle.ErrChanged) {
		return &cli.InputError{File: name, Err: err}
	}
	if errors.Is(err, syscall.ENOSPC) {
		return fmt.Errorf("there is no room for the release: free disk space, for example by deleting unneeded releases in %s: %w",
			filepath.Dir(l.Release(b.Version)), err)
	}
	if err == nil {
		err = l.AllowReleases(ctx, runProgram) // provideCUDAPack runs the program
	}
	if err == nil {
		if err = provideCUDAPack(ctx, l, b.Version, u.pack); err != nil && isNew {
			err = errors.Join(err, os.RemoveAll(l.Release(b.Version)))
		}
		err = cmp.Or(err, l.AllowReleases(ctx, runProgram))
	}
	if errors.Is(err, upgrade.ErrUnfit) {
		return c.FailWithCode(err, cli.ExitRefused)
	}
	if err != nil {
		return err
	}
	c.Showf(stageResult{b.Version, l.Binary(b.Version)}, "Release %s is on this server. To use it, run 'gatehouse upgrade apply'.\n", b.Version)
	return nil
}

// checkSameProgram returns an error if the already staged program differs from the bundle's.
func checkSameProgram(l installer.Layout, b *bundle.Bundle) error {
	for _, f := range b.Files {
		if f.Name != bundle.Program {
			continue
		}
		sum, err := cli.FileSum(l.Binary(b.Version))
		if err != nil {
			return err
		}
		if sum != f.SHA256 {
			return fmt.Errorf("%s is another build of release %s: remove that directory, unless the node runs it", l.Release(b.Version), b.Version)
		}
	}
	return nil
}

func (u *upgradeOptions) connectUpgradeServer(ctx context.Context, c *cli.Call) (*upgrade.Server, error) {
	nodes, err := newUpgradeCluster(c, u.data)
	if err == nil {
		err = nodes.checkReachable(ctx)
	}
	if err != nil {
		return nil, err
	}
	return u.newServer(c, nodes), nil
}

func (u *upgradeOptions) newServer(c *cli.Call, nodes *upgradeCluster) *upgrade.Server {
	var progress io.Writer = c.Out
	if c.JSON {
		progress = c.Err
	}
	return &upgrade.Server{
		Layout:     installer.Layout{Root: u.root},
		Nodes:      nodes,
		Progress:   nodes.progress,
		Restart:    func(ctx context.Context) error { return runProgram(ctx, "sh", "-c", u.restart) },
		MaxVersion: readCommandVersion,
		Test:       func(ctx context.Context, binary string) error { return runProgram(ctx, binary, "models", "verify") },
		Prepare: func(ctx context.Context, version string) error {
			l := installer.Layout{Root: u.root}
			return cmp.Or(provideCUDAPack(ctx, l, version, u.pack), l.AllowReleases(ctx, runProgram))
		},
		Logf: func(format string, args ...any) { fmt.Fprintln(progress, cli.OneLine(fmt.Sprintf(format, args...))) },
	}
}

func (u *upgradeOptions) change(ctx context.Context, c *cli.Call, do, onStandby func(*upgrade.Server, context.Context) error) (err error) {
	var s *upgrade.Server
	if datadir.IsStandby(u.data) {
		s, do = u.newServer(c, nil), onStandby
	} else if s, err = u.connectUpgradeServer(ctx, c); err != nil {
		return err
	}
	return reportChange(c, s, do(s, ctx))
}

// reportChange gives the error of a change its exit code, or shows the release that is now current.
func reportChange(c *cli.Call, s *upgrade.Server, err error) error {
	if errors.Is(err, upgrade.ErrUnhealthy) { // whether or not the rollback succeeded
		return c.FailWithCode(err, cli.ExitFailure)
	}
	for _, refusal := range []error{upgrade.ErrNoRelease, upgrade.ErrFinalised, upgrade.ErrUnfit, upgrade.ErrNotNow} {
		if errors.Is(err, refusal) {
			return c.FailWithCode(err, cli.ExitRefused)
		}
	}
	if err != nil {
		return err
	}
	now, err := s.Current()
	if err == nil && c.JSON {
		c.Print(map[string]string{"release": now})
	}
	return err
}
