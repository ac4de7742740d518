package main

import (
	"errors"
	"math/rand/v2"
	"slices"
	"testing"

	"gatehouse/engine/onnx"
	"gatehouse/store/testtier"
)

// Replacing the PReLUs leaves a model's output bit-identical, so stored templates stay comparable.
func TestBend(t *testing.T) {
	testtier.Full(t)
	rt := openRuntime(t)
	before := cachedFile(t, "package/model/fr_feature.onnx")
	after, err := rewritePReLUs(before)
	if err != nil {
		t.Fatal(err)
	}
	random := rand.New(rand.NewPCG(1, 2))
	in := make([]float32, 3*112*112)
	for i := range in {
		in[i] = float32(random.IntN(256)-127) / 128
	}
	var values [2][]float32
	for i, model := range [][]byte{before, after} {
		s := rt.NewSession("fr_feature", model, "input", []string{"output"})
		err := s.Run(t.Context(), []int64{1, 3, 112, 112}, in, func(out []onnx.Output) error {
			values[i] = slices.Clone(out[0].Data)
			return nil
		})
		if err := errors.Join(err, s.Close()); err != nil {
			t.Fatal(err)
		}
	}
	if len(values[0]) != 512 || !slices.Equal(values[0], values[1]) {
		t.Errorf("%d values before, %d after, and not the same", len(values[0]), len(values[1]))
	}
}

func TestBendDamaged(t *testing.T) {
	testtier.Full(t)
	b := cachedFile(t, "package/model/fr_feature.onnx")
	for _, n := range []int{1, 100, len(b) / 2, len(b) - 1} {
		if _, err := rewritePReLUs(b[:n]); !errors.Is(err, errONNX) {
			t.Errorf("%d of %d bytes: %v", n, len(b), err)
		}
	}
}
