package onnx_test

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/engine/enginetest"
	"gatehouse/engine/onnx"
	"gatehouse/engine/pack"
	"gatehouse/engine/picture"
	"gatehouse/store/testtier"
)

// behaviour describes a scripted GPU in one precision.
type behaviour struct {
	small, large time.Duration // for a batch of 2, and for any larger one
	scale        float32       // added to 1, it multiplies the outputs
	err          error         // of a run
	badBatch     int64         // the batch size that fails
	needs        int64         // the least memory limit with which it runs
}

// scriptedGPU computes in FP32 on the CPU, whatever it loads. It is also the clock, by which a core takes 10 ms for
// each picture of a batch of 2.
type scriptedGPU struct {
	cpu *onnx.Session
	t   *testing.T

	mu         sync.Mutex
	fp32, fp16 behaviour
	now        time.Time
	took       time.Duration // by the GPU, since the clock was read
	open       map[*scriptedNetwork]bool
	readings   int
}

func (g *scriptedGPU) Name() string { return "gpu:0" }

func (g *scriptedGPU) Now() time.Time {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.now, g.took = g.now.Add(g.took), 20*time.Millisecond
	g.readings++
	return g.now
}

func (g *scriptedGPU) Load(spec onnx.NetworkSpec) (onnx.LoadedModel, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	n := &scriptedNetwork{g, spec.FP16, spec.MemoryLimit}
	g.open[n] = true
	return n, nil
}

// loaded returns the numbers of open networks.
func (g *scriptedGPU) loaded() (fp32, fp16 int) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for n := range g.open {
		if n.half {
			fp16++
		}
	}
	return len(g.open) - fp16, fp16
}

type scriptedNetwork struct {
	*scriptedGPU
	half  bool
	limit int64
}

func (n *scriptedNetwork) Close() error {
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.open, n)
	return nil
}

func (n *scriptedNetwork) Run(shape []int64, data []float32) (out []onnx.Output, err error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	b := n.fp32
	if n.half {
		b = n.fp16
	}
	if n.limit < b.needs {
		return nil, onnx.ErrMemoryLimit
	}
	if shape[0] == b.badBatch {
		return nil, errors.New("no kernel")
	}
	if n.took = b.large; shape[0] == 2 {
		n.took = b.small
	}
	err = n.cpu.Run(n.t.Context(), shape, data, func(all []onnx.Output) error {
		for _, o := range all {
			out = append(out, onnx.Output{Shape: o.Shape, Data: slices.Clone(o.Data)})
		}
		for i := range out[0].Data {
			out[0].Data[i] *= 1 + b.scale
		}
		return b.err
	})
	return out, err
}

// warmLandmarks warms the landmark model on a runtime with four cores and a scripted GPU.
func warmLandmarks(t *testing.T, fp32, fp16 behaviour, change func(*onnx.Config)) (*onnx.Runtime, *onnx.Network, *scriptedGPU) {
	t.Helper()
	p := enginetest.Pack(t)
	m := p.Find(pack.FaceVisibility)[0]
	g := &scriptedGPU{t: t, fp32: fp32, fp16: fp16, open: map[*scriptedNetwork]bool{},
		cpu: session(t, open(t, 1), p.Bytes(m), m.Input.Name, m.Outputs...)}
	photo, err := picture.Decode(t.Context(), enginetest.Asset(t, "samples/obama2.jpg"), picture.DefaultLimits())
	if err != nil {
		t.Fatal(err)
	}
	c := enginetest.Runtime(t)
	c.Workers, c.Devices, c.Now = 4, []onnx.Device{g}, g.Now
	c.FP16 = true
	c.Samples = func(pack.Task) ([]*picture.Picture, error) {
		return []*picture.Picture{photo, photo.Rotate(1), photo.Rotate(2)}, nil
	}
	if change != nil {
		change(&c)
	}
	rt, err := onnx.Open(c)
	if err != nil {
		t.Fatal(err)
	}
	n := rt.NewNetwork(p, m, onnx.CompareVectors)
	t.Cleanup(func() { _ = n.Close() })
	if err := n.Warm(); err != nil {
		t.Fatal(err)
	}
	return rt, n, g
}

// placedOn returns the devices and precisions that the table marks as placed.
func placedOn(rt *onnx.Runtime) (where string) {
	for _, p := range rt.Placements() {
		if p.Placed {
			where += fmt.Sprint(p.Device, " ", p.Precision)
		}
	}
	return where
}

func feedGrey(t *testing.T, n *onnx.Network) (out []float32) {
	t.Helper()
	fill := func(_ int, dst []float32) { copy(dst, slices.Repeat([]float32{0.5}, len(dst))) }
	if err := n.Feed(t.Context(), n.Target, 1, fill, func(all []onnx.Output) error {
		out = slices.Clone(all[0].Data)
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	return out
}

func millis(small, large time.Duration) behaviour {
	return behaviour{small: small * time.Millisecond, large: large * time.Millisecond}
}

func TestModelIsPlacedWhereItIsFaster(t *testing.T) {
	testtier.Sequential(t)
	testtier.Full(t)
	with := func(b behaviour, scale float32, err error, needs int64) behaviour {
		b.scale, b.err, b.needs = scale, err, needs
		return b
	}
	for name, c := range map[string]struct {
		fp32, fp16 behaviour
		where, why string
	}{
		"slow GPU":            {millis(12, 96), millis(11, 90), "cpu fp32", "not faster than the CPU"},
		"fast only in batch":  {millis(12, 64), millis(12, 64), "gpu:0 fp32", "faster than all cores"},
		"FP16 barely faster":  {millis(4, 32), millis(4, 30), "gpu:0 fp32", "not clearly faster"},
		"FP16 faster":         {millis(4, 32), with(millis(2, 16), 0.005, nil, 0), "gpu:0 fp16", "fp16 is faster"},
		"only FP16 is faster": {millis(12, 96), millis(6, 90), "gpu:0 fp16", "faster than a core"},
		"FP16 inaccurate":     {millis(4, 32), with(millis(2, 16), 0.02, nil, 0), "gpu:0 fp32", "rounding changes"},
		"FP16 overflows":      {millis(4, 32), with(millis(2, 16), float32(math.Inf(1)), nil, 0), "gpu:0 fp32", "rounding changes"},
		"FP16 does not run":   {millis(4, 32), with(millis(2, 16), 0, errors.New("no kernel"), 0), "gpu:0 fp32", "no kernel"},
		"FP16 fails later":    {millis(4, 32), behaviour{badBatch: 8}, "gpu:0 fp32", "failed a later run"},
		"needs more memory":   {with(millis(4, 32), 0, nil, 100<<20), millis(4, 32), "gpu:0 fp32", "faster than a core"},
	} {
		t.Run(name, func(t *testing.T) {
			rt, n, g := warmLandmarks(t, c.fp32, c.fp16, nil)
			feedGrey(t, n)
			fp32, fp16 := g.loaded()
			want := map[string][3]int{"cpu fp32": {0, 0, 0}, "gpu:0 fp32": {3, 0, 1}, "gpu:0 fp16": {0, 3, 1}}[c.where]
			d := rt.Devices()[0]
			if got := [3]int{fp32, fp16, int(d.Pictures)}; got != want || d.Problem != "" {
				t.Errorf("networks in FP32, in FP16, and pictures: %v, want %v; problem %q", got, want, d.Problem)
			}
			if table := fmt.Sprintf("%+v", rt.Placements()); placedOn(rt) != c.where || !strings.Contains(table, c.why) {
				t.Errorf("want %s and %q in %s", c.where, c.why, table)
			}
		})
	}
}

func TestPlacementsHoldTheMeasurements(t *testing.T) {
	testtier.Full(t)
	var told []onnx.Placement
	rt, _, _ := warmLandmarks(t, millis(4, 64), millis(3, 32), func(c *onnx.Config) { c.Placed = func(rows []onnx.Placement) { told = rows } })
	got := rt.Placements()
	if !slices.Equal(got, told) {
		t.Errorf("Config.Placed got %+v, not %+v", told, got)
	}
	var rows []string
	for _, p := range got {
		rows = append(rows, fmt.Sprintf("%s %s %s %v %v %d %.4f %t", p.Model, p.Device, p.Precision, p.Single, p.PerPicture, p.Batch, p.Agreement, p.Placed))
	}
	if want := []string{
		"face.visibility cpu fp32 10ms 10ms 1 1.0000 false",
		"face.visibility gpu:0 fp32 4ms 2ms 32 1.0000 false",
		"face.visibility gpu:0 fp16 3ms 1ms 32 1.0000 true",
	}; !slices.Equal(rows, want) {
		t.Errorf("got %q, want %q", rows, want)
	}
}

func TestGPUThatIsWrongAtTheStartGetsNoWork(t *testing.T) {
	testtier.Full(t)
	wrong := millis(1, 1)
	wrong.scale = 0.1
	rt, n, g := warmLandmarks(t, wrong, millis(1, 1), nil)
	feedGrey(t, n)
	fp32, fp16 := g.loaded()
	if d := rt.Devices()[0]; fp32+fp16 != 0 || d.Pictures != 0 || !strings.Contains(d.Problem, "face.visibility on gpu:0") {
		t.Errorf("%d networks, %+v", fp32+fp16, d)
	}
	rows := rt.Placements()
	assert.Equal(t, "cpu fp32", placedOn(rt), "placedOn")
	assert.True(t, rows[1].Wrong, "rows[1].Wrong")
}

// An overflow is caught in any run, not only in those that are sampled.
func TestFP16ThatFailsInUseGivesWayToFP32(t *testing.T) {
	testtier.Full(t)
	for _, fault := range []behaviour{{scale: float32(math.Inf(1))}, {err: errors.New("no kernel")}} {
		rt, n, g := warmLandmarks(t, millis(4, 32), millis(2, 16), nil)
		want := feedGrey(t, n)
		feedGrey(t, n)
		g.mu.Lock()
		g.fp16 = fault
		g.mu.Unlock()
		if got := feedGrey(t, n); !slices.Equal(got, want) {
			t.Errorf("got %v, not the CPU's result", got[:2])
		}
		rt.Rest("gpu:0", time.Time{})
		if err := rt.Settle(); err != nil {
			t.Fatal(err)
		}
		fp32, fp16 := g.loaded()
		if rows := rt.Placements(); fp32 != 3 || fp16 != 0 || placedOn(rt) != "gpu:0 fp32" || !strings.Contains(rows[2].Why, "cross-check") {
			t.Errorf("%d networks in FP32 and %d in FP16: %+v", fp32, fp16, rows)
		}
	}
}

func TestNothingIsMeasuredWithoutAGPU(t *testing.T) {
	_, n, g := warmLandmarks(t, behaviour{}, behaviour{}, func(c *onnx.Config) {
		c.Devices = nil
		c.Samples = func(pack.Task) ([]*picture.Picture, error) { return nil, errors.New("samples were asked for") }
	})
	if runs, _ := n.InferenceStats(); runs != 0 || g.readings != 0 {
		t.Errorf("%d inferences, %d readings of the clock", runs, g.readings)
	}
}

func TestGPUAddedLaterIsMeasured(t *testing.T) {
	testtier.Full(t)
	rt, _, g := warmLandmarks(t, millis(4, 32), millis(2, 16), func(c *onnx.Config) { c.Devices = nil })
	require.NoError(t, rt.SetDevices([]onnx.Device{g}, false))
	assert.Equal(t, "gpu:0 fp16", placedOn(rt), "placedOn")
}
