package load

import (
	"context"
	"fmt"

	"gatehouse/appliance/diagnostics/loadtest"
	"gatehouse/cmd/eval/figure"
)

// Spike raises a normal load to five and to ten times as much; the latter exceeds the node's capacity.
// Accepted work must keep its time, the rest must get 429, and the node must be back to normal within 5 s.
func Spike(ctx context.Context, r *figure.Report, o Options) error {
	declareSpike(r)
	return run(ctx, r, o, loadtest.Spike.Length(), func(s *site, ctx context.Context) error {
		result, err := s.loadTest(ctx, loadtest.Spike, "A spike of ten times the normal load")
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
