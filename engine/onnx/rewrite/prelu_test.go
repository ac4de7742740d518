package rewrite_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/engine/enginetest"
	"gatehouse/engine/onnx"
	"gatehouse/engine/onnx/rewrite"
	"gatehouse/engine/onnxwriter"
	"gatehouse/engine/pack"
	"gatehouse/store/testtier"
)

// expandedPReLU returns a model of two channels that computes relu(x) + sign·relu(slope·x) for its input less 0.03.
func expandedPReLU(t testing.TB, slope []float32, outputs ...string) []byte {
	g := onnxwriter.New("test", "prelu_test")
	g.AddInput("in", onnxwriter.Float32, -1, 2, 4, 1)
	for _, name := range outputs {
		g.AddOutput(name, onnxwriter.Float32, -1, 2, 4, 1)
	}
	g.AddFloats("offset", []int64{1}, []float32{0.03})
	g.AddFloats("slope", []int64{2, 1, 1, 1}, slope)
	g.AddFloats("sign", []int64{2, 1, 1, 1}, []float32{-1, 1})
	perChannel := []onnxwriter.Attr{{Name: "group", Value: int64(2)}, {Name: "kernel_shape", Value: []int64{1, 1}}}
	g.AddNode("Sub", []string{"in", "offset"}, []string{"x"})
	g.AddNode("Relu", []string{"x"}, []string{"above"})
	g.AddNode("Conv", []string{"x", "slope"}, []string{"sloped"}, perChannel...)
	g.AddNode("Relu", []string{"sloped"}, []string{"below"})
	g.AddNode("Conv", []string{"below", "sign"}, []string{"signed"}, perChannel...)
	g.AddNode("Add", []string{"above", "signed"}, []string{"y"})
	model, err := g.Marshal()
	require.NoError(t, err, "writing the model")
	return model
}

func countOperators(t *testing.T, model []byte) map[string]int {
	t.Helper()
	counts, err := rewrite.CountOperators(model)
	require.NoError(t, err, "counting the operators")
	return counts
}

func TestNativePReLUKeepsResults(t *testing.T) {
	model, shape := expandedPReLU(t, []float32{-0.25, -3}, "y"), onnx.Shape{2, 2, 4, 1}
	native, err := rewrite.NativePReLUs(model)
	require.NoError(t, err, "rewriting")
	assert.Equal(t, map[string]int{"Sub": 1, "PRelu": 1, "Mul": 1, "Reshape": 1, "Constant": 1}, countOperators(t, native), "operators")
	assert.Equal(t, runPattern(t, model, "in", []string{"y"}, shape), runPattern(t, native, "in", []string{"y"}, shape), "results")
}

func TestWhatOnlyResemblesAPReLUStays(t *testing.T) {
	for name, model := range map[string][]byte{
		"a positive slope":      expandedPReLU(t, []float32{-0.25, 3}, "y"),
		"a step that is output": expandedPReLU(t, []float32{-0.25, -3}, "y", "below"),
	} {
		same, err := rewrite.NativePReLUs(model)
		require.NoError(t, err, "rewriting %s", name)
		assert.Equal(t, model, same, "model with %s", name)
	}
}

func TestPackKeepsItsResultsWithNativePReLUs(t *testing.T) {
	testtier.Full(t)
	p := enginetest.Pack(t)
	convolutions := map[string][2]int{} // before and after
	for _, m := range p.Models {
		in, model := m.Input, p.Bytes(&m)
		native, err := rewrite.NativePReLUs(model)
		require.NoError(t, err, "rewriting %s", m.Name)
		before, after := countOperators(t, model)["Conv"], countOperators(t, native)["Conv"]
		if before == after {
			continue
		}
		convolutions[m.Name] = [2]int{before, after}
		shape := onnx.Shape{1, 3, int64(in.Height), int64(in.Width)}
		if in.Layout == pack.NHWC {
			shape = onnx.Shape{1, shape[2], shape[3], 3}
		}
		assert.InDeltaSlice(t, runPattern(t, model, in.Name, m.Outputs, shape), runPattern(t, native, in.Name, m.Outputs, shape), 1e-3, "output of %s", m.Name)
	}
	t.Log("convolutions before and after:", convolutions)
	assert.Equal(t, [2]int{81, 27}, convolutions["face.recogniser.sface"], "SFace's convolutions")
	assert.Len(t, convolutions, 5, "models with PReLUs")
}

func FuzzNativePReLUs(f *testing.F) {
	f.Add(expandedPReLU(f, []float32{-0.25, -3}, "y"))
	f.Fuzz(func(t *testing.T, model []byte) {
		if native, err := rewrite.NativePReLUs(model); err == nil {
			assert.LessOrEqual(t, countOperators(t, native)["Conv"], countOperators(t, model)["Conv"], "convolutions")
		}
	})
}
