package policy_test

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/kyc/kyctest/banktest"
)

func TestDocumentInForceChangesNothing(t *testing.T) {
	const settings = "changes: {second_person: true}\n"
	b := banktest.New(t)
	rules := b.SetRules(1, "").Standing
	first := b.SetSettings(settings).Standing

	assert.Equal(t, first.Revision, b.SetSettings(settings).Standing.Revision, "revision after the same settings")
	assert.Equal(t, rules.Revision, b.SetRules(1, "").Standing.Revision, "revision after the same rules")
	assert.NotNil(t, b.SetSettings(settings+"minimum_age: 21\n").Standing.Waiting, "the proposal of other settings")
	assert.NotNil(t, b.SetSettings(settings).Standing.Waiting, "that proposal after the settings in force were sent again")
}
