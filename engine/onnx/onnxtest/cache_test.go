package onnxtest_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"gatehouse/engine/onnx"
	"gatehouse/engine/onnx/onnxtest"
)

func TestOnlyTheSameWholeResultIsReused(t *testing.T) {
	dir := t.TempDir()
	want := []onnx.Output{{Shape: []int64{1, 2}, Data: []float32{3, -4}}, {Shape: []int64{1}, Data: []float32{5}}}
	runs := func(model string, shape []int64, data ...float32) (ran bool) {
		t.Helper()
		got, err := onnxtest.Cache(dir).Outputs(model, shape, data, func() ([]onnx.Output, error) { ran = true; return want, nil })
		require.NoError(t, err)
		require.Equal(t, want, got, "Outputs")
		return ran
	}
	row, column := []int64{1, 2}, []int64{2, 1}
	cancelled := errors.New("cancelled")
	if _, err := onnxtest.Cache(dir).Outputs("a", row, []float32{1, 2}, func() ([]onnx.Output, error) { return nil, cancelled }); err != cancelled {
		t.Errorf("a failed inference returns %v", err)
	}
	if first, second := runs("a", row, 1, 2), runs("a", row, 1, 2); !first || second {
		t.Fatalf("the model ran at the first call: %v, and at the second: %v", first, second)
	}

	entries, err := filepath.Glob(filepath.Join(dir, "*"))
	if err != nil || len(entries) != 1 {
		t.Fatalf("entries: %v, %v", entries, err)
	}
	whole, err := os.ReadFile(entries[0])
	if err != nil {
		t.Fatal(err)
	}
	for n := range whole {
		if err := os.Truncate(entries[0], int64(n)); err != nil {
			t.Fatal(err)
		}
		if !runs("a", row, 1, 2) {
			t.Errorf("%d of %d bytes were taken for the result", n, len(whole))
		}
	}

	if !runs("b", row, 1, 2) || !runs("a", column, 1, 2) || !runs("a", row, 1, 3) {
		t.Error("the result of another model, shape or input was reused")
	}
}
