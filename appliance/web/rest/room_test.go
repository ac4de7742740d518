package rest

import (
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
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
	_, err := io.ReadAll(first)
	assert.NoError(t, err)
	_, err = io.ReadAll(second)
	assert.ErrorIs(t, err, full, "11 bytes in the room of 10")
	assert.Zero(t, second.n, "11 bytes in the room of 10: second.n")
	r.release(first.n)
	if _, err := io.ReadAll(body("ten bytes.")); err != nil {
		t.Errorf("after the first: %v", err)
	}
}
