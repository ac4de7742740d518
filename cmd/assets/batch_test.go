package main

import (
	"errors"
	"math/rand/v2"
	"slices"
	"testing"

	"gatehouse/engine/onnx"
	"gatehouse/store/testtier"
)

// A batch of three pictures gives the same results as single runs, and as the original model.
func TestRewritten(t *testing.T) {
	testtier.Full(t)
	rt := openRuntime(t)
	for _, m := range []struct {
		file    string
		shape   []int64
		outputs []string
	}{
		{"fr_detect", []int64{3, 240, 320}, []string{"scores", "boxes"}},
		{"fr_landmark", []int64{1, 64, 64}, []string{"output"}},
		{"fr_feature", []int64{3, 112, 112}, []string{"output"}},
		{"fr_liveness", []int64{3, 128, 128}, []string{"output"}},
	} {
		before := cachedFile(t, "package/model/"+m.file+".onnx")
		after, err := rewrite(before)
		if err != nil {
			t.Fatal(err)
		}
		random := rand.New(rand.NewPCG(1, 2))
		size := int(m.shape[0] * m.shape[1] * m.shape[2])
		in := make([]float32, 3*size)
		for i := range in {
			in[i] = random.Float32()
		}
		run := func(model []byte, pictures, from int) (values [][]float32) {
			s := rt.NewSession(m.file, model, "input", m.outputs)
			err := s.Run(t.Context(), append([]int64{int64(pictures)}, m.shape...), in[from*size:][:pictures*size], func(out []onnx.Output) error {
				for _, o := range out {
					values = append(values, slices.Clone(o.Data))
				}
				return nil
			})
			if err := errors.Join(err, s.Close()); err != nil {
				t.Fatalf("%s, %d pictures: %v", m.file, pictures, err)
			}
			return values
		}
		together := run(after, 3, 0)
		for i := range 3 {
			for k, want := range run(before, 1, i) {
				if got := together[k][i*len(want):][:len(want)]; !slices.Equal(got, want) {
					t.Errorf("%s: output %s of picture %d differs", m.file, m.outputs[k], i)
				}
			}
		}
	}
}
