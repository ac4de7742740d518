package measurement

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"

	"gatehouse/store/testwait"
)

func TestSlotsFollowTheirSize(t *testing.T) {
	var size, asked atomic.Int64
	s := newSlots(func() int64 { asked.Add(1); return size.Load() })
	size.Store(3)
	for range 3 {
		if err := s.Acquire(t.Context(), 1); err != nil {
			t.Fatal(err)
		}
	}
	size.Store(2)
	s.Release(1)
	asked.Store(0)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	got := make(chan error)
	go func() { got <- s.Acquire(ctx, 1) }()
	testwait.For(t, "the caller to find no slot", func() bool { return asked.Load() > 0 })
	cancel()
	if err := <-got; !errors.Is(err, context.Canceled) {
		t.Fatalf("a third slot of two: %v", err)
	}
	go func() { got <- s.Acquire(t.Context(), 5) }()
	s.Release(2)
	if err := <-got; err != nil {
		t.Fatalf("more than the size, while none is in use: %v", err)
	}
}
