package measurement

import (
	"context"
	"fmt"
	"runtime/debug"
	"sync"
	"time"

	"gatehouse/appliance/kyc/screening"
	"gatehouse/appliance/kyc/screening/match"
	"gatehouse/engine/face"
)

// Run is a measurement in progress. While the models run, the caller can search the galleries for the
// Template and screen the Holder. A Run must be used by one goroutine only, which must call Wait or Stop.
type Run struct {
	work   *verification
	cancel context.CancelFunc
	done   chan struct{}
	err    error // valid once done is closed
	// result assembles what was measured.
	result func() *Measurements
}

func newRun(w *verification, cancel context.CancelFunc, result func() *Measurements) *Run {
	w.template, w.holder = make(chan face.Template, 1), make(chan []match.Query, 1)
	return &Run{work: w, cancel: cancel, done: make(chan struct{}), result: result}
}

// Start waits until the engine has capacity, and then measures the evidence in the background.
func (v *Verifier) Start(ctx context.Context, in Evidence) (*Run, error) {
	if v.sceneOf != nil {
		return v.simulateScene(in)
	}
	places := int64((v.engine.Workers() + 1) / (v.engine.AvailableWorkers() + 1))
	if err := v.slots.Acquire(ctx, places); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(ctx)
	w := &verification{v: v, clock: newStopwatch(), expected: in.Expected, partial: in.Partial}
	r := newRun(w, cancel, w.buildResult)
	go func() {
		err := w.measure(ctx, in)
		v.slots.Release(places)
		r.finish(err)
	}()
	return r, nil
}

// measure processes the document and the selfie concurrently, and then compares their faces.
func (v *verification) measure(ctx context.Context, in Evidence) (err error) {
	defer recoverInto(&err)
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	v.prepareSecond(ctx)
	defer v.second.running.Wait()
	var sides sync.WaitGroup
	errs := make([]error, 2)
	for i, side := range v.parts() {
		sides.Go(func() {
			ctx, end := v.v.engine.Begin(ctx)
			defer end()
			if errs[i] = runPart(ctx, side, in); errs[i] != nil {
				cancel()
			}
		})
	}
	sides.Wait()
	if err := firstCause(errs); err != nil {
		return err
	}
	if err := v.compare(ctx); err != nil {
		return err
	}
	if err := v.compareChallengeWithHolder(); err != nil {
		return err
	}
	return v.measureReplaced(ctx, in.ReplacedSelfies)
}

func runPart(ctx context.Context, part func(context.Context, Evidence) error, in Evidence) (err error) {
	defer recoverInto(&err)
	return part(ctx, in)
}

// recoverInto turns a panic into an error. A picture that stopped one node would stop each other node to which its session passes.
// The error leaves out the panic's value, which may hold personal data.
func recoverInto(err *error) {
	if p := recover(); p != nil {
		*err = fmt.Errorf("panic of type %T while measuring:\n%s", p, debug.Stack())
	}
}

func (r *Run) finish(err error) {
	r.err = err
	close(r.work.template)
	close(r.work.holder)
	close(r.done)
}

// Template waits for the template of the selfie's face, and returns it once. It reports false if
// the selfie has no face or the measurement failed first.
func (r *Run) Template() (face.Template, bool) {
	t, ok := <-r.work.template
	return t, ok
}

// Holder waits until the document is read, and returns the screening queries for its holder once.
// It reports false if the measurement failed first.
func (r *Run) Holder() ([]match.Query, bool) {
	q, ok := <-r.work.holder
	return q, ok
}

// RecordSearch adds the duration of the gallery search to the timings.
func (r *Run) RecordSearch(took time.Duration) { r.work.clock.add("search", took) }

// RecordScreening adds the screening result, which is nil if the tenant has no lists.
func (r *Run) RecordScreening(result *screening.Result, took time.Duration) {
	if r.work.screened = result; result != nil {
		r.work.clock.add("screening", took)
	}
}

// Wait returns what was measured. The error is an *InputError if a picture cannot be read.
func (r *Run) Wait() (*Measurements, error) {
	<-r.done
	r.cancel()
	if r.err != nil {
		return nil, r.err
	}
	return r.result(), nil
}

// Stop cancels the measurement and waits until it has ended. It may be called after Wait.
func (r *Run) Stop() {
	r.cancel()
	<-r.done
}

// stopwatch adds up the wall time of stages.
type stopwatch struct {
	start time.Time
	mu    sync.Mutex
	spent map[string]time.Duration
}

func newStopwatch() *stopwatch {
	return &stopwatch{start: time.Now(), spent: map[string]time.Duration{}}
}

// startStage starts timing a stage, and returns a function that stops the timer.
func (s *stopwatch) startStage(stage string) func() {
	start := time.Now()
	return func() { s.add(stage, time.Since(start)) }
}

func (s *stopwatch) add(stage string, d time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.spent[stage] += d
}

// milliseconds returns the duration of each stage, and the overall duration as "total".
func (s *stopwatch) milliseconds() map[string]float64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	out := map[string]float64{"total": ms(time.Since(s.start))}
	for stage, d := range s.spent {
		out[stage] = ms(d)
	}
	return out
}

// ms converts d to milliseconds with one decimal.
func ms(d time.Duration) float64 { return float64(d.Microseconds()/100) / 10 }
