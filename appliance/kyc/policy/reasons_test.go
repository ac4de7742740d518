package policy_test

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/appliance/kyc/ruleset"
)

func TestReasonOutlivesItsRule(t *testing.T) {
	b := banktest.New(t)
	b.SetRules(1, `rules: [{id: old, when: "failed('face.match')", outcome: review, reason: bank.look, text: the branch must look}]`)
	b.SetRules(2, "")
	texts, err := b.Policies.ReasonTexts(kyctest.Bank)
	require.NoError(t, err)
	assert.Equal(t, "the branch must look", texts["bank.look"])
}

func TestCopyIsNotCalledTheDefault(t *testing.T) {
	same, err := ruleset.Compile(append(ruleset.DefaultSource(), '\n'))
	require.NoError(t, err)
	assert.Regexp(t, `^default/`, same.Version())
	edited, err := ruleset.Compile(bytes.Replace(ruleset.DefaultSource(), []byte("not similar enough"), []byte("too different"), 1))
	require.NoError(t, err)
	assert.Regexp(t, `^default-copy/`, edited.Version())
}
