package service

import (
	"io"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/diagnostics/loadtest"
	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/rig"
)

func prints(t *testing.T, measure func(*figure.Report), lines ...string) {
	t.Helper()
	var out strings.Builder
	r := &figure.Report{Out: &out, Progress: io.Discard, Dir: t.TempDir()}
	measure(r)
	if err := r.Close(true); err != nil {
		t.Fatal(err)
	}
	for _, line := range lines {
		if !strings.Contains(out.String(), "figure "+line+"\n") {
			t.Errorf("no %q in:\n%s", line, &out)
		}
	}
}

// A node that leaks and slows down misses its goals, although it still carries the load. Its warm-up does not count.
func TestSoakFindsALeak(t *testing.T) {
	result := &loadtest.Result{Started: time.Unix(1000, 0), Seconds: 400, Due: 400, Decided: 400}
	var samples []sample
	cpu := 0.0
	for second := range 400 {
		quarter := second / 100
		cpu += []float64{2, 0.4, 0.4, 0.5}[quarter]
		at := result.Started.Add(time.Duration(second)*time.Second + time.Millisecond)
		samples = append(samples, sample{at, []float64{100, 500, 520, 550}[quarter], cpu, float64(second)})
	}
	prints(t, func(r *figure.Report) { declareSoak(r); reportSoak(r, result, samples) }, "soak_memory_growth 10.0 % goal < 5 missed",
		"soak_throughput_loss 0.0 % goal < 10 met", "soak_loss_per_cpu_second 20.0 % goal < 10 missed", "soak_errors 0.00 % goal < 0.1 met")
	prints(t, func(r *figure.Report) { declareSoak(r); reportSoak(r, result, samples[:200]) }, "soak_memory_growth - % goal < 5 skipped:idle-quarter")
}

func TestSpikeReportsItsWorstPhase(t *testing.T) {
	recovery := 6.0
	result := &loadtest.Result{Failed: 1, Phases: []loadtest.PhaseResult{{P95: 500}, {P95: 3200}, {P95: 900}}, Recovery: &recovery}
	prints(t, func(r *figure.Report) { declareSpike(r); reportSpike(r, result) },
		"spike_failed 1 verifications goal <= 0 missed", "spike_accepted_p95 3.20 s goal < 3 missed", "spike_recovery 6.0 s goal <= 5 missed")
}

func TestNothingToRun(t *testing.T) {
	assert.ErrorIs(t, Soak(t.Context(), &figure.Report{}, rig.Options{Duration: time.Second}), figure.ErrUsage)
	prints(t, func(r *figure.Report) {
		if err := Spike(t.Context(), r, rig.Options{Program: t.TempDir() + "/none"}); err != nil {
			t.Error(err)
		}
	}, "spike_failed - verifications goal <= 0 skipped:no-binary")
}
