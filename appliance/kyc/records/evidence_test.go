package records

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestMemoryLimitsFollowTheServer(t *testing.T) {
	evidence, _ := MemoryLimits(2 << 30)
	assert.Equal(t, MaxEvidence(), evidence, "evidence on a small server")
	evidence, memos := MemoryLimits(256 << 30)
	assert.EqualValues(t, 16<<30, evidence, "evidence on a large server")
	assert.EqualValues(t, 32<<30, memos, "memos on a large server")
}
