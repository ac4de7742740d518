package verification_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/faces"
	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/store/state"
)

func tryBlock(t *testing.T, b *banktest.Bank, s *session.Session) error {
	_, err := b.Faces.Block(t.Context(), b.Officer, faces.Sample{Session: s.Id}, "fraud", nil)
	return err
}

func TestFaceThatStaffCallAReplayIsNotBlocked(t *testing.T) {
	b := banktest.New(t)
	s := b.OpenCase("K-1", emeka)
	b.Reject(b.Officer, s, state.ReasonNotLive)
	assert.ErrorContains(t, tryBlock(t, b, s), "would stop the victim", "after the rejection")

	b.Reopen(s)
	b.Reject(b.Officer, s, state.ReasonForged)
	assert.ErrorContains(t, tryBlock(t, b, s), "would stop the victim", "after one vote for another reason")
	b.Reject(b.SecondOfficer, s, state.ReasonForged)
	assert.NoError(t, tryBlock(t, b, s), "after two")
}

func TestFaceThatTheChecksCallAReplayIsBlockedOnlyOnTheWordOfStaff(t *testing.T) {
	b := banktest.New(t)
	b.Onboard("K-1", emeka)
	s := b.Create(state.KindIdentity, "K-2")
	putAll(t, b, s, emeka.Passport(), attackOn(emeka))
	s = b.Submit(s)
	require.Equal(t, state.InReview, s.State, "state")

	assert.ErrorContains(t, tryBlock(t, b, s), "would stop the victim", "while the case is open")
	assert.Equal(t, state.Approved, b.Reauthenticate("K-1", emeka.Selfie()).State, "the victim's re-authentication")
	b.Reject(b.Officer, s, "several_identities")
	assert.NoError(t, tryBlock(t, b, s), "after a rejection for another fraud")
}
