package acceptance

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/workstation/folder"
	"gatehouse/appliance/workstation/pilot"
	"gatehouse/engine"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/onnx"
	"gatehouse/engine/onnx/onnxtest"
	"gatehouse/engine/specimen"
	"gatehouse/store/testtier"
)

const reference = "K-4711"

// writeCustomers writes a folder with an honest customer, and one whose picture cannot be decoded.
func writeCustomers(t *testing.T) (dir string, holder mrz.Fields) {
	t.Helper()
	photo, err := engine.Decode(t.Context(), enginetest.Asset(t, "samples/obama.jpg"))
	require.NoError(t, err, "decoding the portrait")
	page, err := specimen.Draw(specimen.Options{Format: mrz.TD3, Seed: 7, Portrait: photo, Today: time.Now(), Font: enginetest.Asset(t, "OCRB.otf")})
	require.NoError(t, err, "drawing a passport")
	var passport bytes.Buffer
	require.NoError(t, specimen.WriteJPEG(&passport, page.Image, specimen.PhoneQuality), "encoding the passport")

	dir = t.TempDir()
	for name, content := range map[string][]byte{
		reference + "/document.jpg": passport.Bytes(),
		reference + "/selfie.jpg":   enginetest.Asset(t, "samples/obama2.jpg"),
		"K-4712/document.jpg":       []byte("no picture"),
	} {
		require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o700), "making a folder")
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), content, 0o600), "writing a picture")
	}
	return dir, page.Fields
}

// newConfig returns the shortest test of a GPU, which may be nil.
func newConfig(t *testing.T, dir string, gpu *onnxtest.GPU) Config {
	t.Helper()
	c, config := Config{Duration: time.Nanosecond, Progress: func(string) {}}, enginetest.CachedConfig(t)
	var err error
	if gpu != nil {
		gpu.Runtime, err = onnx.Open(enginetest.Runtime(t))
		require.NoError(t, err, "opening the GPU's runtime")
		t.Cleanup(func() { assert.NoError(t, gpu.Close(), "closing the GPU") })
		c.GPUs = []onnx.Device{gpu}
		config.Runtime.Devices, config.Runtime.Now = c.GPUs, gpu.Now
	}
	e, err := engine.Open(config)
	require.NoError(t, err, "opening the engine")
	t.Cleanup(func() { assert.NoError(t, e.Close(), "closing the engine") })
	require.NoError(t, e.Warm(), "warming up")

	pictures, err := folder.Open(dir)
	require.NoError(t, err, "opening the folder")
	t.Cleanup(func() { _ = pictures.Close() })
	c.Pilot = pilot.Config{Engine: e, Read: pictures.Read, Now: time.Now, Verifier: measurement.New(e, nil, time.Now).WithSpecimenWaiver()}
	c.Pilot.Input, err = pilot.FromFolder(dir)
	require.NoError(t, err, "listing the customers")
	settings, err := pilot.ReadSettings(nil, &e.Pack().Calibration)
	require.NoError(t, err, "reading the settings")
	c.Pilot.Rules, err = pilot.ReadRules(t.Context(), nil, settings, &e.Pack().Calibration)
	require.NoError(t, err, "reading the rules")
	return c
}

func TestSoundGPUIsAccepted(t *testing.T) {
	testtier.Sequential(t)
	testtier.Full(t)
	dir, holder := writeCustomers(t)
	c := newConfig(t, dir, &onnxtest.GPU{})
	c.UsesCPU = true
	declared := 0
	for _, n := range c.Pilot.Engine.Networks() {
		declared += len(n.DeclaredGPUShapes())
	}

	r, err := Test(t.Context(), c)
	require.NoError(t, err, "testing")
	assert.Empty(t, r.Problems, "problems")
	assert.Equal(t, 1, r.Customers, "customers")
	assert.Contains(t, r.Summary(), "Left out, because their pictures cannot be judged: 1. 'gatehouse pilot' says why.", "summary")
	assert.Equal(t, fmt.Sprintf("Shapes that ran on a GPU: %d of %[1]d. Shapes that differ from the CPU: 0.", declared), r.Summary()[0], "summary")
	require.Len(t, r.Runs, 3, "runs")
	for i, devices := range []string{"cpu", "cuda:0", "cpu,cuda:0"} {
		assert.Equal(t, devices, r.Runs[i].Devices, "devices of run %d", i)
		assert.Positive(t, r.Runs[i].PerMinute, "rate on %s", devices)
	}
	assert.Positive(t, r.Runs[1].GPUs[0].Pictures, "pictures on the GPU")
	assert.Empty(t, r.Runs[1].Changes.Rows, "changed rows")

	page, err := r.HTML()
	require.NoError(t, err, "writing the page")
	assert.Contains(t, string(page), "GPU server: passed", "verdict on the page")
	for _, private := range []string{reference, dir, ".jpg", "<img", holder.Surname, holder.Number, holder.Birth.ISO} {
		assert.NotContains(t, string(page), private, "page")
	}
}

// The GPU goes wrong only after its first runs have been cross-checked, so only the decisions can show it.
func TestGPUThatChangesDecisionsIsRefused(t *testing.T) {
	testtier.Sequential(t)
	testtier.Full(t)
	var hasStarted, isBroken atomic.Bool
	var samples sync.Map // their results stay right, so that no control notices
	dir, _ := writeCustomers(t)
	c := newConfig(t, dir, &onnxtest.GPU{Spoil: func(model string, out []onnx.Output) {
		if !strings.HasPrefix(model, "face.liveness") {
			return
		}
		if !hasStarted.Load() {
			samples.Store(out[0].Data[0], true)
		}
		if _, isSample := samples.Load(out[0].Data[0]); isBroken.Load() && !isSample {
			slices.Reverse(out[0].Data[:2])
		}
	}})
	hasStarted.Store(true)
	c.Progress = func(step string) {
		if strings.Contains(step, "on cuda:0") {
			_, _, err := c.Pilot.Replay(t.Context(), 0)
			require.NoError(t, err, "the first runs")
			isBroken.Store(true)
		}
	}

	r, err := Test(t.Context(), c)
	require.NoError(t, err, "testing")
	assert.Equal(t, []string{"cuda:0 changed the decision or a field of 1 of 1 customers"}, r.Problems, "problems")
	assert.Equal(t, 1, r.Runs[1].Changes.Decisions, "changed decisions")
}

func TestGPUThatIsWrongInOneShapeIsRefused(t *testing.T) {
	testtier.Sequential(t)
	testtier.Full(t)
	dir, _ := writeCustomers(t)
	var isBroken atomic.Bool
	c := newConfig(t, dir, &onnxtest.GPU{Spoil: func(model string, out []onnx.Output) {
		if isBroken.Load() && model == "text.detector" && out[0].Shape[3] == 128 {
			clear(out[0].Data)
		}
	}})
	require.Empty(t, Faults(c.Pilot.Engine.Devices()), "faults after the start")
	isBroken.Store(true)

	r, err := Test(t.Context(), c)
	require.NoError(t, err, "testing")
	assert.Contains(t, fmt.Sprint(r.Problems), "a box of text differs", "problems")
	assert.Contains(t, r.Summary()[0], "differ from the CPU: 1.", "summary")
	assert.Empty(t, r.Runs, "runs under load")
}

func TestServerWithoutAGPUIsRefused(t *testing.T) {
	testtier.Full(t)
	dir, _ := writeCustomers(t)
	c := newConfig(t, dir, nil)
	r, err := Test(t.Context(), c)
	require.NoError(t, err, "testing")
	assert.Contains(t, fmt.Sprint(r.Problems), "nothing ran on a GPU", "problems")
	assert.Len(t, r.Runs, 1, "runs")

	require.NoError(t, os.RemoveAll(filepath.Join(dir, reference)), "removing the only usable customer")
	c.Duration = time.Hour // It must not wait for that.
	_, err = Test(t.Context(), c)
	assert.ErrorContains(t, err, "no customer can be judged", "without usable pictures")
}

func TestIdleGPUIsAFault(t *testing.T) {
	assert.Contains(t, fmt.Sprint(Faults([]onnx.DeviceStatus{{Name: "cuda:0"}})), "no model is placed", "faults of a GPU without networks")
	run := Run{GPUs: []GPUWork{{Device: "cuda:0", Pictures: 9}, {Device: "cuda:1"}}, Changes: &Changes{Rows: []int{7}}}
	assert.Equal(t, []string{"nothing ran on cuda:1"}, run.problems(100), "problems of a run")
}

func TestChangesCountEachCustomerOnce(t *testing.T) {
	cpu := finding{outcome: "approved", fields: map[string]string{"surname": "MUSTER", "birth": "1980-01-01"}, similarity: new(0.5)}
	c := newChanges()
	for range 2 {
		c.add(2, cpu, cpu)
		c.add(3, cpu, finding{outcome: "approved", fields: map[string]string{"surname": "MUSTEP", "sex": "F"}, similarity: new(0.25)})
		c.add(4, cpu, finding{outcome: "review", fields: cpu.fields})
		c.add(5, cpu, finding{outcome: "approved", reasons: []string{"document.blurred"}, fields: cpu.fields})
	}
	want := &Changes{Decisions: 1, Reasons: 1, Fields: map[string]int{"surname": 1, "birth": 1, "sex": 1}, Similarity: 0.25, Rows: []int{3, 4}}
	assert.Equal(t, want, c.summary(), "changes")
}

func TestLimitIsNamed(t *testing.T) {
	for _, c := range []struct {
		host float64
		gpu  *float64
		want Limit
	}{{0.95, new(0.3), Host}, {0.4, new(0.95), GPU}, {0.4, nil, GPU}, {0.4, new(0.3), Neither}} {
		run := Run{HostLoad: c.host, GPUs: []GPUWork{{Load: c.gpu}}}
		assert.Equal(t, c.want, run.limit(), "limit with the host at %g and the GPU at %s", c.host, percent(c.gpu))
	}
}
