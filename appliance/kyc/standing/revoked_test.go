package standing_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/store/state"
)

func TestRevokingDoesNotLetOnePersonReplaceACustomer(t *testing.T) {
	b := banktest.New(t)
	revoke(b, b.Onboard("K-1", emeka), "not_established")
	stranger := b.Onboard("K-1", rafael)
	assert.Equal(t, emeka.Birth, record(t, b, stranger).Birth, "date of birth while the stranger waits")
	approveByTwo(t, b, stranger, "confirmed")
	assert.Equal(t, state.Approved, b.Onboard("K-1", rafael).State, "state of the next verification")
	b.Reopen(stranger)
	b.Approve(b.Officer, stranger, "confirmed")
	assert.Equal(t, state.Approved, b.State(stranger), "state after one vote on the reopened replacement")
}

func TestRevokingInTheCaseOfAnAlertDoesNotFreeTheReference(t *testing.T) {
	b := banktest.New(t)
	customer := b.Onboard("K-1", emeka)
	b.ActivateList(banktest.Entry("w-1", emeka, "sanctions"))
	b.Judge(b.Officer, customer, "w-1", "false_positive")
	b.Reject(b.Officer, customer, "not_established")
	stranger := b.Onboard("K-1", rafael)
	require.Equal(t, state.InReview, stranger.State, "state of a stranger")
	approveByTwo(t, b, stranger, "confirmed")
}

func TestRevokingDoesNotLetOnePersonJoinAnotherIdentity(t *testing.T) {
	b := banktest.New(t)
	customer, applicant := b.Onboard("K-1", emeka), b.Onboard("K-2", ingrid.WithFaceOf(emeka))
	revoke(b, customer, "not_established")
	approveByTwo(t, b, applicant, state.ReasonSameOnFile)
}

func TestRejectedApplicantIsNoRevokedCustomer(t *testing.T) {
	b := banktest.New(t)
	b.Reject(b.Reviewer, b.OpenCase("K-1", emeka), "not_established")
	second := b.Onboard("K-1", emeka)
	b.Approve(b.Reviewer, second, "confirmed")
	assert.Equal(t, state.Approved, b.State(second), "state of the second attempt after one vote")
}
