package service

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/appliance/diagnostics/loadtest"
	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/rig"
)

// loadTenant is a tenant for load tests.
type loadTenant struct {
	*benchmark
	node             *rig.Node
	admin            *client.Client
	profile, monitor string // files; the second may read the metrics
}

func (b *benchmark) newLoadTenant(ctx context.Context, n *rig.Node, name string) (*loadTenant, error) {
	made, err := n.Admin.CreateTenant(ctx, "", api.TenantRequest{Organisation: "Load test " + name, Name: "load test", Test: new(api.TenantTestLoad)})
	if err != nil {
		return nil, err
	}
	t := &loadTenant{benchmark: b, node: n, profile: filepath.Join(n.Dir(), name+".json"), monitor: filepath.Join(n.Dir(), "monitor.json")}
	t.admin, err = n.Client(*made.Key)
	return t, errors.Join(err, n.SaveProfile(t.profile, *made.Key), n.SaveProfile(t.monitor, n.Who.AdminKey))
}

// test runs 'gatehouse loadtest'. If rate is 0, that derives it from the node's capacity.
func (t *loadTenant) test(ctx context.Context, profile loadtest.Profile, length time.Duration, rate float64, flags ...string) (*loadtest.Result, error) {
	args := []string{"loadtest", string(profile), "--for", length.String(), "--rate", fmt.Sprint(rate), "--profile", t.profile}
	r := &loadtest.Result{}
	if err := t.runJSON(ctx, r, append(args, flags...)...); err != nil {
		return nil, err
	}
	if r.Interrupted || r.Decided == 0 {
		return nil, t.node.Explain(errors.New("the load test was interrupted or decided nothing"))
	}
	return r, nil
}

// judge is like test, at the rate of --rate, but lets the load test watch the node, and prints its findings.
func (t *loadTenant) judge(ctx context.Context, title string, profile loadtest.Profile, length time.Duration, flags ...string) (*loadtest.Result, error) {
	r, err := t.test(ctx, profile, length, t.Rate, append(flags, "--monitor", t.monitor)...)
	if err != nil {
		return nil, err
	}
	table := figure.Table{Title: title, TerminalOnly: true, Head: []string{"promise", "verdict", "why"},
		Note: fmt.Sprintf("By 'gatehouse loadtest %s': %.0f s, with a base rate of %.0f verifications a minute.", profile, r.Seconds, r.Rate)}
	for _, f := range r.Findings {
		table.Add(f.What, string(f.Verdict), f.Why)
	}
	for _, e := range r.Errors {
		table.Add("error", e.Kind, fmt.Sprint(e.Count))
	}
	t.Table(table)
	return r, nil
}

// underLoad calls measure with a load-test tenant of a new node. usual is the length of the test without --duration.
func underLoad(ctx context.Context, r *figure.Report, o rig.Options, usual time.Duration, measure func(*loadTenant, context.Context) error) error {
	o.Duration = cmp.Or(o.Duration, usual)
	if err := (&loadtest.Test{Profile: loadtest.Steady, Rate: o.Rate, Length: o.Duration}).Check(); err != nil {
		return fmt.Errorf("%w: %w", figure.ErrUsage, err)
	}
	if o.LacksProgram(r) {
		return nil
	}
	return rig.WithNewNode(ctx, r, o.Program, func(n *rig.Node) error {
		t, err := (&benchmark{r, o}).newLoadTenant(ctx, n, "load")
		if err != nil {
			return err
		}
		return measure(t, ctx)
	})
}

// runJSON runs the program and decodes its JSON output. A load test's finding (exit code 1) is not an error
// here.
func (b *benchmark) runJSON(ctx context.Context, v any, args ...string) error {
	c := exec.CommandContext(ctx, b.Program, append(args, "--json")...)
	c.Stderr = b.Progress
	out, err := c.Output()
	if exit := (*exec.ExitError)(nil); err != nil && !(errors.As(err, &exit) && exit.ExitCode() == 1) {
		return fmt.Errorf("gatehouse %s: %w: %s", args[0], err, out)
	}
	var failure struct{ Error json.RawMessage }
	if json.Unmarshal(out, &failure) == nil && failure.Error != nil { // other failures have exit code 1 too
		return fmt.Errorf("gatehouse %s: %s", args[0], failure.Error)
	}
	if err := json.Unmarshal(out, v); err != nil {
		return fmt.Errorf("gatehouse %s: %w: %s", args[0], err, out)
	}
	return nil
}

// Spike raises a normal load to five and to ten times as much; the latter exceeds the node's capacity.
// Accepted work must keep its time, the rest must get 429, and the node must be back to normal within 5 s.
func Spike(ctx context.Context, r *figure.Report, o rig.Options) error {
	declareSpike(r)
	return underLoad(ctx, r, o, loadtest.Spike.Length(), func(t *loadTenant, ctx context.Context) error {
		result, err := t.judge(ctx, "A spike of ten times the normal load", loadtest.Spike, t.Duration)
		if err == nil {
			reportSpike(r, result)
		}
		return err
	})
}

func declareSpike(r *figure.Report) {
	r.Declare(figure.Goal("spike_failed", "verifications", 0, "<=", 0), figure.Info("spike_refused", "verifications", 0),
		figure.Goal("spike_accepted_p95", "s", 2, "<", 3), figure.Goal("spike_recovery", "s", 1, "<=", 5))
}

func reportSpike(r *figure.Report, result *loadtest.Result) {
	t := figure.Table{Title: "Phases of the spike", Head: []string{"phase", "due a minute", "decided a minute", "refused", "p50 ms", "p95 ms", "p99 ms"}}
	worst := 0.0
	for _, p := range result.Phases {
		t.Add(p.Name, whole(p.Due), whole(p.Decided), fmt.Sprint(p.Refused), whole(p.P50), whole(p.P95), whole(p.P99))
		worst = max(worst, p.P95)
	}
	r.Table(t)
	r.Measure("spike_failed", float64(result.Failed)) // includes 5xx, and accepted work that was never decided
	r.Measure("spike_refused", float64(result.Refused))
	r.Measure("spike_accepted_p95", worst/1000)
	if result.Recovery == nil {
		r.SkipFigure("spike_recovery", "too-short")
	} else {
		r.Measure("spike_recovery", *result.Recovery)
	}
}

func whole(v float64) string { return fmt.Sprintf("%.0f", v) }
