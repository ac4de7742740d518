package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"gatehouse/cmd/chaos/localcluster"
	"gatehouse/installer"
	"gatehouse/store/earlier"
)

// upgrade takes three nodes from the previous release to this one and back, with the operator's commands, and
// measures the write outage.
func (s *settings) upgrade(ctx context.Context, f *figures) error {
	tell := func(format string, args ...any) { fmt.Printf("upgrade: "+format+"\n", args...) }
	tell("building the release before")
	before, err := buildReleased(ctx, filepath.Join(s.dir, "before"))
	if err != nil {
		return err
	}
	servers := map[string]*installed{}
	c, err := localcluster.Form(ctx, localcluster.Config{Binary: before, Dir: s.dir, Nodes: 3, Tell: tell, Host: func(name string) (localcluster.Host, error) {
		h := &installed{Host: localcluster.Loopback(s.dir, name), layout: installer.Layout{Root: filepath.Join(s.dir, name+".root")}}
		servers[name] = h
		return h, h.install(ctx, before, s.binary)
	}})
	if err != nil {
		return err
	}
	defer c.Close()
	w, err := s.write(ctx, c)
	if err != nil {
		return err
	}
	defer w.stop()
	var longest time.Duration
	for _, command := range []string{"apply", "back"} {
		refusals := 0
		for left := slices.Clone(c.Nodes); len(left) > 0; {
			n := left[0]
			left = left[1:]
			began := time.Now()
			refused, err := servers[n.Name].run(ctx, s, c, n, command)
			if err != nil {
				return err
			}
			if refused { // the leader goes last
				if refusals++; refusals > len(c.Nodes) {
					return fmt.Errorf("no node may begin with upgrade %s", command)
				}
				left = append(left, n)
				continue
			}
			away, err := w.longestOutage(began)
			if err != nil {
				return err
			}
			tell("%s %s: write outage %.2f s", command, n.Name, away.Seconds())
			longest = max(longest, away)
		}
	}
	w.stop()
	lost, err := w.lost(ctx)
	if err != nil {
		return err
	}
	fmt.Printf("upgrade: %d writes acknowledged, %d lost\n", len(w.acknowledged), lost)
	f.goal("upgrade_acknowledged_lost", float64(lost), "sessions", "<=", 0)
	// A rolling upgrade may interrupt writes for ten seconds (docs/reference/measurements.md#failures-and-upgrades).
	f.goal("upgrade_writes_away", seconds(longest), "s", "<=", 10)
	return nil
}

// buildReleased builds the previous release's program. It must run in the root of the repository.
func buildReleased(ctx context.Context, dir string) (program string, err error) {
	const script = `mkdir -p "$2" && git archive "$1" | tar -x -C "$2"`
	if out, err := exec.CommandContext(ctx, "sh", "-c", script, "sh", earlier.Version4, dir).CombinedOutput(); err != nil {
		return "", fmt.Errorf("the sources of %s: %w: %s", earlier.Version4, err, out)
	}
	return earlier.Build(ctx, dir, filepath.Join("build", "assets"))
}

// longestOutage returns the longest time without a response since the given time.
func (w *writers) longestOutage(since time.Time) (longest time.Duration, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	last := since
	for _, t := range w.times {
		if t.After(since) {
			longest, last = max(longest, t.Sub(last)), t
		}
	}
	return max(longest, time.Since(last)), w.wrong
}

// installed is a host whose node runs the current release.
type installed struct {
	localcluster.Host
	layout installer.Layout
}

func (h *installed) install(ctx context.Context, programs ...string) error {
	for i, program := range programs {
		out, err := exec.CommandContext(ctx, program, "version", "--json").Output()
		if err != nil {
			return fmt.Errorf("%s version: %w", program, err)
		}
		var v struct{ Version string }
		if err := json.Unmarshal(out, &v); err != nil {
			return err
		}
		f, err := os.Open(program)
		if err != nil {
			return err
		}
		err = errors.Join(h.layout.InstallRelease(v.Version, f), f.Close())
		if err == nil && i == 0 {
			err = h.layout.SwitchRelease(v.Version)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (h *installed) Start(ctx context.Context, c localcluster.Command) (localcluster.Process, error) {
	if len(c.Argv) > 1 && c.Argv[1] == "run" {
		c.Argv[0] = filepath.Join(h.layout.Home(), "current", "bin", "gatehouse")
	}
	return h.Host.Start(ctx, c)
}

// run runs 'gatehouse upgrade' for a node, and restarts the node when the command asks for it.
func (h *installed) run(ctx context.Context, s *settings, c *localcluster.Cluster, n *localcluster.Node, command string) (refused bool, err error) {
	wanted := filepath.Join(h.layout.Root, "restart")
	upgrade := exec.CommandContext(ctx, s.binary, "upgrade", command, "--profile", filepath.Join(s.dir, "admin.json"),
		"--data", h.Data(), "--root", h.layout.Root,
		"--restart", "touch "+wanted+" && while [ -e "+wanted+" ]; do sleep 0.02; done")
	upgrade.Stdout, upgrade.Stderr = os.Stdout, os.Stderr
	if err := upgrade.Start(); err != nil {
		return false, err
	}
	ended := make(chan error, 1)
	go func() { ended <- upgrade.Wait() }()
	for {
		select {
		case err := <-ended:
			const refusal = 3 // the CLI's exit code
			if exit := (*exec.ExitError)(nil); errors.As(err, &exit) && exit.ExitCode() == refusal {
				return true, nil
			}
			return false, err
		case <-time.After(probeEvery):
		}
		if _, err := os.Stat(wanted); errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err := errors.Join(c.Stop(n), c.Start(ctx, n), os.Remove(wanted)); err != nil {
			return false, errors.Join(err, upgrade.Process.Kill())
		}
	}
}
