package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"gatehouse/cmd/chaos/installtest"
	"gatehouse/cmd/chaos/testbed"
)

// trial is a test of the packages on bare servers, which are administered with the manual's commands.
type trial struct {
	*settings
	lab     *testbed.Bed
	debian  string                // the files of a bare server
	booted  []*installtest.Server // all servers
	servers []*installtest.Server // those of the cluster
	key     string                // the API key of the branch that sends the load
	tell    func(string, ...any)
}

// onServers returns a measurement that runs a trial in a test bed of its own.
func (s *settings) onServers(run func(*trial, context.Context, *figures) error) func(context.Context, *figures) error {
	return func(ctx context.Context, f *figures) (err error) {
		began := time.Now()
		t := &trial{settings: s, debian: filepath.Join(s.releases, "bookworm"), tell: func(format string, args ...any) {
			fmt.Printf("%6.1f s  %s\n", time.Since(began).Seconds(), fmt.Sprintf(format, args...))
		}}
		t.tell("a bare Debian in %s", t.debian)
		if err := installtest.Debian(ctx, t.debian); err != nil {
			return err
		}
		dir := filepath.Join(s.dir, "lab")
		if t.lab, err = testbed.Open(ctx, testbed.Config{Dir: dir}); err != nil {
			return err
		}
		defer func() {
			if err != nil && ctx.Err() == nil {
				t.saveJournals(ctx)
			}
			err = errors.Join(err, t.lab.Close(), os.RemoveAll(dir))
		}()
		return run(t, ctx, f)
	}
}

// boot boots another bare server.
func (t *trial) boot(ctx context.Context, shares ...testbed.Share) (*installtest.Server, error) {
	s, err := installtest.Boot(ctx, t.lab, t.debian, len(t.booted)+1, shares...)
	if err == nil {
		t.booted = append(t.booted, s)
	}
	return s, err
}

// saveJournals saves the nodes' logs, for debugging a failure.
func (t *trial) saveJournals(ctx context.Context) {
	for _, s := range t.booted {
		if err := s.SaveJournal(ctx, t.dir); err != nil {
			t.tell("the log of %s: %v", s.Name, err)
		}
	}
}

// readSingleMatch reads the single file that matches pattern.
func readSingleMatch(pattern string) ([]byte, error) {
	found, err := filepath.Glob(pattern)
	if err != nil || len(found) != 1 {
		return nil, fmt.Errorf("%s is %d files: 'make field' builds it", pattern, len(found))
	}
	return os.ReadFile(found[0])
}
