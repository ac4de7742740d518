package rest

import (
	"errors"
	"io"
	"strings"
	"testing"
)

// Buffered request bodies have a memory budget, which is released afterwards.
func TestRoomForForms(t *testing.T) {
	t.Parallel()
	full := errors.New("full")
	r := &memoryBudget{limit: 10}
	body := func(text string) *budgetedReader {
		return &budgetedReader{ReadCloser: io.NopCloser(strings.NewReader(text)), budget: r, full: func() error { return full }}
	}
	first, second := body("seven.."), body("four")
	if _, err := io.ReadAll(first); err != nil {
		t.Error(err)
	}
	if _, err := io.ReadAll(second); !errors.Is(err, full) || second.n != 0 {
		t.Errorf("11 bytes in the room of 10: %v, %d kept", err, second.n)
	}
	r.release(first.n)
	if _, err := io.ReadAll(body("ten bytes.")); err != nil {
		t.Errorf("after the first: %v", err)
	}
}
