package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"gatehouse/cmd/chaos/testbed"
)

// stepLimit ends a step that hangs. It is no goal: the slowest step takes a few minutes on a busy machine.
const stepLimit = 20 * time.Minute

// trial is a test of the packages on bare servers, as a bank meets them. It uses only the packages, the manual's
// commands and the API. Its steps read like a test: a helper that fails ends its step.
type trial struct {
	settings *settings
	figures  *figures
	tell     func(string, ...any)
	ctx      context.Context // of the current step

	bed     *testbed.Bed
	debian  string          // the files of a bare server
	bare    int             // the number of servers that were booted from them
	disk    int64           // the size of each server's disk
	shares  []testbed.Share // folders that each server mounts
	booted  []*server       // all servers
	primary []*server       // those of the first cluster
	office  *server         // the one on which the staff run their commands, and keep their files

	release // only for tryRelease
	peers   // only for tryPeers
}

// onServers returns a measurement that runs a trial in a test bed of its own.
func (s *settings) onServers(run func(*trial, context.Context) error) func(context.Context, *figures) error {
	return func(ctx context.Context, f *figures) (err error) {
		t := &trial{settings: s, figures: f, disk: releasesDisk, debian: filepath.Join(s.releases, "bookworm"), tell: stopwatch(6)}
		t.tell("a bare Debian in %s", t.debian)
		if err := makeDebian(ctx, t.debian); err != nil {
			return err
		}
		dir := filepath.Join(s.dir, "lab")
		if t.bed, err = testbed.Open(ctx, testbed.Config{Dir: dir}); err != nil {
			return err
		}
		defer func() {
			if err != nil && ctx.Err() == nil {
				t.saveJournals(ctx)
			}
			err = errors.Join(err, t.bed.Close(), os.RemoveAll(dir))
		}()
		return run(t, ctx)
	}
}

// saveJournals saves the log of each server that still runs as NAME.log, for debugging a failure.
func (t *trial) saveJournals(ctx context.Context) {
	for _, s := range t.booted {
		if s.System == nil || !s.Runs() {
			continue
		}
		out, err := s.Run(ctx, "journalctl", "--no-pager", "--output=short-iso")
		if err == nil {
			err = os.WriteFile(filepath.Join(t.settings.dir, s.name+".log"), []byte(out), 0o600)
		}
		if err != nil {
			t.tell("the log of %s: %v", s.name, err)
		}
	}
}

// built reads the single file in the folder of the releases that matches pattern.
func (t *trial) built(pattern string) []byte {
	pattern = filepath.Join(t.settings.releases, pattern)
	found, err := filepath.Glob(pattern)
	require(err == nil && len(found) == 1, "%s is %d files: 'make field' builds it", pattern, len(found))
	b, err := os.ReadFile(found[0])
	must(err)
	return b
}

// step is a part of a trial. done says what holds after it.
type step struct {
	done string
	run  func()
}

// runSteps stops at the first step that fails.
func (t *trial) runSteps(ctx context.Context, steps []step) error {
	for _, s := range steps {
		if err := t.runStep(ctx, s.run); err != nil {
			return fmt.Errorf("failed before %q: %w", s.done, err)
		}
		t.tell("%s", s.done)
	}
	return nil
}

// share makes folders that all servers which boot later mount, in place of the bank's file servers and network HSM.
func (t *trial) share(paths ...string) {
	for _, path := range paths {
		t.shares = append(t.shares, t.newFolder(path))
	}
}

// newFolder makes a folder outside the servers' disks, to be mounted at path.
func (t *trial) newFolder(path string) testbed.Share {
	dir, err := os.MkdirTemp(filepath.Join(t.settings.dir, "lab"), filepath.Base(path)+"-")
	must(err)
	must(os.Chmod(dir, 0o755))
	return testbed.Share{Dir: dir, Path: path}
}

// failure is the panic with which must ends a step.
type failure struct{ error }

func (t *trial) runStep(ctx context.Context, step func()) (err error) {
	ctx, cancel := context.WithTimeout(ctx, stepLimit)
	defer cancel()
	defer func() {
		switch p := recover().(type) {
		case nil:
		case failure:
			err = p.error
		default:
			panic(p)
		}
	}()
	t.ctx = ctx
	step()
	return nil
}

// must ends the step if err is not nil.
func must(err error) {
	if err != nil {
		panic(failure{err})
	}
}

// require ends the step unless ok.
func require(ok bool, format string, args ...any) {
	if !ok {
		must(fmt.Errorf(format, args...))
	}
}
