package state

import "testing"

func TestEveryTableHasAnOwnership(t *testing.T) {
	for of := range tableCount {
		if tableOwnership[of] == unclassified {
			t.Errorf("say in tableOwnership how the rows of %s belong to a tenant", of.name())
		}
	}
}
