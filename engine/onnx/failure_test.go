package onnx_test

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/engine/onnx"
	"gatehouse/engine/onnx/rewrite"
	"gatehouse/engine/pack"
)

func TestCPUServesUntilTheGPUCanBeUsed(t *testing.T) {
	for want, cause := range map[string]error{
		"install NVIDIA's driver": onnx.ClassifyCUDAError("libcuda.so.1: cannot open shared object file"),
		"gatehouse doctor":        onnx.ClassifyCUDAError("no kernel image is available"),
		"an unknown error":        errors.New("an unknown error"),
	} {
		rt, d := withGPU(t, func(d *standIn, _ *onnx.Config) { d.loading = cause })
		s := warmOnGPU(t, rt, d)
		double(t, s, 1)
		assert.Contains(t, rt.Devices()[0].Problem, want, "problem")
		assert.Equal(t, 1, rt.AvailableWorkers(), "workers after %v", cause)

		require.NoError(t, rt.Settle(), "freeing the GPU")
		d.loading = nil
		resume(t, rt, d)
		double(t, s, 1)
		assert.Empty(t, rt.Devices()[0].Fault(), "fault after the repair")
		assert.Len(t, d.batches, 1, "batches after the repair of %v", cause)
	}
}

func TestRefusedModelMovesAlone(t *testing.T) {
	rt, d := withGPU(t, plainGPU)
	d.before = func(batch int64) error {
		if batch == 5 {
			return errors.New("no engine")
		}
		return nil
	}
	refused := rt.NewSession("the odd one", halves(t), "x", []string{"double"}, onnx.Shape{1, 4}, onnx.Shape{5, 4})
	defer refused.Close()
	require.NoError(t, refused.Warm(), "warming the refused model")
	other := warmOnGPU(t, rt, d)
	resume(t, rt, d) // It is refused again.
	double(t, refused, 1)
	double(t, other, 8)
	assert.Equal(t, []int64{8}, d.batches, "batches on the GPU")
	assert.EqualValues(t, 3, d.openNetworks(), "open networks")
	assert.Empty(t, rt.Devices()[0].Problem, "problem of the whole GPU")
	assert.Regexp(t, "the CPU runs the odd one: .*no engine", rt.Devices()[0].Fault(), "fault")
	assert.GreaterOrEqual(t, rt.Devices()[0].Failures, int64(2), "failures")
	assert.Equal(t, rt.Workers(), rt.AvailableWorkers(), "available workers")

	d.before = nil
	resume(t, rt, d)
	assert.Empty(t, rt.Devices()[0].Fault(), "fault after the repair")
	assert.Len(t, refused.GPUShapes("gpu:0"), 2, "shapes after the repair")
}

func TestRecogniserThatReadsDifferentlyMovesAlone(t *testing.T) {
	rt, d := withGPU(t, plainGPU)
	other, n := warmOnGPU(t, rt, d), lineNetwork(t, rt, pack.MRZRecognise, nil)
	require.NoError(t, n.Warm(), "warming up")
	const wrong = 20
	d.after = func(v []float32) { v[rewrite.BestClass] = wrong }
	lines, _ := readMRZ(t, n, 200)
	assert.NotEqual(t, wrong, lines[0][0].Best, "first class")
	assert.Contains(t, rt.Devices()[0].Refused, "differ from the CPU's", "refusal")
	assert.Empty(t, n.GPUShapes("gpu:0"), "shapes of the recogniser")
	assert.Len(t, other.GPUShapes("gpu:0"), 3, "shapes of the other model")
}
