package service

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"gatehouse/appliance/client"
	"gatehouse/appliance/kyc/policy/ruleset"
	"gatehouse/appliance/kyc/verification/measurement"
	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/machine"
	"gatehouse/cmd/eval/node"
	"gatehouse/cmd/eval/perception"
	"gatehouse/engine"
)

func apiFigures() []figure.Figure {
	return append([]figure.Figure{
		figure.Info("api_verifications_per_s", "per_s", 3), figure.Info("engine_verifications_per_s", "per_s", 3),
		figure.Goal("api_over_engine", "ratio", 3, ">=", 0.92),
		figure.Info("api_over_engine_by_cpu", "ratio", 3),
	}, budgetFigures()...)
}

const (
	// callersEach is the number of callers per worker, so that the node's cores do not idle during uploads.
	// The engine alone gets as many.
	callersEach = 4
	// leadIn is the unmeasured start of a block, when all callers begin together.
	leadIn = 3 * time.Second
)

// bench holds a node and a standalone engine, with the same pictures.
type bench struct {
	*benchmark
	node    *node.Node
	engine  *engine.Engine
	in      *perception.Inputs
	clients []*client.Client // one per caller
}

// api measures verifications through a node in its own process, and by the engine alone in this one. They
// alternate, so that each is idle while the other works.
func (s *benchmark) api(ctx context.Context) (err error) {
	b := &bench{benchmark: s}
	if b.engine, b.in, err = s.makeEvidence(ctx); err != nil {
		return err
	}
	defer b.engine.Close()
	// A fixed queue turns load shedding off. It would refuse callers that keep the node saturated on purpose.
	queue := fmt.Sprint(2 * callersEach * s.workers)
	if b.node, err = node.Start(ctx, s.program, s.workers, s.dir+"/api", node.Credentials{}, "--queue", queue); err != nil {
		return err
	}
	if b.clients, err = b.node.Callers(callersEach * s.workers); err == nil {
		if err = b.compare(ctx); err == nil {
			err = b.budget(ctx)
		}
	}
	if err != nil {
		return errors.Join(err, b.node.Kill())
	}
	return b.node.Stop()
}

// compare alternates blocks of the API and of the engine.
func (b *bench) compare(ctx context.Context) error {
	rules, err := ruleset.Default()
	if err != nil {
		return err
	}
	v := measurement.New(b.engine, rules, time.Now).WithSpecimenWaiver()
	alone := func(ctx context.Context, _ int) error {
		_, err := v.Verify(ctx, b.in.Evidence)
		return err
	}
	blocks, window := b.ifQuick(2, 4), b.seconds(6, 15)
	t := figure.Table{TerminalOnly: true, Title: "Verifications through the API, and by the engine alone",
		Head: []string{"block", "of", "per second", "CPU ms each, node or engine", "CPU ms each, callers", "cores, by other programs"},
		Note: fmt.Sprintf("%d callers, %d workers, blocks of %.0f s after %.0f s of warm-up; figures are medians. The API is POST "+
			"/v1/verifications over\nTLS on this machine, its callers' work included; the data are on a disk. The pictures have 12 megapixels "+
			"(%.1f and %.1f MB).\nBy CPU: the ratio of the rates if no core were ever idle and no other program ran.",
			len(b.clients), b.workers, window.Seconds(), leadIn.Seconds(), float64(len(b.in.Evidence.Document))/1e6, float64(len(b.in.Evidence.Selfie))/1e6)}
	rates, costs := map[string][]float64{}, map[string][]float64{}
	for block := range blocks {
		for _, side := range []struct {
			name string
			do   func(context.Context, int) error
		}{{"API", b.verify}, {"engine", alone}} {
			fmt.Fprintf(b.Progress, "verifications, %s, block %d/%d\n", side.name, block+1, blocks)
			l, err := b.load(ctx, window, side.do)
			if err != nil {
				return fmt.Errorf("%s: %w", side.name, err)
			}
			rates[side.name] = append(rates[side.name], l.perSecond)
			costs[side.name] = append(costs[side.name], l.own+l.node)
			work, callers := l.own, "–"
			if side.name == "API" {
				work, callers = l.node, fmt.Sprintf("%.0f", l.own)
			}
			t.Add(fmt.Sprint(block+1), side.name, fmt.Sprintf("%.3f", l.perSecond), fmt.Sprintf("%.0f", work), callers, fmt.Sprintf("%.2f", l.others))
		}
	}
	b.Table(t)
	b.Measure("api_verifications_per_s", figure.Median(rates["API"]))
	b.Measure("engine_verifications_per_s", figure.Median(rates["engine"]))
	b.Measure("api_over_engine", figure.Median(rates["API"])/figure.Median(rates["engine"]))
	b.Measure("api_over_engine_by_cpu", figure.Median(costs["engine"])/figure.Median(costs["API"]))
	return nil
}

func (b *bench) verify(ctx context.Context, caller int) error {
	x, err := node.Verify(ctx, b.clients[caller], b.in.Evidence)
	if err != nil {
		return err
	}
	return node.Decided(x)
}

// blockResult is the result of a block. CPU times are in milliseconds per call.
type blockResult struct {
	perSecond, own, node, others float64
}

// load keeps every caller busy for one block, and waits for the last one.
func (b *bench) load(ctx context.Context, window time.Duration, do func(context.Context, int) error) (l blockResult, err error) {
	before, err := b.clocks()
	if err != nil {
		return l, err
	}
	begin := time.Now()
	opens, ends := begin.Add(leadIn), begin.Add(leadIn+window)
	var wg sync.WaitGroup
	var mu sync.Mutex
	var errs []error
	var first, last time.Time // of the calls that ended in the window
	counted, all := 0, 0
	for caller := range b.clients {
		wg.Go(func() {
			for time.Now().Before(ends) {
				err := do(ctx, caller)
				now := time.Now()
				mu.Lock()
				if all++; err != nil {
					errs = append(errs, err)
				} else if now.After(opens) && now.Before(ends) {
					if counted == 0 {
						first = now
					}
					counted, last = counted+1, now
				}
				mu.Unlock()
				if err != nil {
					return
				}
			}
		})
	}
	wg.Wait()
	if err := errors.Join(errs...); err != nil {
		return l, err
	}
	if counted < 3 {
		return l, fmt.Errorf("%d verifications in %s are too few for a rate", counted, window)
	}
	after, err := b.clocks()
	if err != nil {
		return l, err
	}
	wall := time.Since(begin).Seconds()
	l.perSecond = float64(counted-1) / last.Sub(first).Seconds()
	l.own = machine.Milliseconds(after.own-before.own) / float64(all)
	l.node = machine.Milliseconds(after.node-before.node) / float64(all)
	l.others = max(0, ((after.machine-before.machine)-(after.own-before.own)-(after.node-before.node)).Seconds()/wall)
	return l, nil
}

// clocks holds the CPU times so far.
type clocks struct{ own, node, machine time.Duration }

func (b *bench) clocks() (c clocks, err error) {
	if c.own, err = machine.CPUTime(); err != nil {
		return c, err
	}
	if c.node, err = b.node.CPU(); err != nil {
		return c, err
	}
	c.machine, err = machine.BusyTime()
	return c, err
}
