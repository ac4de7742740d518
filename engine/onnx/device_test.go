package onnx_test

import (
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/engine/enginetest"
	"gatehouse/engine/onnx"
	"gatehouse/store/testwait"
)

// standIn is a fake GPU that computes on the CPU.
type standIn struct {
	t       *testing.T
	rt      *onnx.Runtime
	before  func(batch int64) error // called before a run
	after   func([]float32)         // called after a run, with each output
	loading error
	memory  uint64 // its size, if the driver reports it
	used    uint64 // by other programs
	needs   int64  // the least memory limit with which a network runs

	mu         sync.Mutex
	batches    []int64
	first      []float32 // of each batch
	loads      int
	open, held int64 // networks, and the sum of their memory limits
	peak       int64 // of held
}

func (d *standIn) Name() string { return "gpu:0" }

func (d *standIn) Load(n onnx.NetworkSpec) (onnx.LoadedModel, error) {
	if d.loading != nil {
		return nil, d.loading
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.loads, d.open, d.held = d.loads+1, d.open+1, d.held+n.MemoryLimit
	d.peak = max(d.peak, d.held)
	return &onStandIn{d: d, spec: n, Session: d.rt.NewSession(n.Name, n.Model, n.Input, n.Outputs)}, nil
}

func (d *standIn) Health() (onnx.Health, bool) {
	return onnx.Health{Memory: d.memory, Used: d.used}, d.memory > 0
}

func (d *standIn) openNetworks() int64 {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.open
}

type onStandIn struct {
	d    *standIn
	spec onnx.NetworkSpec
	*onnx.Session
}

func (l *onStandIn) Close() error {
	l.d.mu.Lock()
	defer l.d.mu.Unlock()
	l.d.open, l.d.held = l.d.open-1, l.d.held-l.spec.MemoryLimit
	return l.Session.Close()
}

func (l *onStandIn) Run(shape []int64, data []float32) (out []onnx.Output, err error) {
	if !slices.Equal(shape, l.spec.Shape) {
		l.d.t.Errorf("the network for %v got %v", l.spec.Shape, shape)
	}
	if l.spec.MemoryLimit < l.d.needs {
		return nil, onnx.ErrMemoryLimit
	}
	l.d.mu.Lock()
	l.d.batches, l.d.first = append(l.d.batches, shape[0]), append(l.d.first, data[0])
	l.d.mu.Unlock()
	if l.d.before != nil {
		if err := l.d.before(shape[0]); err != nil {
			return nil, err
		}
	}
	err = l.Session.Run(l.d.t.Context(), shape, data, func(all []onnx.Output) error {
		for _, o := range all {
			if l.d.after != nil {
				l.d.after(o.Data)
			}
			out = append(out, onnx.Output{Shape: o.Shape, Data: slices.Clone(o.Data)})
		}
		return nil
	})
	return out, err
}

// withGPU returns a runtime with one worker and a GPU.
func withGPU(t *testing.T, change func(*standIn, *onnx.Config)) (*onnx.Runtime, *standIn) {
	t.Helper()
	d := &standIn{t: t, rt: open(t, 1)}
	c := enginetest.Runtime(t)
	c.Workers, c.Devices = 1, []onnx.Device{d}
	change(d, &c)
	rt, err := onnx.Open(c)
	if err != nil {
		t.Fatal(err)
	}
	return rt, d
}

// onGPU returns a session that doubles four values, in batches of 1, 8 and 32 on a GPU.
func onGPU(t *testing.T, rt *onnx.Runtime) *onnx.Session {
	t.Helper()
	s := rt.NewSession("the model", halves(t), "x", []string{"double"}, onnx.Shape{1, 4}, onnx.Shape{8, 4}, onnx.Shape{32, 4})
	t.Cleanup(func() {
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	})
	return s
}

// warmOnGPU is like onGPU, but also warms the session up and forgets those runs.
func warmOnGPU(t *testing.T, rt *onnx.Runtime, d *standIn) *onnx.Session {
	t.Helper()
	s := onGPU(t, rt)
	if err := s.Warm(); err != nil {
		t.Fatal(err)
	}
	d.batches, d.first = nil, nil
	return s
}

// resume ends the GPU's suspension, and waits until its networks are loaded again.
func resume(t *testing.T, rt *onnx.Runtime, d *standIn) {
	t.Helper()
	rt.Rest("gpu:0", time.Now())
	if err := rt.Settle(); err != nil {
		t.Fatal(err)
	}
	d.batches, d.first = nil, nil
}

func plainGPU(*standIn, *onnx.Config) {}

// hold blocks a GPU's first run until free is closed.
func hold(d *standIn) (held, free chan struct{}) {
	held, free = make(chan struct{}), make(chan struct{})
	var once sync.Once
	d.before = func(int64) error {
		once.Do(func() { close(held); <-free })
		return nil
	}
	return held, free
}

// asks doubles a value in the background.
func asks(ctx context.Context, s *onnx.Session, v float32, done *sync.WaitGroup, tell func(error)) {
	done.Go(func() {
		tell(s.Run(ctx, four, []float32{v, v, v, v}, func(out []onnx.Output) error {
			if len(out) != 1 || !slices.Equal(out[0].Shape, four) || out[0].Data[3] != 2*v {
				return errors.New("another's output")
			}
			return nil
		}))
	})
}

func waits(t *testing.T, rt *onnx.Runtime, n int64) {
	t.Helper()
	testwait.Until(t, func() bool { return rt.Devices()[0].Waiting == n }, func() string { return fmt.Sprintf("%+v, not %d waiting", rt.Devices()[0], n) })
}

// Requests that arrive while the GPU is busy form its next batch, without the cancelled ones. A batch of five is
// padded to eight.
func TestGPUTakesBatches(t *testing.T) {
	rt, d := withGPU(t, plainGPU)
	s := warmOnGPU(t, rt, d)
	held, free := hold(d)
	var done sync.WaitGroup
	well := func(err error) {
		if err != nil {
			t.Error(err)
		}
	}
	asks(t.Context(), s, 1, &done, well)
	<-held
	asks(onnx.Claim{Background: true}.Context(t.Context()), s, 50, &done, well)
	waits(t, rt, 1)
	ctx, cancel := context.WithCancel(t.Context())
	var gone sync.WaitGroup
	asks(ctx, s, 99, &gone, func(err error) {
		assert.ErrorIs(t, err, context.Canceled)
	})
	for i := range 37 {
		asks(t.Context(), s, float32(i), &done, well)
	}
	waits(t, rt, 39)
	cancel()
	gone.Wait()
	waits(t, rt, 38)
	close(free)
	done.Wait()
	if want := []int64{1, 32, 8, 1}; !slices.Equal(d.batches, want) || d.first[3] != 50 {
		t.Errorf("batches of %v, want %v, and what can wait last: %v", d.batches, want, d.first)
	}
	c := rt.Devices()[0]
	assert.EqualValues(t, 39, c.Pictures, "Pictures")
	assert.EqualValues(t, 4, c.Batches, "Batches")
	assert.Zero(t, c.Failures, "Failures")
	assert.NotZero(t, c.Busy, "Busy")
	assert.Empty(t, c.Problem, "Problem")
}

// If a GPU fails, the CPU takes over without errors, and less work is admitted.
func TestGPUThatFails(t *testing.T) {
	for _, cause := range []error{errors.New("out of memory"), onnx.ErrLost} {
		lost := ""
		rt, d := withGPU(t, func(d *standIn, c *onnx.Config) {
			c.Lost = func(device string, err error) { lost = device }
		})
		s := warmOnGPU(t, rt, d)
		d.before = func(int64) error { return cause }
		all := rt.Workers()
		for range 3 {
			if err := s.Run(t.Context(), four, count, func(out []onnx.Output) error { return nil }); err != nil {
				t.Fatal(err)
			}
		}
		c := rt.Devices()[0]
		if len(d.batches) != 1 || c.Failures != 1 || c.Problem != cause.Error() || !c.SuspendedUntil.After(time.Now()) ||
			rt.AvailableWorkers() != 1 || all <= 1 {
			t.Errorf("%v, %+v, %d of %d", d.batches, c, rt.AvailableWorkers(), all)
		}
		if (lost != "") != errors.Is(cause, onnx.ErrLost) {
			t.Errorf("%v: lost %q", cause, lost)
		}
		if lost != "" { // to this process
			continue
		}
		d.before = nil
		resume(t, rt, d)
		if err := s.Run(t.Context(), four, count, ignore); err != nil || len(d.batches) != 1 || rt.Devices()[0].Problem != "" || rt.AvailableWorkers() != all {
			t.Errorf("tried again: %v, %v, %+v", err, d.batches, rt.Devices()[0])
		}
	}
}

// Wrong results from a GPU at startup or after a suspension are never returned. Later errors are detected by
// sampling.
func TestGPUThatComputesWrongly(t *testing.T) {
	for name, wrong := range map[string]func([]float32){
		"zeros":        func(v []float32) { clear(v) },
		"not a number": func(v []float32) { v[0] = float32(math.NaN()) },
		"cosine 0.998": func(v []float32) { v[0] += .7 },
	} {
		rt, d := withGPU(t, plainGPU)
		s := warmOnGPU(t, rt, d)
		d.after = wrong
		right := func() (ok bool) {
			if err := s.Run(t.Context(), four, []float32{1, 2, 3, 4}, func(out []onnx.Output) error {
				ok = slices.Equal(out[0].Data, []float32{2, 4, 6, 8})
				return nil
			}); err != nil {
				t.Fatal(err)
			}
			return ok
		}
		rests := func() bool {
			return strings.Contains(rt.Devices()[0].Problem, "differ from the CPU's") && rt.AvailableWorkers() == 1
		}
		if !right() || !rests() {
			t.Errorf("%s, at the start: %+v", name, rt.Devices()[0])
		}

		d.after = func(v []float32) { v[0] += .01 } // typical GPU rounding
		resume(t, rt, d)
		if !right() || right() || rests() {
			t.Errorf("%s: a GPU that agrees is not used: %+v", name, rt.Devices()[0])
		}

		d.after = wrong
		for range 1000 {
			right()
		}
		if !rests() {
			t.Errorf("%s, later: %+v", name, rt.Devices()[0])
		}
		resume(t, rt, d)
		if !right() || !rests() {
			t.Errorf("%s, after a rest: %+v", name, rt.Devices()[0])
		}
	}
}

// A model or input that fails on every device is not blamed on the GPU.
func TestGPUIsNotToBlame(t *testing.T) {
	rt, _ := withGPU(t, plainGPU)
	s := rt.NewSession("the model", halves(t), "x", []string{"double"}, onnx.Shape{1, 3}, onnx.Shape{1, 4})
	defer s.Close()
	require.NoError(t, s.Warm())
	assert.Equal(t, "[[1 4]]", fmt.Sprint(s.GPUShapes("gpu:0")), "GPUShapes")
	assert.ErrorIs(t, s.Run(t.Context(), []int64{1, 3}, count[:3], ignore), onnx.ErrModel)
	c := rt.Devices()[0]
	assert.Empty(t, c.Problem, "Problem")
	assert.Zero(t, c.Failures, "Failures")
}

// hot is a GPU at its temperature limit.
type hot struct{ *standIn }

func (hot) Health() (onnx.Health, bool) { return onnx.Health{Degrees: 90, ThrottleDegrees: 90}, true }

func TestHotGPURests(t *testing.T) {
	rt, d := withGPU(t, func(d *standIn, c *onnx.Config) { c.Devices = []onnx.Device{hot{d}} })
	c := rt.Devices()[0]
	assert.Contains(t, c.Problem, "90 °C")
	require.NoError(t, warmOnGPU(t, rt, d).Run(t.Context(), four, count, ignore))
	assert.Zero(t, d.loads, "loads")
}

// management is a fake driver library, following nvml.h.
const management = `
typedef struct { unsigned long long total, free, used; } memory;
typedef struct { unsigned int gpu, memory; } use;
int nvmlInit_v2(void) { return 0; }
int nvmlDeviceGetHandleByIndex_v2(unsigned int i, void **gpu) { *gpu = (void *)(long)(i + 1); return i > 1; }
int nvmlDeviceGetHandleByUUID(const char *uuid, void **gpu) { *gpu = (void *)3; return __builtin_strcmp(uuid, "MIG-3"); }
int nvmlDeviceGetTemperature(void *gpu, int sensor, unsigned int *t) { *t = 60 + (long)gpu; return sensor || (long)gpu == 1; }
int nvmlDeviceGetTemperatureThreshold(void *gpu, int kind, unsigned int *t) { *t = 95; return kind != 1; }
int nvmlDeviceGetMemoryInfo(void *gpu, memory *m) { m->total = 16ull << 30; m->free = 15ull << 30; m->used = 1ull << 30; return 0; }
int nvmlDeviceGetUtilizationRates(void *gpu, use *u) { u->gpu = 50; u->memory = 1; return 0; }
`

func TestWhatTheDriverSays(t *testing.T) {
	source, lib := filepath.Join(t.TempDir(), "nvml.c"), filepath.Join(t.TempDir(), "libnvidia-ml.so.1")
	if err := os.WriteFile(source, []byte(management), 0o600); err != nil {
		t.Fatal(err)
	}
	out, err := exec.Command("cc", "-shared", "-fPIC", "-o", lib, source).CombinedOutput()
	require.NoError(t, err, "%s", out)
	t.Setenv("CUDA_VISIBLE_DEVICES", "1, MIG-3,GPU-absent")
	for gpu, degrees := range []int{62, 63, 0, 0} {
		if h, ok := onnx.ReadHealth(lib, gpu); h.Degrees != degrees || ok != (degrees != 0) {
			t.Errorf("visible GPU %d: %+v, %t", gpu, h, ok)
		}
	}
	if err := os.Unsetenv("CUDA_VISIBLE_DEVICES"); err != nil {
		t.Fatal(err)
	}
	h, ok := onnx.ReadHealth(lib, 1)
	require.True(t, ok, "ReadHealth")
	assert.Equal(t, onnx.Health{Used: 1 << 30, Memory: 16 << 30, Load: .5, Degrees: 62, ThrottleDegrees: 95}, h, "ReadHealth")
	if h, ok := onnx.ReadHealth(lib, 0); !ok || h.Memory != 16<<30 || h.Degrees != 0 {
		t.Errorf("a virtual GPU without a thermometer: %+v, %t", h, ok)
	}
	for _, none := range []struct {
		lib string
		gpu int
	}{{lib, 2}, {"libnowhere.so", 0}} {
		h, ok := onnx.ReadHealth(none.lib, none.gpu)
		assert.False(t, ok, "%+v: ReadHealth: %+v", none, h)
	}
}

func TestNamesOfGPUs(t *testing.T) {
	for _, name := range []string{"cuda", "cuda:", "cuda:-1", "cuda:+1", "cuda:01", "cuda:256", "gpu:0", "0"} {
		if c, ok := onnx.ParseCUDA(name); ok {
			t.Errorf("%q is %v", name, c)
		}
	}
	c, ok := onnx.ParseCUDA("cuda:3")
	require.True(t, ok, "ParseCUDA")
	assert.EqualValues(t, 3, c, "ParseCUDA")
}
