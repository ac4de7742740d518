package onnx

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// maxBatchSize is the maximum number of pictures in a GPU batch. It bounds GPU memory and latency.
	maxBatchSize = 32
	// workersPerGPU is the number of concurrent verifications that keep one GPU busy. We chose half a batch,
	// as a verification submits its inferences one at a time.
	workersPerGPU = 16
	// gpuCooldown is how long a failed GPU is suspended. A driver reset takes some seconds.
	gpuCooldown = time.Minute
)

// ErrLost means that this process can no longer use a GPU. CUDA stops working in a process after an illegal
// access, and a driver that hangs never returns what it holds.
var ErrLost = errors.New("the device is lost to this process")

// ErrUnusable means that no model can run on a GPU, because its driver is missing or the runtime has no code for it.
var ErrUnusable = errors.New("the GPU cannot be used")

// ErrMemoryLimit means that a network needs more than its NetworkSpec.MemoryLimit.
var ErrMemoryLimit = errors.New("the network has reached its memory limit")

// ErrOutOfMemory means that the device has no free memory, for example because other programs use it.
var ErrOutOfMemory = errors.New("the device is out of memory")

// NetworkSpec describes a model to load on a Device.
type NetworkSpec struct {
	Name        string
	Model       []byte
	FP16        bool // Model is the result of rewrite.ToFP16
	Input       string
	Outputs     []string
	Shape       Shape // of every input that it will get
	MemoryLimit int64 // in bytes, for its weights and intermediate tensors
}

// Device is an accelerator (a GPU) that runs models.
type Device interface {
	Name() string
	// Load loads a model for one shape. Errors: ErrLost, ErrMemoryLimit, ErrOutOfMemory, ErrUnusable.
	Load(NetworkSpec) (LoadedModel, error)
}

// LoadedModel is a model loaded on a Device.
type LoadedModel interface {
	// Run runs one batch. Its outputs are valid until the next call. It is never called concurrently. Errors:
	// ErrLost, ErrMemoryLimit, ErrOutOfMemory, ErrUnusable.
	Run(shape []int64, data []float32) ([]Output, error)
	Close() error
}

// gpu is a Device with its health and statistics.
type gpu struct {
	*watchedDevice
	onLost func(device string, cause error)
	limit  int64 // bytes of its memory that this process may use

	loading   sync.Mutex  // held while networks are placed, loaded or unloaded
	outdated  atomic.Bool // arrange may have work to do
	arranging atomic.Bool // a call of arrangeWithin has not ended

	waiting, running                  atomic.Int64 // pictures
	batches, pictures, failures, busy atomic.Int64
	modelFailures                     atomic.Int64 // unlike failures, they leave the other networks ready

	mu             sync.Mutex
	queues         []*batchQueue
	suspendedUntil time.Time
	problem        string
	lost           bool // lost to this process
	removed        bool // by SetDevices
}

// isAvailable reports whether the GPU is not lost, removed or suspended.
func (g *gpu) isAvailable() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return !g.lost && !g.removed && !time.Now().Before(g.suspendedUntil)
}

func (g *gpu) isLost() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.lost
}

func (g *gpu) isRemoved() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.removed
}

// suspend takes the GPU out of use until the given time.
func (g *gpu) suspend(until time.Time, problem string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.suspendedUntil, g.problem = until, problem
}

// recordFailure suspends the GPU after it failed at work that the CPU could do, and frees its memory.
func (g *gpu) recordFailure(err error) {
	if g.isAbandoned() {
		g.mu.Lock()
		defer g.mu.Unlock()
		g.lost = true
		return
	}
	g.suspend(time.Now().Add(gpuCooldown), err.Error())
	g.failures.Add(1)
	if !errors.Is(err, ErrLost) {
		g.outdated.Store(true)
		go g.arrange() // An error can only repeat that the GPU has failed.
		return
	}
	g.mu.Lock()
	first := !g.lost
	g.lost = true
	g.mu.Unlock()
	if first && g.onLost != nil {
		g.onLost(g.Name(), err)
	}
}

// recordSuccess clears the recorded problem once the suspension has ended.
func (g *gpu) recordSuccess() {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.problem != "" && !time.Now().Before(g.suspendedUntil) {
		g.problem = ""
	}
}

// DeviceStatus describes a GPU's health and load.
type DeviceStatus struct {
	Name              string
	Waiting           int64 // pictures queued
	Batches, Pictures int64 // completed
	Failures          int64
	Busy              time.Duration
	Problem           string    // why the whole GPU is out of use; empty once it works again
	Refused           string    // the models that run on the CPU because they failed here, and why
	SuspendedUntil    time.Time // end of the suspension
	Health            *Health   // nil: unknown
	Networks          int       // ready to run
	MemoryLimit       int64     // bytes that the process may use
	MemoryReserved    int64     // the part of MemoryLimit that is given to the ready networks and CUDA itself
}

// Fault says why the CPU does all or some of the GPU's work. It returns "" if nothing has failed.
func (d DeviceStatus) Fault() string { return cmp.Or(d.Problem, d.Refused) }

// healthOf returns a device's health, or nil if it is unknown.
func healthOf(d Device) *Health {
	if d, ok := d.(interface{ Health() (Health, bool) }); ok {
		if h, ok := d.Health(); ok {
			return &h
		}
	}
	return nil
}

// checkHealth returns the GPU's health, and suspends it if it has reached its thermal limit or its driver is silent.
func (g *gpu) checkHealth(limit time.Duration) *Health {
	h, isSilent := g.health(limit)
	if isSilent {
		g.suspend(time.Now().Add(gpuCooldown), "its driver does not answer a query of its health; check it with 'nvidia-smi'")
	}
	if h != nil && h.ThrottleDegrees > 0 && h.Degrees >= h.ThrottleDegrees {
		g.suspend(time.Now().Add(gpuCooldown), fmt.Sprintf("temperature is %d °C, and the GPU throttles at %d", h.Degrees, h.ThrottleDegrees))
	}
	return h
}

// Devices returns the status of all GPUs. It also suspends any that has reached its thermal limit, and tries those again whose
// suspension has ended, so that an alarm ends without a customer.
func (r *Runtime) Devices() (all []DeviceStatus) {
	for _, c := range r.gpus() {
		all = append(all, c.status())
		if all[len(all)-1].Fault() != "" {
			c.refresh()
		}
	}
	return all
}

func (g *gpu) status() DeviceStatus {
	d := DeviceStatus{
		Name:           g.Name(),
		Waiting:        g.waiting.Load(),
		Batches:        g.batches.Load(),
		Pictures:       g.pictures.Load(),
		Failures:       g.failures.Load() + g.modelFailures.Load(),
		Busy:           time.Duration(g.busy.Load()),
		Health:         g.checkHealth(g.deadline / healthDivisor),
		MemoryLimit:    g.limit,
		MemoryReserved: contextMemory,
	}
	for _, n := range g.networks() {
		if n.isReady() {
			d.Networks++
			d.MemoryReserved += n.arena.Load() + handleMemory
		}
	}
	refused, all := g.refusals()
	g.mu.Lock()
	defer g.mu.Unlock()
	d.Problem, d.Refused, d.SuspendedUntil = g.problem, refused, g.suspendedUntil
	if all {
		d.Problem = d.Fault()
	}
	return d
}

// AvailableWorkers returns how many workers are usable now. It is less than Workers while a GPU is suspended.
func (r *Runtime) AvailableWorkers() int {
	n := r.Cores()
	for _, c := range r.gpus() {
		if _, all := c.refusals(); c.isAvailable() && !all {
			n += workersPerGPU
		}
	}
	return n
}

// backlog returns the pictures that the GPU has not finished. Those that wait would not do: a few callers leave none.
func (g *gpu) backlog() int64 { return g.waiting.Load() + g.running.Load() }

// pickQueue returns the queue of the least loaded GPU that is ready for an input, or nil if the inference should run
// on the CPU.
func (s *Session) pickQueue(shape Shape) (least *batchQueue) {
	if len(s.gpuShapes) == 0 {
		return nil
	}
	for _, c := range s.rt.gpus() {
		l := s.queueOn(c)
		c.refresh()
		if n, _ := l.networksFor(shape); n != nil && c.isAvailable() && (least == nil || c.backlog() < least.gpu.backlog()) {
			least = l
		}
	}
	if least != nil && s.rt.both.Load() && least.gpu.waiting.Load() >= maxBatchSize && s.rt.workers.idleCount() > 0 {
		return nil
	}
	return least
}

// gpus returns the GPUs in use. The caller must not change the slice.
func (r *Runtime) gpus() []*gpu {
	if all := r.devices.Load(); all != nil {
		return *all
	}
	return nil
}

func (r *Runtime) newGPU(d Device) *gpu {
	c := &gpu{onLost: r.onLost}
	c.watchedDevice = watch(r.wanted, d, r.deadline, c.recordFailure)
	c.limit = memoryLimit(c.checkHealth(r.deadline)) // The first call starts the driver, which takes seconds.
	return c
}

// SetDevices replaces Config.Devices and Config.Both while inferences run. Devices are matched by name. A new one
// takes work once the open networks are warm on it; if it can run none of them, or computes wrongly, nothing
// changes. A removed one finishes its running batches and is freed.
func (r *Runtime) SetDevices(devices []Device, both bool) error {
	r.changing.Lock()
	defer r.changing.Unlock()
	old := r.gpus()
	var next []*gpu
	for _, d := range devices {
		if i := slices.IndexFunc(old, func(c *gpu) bool { return c.Name() == d.Name() }); i >= 0 {
			next = append(next, old[i])
			continue
		}
		c := r.newGPU(d)
		next = append(next, c)
		if err := r.warmAllOn(c); err != nil {
			return errors.Join(err, removeGPUs(next, old))
		}
	}
	r.devices.Store(&next)
	r.both.Store(both)
	return removeGPUs(old, next)
}

// warmAllOn loads the open networks on a new GPU. It returns an error if the GPU is then out of use.
func (r *Runtime) warmAllOn(c *gpu) error {
	r.mu.Lock()
	sessions := slices.Collect(maps.Values(r.shared))
	r.mu.Unlock()
	for _, s := range sessions {
		s.mu.RLock()
		err := s.warmOn(c, 0)
		s.mu.RUnlock()
		if err != nil {
			return err
		}
	}
	if problem := c.status().Problem; problem != "" {
		return fmt.Errorf("%s does not work: %s", c.Name(), problem)
	}
	return nil
}

// removeGPUs frees the GPUs that are not in keep.
func removeGPUs(all, keep []*gpu) (err error) {
	for _, c := range all {
		if !slices.Contains(keep, c) {
			c.mu.Lock()
			c.removed = true
			c.mu.Unlock()
			err = errors.Join(err, c.arrange())
		}
	}
	return err
}
