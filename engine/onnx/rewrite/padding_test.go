package rewrite_test

import (
	"bytes"
	"cmp"
	"slices"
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

// runPattern returns a model's first output for a fixed input.
func runPattern(t *testing.T, model []byte, input string, outputs []string, shape onnx.Shape) (y []float32) {
	t.Helper()
	rt, err := onnx.Open(enginetest.Runtime(t))
	require.NoError(t, err, "opening the runtime")
	s := rt.NewSession("test", model, input, outputs)
	defer s.Close()
	x := make([]float32, shape.Values())
	for i := range x {
		x[i] = float32(i%251) / 251
	}
	require.NoError(t, s.Run(t.Context(), shape, x, func(out []onnx.Output) error {
		y = slices.Clone(out[0].Data)
		return nil
	}), "running the model")
	return y
}

// strided returns two convolutions of 3 × 3 pixels with a stride of 2.
func strided(t testing.TB, padding onnxwriter.Attr) []byte {
	g := onnxwriter.New("test", "padding_test")
	g.AddInput("x", onnxwriter.Float32, -1, 1, 6, 8)
	g.AddOutput("y", onnxwriter.Float32, -1, 1, 2, 2)
	g.AddFloats("w", []int64{1, 1, 3, 3}, []float32{1, 2, 3, 4, 5, 6, 7, 8, 9})
	attrs := []onnxwriter.Attr{padding, {Name: "kernel_shape", Value: []int64{3, 3}}, {Name: "strides", Value: []int64{2, 2}}}
	g.AddNode("Conv", []string{"x", "w"}, []string{"a"}, attrs...)
	g.AddNode("Conv", []string{"a", "w"}, []string{"y"}, attrs...)
	model, err := g.Marshal()
	require.NoError(t, err, "writing the model")
	return model
}

func TestEqualPaddingKeepsResults(t *testing.T) {
	for _, padding := range []onnxwriter.Attr{
		{Name: "auto_pad", Value: "SAME_UPPER"}, {Name: "auto_pad", Value: "SAME_LOWER"}, {Name: "pads", Value: []int64{2, 0, 0, 1}},
	} {
		model, shape := strided(t, padding), onnx.Shape{1, 1, 6, 8}
		equal, err := rewrite.EqualPadding(model, "x", 8, 6)
		require.NoError(t, err, "rewriting %v", padding)
		assert.NotEqual(t, model, equal, "model with %v", padding)
		assert.InDeltaSlice(t, runPattern(t, model, "x", []string{"y"}, shape), runPattern(t, equal, "x", []string{"y"}, shape), 1e-3, "with %v", padding)
	}
}

func TestPaddingOfUnknownSizeStays(t *testing.T) {
	model := strided(t, onnxwriter.Attr{Name: "auto_pad", Value: "SAME_UPPER"})
	same, err := rewrite.EqualPadding(model, "x", 0, 0)
	require.NoError(t, err, "rewriting")
	assert.Equal(t, model, same, "model")
}

func TestPackKeepsItsResultsWithEqualPadding(t *testing.T) {
	testtier.Full(t)
	p, changed := enginetest.Pack(t), 0
	for _, m := range p.Models {
		in, model := m.Input, p.Bytes(&m)
		equal, err := rewrite.EqualPadding(model, in.Name, in.Width, in.Height)
		require.NoError(t, err, "rewriting %s", m.Name)
		if bytes.Equal(equal, model) {
			continue
		}
		changed++
		shape := onnx.Shape{1, 3, int64(cmp.Or(in.Height, 64)), int64(cmp.Or(in.Width, 64))}
		if in.Layout == pack.NHWC {
			shape = onnx.Shape{1, shape[2], shape[3], 3}
		}
		assert.InDeltaSlice(t, runPattern(t, model, in.Name, m.Outputs, shape), runPattern(t, equal, in.Name, m.Outputs, shape), 1e-3, "output of %s", m.Name)
	}
	assert.Equal(t, 4, changed, "models with unequal padding")
}

func FuzzPaddingAndLines(f *testing.F) {
	f.Add(strided(f, onnxwriter.Attr{Name: "auto_pad", Value: "SAME_UPPER"}))
	f.Fuzz(func(t *testing.T, model []byte) {
		equal, err := rewrite.EqualPadding(model, "x", 8, 6)
		if err != nil {
			return
		}
		if _, step, err := rewrite.BatchLines(equal, "x", "y", []int{0}); err == nil {
			assert.Positive(t, step, "width of a step")
		}
	})
}
