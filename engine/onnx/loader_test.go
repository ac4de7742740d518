package onnx_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/engine"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/onnx"
	"gatehouse/engine/onnx/rewrite"
	"gatehouse/engine/pack"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// double runs a batch of n pictures and checks its results.
func double(t *testing.T, s *onnx.Session, n int64) {
	t.Helper()
	var in, want []float32
	for i := range 4 * n {
		in, want = append(in, float32(i+1)), append(want, float32(2*i+2))
	}
	err := s.Run(t.Context(), []int64{n, 4}, in, func(out []onnx.Output) error {
		if !slices.Equal(out[0].Shape, []int64{n, 4}) || !slices.Equal(out[0].Data, want) {
			return fmt.Errorf("a batch of %d gave %v", n, out)
		}
		return nil
	})
	if err != nil {
		t.Error(err)
	}
}

// Batches are padded to the next shape, larger ones run on the CPU, and nothing is loaded after the warm-up.
func TestGPURunsOnlyItsShapes(t *testing.T) {
	rt, d := withGPU(t, plainGPU)
	s := warmOnGPU(t, rt, d)
	for _, n := range []int64{1, 2, 8, 33, 9, 32, 1} {
		double(t, s, n)
	}
	double(t, session(t, rt, halves(t), "x", "double"), 1) // It has no shapes.
	if want := []int64{1, 8, 8, 32, 32, 1}; !slices.Equal(d.batches, want) || d.loads != 3 {
		t.Errorf("batches of %v, want %v; %d networks loaded", d.batches, want, d.loads)
	}
}

// A GPU may compute one shape wrongly and the others correctly.
func TestEachShapeIsCrossChecked(t *testing.T) {
	rt, d := withGPU(t, plainGPU)
	s := warmOnGPU(t, rt, d)
	double(t, s, 1)
	d.after = func(v []float32) { clear(v) }
	double(t, s, 5)
	c := rt.Devices()[0]
	assert.EqualValues(t, 1, c.Failures, "Failures")
}

// One shape's agreement does not vouch for another that has run in the meantime.
func TestShapeIsCrossCheckedUntilItAgrees(t *testing.T) {
	rt, d := withGPU(t, plainGPU)
	s := warmOnGPU(t, rt, d)
	ctx, cancel := context.WithCancel(t.Context())
	d.before = func(int64) error { cancel(); return nil } // so that nobody checks this batch
	require.ErrorIs(t, s.Run(ctx, []int64{5, 4}, make([]float32, 20), ignore), context.Canceled)
	double(t, s, 1)
	d.after = func(v []float32) { clear(v) }
	double(t, s, 5)
	c := rt.Devices()[0]
	assert.EqualValues(t, 1, c.Failures, "Failures")
}

// Neither freeing nor loading again needs more than the requests that arrive.
func TestFailedGPUIsFreedAndLoadedAgain(t *testing.T) {
	rt, d := withGPU(t, plainGPU)
	s, other := warmOnGPU(t, rt, d), warmOnGPU(t, rt, d)
	d.before = func(int64) error { return errors.New("out of memory") }
	double(t, s, 1)
	status := func() string { return fmt.Sprintf("%+v", rt.Devices()[0]) }
	testwait.Until(t, func() bool { return d.openNetworks() == 0 }, status)
	double(t, other, 1)

	d.before = nil
	rt.Rest("gpu:0", time.Now())
	testwait.Until(t, func() bool {
		double(t, s, 1)
		c := rt.Devices()[0]
		return c.Networks == 6 && c.Problem == ""
	}, status)
	if d.openNetworks() != 6 || rt.Devices()[0].Failures != 1 {
		t.Errorf("%d networks are open: %s", d.openNetworks(), status())
	}
}

func TestGPUThatFailsToWarmUp(t *testing.T) {
	rt, d := withGPU(t, func(d *standIn, _ *onnx.Config) {
		d.before = func(int64) error { return errors.New("no kernel image") }
	})
	double(t, warmOnGPU(t, rt, d), 1)
	if c := rt.Devices()[0]; !strings.Contains(c.Problem, "no kernel image") || d.openNetworks() != 0 {
		t.Errorf("%d networks are open: %+v", d.openNetworks(), c)
	}
}

// A network that needs more than its estimate gets it, at the cost of larger batches, or else stays on the CPU.
func TestNetworkThatNeedsMoreMemory(t *testing.T) {
	for needs, want := range map[int64]string{100 << 20: "[[1 4] [8 4] [32 4]]", 500 << 20: "[[1 4] [8 4]]", 2 << 30: "[]"} {
		rt, d := withGPU(t, func(d *standIn, _ *onnx.Config) { d.memory, d.needs = 4<<30, needs })
		s := warmOnGPU(t, rt, d)
		double(t, s, 20)
		if got, c := fmt.Sprint(s.GPUShapes("gpu:0")), rt.Devices()[0]; got != want || c.Failures != 0 || d.peak > 2<<30 {
			t.Errorf("needing %d MiB: shapes %s, want %s; peak %d MiB; %+v", needs>>20, got, want, d.peak>>20, c)
		}
	}
}

// A network that outgrows its limit while in use is loaded again, and the GPU goes on working.
func TestNetworkThatOutgrowsItsLimit(t *testing.T) {
	rt, d := withGPU(t, plainGPU)
	s := warmOnGPU(t, rt, d)
	d.before = func(int64) error { return onnx.ErrMemoryLimit }
	double(t, s, 1)
	d.before = nil
	err := rt.Settle()
	if c := rt.Devices()[0]; err != nil || c.Failures != 0 || c.Networks != 3 || d.loads != 4 {
		t.Errorf("%v, %d networks loaded: %+v", err, d.loads, c)
	}
}

func TestGPUThatOtherProgramsUse(t *testing.T) {
	for used, want := range map[uint64]int64{1 << 30: 8 << 30, 12 << 30: 3 << 30, 16 << 30: 0} {
		rt, d := withGPU(t, func(d *standIn, _ *onnx.Config) { d.memory, d.used = 16<<30, used })
		double(t, warmOnGPU(t, rt, d), 1)
		if c := rt.Devices()[0]; c.MemoryLimit != want || c.Failures != 0 {
			t.Errorf("with %d GiB in use: %+v", used>>30, c)
		}
	}
	rt, d := withGPU(t, func(d *standIn, _ *onnx.Config) { d.loading = onnx.ErrOutOfMemory })
	double(t, warmOnGPU(t, rt, d), 1)
	c := rt.Devices()[0]
	assert.Contains(t, c.Problem, "out of memory")
}

// A model that arrives later takes memory from the largest batches, and gives it back when it is closed.
func TestModelsShareTheMemory(t *testing.T) {
	rt, d := withGPU(t, func(d *standIn, _ *onnx.Config) { d.memory = 2 * (512 + 4*65) << 20 }) // four networks
	first, second := warmOnGPU(t, rt, d), warmOnGPU(t, rt, d)
	assert.Equal(t, "[[1 4] [8 4]] [[1 4] [8 4]]", fmt.Sprint(first.GPUShapes("gpu:0"), second.GPUShapes("gpu:0")), "GPUShapes")
	if err := first.Close(); err != nil {
		t.Fatal(err)
	}
	testwait.Until(t, func() bool {
		double(t, second, 20)
		return len(second.GPUShapes("gpu:0")) == 3
	}, func() string { return fmt.Sprint(second.GPUShapes("gpu:0")) })
}

// hollow is a GPU of a given size that computes nothing.
type hollow uint64

func (hollow) Name() string                                      { return "gpu:0" }
func (h hollow) Load(onnx.NetworkSpec) (onnx.LoadedModel, error) { return h, nil }
func (hollow) Run([]int64, []float32) ([]onnx.Output, error)     { return nil, nil }
func (hollow) Close() error                                      { return nil }
func (h hollow) Health() (onnx.Health, bool)                     { return onnx.Health{Memory: uint64(h)}, true }

// On a T4, every shape of the pack fits into half the memory. A small GPU still takes every model.
func TestPackFitsTheGPU(t *testing.T) {
	testtier.Full(t)
	networks := map[hollow]int{}
	const t4, small hollow = 15360 << 20, 4 << 30
	for _, size := range []hollow{80 << 30, t4, small} {
		c := enginetest.Runtime(t)
		c.Devices = []onnx.Device{size}
		e, err := engine.Open(engine.Config{Runtime: c, Pack: enginetest.Pack(t)})
		if err != nil {
			t.Fatal(err)
		}
		if err := e.Warm(); err != nil {
			t.Fatal(err)
		}
		for _, n := range e.Networks() {
			assert.NotEmpty(t, n.GPUShapes("gpu:0"), "shapes of %s in %d MiB", n.Model.Name, size>>20)
		}
		d := e.Devices()[0]
		networks[size] = d.Networks
		t.Logf("%d MiB: %d networks in %d MiB", size>>20, d.Networks, d.MemoryReserved>>20)
		if d.MemoryReserved > int64(size/2) {
			t.Errorf("%d MiB: %+v", size>>20, d)
		}
		require.NoError(t, e.Close())
		assert.Zero(t, e.Devices()[0].Networks, "Devices[0].Networks")
	}
	if networks[t4] != networks[80<<30] || networks[small] >= networks[t4] {
		t.Errorf("networks by memory: %v", networks)
	}
}

// A model that is tried on a thumbnail would seem no faster on a GPU.
func TestMedianSizeIsTheFirstShape(t *testing.T) {
	p := enginetest.Pack(t)
	sizes := []onnx.Size{{Width: 64, Height: 64}, {Width: 960, Height: 960}, {Width: 512, Height: 512}}
	n := open(t, 1).NewNetwork(p, p.Find(pack.TextDetect)[0], onnx.CompareVectors, sizes...)
	defer n.Close()
	assert.Equal(t, []onnx.Shape{{1, 3, 512, 512}, {1, 3, 960, 960}, {1, 3, 64, 64}}, n.DeclaredGPUShapes(), "shapes")
}

func TestEveryRecogniserIgnoresItsMargin(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	for _, n := range enginetest.Shared(t).Documents.Networks() {
		if n.Model.Task == pack.TextDetect {
			continue
		}
		model, err := n.GPUModel()
		require.NoError(t, err, "rewriting %s", n.Model.Name)
		shape := append(onnx.Shape{1}, n.DeclaredGPUShapes()[0][1:]...)
		line := slices.Repeat([]float32{rewrite.Margin}, int(shape.Values()))
		for i := range line {
			if i%int(shape[3]) < 72 {
				line[i] = float32(i%23) / 23
			}
		}
		probabilities := func(s *onnx.Session) (all []float32) {
			require.NoError(t, s.Run(t.Context(), shape, line, func(out []onnx.Output) error {
				for step := range slices.Chunk(out[0].Data, int(out[0].Shape[2])) {
					all = append(all, step[rewrite.BestProbability:]...)
				}
				return nil
			}), "running %s", n.Model.Name)
			return all
		}
		rewritten := session(t, open(t, 1), model, n.Model.Input.Name, n.Model.Outputs...)
		assert.InDeltaSlice(t, probabilities(n.Session), probabilities(rewritten), 1e-3, "probabilities of %s", n.Model.Name)
	}
}

func TestDevicesChangeWhileRunning(t *testing.T) {
	rt, d := withGPU(t, plainGPU)
	s := warmOnGPU(t, rt, d)
	var running sync.WaitGroup
	for range 4 {
		running.Go(func() {
			for n := range int64(200) {
				double(t, s, 1+n%9)
			}
		})
	}
	for range 5 {
		if err := errors.Join(rt.SetDevices(nil, false), rt.SetDevices([]onnx.Device{d}, false), s.Warm()); err != nil {
			t.Error(err)
		}
	}
	running.Wait()
	if c := rt.Devices()[0]; c.Failures != 0 || d.openNetworks() != 3 {
		t.Errorf("%d networks are open: %+v", d.openNetworks(), c)
	}
	require.NoError(t, rt.SetDevices(nil, false))
	assert.Zero(t, d.openNetworks(), "openNetworks")
	assert.Equal(t, 1, rt.Workers(), "Workers")
}

// second is another GPU.
type second struct{ *standIn }

func (second) Name() string { return "gpu:1" }

func TestFailingGPUDoesNotReplaceAWorkingOne(t *testing.T) {
	testtier.Full(t)
	rt, d := withGPU(t, plainGPU)
	p := enginetest.Pack(t)
	n := rt.NewNetwork(p, p.Find(pack.FaceVisibility)[0], onnx.CompareVectors)
	defer n.Close()
	if err := n.Warm(); err != nil {
		t.Fatal(err)
	}
	broken := &standIn{t: t, rt: d.rt, before: func(int64) error { return errors.New("no kernel image") }}
	err := rt.SetDevices([]onnx.Device{second{broken}}, false)
	assert.ErrorContains(t, err, "no kernel image")
	assert.Len(t, n.GPUShapes("gpu:0"), 3, "GPUShapes")
	assert.Zero(t, broken.openNetworks(), "openNetworks")
}

func TestErrorsOfCUDA(t *testing.T) {
	for text, want := range map[string]error{
		"CUDA failure 717: operation not supported on global/shared address space ; GPU=0": onnx.ErrLost,
		"CUDA failure 226: Invalid access of peer GPU memory over nvlink ; GPU=0":          onnx.ErrLost,
		"CUDA failure 810: MPS client has been terminated by the server ; GPU=0":           onnx.ErrLost,
		"CUDA error cudaErrorIllegalAddress:an illegal memory access was encountered":      onnx.ErrLost,
		"Available memory of 1024 is smaller than requested bytes of 4096":                 onnx.ErrMemoryLimit,
		"CUDA failure 2: out of memory ; GPU=0 ; line=700":                                 onnx.ErrOutOfMemory,
		"CUDA error cudaErrorNoKernelImageForDevice:no kernel image is available":          onnx.ErrUnusable,
		"CUDA failure 999: unknown error ; GPU=0 ; expr=cudaSetDevice(info_.device_id)":    onnx.ErrUnusable,
		"CUDNN failure 700: another library's number":                                      nil,
	} {
		err := onnx.ClassifyCUDAError(text)
		for _, kind := range []error{onnx.ErrLost, onnx.ErrMemoryLimit, onnx.ErrOutOfMemory, onnx.ErrUnusable} {
			if errors.Is(err, kind) != (kind == want) {
				t.Errorf("%v, want %v", err, want)
			}
		}
	}
}
