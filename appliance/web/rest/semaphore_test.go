package rest

import "testing"

// One client gets at most half of the slots.
func TestPlacesAreShared(t *testing.T) {
	t.Parallel()
	s := newFairSemaphore(func() int { return 4 })
	enter := func(client string, want bool) {
		t.Helper()
		if s.tryAcquire(client) != want {
			t.Errorf("%s: want %v: %v", client, want, s.held)
		}
	}
	enter("a", true)
	enter("a", true)
	enter("a", false)
	enter("b", true)
	enter("c", true)
	enter("d", false) // all are taken
	s.release("c")
	enter("a", false)
	enter("d", true)
	for _, client := range []string{"a", "a", "b", "d"} {
		s.release(client)
	}
	if s.total != 0 || len(s.held) != 0 {
		t.Errorf("left: %d, %v", s.total, s.held)
	}
	one := newFairSemaphore(func() int { return 1 })
	if !one.tryAcquire("a") || one.tryAcquire("a") || one.tryAcquire("b") {
		t.Errorf("of one place: %v", one.held)
	}
}
