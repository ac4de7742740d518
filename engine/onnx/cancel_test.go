package onnx_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/engine/enginetest"
	"gatehouse/engine/onnx"
	"gatehouse/engine/onnxwriter"
	"gatehouse/store/testtier"
)

// slow multiplies a matrix a hundred times: seconds of a core in small steps.
func slow(t *testing.T) []byte {
	t.Helper()
	const n = 1024
	unit := make([]float32, n*n)
	for i := range n {
		unit[i*n+i] = 1
	}
	g := onnxwriter.New("slow", "onnx_test")
	g.AddInput("x", onnxwriter.Float32, n, n)
	g.AddFloats("unit", []int64{n, n}, unit)
	last := "x"
	for i := range 100 {
		next := "y"
		if i < 99 {
			next = "step" + string(rune('A'+i/26)) + string(rune('a'+i%26))
		}
		g.AddNode("MatMul", []string{last, "unit"}, []string{next})
		last = next
	}
	g.AddOutput("y", onnxwriter.Float32, n, n)
	return marshal(t, g)
}

var square = []int64{1024, 1024}

func TestCancelledInsideTheNetwork(t *testing.T) {
	testtier.Full(t)
	s := session(t, open(t, 1), slow(t), "x", "y")
	if err := s.Warm(); err != nil {
		t.Fatal(err)
	}
	values := make([]float32, 1024*1024)
	enginetest.Stops(t, func(ctx context.Context) error {
		return s.Run(ctx, square, values, func([]onnx.Output) error {
			if ctx.Err() != nil {
				t.Error("outputs of a cancelled run were handed out")
			}
			return nil
		})
	})
	before, _ := s.InferenceStats()
	ctx, cancel := context.WithTimeout(context.Background(), time.Millisecond)
	defer cancel()
	if err := s.Run(ctx, square, values, ignore); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("by a deadline: %v", err)
	}
	if runs, _ := s.InferenceStats(); runs != before {
		t.Error("a cancelled run is counted")
	}
}

// A caller that waits for a worker returns on cancellation, and leaves the worker to the next one.
func TestCancelledWhileWaiting(t *testing.T) {
	rt := open(t, 1)
	s := session(t, rt, halves(t), "x", "double")
	inside, leave, held := make(chan struct{}), make(chan struct{}), make(chan error, 1)
	go func() {
		held <- s.Run(context.Background(), four, count, func([]onnx.Output) error {
			close(inside)
			<-leave
			return nil
		})
	}()
	<-inside
	never := func() error { return s.Run(cancelledAfter(20*time.Millisecond), four, count, ignore) }
	work := func() error {
		return rt.Do(cancelledAfter(20*time.Millisecond), func() error { return errors.New("it ran without a worker") })
	}
	for name, wait := range map[string]func() error{"run": never, "other work": work} {
		assert.ErrorIs(t, wait(), context.Canceled, name) // else it waits for ever
	}
	close(leave)
	if err := errors.Join(<-held, s.Run(t.Context(), four, count, ignore)); err != nil {
		t.Error(err)
	}
}

func cancelledAfter(d time.Duration) context.Context {
	ctx, cancel := context.WithCancel(context.Background())
	time.AfterFunc(d, cancel)
	return ctx
}

func TestCancelledBefore(t *testing.T) {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	s := session(t, open(t, 1), halves(t), "x", "double")
	for range 100 { // a free worker must not win over the cancellation
		require.ErrorIs(t, s.Run(ctx, four, count, ignore), context.Canceled)
	}
}
