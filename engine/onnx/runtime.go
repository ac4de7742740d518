// Package onnx runs networks through ONNX Runtime, which is loaded from inside
// the binary: one session a model, shared by all goroutines, each run on one
// core, as many runs at once as there are workers.
//
// It must never hand out a result of a run that was cancelled, and never let
// more runs start than it has workers.
package onnx

import (
	"context"
	"fmt"
	"os"
	"runtime"
	"sync"
	"time"

	ort "github.com/yalue/onnxruntime_go"
)

// Config says where the runtime comes from.
type Config struct {
	// Runtime is libonnxruntime; Support are the libraries that it needs, in
	// the order to load them.
	Runtime Library
	Support []Library
	// Workers bounds the runs at one time; 0 means one a core.
	Workers int
	// Devices run the networks; the processor does where they cannot, and with Both also
	// where they have more than enough to do.
	Devices []Device
	Both    bool
	// Resting devices are not used until then: they failed in the process before this.
	Resting map[string]time.Time
	// Lost is told when a device can only be used again by another process.
	Lost func(device string, cause error)
}

// Runtime admits runs to the cores. It is safe for concurrent use.
type Runtime struct {
	workers *workers
	cards   []*card
	both    bool
}

// The library keeps its state in the process, once: a second load is the same
// load, and it stays loaded until the process ends.
var process struct {
	sync.Mutex
	loaded bool
}

// Open loads the library, if this process has not done so yet.
func Open(c Config) (*Runtime, error) {
	count := c.Workers
	if count <= 0 {
		count = runtime.GOMAXPROCS(0)
	}
	r := &Runtime{workers: &workers{count: count, shares: newShares(), now: time.Now}, both: c.Both}
	for _, d := range c.Devices {
		one := &card{Device: d, lost: c.Lost}
		if until, ok := c.Resting[d.Name()]; ok {
			one.rest(until, "it failed in the process before this one")
		}
		r.cards = append(r.cards, one)
	}
	process.Lock()
	defer process.Unlock()
	if process.loaded {
		return r, nil
	}
	// Some versions of the library report to their maker unless this is set; they
	// read the C environment, which Setenv changes too where there is cgo.
	if err := os.Setenv("ORT_DISABLE_TELEMETRY", "1"); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrRuntime, err)
	}
	for _, l := range c.Support {
		undo, err := l.loadGlobal()
		if err != nil {
			return nil, fmt.Errorf("%w: %s: %v", ErrRuntime, l.SOName, err)
		}
		defer undo()
	}
	path, undo, err := c.Runtime.place()
	if err != nil {
		return nil, fmt.Errorf("%w: %s: %v", ErrRuntime, c.Runtime.SOName, err)
	}
	defer undo()
	ort.SetSharedLibraryPath(path)
	if err := ort.InitializeEnvironment(ort.WithLogLevelError()); err != nil {
		return nil, fmt.Errorf("%w: %s on libc %s: %v", ErrRuntime, c.Runtime.SOName, LibcVersion(), err)
	}
	process.loaded = true
	return r, nil
}

// Version is ONNX Runtime's own.
func (r *Runtime) Version() string { return ort.GetVersion() }

// Workers is how much work keeps the processor and all devices busy.
func (r *Runtime) Workers() int { return r.workers.count + len(r.cards)*cardWork }

// Idle cores, which nothing uses at this moment.
func (r *Runtime) Idle() int { return r.workers.idle() }

// Do runs other heavy work in a worker's place, so that all of it together
// keeps to the cores.
func (r *Runtime) Do(ctx context.Context, work func() error) error {
	leave, err := r.workers.enter(ctx)
	if err != nil {
		return err
	}
	defer leave()
	return work()
}

// Begin work of many runs, one after the other; end is called after it. No more of it
// computes at a time than there are workers, between its runs either.
func (r *Runtime) Begin(ctx context.Context) (_ context.Context, end func()) {
	return r.workers.begin(ctx)
}
