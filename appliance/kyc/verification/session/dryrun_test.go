package session_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/store/state"
)

func TestDryRunNamesOnlyWhatReviewersHaveDecided(t *testing.T) {
	b := banktest.New(t)
	s := b.Onboard("K-1", banktest.Emeka)
	reviewed := func() string {
		r, err := b.Sessions.DryRun(t.Context(), b.Officer, state.Settings, []byte("format: 1\nminimum_age: 100"), session.DryRunQuery{}, nil)
		require.NoError(t, err)
		require.Len(t, r.Differences, 1)
		return r.Differences[0].Reviewed
	}
	assert.Empty(t, reviewed(), "approved by the rules")
	b.Reopen(s)
	assert.Empty(t, reviewed(), "in review")
	b.Reject(b.Officer, s, "not_established")
	assert.Equal(t, state.Rejected, reviewed())
}
