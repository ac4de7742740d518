package state

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestEveryKindOfProposalIsRegistered(t *testing.T) {
	names := map[string]bool{"": true}
	for _, kind := range ProposalKinds() {
		spec := kind.Spec()
		assert.False(t, names[spec.Name], "give kind %d a name of its own", kind)
		names[spec.Name] = true
		assert.NotEmpty(t, spec.Title, "give %s a title", spec.Name)
		assert.NotEmpty(t, spec.ownApproval, "say how %s refuses its proposer", spec.Name)

		if spec.findInCase == nil {
			assert.Positive(t, spec.TTL, "give %s a deadline", spec.Name)
		}
	}
}
