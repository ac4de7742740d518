package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"gatehouse/cmd/internal/process"
)

const (
	settleTime = time.Minute
	// calm is how long writes must succeed before and after a fault.
	calm = 500 * time.Millisecond
)

// failover repeatedly kills the leader, stops it gracefully a fifth as often, and measures the write outages.
func (s *settings) failover(ctx context.Context, f *figures) error {
	c, err := process.Form(ctx, process.Config{Binary: s.binary, Dir: s.dir, Nodes: 3, Tell: prefixed("failover")})
	if err != nil {
		return err
	}
	defer c.Close()
	w, err := writeTo(ctx, c, 4)
	if err != nil {
		return err
	}
	defer w.stop()
	kills, err := w.faults(ctx, c, s.kills, func(m *process.Member) error { m.Kill(); return nil })
	if err != nil {
		return err
	}
	stops, err := w.faults(ctx, c, max(1, s.kills/5), (*process.Member).Stop)
	if err != nil {
		return err
	}
	lost, err := w.lostBy(ctx, c)
	if err != nil {
		return err
	}
	fmt.Printf("failover: %d writes acknowledged, %d lost\n", len(w.acknowledged), lost)
	f.goal("cluster_failover_lost", float64(lost), "writes", "<=", 0)
	f.info("cluster_failover_p50", seconds(quantile(kills, 0.5)), "s")
	f.goal("cluster_failover_p99", seconds(quantile(kills, 0.99)), "s", "<=", 5)
	f.info("cluster_failover_max", seconds(quantile(kills, 1)), "s")
	f.info("cluster_restart_p50", seconds(quantile(stops, 0.5)), "s")
	f.goal("cluster_restart_max", seconds(quantile(stops, 1)), "s", "<=", 1)
	return nil
}

// quantile returns the given quantile of all.
func quantile(all []time.Duration, share float64) time.Duration {
	sorted := slices.Sorted(slices.Values(all))
	return sorted[min(len(sorted)-1, int(share*float64(len(sorted))))]
}

// faults injects n faults into the leader, one at a time, and returns the write outage around each.
func (w *writers) faults(ctx context.Context, c *process.Cluster, n int, do func(*process.Member) error) (gaps []time.Duration, err error) {
	for i := range n {
		if err := c.Steady(ctx, settleTime); err != nil {
			return gaps, err
		}
		time.Sleep(calm)
		leader, err := c.Leader(ctx)
		if err != nil {
			return gaps, err
		}
		began := time.Now()
		if err := do(leader); err != nil {
			return gaps, err
		}
		gap, err := w.gap(ctx, began)
		if err != nil {
			return gaps, fmt.Errorf("after fault %d: %w", i+1, err)
		}
		gaps = append(gaps, gap)
		if (i+1)%10 == 0 {
			fmt.Printf("failover: %d of %d, p50 %.2f s, max %.2f s\n", i+1, n, quantile(gaps, 0.5).Seconds(), quantile(gaps, 1).Seconds())
		}
		if err := leader.Start(ctx); err != nil {
			return gaps, err
		}
	}
	return gaps, nil
}

// gap waits until writes succeed again, and returns the longest outage that ended after from.
func (w *writers) gap(ctx context.Context, from time.Time) (time.Duration, error) {
	for end := from.Add(settleTime); time.Now().Before(end) && ctx.Err() == nil; time.Sleep(probeEvery) {
		w.mu.Lock()
		times, wrong := slices.Clone(w.times[max(0, len(w.times)-4096):]), w.wrong
		w.mu.Unlock()
		if wrong != nil {
			return 0, wrong
		}
		var longest time.Duration
		var after time.Time // the end of the longest outage
		for i := 1; i < len(times); i++ {
			if d := times[i].Sub(times[i-1]); times[i].After(from) && d > longest {
				longest, after = d, times[i]
			}
		}
		if last := times[len(times)-1]; !after.IsZero() && last.Sub(after) > 2*calm && last.Sub(from) > 6*calm {
			return longest, nil
		}
	}
	return 0, errors.New("writes are no longer answered")
}
