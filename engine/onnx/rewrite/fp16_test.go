package rewrite_test

import (
	"errors"
	"math"
	"slices"
	"testing"

	"gatehouse/engine/enginetest"
	"gatehouse/engine/onnx"
	"gatehouse/engine/onnx/rewrite"
	"gatehouse/engine/onnxwriter"
)

// build returns a model from x to y, each of four values, with the weights one and large.
func build(t testing.TB, add func(*onnxwriter.Graph)) []byte {
	t.Helper()
	g := onnxwriter.New("test", "fp16_test")
	g.AddInput("x", onnxwriter.Float32, -1, 1, 1, 4)
	g.AddOutput("y", onnxwriter.Float32, -1, 1, 1, 4)
	g.AddFloats("one", []int64{1, 1, 1, 1}, []float32{1})
	g.AddFloats("large", []int64{1, 1, 1, 1}, []float32{1024})
	add(g)
	b, err := g.Marshal()
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func op(g *onnxwriter.Graph, name, output string, inputs ...string) {
	var attrs []onnxwriter.Attr
	if name == "Conv" {
		attrs = append(attrs, onnxwriter.Attr{Name: "kernel_shape", Value: []int64{1, 1}})
	}
	g.AddNode(name, inputs, []string{output}, attrs...)
}

func run(t *testing.T, convert func([]byte) ([]byte, error), model []byte, x ...float32) (y []float32) {
	t.Helper()
	model, err := convert(model)
	if err != nil {
		t.Fatal(err)
	}
	rt, err := onnx.Open(enginetest.Runtime(t))
	if err != nil {
		t.Fatal(err)
	}
	s := rt.NewSession("test", model, "x", []string{"y"})
	defer s.Close()
	if err := s.Run(t.Context(), []int64{1, 1, 1, 4}, x, func(out []onnx.Output) error {
		y = slices.Clone(out[0].Data)
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	return y
}

// The emulation has FP16's precision and range between two nodes, or a measurement with it would show nothing.
func TestEmulateRoundsIntermediateResults(t *testing.T) {
	model := build(t, func(g *onnxwriter.Graph) {
		op(g, "Conv", "a", "x", "one")
		op(g, "Add", "b", "a", "large") // FP16 has steps of 1 above 1024
		op(g, "Conv", "c", "b", "one")
		op(g, "Sub", "y", "c", "large")
	})
	if got, want := run(t, rewrite.EmulateFP16, model, 0.25, 0.75, 3, 65000), []float32{0, 1, 3, float32(math.Inf(1))}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

// Each model would overflow if the named part ran in FP16.
func TestSensitivePartsStayInFP32(t *testing.T) {
	for name, add := range map[string]func(*onnxwriter.Graph){
		"a normalisation": func(g *onnxwriter.Graph) {
			g.AddFloats("two", []int64{1}, []float32{2})
			op(g, "Conv", "a", "x", "one")
			op(g, "Pow", "square", "a", "two")
			op(g, "Sqrt", "root", "square")
			op(g, "Conv", "y", "root", "one")
		},
		"the head": func(g *onnxwriter.Graph) {
			op(g, "Mul", "a", "x", "large")
			op(g, "Div", "b", "a", "large")
			op(g, "Conv", "y", "b", "one")
		},
		"the tail": func(g *onnxwriter.Graph) {
			op(g, "Conv", "a", "x", "one")
			op(g, "Mul", "b", "a", "large")
			op(g, "Div", "y", "b", "large")
		},
		"a batch normalisation": func(g *onnxwriter.Graph) {
			for name, v := range map[string]float32{"bias": 5, "scale": 1, "shift": 3, "mean": 5 + 3*1024, "variance": 1024 * 1024} {
				g.AddFloats(name, []int64{1}, []float32{v})
			}
			op(g, "Conv", "a", "x", "large", "bias")
			op(g, "BatchNormalization", "y", "a", "scale", "shift", "mean", "variance")
		},
	} {
		x := []float32{1, 300, 512, 1000}
		for _, convert := range []func([]byte) ([]byte, error){rewrite.ToFP16, rewrite.EmulateFP16} {
			if y := run(t, convert, build(t, add), x...); !slices.Equal(y, x) {
				t.Errorf("%s: got %v, want %v", name, y, x)
			}
		}
	}
}

func TestModelsWithoutAVariant(t *testing.T) {
	if _, err := rewrite.ToFP16(build(t, func(g *onnxwriter.Graph) { op(g, "Relu", "y", "x") })); !errors.Is(err, rewrite.ErrUnsuitable) {
		t.Errorf("without a convolution: %v", err)
	}
	model := build(t, func(g *onnxwriter.Graph) { op(g, "Conv", "y", "x", "one") })
	if _, err := rewrite.ToFP16(model[:len(model)/2]); err == nil {
		t.Error("half a model was converted")
	}
}

func FuzzConvert(f *testing.F) {
	f.Add(build(f, func(g *onnxwriter.Graph) {
		op(g, "Conv", "a", "x", "one")
		op(g, "BatchNormalization", "b", "a", "one", "one", "one", "one")
		op(g, "Div", "c", "b", "large")
		op(g, "Conv", "y", "c", "one")
	}))
	f.Fuzz(func(t *testing.T, model []byte) {
		converted, err := rewrite.ToFP16(model)
		if _, again := rewrite.EmulateFP16(model); (err == nil) != (again == nil) || (err == nil) != (len(converted) > 0) {
			t.Errorf("Convert: %d bytes, %v; Emulate: %v", len(converted), err, again)
		}
	})
}
