// Package onnx runs models with ONNX Runtime, which is embedded in the binary. Each model has one session,
// shared by all goroutines. Each inference uses one core, and the number of workers bounds how many run at
// once.
//
// It must never return the result of a cancelled inference, and never run more inferences than it has
// workers.
package onnx

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	ort "github.com/yalue/onnxruntime_go"

	"gatehouse/engine/pack"
	"gatehouse/engine/picture"
)

// Config configures a Runtime.
type Config struct {
	// Runtime is libonnxruntime, and Support lists its dependencies in load order.
	Runtime Library
	Support []Library
	// Workers bounds concurrent inferences. Zero means one per core.
	Workers int
	// Devices run the models. The CPU takes over if they fail and, if Both is set, also when they are
	// saturated.
	Devices []Device
	Both    bool
	// SuspendedUntil holds, by name, the devices that failed in the previous process and the time until which
	// they are not used.
	SuspendedUntil map[string]time.Time
	// Deadline is how long a device may take for a batch before it counts as lost. Zero means ten seconds.
	Deadline time.Duration
	// Patience is how long warming a model waits for a GPU, which then goes on loading while the CPU serves. Zero means no limit.
	Patience time.Duration
	// Lost is called when a device becomes unusable for this process.
	Lost func(device string, cause error)
	// Samples returns at least one realistic picture for a task, on which its models are timed and checked. If it is
	// nil, or SkipPlacement is set, models run on every GPU in FP32 without a measurement or a control.
	Samples       func(pack.Task) ([]*picture.Picture, error)
	SkipPlacement bool
	// FP16 lets a GPU run a model in FP16, if that is faster and agrees with the CPU.
	FP16 bool
	// Compared is nil except in measurements. It makes the CPU repeat every inference of a GPU, and receives the differences.
	Compared func(model string, found []Difference)
	// Placed is called with the rows of each model that has been measured on a GPU.
	Placed func([]Placement)
	// Now is the clock that times the models. If it is nil, it is time.Now.
	Now func() time.Time
	// DryRun is for devices that compute nothing, as in make gpu-check. Every model that has GPU shapes runs on
	// them without being measured, and the CPU repeats each inference and supplies its results.
	DryRun bool
	// Cache is nil except in tests.
	Cache Cache
	// Loaded is called when a model's file has been read and copied. It may be nil.
	Loaded func()
}

// Runtime schedules inferences on CPU cores and GPUs. It is safe for concurrent use.
type Runtime struct {
	workers  *workerPool
	onLost   func(device string, cause error)
	deadline time.Duration
	patience time.Duration
	dryRun   bool
	cache    Cache
	onLoaded func()

	samples       func(pack.Task) ([]*picture.Picture, error)
	skipPlacement bool
	allowsFP16    bool
	onCompared    func(model string, found []Difference)
	onPlaced      func([]Placement)
	now           func() time.Time

	changing sync.Mutex // held by SetDevices
	devices  atomic.Pointer[[]*gpu]
	both     atomic.Bool
	wanted   context.Context // ends with AbandonDevices
	abandon  context.CancelCauseFunc

	mu     sync.Mutex
	shared map[string]*sharedSession
}

// process tracks the library, whose state is process-wide. It is loaded once and stays loaded until exit. Its lock is also
// held while a model is loaded.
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
	r := &Runtime{workers: &workerPool{count: count, shares: newFairShare(), now: time.Now}, onLost: c.Lost, shared: map[string]*sharedSession{}}
	r.deadline = cmp.Or(c.Deadline, defaultDeadline)
	r.patience = c.Patience
	r.wanted, r.abandon = context.WithCancelCause(context.Background())
	r.dryRun, r.cache, r.onLoaded = c.DryRun, c.Cache, c.Loaded
	r.samples, r.skipPlacement, r.onPlaced, r.now = c.Samples, c.SkipPlacement, c.Placed, c.Now
	r.allowsFP16, r.onCompared = c.FP16, c.Compared
	if r.now == nil {
		r.now = time.Now
	}
	var gpus []*gpu
	for _, d := range c.Devices {
		one := r.newGPU(d)
		if until, ok := c.SuspendedUntil[d.Name()]; ok {
			one.suspend(until, "the GPU failed in the previous process")
		}
		gpus = append(gpus, one)
	}
	r.devices.Store(&gpus)
	r.both.Store(c.Both)
	process.Lock()
	defer process.Unlock()
	if process.loaded {
		return r, nil
	}
	// Some versions of the library send telemetry unless this is set. They read the C environment, which
	// Setenv also updates under cgo.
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
	path, undo, err := c.Runtime.extract()
	if err != nil {
		return nil, fmt.Errorf("%w: %s: %v", ErrRuntime, c.Runtime.SOName, err)
	}
	defer undo()
	ort.SetSharedLibraryPath(path)
	if err := ort.InitializeEnvironment(ort.WithLogLevelError()); err != nil {
		return nil, fmt.Errorf("%w: %s on libc %s: %v", ErrRuntime, c.Runtime.SOName, LibcVersion(), err)
	}
	if err := shareArena(); err != nil {
		return nil, fmt.Errorf("%w: %v", ErrRuntime, err)
	}
	process.loaded = true
	return r, nil
}

// Version returns the version of ONNX Runtime.
func (r *Runtime) Version() string { return ort.GetVersion() }

// Workers returns the concurrency that keeps the CPU and all devices busy.
func (r *Runtime) Workers() int { return r.Cores() + len(r.gpus())*workersPerGPU }

// IdleWorkers returns the number of cores that are currently unused.
func (r *Runtime) IdleWorkers() int { return r.workers.idleCount() }

// Do runs other CPU-heavy work in a worker slot, so that it shares the concurrency limit with inference.
func (r *Runtime) Do(ctx context.Context, work func() error) error {
	leave, err := r.workers.acquire(ctx)
	if err != nil {
		return err
	}
	defer leave()
	return work()
}

// Begin starts a task of several sequential inferences. The caller must call end when it is done. The task
// also counts against the worker limit between its inferences.
func (r *Runtime) Begin(ctx context.Context) (_ context.Context, end func()) {
	return r.workers.beginTask(ctx)
}

// Errors of this package.
var (
	ErrRuntime = errors.New("the inference runtime cannot be loaded")
	ErrModel   = errors.New("the model cannot be used")
	ErrClosed  = errors.New("the session is closed")
)
