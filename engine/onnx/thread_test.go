package onnx_test

import (
	"errors"
	"runtime"
	"sync"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/engine/onnx"
)

// threadCounts is a model that counts its calls by OS thread, and returns its input.
type threadCounts map[int]int

func (c threadCounts) Run(shape []int64, data []float32) ([]onnx.Output, error) {
	c[syscall.Gettid()]++
	return []onnx.Output{{Shape: shape, Data: data}}, nil
}

func (c threadCounts) Close() error {
	c[syscall.Gettid()]++
	return onnx.ErrLost
}

func TestNetworkStaysOnOneThread(t *testing.T) {
	calls := threadCounts{}
	m, err := onnx.LoadPinned(func() (onnx.LoadedModel, error) {
		calls[syscall.Gettid()]++
		return calls, nil
	})
	if err != nil {
		t.Fatal(err)
	}
	for range 8 {
		var caller sync.WaitGroup
		caller.Go(func() {
			runtime.LockOSThread() // The thread ends with this goroutine, so each caller has another.
			out, err := m.Run(four, count)
			if assert.NoError(t, err) {
				assert.Len(t, out, 1, "Run")
			}
		})
		caller.Wait()
	}
	if err := m.Close(); !errors.Is(err, onnx.ErrLost) || len(calls) != 1 {
		t.Errorf("closing returned %v; calls by thread: %v", err, calls)
	}
	loadedModel, err := onnx.LoadPinned(func() (onnx.LoadedModel, error) { return nil, onnx.ErrMemoryLimit })
	assert.Nil(t, loadedModel, "LoadPinned")
	assert.ErrorIs(t, err, onnx.ErrMemoryLimit)
}
