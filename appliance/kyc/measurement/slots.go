package measurement

import (
	"context"
	"sync/atomic"

	"gatehouse/appliance/base/task"
)

// slots is a first-come, first-served semaphore whose size may change while it is in use.
type slots struct {
	size  func() int64
	used  atomic.Int64
	first chan struct{} // held by the caller that is next in line
	freed chan struct{}
}

func newSlots(size func() int64) *slots {
	return &slots{size: size, first: make(chan struct{}, 1), freed: make(chan struct{}, 1)}
}

// Acquire waits for n slots. If none is in use, it takes them even if the size has fallen below n.
func (s *slots) Acquire(ctx context.Context, n int64) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	select {
	case s.first <- struct{}{}:
		defer func() { <-s.first }()
	case <-ctx.Done():
		return ctx.Err()
	}
	for used := s.used.Load(); used > 0 && used+n > s.size(); used = s.used.Load() {
		select {
		case <-s.freed:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	s.used.Add(n)
	return nil
}

// Release returns n slots.
func (s *slots) Release(n int64) {
	s.used.Add(-n)
	task.Signal(s.freed)
}
