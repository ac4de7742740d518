package state

import (
	"testing"

	"gatehouse/store/state/table"
)

// RowTenant returns the tenant that a row of the named table belongs to.
func RowTenant(name, k, v string) string {
	t, _ := table.ByName(name)
	return table.RowTenant(t, []byte(k), []byte(v))
}

// IsLeftBehind is StaysBehind for the named table.
func IsLeftBehind(name, k string) bool {
	t, _ := table.ByName(name)
	return StaysBehind(t, []byte(k))
}

func TestImportKnowsEveryTable(t *testing.T) {
	for _, of := range table.OfTenants() {
		if _, known := importedShape(of); !known && of != table.Tenants && !StaysBehind(of, nil) {
			t.Errorf("an import neither accepts the table %s nor leaves it behind: see importedShape", of.Name())
		}
	}
}
