// Package loadtest sends verifications to a cluster on a fixed schedule and evaluates the results.
//
// The load is open-loop: each verification starts when it is due, even if earlier ones are unanswered, and
// its latency is measured from then. A slow server therefore cannot look fast by delaying its callers
// (coordinated omission).
//
// It must never hold personal data: it keeps only the timings and error kind of a verification.
package loadtest

import (
	"context"
	"sync"
	"time"
)

// Outcome is the result of one verification.
type Outcome struct {
	// Kind is empty after a decision, Refused if the cluster was overloaded, and otherwise names the error.
	Kind string
	// Document and Face are the engine's time for each part, and Work is its total time.
	Document, Face, Work time.Duration
}

// Refused is the Kind of a 429 response: nothing was accepted.
const Refused = "429"

// unsent is the Kind of a verification that was skipped because too many were in flight.
const unsent = "not sent: too many open requests"

// Node holds a node's current metrics.
type Node struct {
	Name    string
	Waiting int     // verifications
	Memory  float64 // bytes
	GPUs    []GPU
}

// Test describes a load test.
type Test struct {
	Profile Profile
	Rate    float64 // verifications a minute; see Profile.Rate
	Length  time.Duration
	// Verify does one verification and waits until it is decided.
	Verify func(context.Context) Outcome
	// Nodes reads the nodes' metrics. It is nil if no credential for reading metrics is available.
	Nodes func(context.Context) []Node
}

// Check validates the test's parameters. The rate may still be unset.
func (t *Test) Check() error {
	rate := t.Rate
	if rate == 0 {
		rate = 1
	}
	_, err := t.Profile.schedule(rate, t.Length)
	return err
}

const (
	// maxOpen limits requests in flight to a tenant's share of a node (package rest: four clients of 256).
	maxOpen = 1024
	// maxNodeSamples is the number of times a test reads the nodes' metrics: enough for the charts, and at
	// most once a second.
	maxNodeSamples = 240
)

// record holds the timings of one verification. It is compact because a day at 48,000 a minute has 69
// million; an hour at the capacity of two cores has 7,000.
type record struct {
	due, took            float32 // seconds; due is relative to the start of the test
	document, face, work float32
	kind                 uint16 // index into recorder.kinds
}

// nodeSample is one reading of the nodes' metrics.
type nodeSample struct {
	at    float64 // seconds
	nodes []Node
}

// recorder collects a test's raw measurements.
type recorder struct {
	mu      sync.Mutex
	records []record
	kinds   []string // index 0 is success
	samples []nodeSample
	cut     int // in flight when the test was interrupted
}

func (t *recorder) add(due, took time.Duration, o Outcome) {
	t.mu.Lock()
	defer t.mu.Unlock()
	kind := 0
	for kind < len(t.kinds) && t.kinds[kind] != o.Kind {
		kind++
	}
	if kind == len(t.kinds) {
		t.kinds = append(t.kinds, o.Kind)
	}
	s := func(d time.Duration) float32 { return float32(d.Seconds()) }
	t.records = append(t.records, record{s(due), s(took), s(o.Document), s(o.Face), s(o.Work), uint16(kind)})
}

// Run runs the schedule and waits for the verifications in flight. If ctx is done first, it returns the
// partial result.
func (t *Test) Run(ctx context.Context) (*Result, error) {
	phases, err := t.Profile.schedule(t.Rate, t.Length)
	if err != nil {
		return nil, err
	}
	begin := time.Now()
	all := &recorder{kinds: []string{""}}
	watching, stop := context.WithCancel(ctx)
	var watch, calls sync.WaitGroup
	if t.Nodes != nil {
		watch.Go(func() { t.sampleNodes(watching, begin, all) })
	}
	open := make(chan struct{}, maxOpen)
	start := begin
	for _, p := range phases {
		for n := 0.5; n < p.count(); n++ {
			due := start.Add(p.dueAt(n))
			if !sleepUntil(ctx, due) {
				break
			}
			select {
			case open <- struct{}{}:
			default:
				all.add(due.Sub(begin), 0, Outcome{Kind: unsent})
				continue
			}
			calls.Go(func() {
				defer func() { <-open }()
				o := t.Verify(ctx)
				if ctx.Err() == nil {
					all.add(due.Sub(begin), time.Since(due), o)
					return
				}
				all.mu.Lock()
				defer all.mu.Unlock()
				all.cut++ // an interrupted verification has no meaningful outcome
			})
		}
		start = start.Add(p.length)
	}
	sleepUntil(ctx, start)
	took := time.Since(begin)
	calls.Wait()
	stop()
	watch.Wait()
	return t.buildResult(begin, took, phases, all, ctx.Err() != nil), nil
}

// sleepUntil waits until the given time. It returns false if ctx is done first.
func sleepUntil(ctx context.Context, at time.Time) bool {
	t := time.NewTimer(time.Until(at))
	defer t.Stop()
	select {
	case <-t.C:
		return ctx.Err() == nil
	case <-ctx.Done():
		return false
	}
}

func (t *Test) sampleNodes(ctx context.Context, begin time.Time, all *recorder) {
	every := max(time.Second, t.Length/maxNodeSamples)
	for next := begin; sleepUntil(ctx, next); next = next.Add(every) {
		at := time.Since(begin).Seconds()
		if nodes := t.Nodes(ctx); ctx.Err() == nil {
			all.mu.Lock()
			all.samples = append(all.samples, nodeSample{at, nodes})
			all.mu.Unlock()
		}
	}
}
