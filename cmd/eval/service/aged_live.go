package service

import (
	"context"
	"errors"
	"fmt"
	"time"

	"golang.org/x/sync/errgroup"

	"gatehouse/appliance/api"
	"gatehouse/appliance/diagnostics/loadtest"
	"gatehouse/cmd/eval/figure"
)

func liveFigures() []figure.Figure {
	return []figure.Figure{figure.Goal("live_p95_beside_jobs", "ratio", 2, "<=", 1.5), figure.Goal("live_p95_beside_flood", "ratio", 2, "<=", 1.5)}
}

// live measures a tenant that uses half of the node: alone, beside one that sends five times the node's capacity, and beside a job.
func (b *benchmark) live(ctx context.Context, bank *agedTenant) error {
	own, err1 := b.newLoadTenant(ctx, bank.node, "own")
	other, err2 := b.newLoadTenant(ctx, bank.node, "neighbour")
	if err := errors.Join(err1, err2); err != nil {
		return err
	}
	trial, err := own.test(ctx, loadtest.Steady, 10*time.Second, 0) // it measures the capacity first
	if err != nil {
		return err
	}
	half, length := trial.Rate/loadtest.Steady.Rate(1)/2, b.seconds(20, 120)

	t := figure.Table{
		Title: "Live verifications at half load",
		Head:  []string{"beside", "refused", "p50 ms", "p95 ms"},
		Note:  fmt.Sprintf("By 'gatehouse loadtest steady' on the larger bank's node: %.0f a minute, for %.0f s in each line.", half, length.Seconds()),
	}
	measure := func(beside string) (p95 float64, err error) {
		result, err := own.test(ctx, loadtest.Steady, length, half)
		if err != nil {
			return 0, err
		}
		p := result.Phases[0]
		t.Add(beside, fmt.Sprint(p.Refused), whole(p.P50), whole(p.P95))
		return p.P95, nil
	}
	alone, err := measure("nothing")
	if err != nil {
		return err
	}

	var flood errgroup.Group
	flood.Go(func() error { _, err := other.test(ctx, loadtest.Steady, length, 10*half); return err })
	flooded, err := measure("a tenant that sends ten times as much")
	if err := errors.Join(err, flood.Wait()); err != nil {
		return err
	}

	var busy float64
	err = bank.duringFirstRun(ctx, func() (err error) {
		busy, err = measure("the first run of a long PEP list")
		return err
	})
	b.Table(t)
	b.Measure("live_p95_beside_flood", flooded/alone)
	b.Measure("live_p95_beside_jobs", busy/alone)
	return err
}

// duringFirstRun calls do while a list's first run goes on, and fails if that has ended too early.
func (t *agedTenant) duringFirstRun(ctx context.Context, do func() error) error {
	const name = "long-peps"
	days, err := writePEPs(t.node, 20*agedPEPs, pepSeed+1)
	if err != nil {
		return err
	}
	activate, err := t.stagePath(ctx, name, days[0])
	if err == nil {
		err = activate()
	}
	if err == nil {
		_, err = t.awaitRun(ctx, name, hasBegun)
	}
	if err == nil {
		err = do()
	}
	if err != nil {
		return err
	}

	run, err := t.awaitRun(ctx, name, hasBegun)
	if err == nil && isFinished(run) {
		return errors.New("the job has ended before the measurement beside it: use more --rows")
	}
	return err
}

func hasBegun(r *api.ScreeningRepeat) bool { return r.Compared > 0 || isFinished(r) }
