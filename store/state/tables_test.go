package state

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/store/command"
)

func TestEveryTableIsDeclared(t *testing.T) {
	for i, spec := range tableSpecs {
		assert.NotZero(t, spec.name, "give table %d a row in tableSpecs", i)
		assert.NotZero(t, spec.ownership, "say in tableSpecs how the rows of %q belong to a tenant", spec.name)
		assert.NotZero(t, spec.onRestore, "say in tableSpecs what a restore does with %q", spec.name)
		assert.NotZero(t, spec.onExport.Form, "say in tableSpecs how %q is exported", spec.name)

		ofTenants := slices.Contains(tenantTables(), table(i))
		assert.Equal(t, ofTenants, spec.onExport.Form != exportNothing, "%q must be exported if, and only if, tenants own its rows", spec.name)
	}
}

func TestEveryFieldOfASubjectHasARestoreRule(t *testing.T) {
	assert.Empty(t, subjectFields(command.OnRestore_UNDECLARED), "give these fields of Subject the option (on_restore) in command.proto")
}
