package restore

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/store/command"
)

func TestEveryFieldOfASubjectHasARestoreRule(t *testing.T) {
	assert.Empty(t, subjectFields(command.OnRestore_UNDECLARED), "give these fields of Subject the option (on_restore) in command.proto")
}
