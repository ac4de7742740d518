package verification_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/store/state"
)

func TestCaseCanOnlyBeRejectedAfterAWithdrawalOfConsent(t *testing.T) {
	b := banktest.New(t)
	s := b.OpenCase("K-1", emeka)
	askForSelfie := func() error {
		_, err := b.Reviews.RequestRetake(t.Context(), b.Officer, b.Claim(b.Officer, s), map[string]string{state.SlotSelfie: ""}, "", nil)
		return err
	}
	require.NoError(t, askForSelfie(), "asking for a selfie while the consent stands")
	require.NoError(t, b.Subjects.WithdrawConsent(t.Context(), b.Officer, s.Subject, nil))

	assert.Equal(t, state.InReview, b.State(s), "state after the withdrawal")
	kyctest.WantProblem(t, b.Put(s, emeka.Selfie()), problem.SessionClosed)
	assert.ErrorContains(t, askForSelfie(), "withdrawn their consent", "asking for a selfie")
	assert.ErrorContains(t, b.Vote(b.Officer, s, state.Approved, "confirmed"), "withdrawn their consent", "approving")

	b.Reject(b.Officer, s, "withdrawn")
	next := b.Onboard("K-1", emeka)
	b.Approve(b.Officer, next, "confirmed")
	assert.Equal(t, state.Approved, b.State(next), "state of a session with a new consent")
}

func TestCustomersCaseNeedsNoConsent(t *testing.T) {
	b := banktest.New(t)
	s := b.Onboard("K-1", emeka)
	require.NoError(t, b.Subjects.WithdrawConsent(t.Context(), b.Officer, s.Subject, nil))
	b.Reopen(s)
	b.Approve(b.Officer, s, "confirmed")
	assert.Equal(t, state.Approved, b.State(s), "state")
}
