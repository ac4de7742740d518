package rest

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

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
	assert.Zero(t, s.total, "left: total")
	assert.Empty(t, s.held, "left: held")
	one := newFairSemaphore(func() int { return 1 })
	assert.True(t, one.tryAcquire("a"), "of one place: tryAcquire: %v", one.held)
	assert.False(t, one.tryAcquire("a"), "of one place: tryAcquire: %v", one.held)
	assert.False(t, one.tryAcquire("b"), "of one place: tryAcquire: %v", one.held)
}
