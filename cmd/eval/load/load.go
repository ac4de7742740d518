// Package load puts a node on this machine under a spike or under hours of load, with 'gatehouse loadtest'.
package load

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"time"

	"gatehouse/appliance/diagnostics/loadtest"
	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/node"
)

// Options configures a run.
type Options struct {
	Program  string        // the built gatehouse
	Duration time.Duration // 0: five minutes for a spike, two hours for a soak
	Rate     float64       // verifications a minute; 0: derived from the node's capacity
}

// site is a node on loopback, with a tenant for load tests.
type site struct {
	*figure.Report
	Options
	node            *node.Node
	dir             string
	monitor, tenant string // profiles
}

// run starts a node, calls measure, and removes the node and its data.
func run(ctx context.Context, r *figure.Report, o Options, usual time.Duration, measure func(*site, context.Context) error) (err error) {
	s := &site{Report: r, Options: o}
	s.Duration = cmp.Or(s.Duration, usual)
	if err := (&loadtest.Test{Profile: loadtest.Steady, Rate: s.Rate, Length: s.Duration}).Check(); err != nil {
		return fmt.Errorf("%w: %w", figure.ErrUsage, err)
	}
	if s.Program, err = filepath.Abs(s.Program); err != nil {
		return err
	}
	if _, err := os.Stat(s.Program); errors.Is(err, fs.ErrNotExist) {
		fmt.Fprintf(r.Out, "%s is not there: build it with make, or name it with --binary.\n\n", o.Program)
		r.Skip("no-binary")
		return nil
	}
	// Use the build directory: the system's temporary files may be in memory.
	if err := os.MkdirAll(figure.BuildDir, 0o755); err != nil {
		return err
	}
	if s.dir, err = os.MkdirTemp(figure.BuildDir, "load-"); err != nil {
		return err
	}
	defer os.RemoveAll(s.dir)
	if s.node, err = node.Start(ctx, s.Program, runtime.NumCPU(), filepath.Join(s.dir, "data"), node.Credentials{}); err != nil {
		return err
	}
	if s.monitor, s.tenant, err = s.node.LoadProfiles(ctx); err == nil {
		err = measure(s, ctx)
	}
	if err != nil {
		return errors.Join(err, s.node.Kill())
	}
	return s.node.Stop()
}

// loadTest runs 'gatehouse loadtest', and prints its findings.
func (s *site) loadTest(ctx context.Context, profile loadtest.Profile, title string, flags ...string) (*loadtest.Result, error) {
	args := []string{"loadtest", string(profile), "--for", s.Duration.String(), "--rate", fmt.Sprint(s.Rate), "--profile", s.tenant, "--monitor", s.monitor}
	r := &loadtest.Result{}
	if err := node.RunJSON(ctx, s.Program, s.Progress, r, append(args, flags...)...); err != nil {
		return nil, err
	}
	if r.Interrupted || r.Decided == 0 {
		return nil, fmt.Errorf("the load test was interrupted or decided nothing; the node's last log line: %s", s.node.LogTail())
	}
	t := figure.Table{Title: title, TerminalOnly: true, Head: []string{"promise", "verdict", "why"},
		Note: fmt.Sprintf("By 'gatehouse loadtest %s': %.0f s, with a base rate of %.0f verifications a minute.", profile, r.Seconds, r.Rate)}
	for _, f := range r.Findings {
		t.Add(f.What, string(f.Verdict), f.Why)
	}
	for _, e := range r.Errors {
		t.Add("error", e.Kind, fmt.Sprint(e.Count))
	}
	s.Table(t)
	return r, nil
}
