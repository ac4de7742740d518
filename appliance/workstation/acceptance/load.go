package acceptance

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"gatehouse/appliance/workstation/pilot"
)

// saturated is the share of its time from which the host or a GPU counts as the limit. A load never quite fills either.
const saturated = 0.8

// Limit says what bounds the rate of verifications.
type Limit string

// The limits.
const (
	Host Limit = "host"
	GPU  Limit = "gpu"
	// Neither means that both have time left: other programs take the cores, or the way to the GPU and back takes the time.
	Neither Limit = "neither"
)

// Run is the result of the load on one set of devices.
type Run struct {
	Devices       string  `json:"devices"`
	Verifications int     `json:"verifications"`
	PerMinute     float64 `json:"per_minute"`
	// HostMS is the CPU time of one verification, and HostLoad the share of the cores' time that all of them took.
	HostMS   float64 `json:"host_cpu_ms"`
	HostLoad float64 `json:"host_load"`
	// OnCPU is the share of the inferences that the CPU ran, for whatever reason.
	OnCPU float64   `json:"inferences_on_cpu"`
	GPUs  []GPUWork `json:"gpus,omitempty"`
	Limit Limit     `json:"limit"`
	// Changes is nil for the CPU, with which the others are compared.
	Changes *Changes `json:"changes,omitempty"`
}

// GPUWork is what one GPU did in a run.
type GPUWork struct {
	Device   string `json:"device"`
	Pictures int64  `json:"pictures"`
	Batches  int64  `json:"batches"`
	// Fallbacks counts the failures after which the CPU did the GPU's work.
	Fallbacks int64 `json:"fallbacks"`
	// Load is the mean share of the time in which it computed, and Celsius its highest temperature. They are nil if its driver does not say.
	Load    *float64 `json:"load,omitempty"`
	Celsius *int     `json:"celsius,omitempty"`
}

// load judges the rows for Duration, as many at a time as a node does, and passes each finding to record. See schedule.
func (c *Config) load(ctx context.Context, rows []int, needsAll bool, record func(row int, f finding)) (Run, error) {
	e := c.Pilot.Engine
	run := Run{Devices: c.deviceNames()}
	gauges := newGauges(e.Devices())
	allBefore, gpuBefore := c.countInferences()
	begun, spent := c.Pilot.Now(), processTime()

	s := &schedule{
		rows:     rows,
		isLate:   func() bool { return c.Pilot.Now().Sub(begun) >= c.Duration },
		needsAll: needsAll,
		unusable: map[int]bool{},
	}
	group, groupCtx := errgroup.WithContext(ctx)
	for range e.Workers() + 2 {
		group.Go(func() error {
			for row, ok := s.next(); ok && groupCtx.Err() == nil; row, ok = s.next() {
				f, err := c.judge(groupCtx, row)
				if err != nil {
					return err
				}
				s.finish(row, f, record)
			}
			return groupCtx.Err()
		})
	}
	if err := gauges.watch(e.Devices, group.Wait); err != nil {
		return Run{}, err
	}

	elapsed := max(c.Pilot.Now().Sub(begun), time.Millisecond)
	spent = processTime() - spent
	run.Verifications = s.judged
	run.PerMinute = float64(run.Verifications) / elapsed.Minutes()
	run.HostMS = 1000 * spent.Seconds() / float64(max(run.Verifications, 1))
	run.HostLoad = spent.Seconds() / elapsed.Seconds() / float64(e.Cores())
	all, onGPU := c.countInferences()
	run.OnCPU = 1 - float64(onGPU-gpuBefore)/float64(max(all-allBefore, 1))
	run.GPUs = gauges.work(e.Devices())
	run.Limit = run.limit()
	return run, nil
}

func (c *Config) judge(ctx context.Context, row int) (finding, error) {
	outcome, result, err := c.Pilot.Replay(ctx, row)
	if errors.Is(err, pilot.ErrNotJudged) {
		return finding{}, nil
	}
	if err != nil {
		return finding{}, fmt.Errorf("row %d: %w", c.Pilot.Input.Line(row), err)
	}
	return newFinding(outcome, result), nil
}

func (c *Config) deviceNames() string { return strings.Join(c.Pilot.Engine.DeviceNames(), ",") }

func (c *Config) countInferences() (all, onGPU int64) {
	for _, n := range c.Pilot.Engine.Networks() {
		runs, _ := n.InferenceStats()
		all += runs
		onGPU += n.GPUInferences()
	}
	return all, onGPU
}

// processTime returns the CPU time of this process, and of the decoders that it has started.
func processTime() (total time.Duration) {
	for _, who := range []int{syscall.RUSAGE_SELF, syscall.RUSAGE_CHILDREN} {
		var usage syscall.Rusage
		if syscall.Getrusage(who, &usage) == nil { // It fails only for an unknown who.
			total += time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
		}
	}
	return total
}

// limit takes a GPU whose load is unknown for the limit if the host has time left, because the verifications then wait for it.
func (r *Run) limit() Limit {
	if len(r.GPUs) == 0 || r.HostLoad >= saturated {
		return Host
	}
	for _, g := range r.GPUs {
		if g.Load == nil || *g.Load >= saturated {
			return GPU
		}
	}
	return Neither
}

// problems says why a run on GPUs does not pass, although none of them has a fault now.
func (r *Run) problems(customers int) (all []string) {
	for _, g := range r.GPUs {
		switch {
		case g.Fallbacks > 0:
			all = append(all, fmt.Sprintf("%s failed under load, and has recovered", g.Device))
		case g.Pictures == 0:
			all = append(all, "nothing ran on "+g.Device)
		}
	}
	if changed := len(r.Changes.Rows); float64(changed) > maxChangedShare*float64(customers) {
		all = append(all, fmt.Sprintf("%s changed the decision or a field of %d of %d customers", r.Devices, changed, customers))
	}
	return all
}
