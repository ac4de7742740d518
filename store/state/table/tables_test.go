package table

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestEveryTableIsDeclared(t *testing.T) {
	for i, spec := range specs {
		assert.NotZero(t, spec.name, "give table %d a row in specs", i)
		assert.NotZero(t, spec.ownership, "say in specs how the rows of %q belong to a tenant", spec.name)
		assert.NotZero(t, spec.onRestore, "say in specs what a restore does with %q", spec.name)
		assert.NotZero(t, spec.onExport.Form, "say in specs how %q is exported", spec.name)

		ofTenants := slices.Contains(OfTenants(), Table(i))
		assert.Equal(t, ofTenants, spec.onExport.Form != exportNothing, "%q must be exported if, and only if, tenants own its rows", spec.name)
	}
}
