package policy_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/kyctest/banktest"
)

func TestRetiredSettingsApplyUntilVersion9(t *testing.T) {
	b := banktest.On(t, kyctest.NewAt(t, 8))
	b.SetSettings("api: {minimum_version: 3}\nscreening: {require_rationale: true, closed_to_operators: false}\nminimum_presence: {web: attended}")
	check := func(version int, isClosed bool, presence string) {
		t.Helper()
		least, err := b.Policies.MinimumAPIVersion(kyctest.Bank)
		require.NoError(t, err, "reading the minimum version")
		assert.Equal(t, version, least, "minimum version")

		screening, err := b.Policies.Screening(kyctest.Bank)
		require.NoError(t, err, "reading the screening settings")
		assert.True(t, screening.RequireRationale, "whether a judgement needs a rationale")
		assert.Equal(t, isClosed, screening.ClosedToOperators, "whether screening is closed to operators")

		active, err := b.Policies.Active(kyctest.Bank)
		require.NoError(t, err, "reading the policy")
		assert.Equal(t, presence, active.Presence.Web, "minimum presence")
	}

	check(3, false, "attended")
	b.Cluster.Finalise()
	check(0, true, "")
}
