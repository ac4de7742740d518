package onnx_test

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/engine/onnx"
	"gatehouse/store/testwait"
)

// hanging is a GPU whose calls of one kind, once chosen, do not return before the test ends.
type hanging struct {
	*standIn
	hangsIn atomic.Value // a method's name
	entered chan []float32
	lost    chan error
}

// withHangingGPU returns a runtime whose GPU works until hangsIn is set.
func withHangingGPU(t *testing.T) (*onnx.Runtime, *hanging) {
	t.Helper()
	h := &hanging{entered: make(chan []float32, 100), lost: make(chan error, 100)}
	rt, _ := withGPU(t, func(d *standIn, c *onnx.Config) {
		d.memory, h.standIn = 16<<30, d
		c.Devices = []onnx.Device{h}
		c.Lost = func(_ string, cause error) { h.lost <- cause }
	})
	return rt, h
}

func (h *hanging) hangs(method string, input []float32) bool {
	if h.hangsIn.Load() != method {
		return false
	}
	h.entered <- input
	<-h.t.Context().Done()
	return true
}

func (h *hanging) Load(spec onnx.NetworkSpec) (onnx.LoadedModel, error) {
	if h.hangs("Load", nil) {
		return nil, context.Canceled
	}
	model, err := h.standIn.Load(spec)
	return onHanging{model, h}, err
}

func (h *hanging) Health() (onnx.Health, bool) {
	if h.hangs("Health", nil) {
		return onnx.Health{}, false
	}
	return h.standIn.Health()
}

type onHanging struct {
	onnx.LoadedModel
	device *hanging
}

func (m onHanging) Run(shape []int64, data []float32) ([]onnx.Output, error) {
	if m.device.hangs("Run", data) {
		return nil, context.Canceled
	}
	return m.LoadedModel.Run(shape, data)
}

func TestCPUTakesOverFromAGPUThatHangs(t *testing.T) {
	rt, h := withHangingGPU(t)
	s := warmOnGPU(t, rt, h.standIn)
	h.hangsIn.Store("Run")
	rt.SetDeadline(50 * time.Millisecond)
	var done sync.WaitGroup
	right := func(err error) { assert.NoError(t, err, "the CPU's answer") }
	asks(t.Context(), s, 1, &done, right)
	input := <-h.entered
	for i := range 5 {
		asks(t.Context(), s, float32(10+i), &done, right)
	}
	done.Wait()

	assert.ErrorIs(t, <-h.lost, onnx.ErrHung)
	assert.Contains(t, rt.Devices()[0].Problem, "has not answered")
	assert.Equal(t, []float32{1, 1, 1, 1}, input, "the input that the driver still holds")
	assert.Empty(t, h.entered, "calls after the one that hangs")
	assert.NoError(t, s.Close(), "closing without the driver")
}

func TestHangIsReportedAfterItsCallerHasLeft(t *testing.T) {
	rt, h := withHangingGPU(t)
	s := warmOnGPU(t, rt, h.standIn)
	h.hangsIn.Store("Run")
	rt.SetDeadline(50 * time.Millisecond)
	ctx, cancel := context.WithCancel(t.Context())
	var done sync.WaitGroup
	asks(ctx, s, 1, &done, func(error) {})
	<-h.entered
	cancel()
	done.Wait()
	assert.ErrorIs(t, <-h.lost, onnx.ErrHung)
}

func TestModelIsWarmedWithoutAGPUThatHangs(t *testing.T) {
	rt, h := withHangingGPU(t)
	h.hangsIn.Store("Load")
	rt.SetDeadline(time.Millisecond)
	s := warmOnGPU(t, rt, h.standIn)
	assert.ErrorIs(t, <-h.lost, onnx.ErrHung)
	assert.NoError(t, s.Run(t.Context(), four, count, ignore), "running on the CPU")
}

func TestStartDoesNotWaitForASlowGPU(t *testing.T) {
	rt, h := withHangingGPU(t)
	h.hangsIn.Store("Run")
	rt.SetPatience(time.Millisecond)
	s := warmOnGPU(t, rt, h.standIn)
	<-h.entered
	assert.NoError(t, s.Run(t.Context(), four, count, ignore), "running on the CPU")
	assert.Empty(t, h.lost, "lost GPUs, while the first run may still build its plans")
	rt.AbandonDevices()
}

func TestHealthCheckDoesNotWaitForTheDriver(t *testing.T) {
	rt, h := withHangingGPU(t)
	require.NotNil(t, rt.Devices()[0].Health, "the health of a GPU that answers")
	h.hangsIn.Store("Health")
	rt.SetDeadline(time.Millisecond)
	assert.Nil(t, rt.Devices()[0].Health, "the health of a GPU that hangs")
	<-h.entered

	rt.SetDeadline(time.Hour)
	assert.Nil(t, rt.Devices()[0].Health, "the health while the first check still hangs")
	assert.Empty(t, rt.Devices()[0].Fault(), "the fault before the deadline")

	rt.SetDeadline(time.Nanosecond)
	assert.Contains(t, rt.Devices()[0].Fault(), "does not answer", "the fault after the deadline")
	assert.Equal(t, rt.Cores(), rt.AvailableWorkers(), "workers without the GPU")
	assert.Empty(t, h.entered, "checks after the one that hangs")
	assert.Empty(t, h.lost, "lost devices")
}

func TestStoppingDoesNotWaitForTheDriver(t *testing.T) {
	for _, method := range []string{"Load", "Run"} {
		rt, h := withHangingGPU(t)
		rt.SetDeadline(time.Hour)
		s := onGPU(t, rt)
		var done sync.WaitGroup
		if method == "Run" {
			require.NoError(t, s.Warm())
		}
		h.hangsIn.Store(method)
		done.Go(func() {
			assert.NoError(t, s.Warm(), "warming while %s hangs", method)
			assert.NoError(t, s.Run(t.Context(), four, count, ignore), "the CPU's answer while %s hangs", method)
		})
		<-h.entered

		rt.AbandonDevices()
		done.Wait()
		assert.NoError(t, s.Close(), "closing while %s hangs", method)
		assert.Empty(t, rt.Devices()[0].Fault(), "the fault of a GPU that was abandoned in %s", method)
		assert.Empty(t, h.lost, "lost devices")
	}
}

// A call that hangs keeps its thread and its input, so their number must not grow with the work.
func TestEachModelLeavesAtMostOneCallInTheDriver(t *testing.T) {
	rt, h := withHangingGPU(t)
	models := []*onnx.Session{warmOnGPU(t, rt, h.standIn), warmOnGPU(t, rt, h.standIn), warmOnGPU(t, rt, h.standIn)}
	h.hangsIn.Store("Run")
	rt.SetDeadline(50 * time.Millisecond)
	for range 3 {
		var done sync.WaitGroup
		for i := range 90 {
			asks(t.Context(), models[i%len(models)], float32(i), &done, func(err error) { assert.NoError(t, err, "the CPU's answer") })
		}
		done.Wait()
		rt.Rest("gpu:0", time.Time{})
		require.NoError(t, rt.Settle())
	}
	assert.ErrorIs(t, <-h.lost, onnx.ErrHung)
	assert.LessOrEqual(t, len(h.entered), len(models), "calls in the driver")
}

// numbered is one of several GPUs.
type numbered struct {
	*standIn
	number int
}

func (d numbered) Name() string { return fmt.Sprint("gpu:", d.number) }

func TestBusyCallersUseEveryGPU(t *testing.T) {
	for _, gpus := range []int{2, 4} {
		var all []*standIn
		rt, _ := withGPU(t, func(d *standIn, c *onnx.Config) {
			c.Devices = nil
			for i := range gpus {
				all = append(all, &standIn{t: t, rt: d.rt})
				c.Devices = append(c.Devices, numbered{all[i], i})
			}
		})
		s := onGPU(t, rt)
		require.NoError(t, s.Warm())
		var running atomic.Int64
		free := make(chan struct{})
		for _, d := range all {
			d.before = func(int64) error {
				running.Add(1)
				<-free
				return nil
			}
		}
		var done sync.WaitGroup
		for i := range int64(gpus) {
			asks(t.Context(), s, 1, &done, func(err error) { assert.NoError(t, err) })
			testwait.Until(t, func() bool { return running.Load() == i+1 }, func() string {
				return fmt.Sprintf("%d GPUs at work, want one for each of %d callers", running.Load(), i+1)
			})
		}
		close(free)
		done.Wait()
		for _, d := range rt.Devices() {
			assert.EqualValues(t, 1, d.Pictures, "pictures on %s of %d", d.Name, gpus)
		}
	}
}

// Two callers are always busy, and the batch that began first ends first, as on GPUs of the same speed.
func TestTwoBusyCallersShareTwoGPUs(t *testing.T) {
	const inferences = 100
	var all []*standIn
	rt, _ := withGPU(t, func(d *standIn, c *onnx.Config) {
		all = []*standIn{d, {t: t, rt: d.rt}}
		c.Devices = []onnx.Device{numbered{all[0], 0}, numbered{all[1], 1}}
	})
	s := onGPU(t, rt)
	require.NoError(t, s.Warm())
	running := make(chan chan struct{}, inferences)
	for _, d := range all {
		d.before = func(int64) error {
			end := make(chan struct{})
			running <- end
			<-end
			return nil
		}
	}
	answered := make(chan error, inferences)
	ask := func(others int) {
		go func() { answered <- s.Run(t.Context(), four, count, ignore) }()
		testwait.For(t, "the inference to run or wait", func() bool {
			d := rt.Devices()
			return len(running)+int(d[0].Waiting+d[1].Waiting) > others
		})
	}
	finish := func() {
		close(<-running)
		require.NoError(t, <-answered)
	}

	ask(0)
	for range inferences - 1 {
		ask(1)
		finish()
	}
	finish()
	for _, d := range rt.Devices() {
		t.Logf("%s: %d of %d", d.Name, d.Pictures, inferences)
		assert.GreaterOrEqual(t, d.Pictures, int64(inferences*40/100), "pictures on %s", d.Name)
	}
}
