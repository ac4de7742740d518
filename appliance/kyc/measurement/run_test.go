package measurement

import (
	"context"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestAPanicFailsOnlyItsMeasurement(t *testing.T) {
	err := runPart(t.Context(), func(context.Context, Evidence) error { panic("ERIKSSON") }, Evidence{})
	assert.ErrorContains(t, err, "run_test.go", "the place of the panic")
	assert.NotContains(t, err.Error(), "ERIKSSON", "its value")
}
