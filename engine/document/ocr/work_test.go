package ocr

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestWorkChargesOnceAndThenRefuses(t *testing.T) {
	ctx, w := t.Context(), new(Models).NewWork()
	w.Begin(10, Bill{})
	assert.True(t, w.charge(ctx, "page", 6), "work within the budget")
	assert.True(t, w.charge(ctx, "page", 6), "the same work again")
	w.Begin(10, w.Bill)
	assert.False(t, w.IsExhausted(), "exhausted before anything was refused")
	assert.False(t, w.charge(ctx, "line", 5), "work beyond the budget of a continued reading")
	assert.False(t, w.charge(ctx, "word", 1), "smaller work after a refusal")
	assert.True(t, w.IsExhausted(), "exhausted after a refusal")
}
