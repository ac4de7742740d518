package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"gatehouse/cmd/internal/process"
	"gatehouse/installer"
	"gatehouse/store/earlier"
)

// upgrade takes three nodes from the previous release to this one and back, with the operator's commands, and
// measures the write outage.
func (s *settings) upgrade(ctx context.Context, f *figures) error {
	tell := prefixed("upgrade")
	tell("building the release before")
	before, err := buildReleased(ctx, filepath.Join(s.dir, "before"))
	if err != nil {
		return err
	}
	c, err := process.Form(ctx, process.Config{Binary: before, Dir: s.dir, Nodes: 3, Tell: tell, Place: func(m *process.Member) error {
		m.Binary = filepath.Join(layoutOf(m).Home(), "current", "bin", "gatehouse")
		return installReleases(ctx, layoutOf(m), before, s.binary)
	}})
	if err != nil {
		return err
	}
	defer c.Close()
	w, err := writeTo(ctx, c, 4)
	if err != nil {
		return err
	}
	defer w.stop()
	var longest time.Duration
	for _, command := range []string{"apply", "back"} {
		err := inTurn(c.Members, command, func(m *process.Member) error {
			began := time.Now()
			if err := s.upgradeMember(ctx, c, m, command); err != nil {
				return err
			}
			away, err := w.longestOutage(began)
			tell("%s %s: write outage %.2f s", command, m.Name, away.Seconds())
			longest = max(longest, away)
			return err
		})
		if err != nil {
			return err
		}
	}
	lost, err := w.lostBy(ctx, c)
	if err != nil {
		return err
	}
	fmt.Printf("upgrade: %d writes acknowledged, %d lost\n", len(w.acknowledged), lost)
	f.goal("upgrade_acknowledged_lost", float64(lost), "sessions", "<=", 0)
	// A rolling upgrade may interrupt writes for ten seconds (docs/reference/measurements.md#failures-and-upgrades).
	f.goal("upgrade_writes_away", seconds(longest), "s", "<=", 10)
	return nil
}

// exitRefused is the CLI's exit code for a refused input.
const exitRefused = 3

// exitedWith reports whether err says that a program exited with the code.
func exitedWith(err error, code int) bool {
	var exit *exec.ExitError
	return errors.As(err, &exit) && exit.ExitCode() == code
}

// inTurn has do run 'gatehouse upgrade COMMAND' on one server after another. One that is refused goes last, as the
// leader must.
func inTurn[Server any](servers []Server, command string, do func(Server) error) error {
	refusals := 0
	for left := slices.Clone(servers); len(left) > 0; left = left[1:] {
		switch err := do(left[0]); {
		case exitedWith(err, exitRefused):
			if refusals++; refusals > len(servers) {
				return fmt.Errorf("no server may begin with upgrade %s: %w", command, err)
			}
			left = append(left, left[0])
		case err != nil:
			return err
		}
	}
	return nil
}

// buildReleased builds the previous release's program. It must run in the root of the repository.
func buildReleased(ctx context.Context, dir string) (program string, err error) {
	const script = `mkdir -p "$2" && git archive "$1" | tar -x -C "$2"`
	if err := process.Run(ctx, nil, "sh", "-c", script, "sh", earlier.Previous, dir); err != nil {
		return "", fmt.Errorf("the sources of %s: %w", earlier.Previous, err)
	}
	return earlier.Build(ctx, dir, filepath.Join("build", "assets"))
}

// layoutOf returns the installation from which a member runs.
func layoutOf(m *process.Member) installer.Layout { return installer.Layout{Root: m.Data + ".root"} }

// installReleases installs programs, and makes the first one the current release.
func installReleases(ctx context.Context, layout installer.Layout, programs ...string) error {
	for i, program := range programs {
		var v struct{ Version string }
		if err := process.Run(ctx, &v, program, "version", "--json"); err != nil {
			return err
		}
		f, err := os.Open(program)
		if err != nil {
			return err
		}
		err = errors.Join(layout.InstallRelease(v.Version, f), f.Close())
		if err == nil && i == 0 {
			err = layout.SwitchRelease(v.Version)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// upgradeMember runs 'gatehouse upgrade' for a member, and restarts the member when the command asks for it.
func (s *settings) upgradeMember(ctx context.Context, c *process.Cluster, m *process.Member, command string) error {
	wanted := filepath.Join(layoutOf(m).Root, "restart")
	cmd := exec.CommandContext(ctx, s.binary, "upgrade", command, "--profile", c.Profile, "--data", m.Data, "--root", layoutOf(m).Root,
		"--restart", "touch "+wanted+" && while [ -e "+wanted+" ]; do sleep 0.02; done")
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	upgrade, err := process.Start(cmd, "")
	if err != nil {
		return err
	}
	defer upgrade.Kill()
	for ; upgrade.Runs(); time.Sleep(probeEvery) {
		if _, err := os.Stat(wanted); errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err := errors.Join(m.Stop(), m.Start(ctx), os.Remove(wanted)); err != nil {
			return fmt.Errorf("the restart: %v", err) // not wrapped, because its exit code is not the command's
		}
	}
	return upgrade.Err()
}
