package gate

import (
	"slices"
	"testing"

	"gatehouse/appliance/base/access"
)

func TestOperationsWhileLockedExist(t *testing.T) {
	for _, operation := range operationsWhileLocked() {
		if !slices.ContainsFunc(access.Routes(), func(r access.Route) bool { return r.Operation == operation }) {
			t.Errorf("the API has no operation %s", operation)
		}
	}
}
