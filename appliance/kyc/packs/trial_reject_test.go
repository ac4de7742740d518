package packs

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/engine/pack"
)

func TestDraftIsAdvisedOnce(t *testing.T) {
	r := reject(&pack.DraftError{})
	assert.Equal(t, 1, strings.Count(r.Reason+r.Advice, "models eval"), "count of models eval")
}
