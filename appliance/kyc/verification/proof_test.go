package verification_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/store/state"
)

const signedCodes = "proofs: [{by: signed_code, type: identity_card, issuers: [IND]}]\n"

func enableSignedCodes(t *testing.T, b *banktest.Bank) {
	waiting := b.SetSettings(signedCodes).Standing.Waiting
	require.NotNil(t, waiting, "the change that awaits a second person")
	_, err := b.Policies.ResolveChange(t.Context(), b.SecondOfficer, state.Settings, waiting.Change, true, nil)
	require.NoError(t, err, "approving the change")
}

func verifyCard(b *banktest.Bank, reference string, p banktest.Person, kind string) *session.Session {
	return b.Get(b.Officer, b.Verify(reference, p.Passport().With(kind), p.Selfie()))
}

func TestProofsNeedFourEyes(t *testing.T) {
	b := banktest.New(t)
	b.SetSettings(signedCodes)
	assert.Equal(t, []string{"document.no_mrz"}, verifyCard(b, "K-1", banktest.Emeka, measurement.SignedCard).Reasons, "reasons before the approval")

	enableSignedCodes(t, b)
	s := verifyCard(b, "K-2", banktest.Ingrid, measurement.SignedCard)
	assert.Equal(t, state.Approved, s.State, "state after the approval")
	assert.Equal(t, ruleset.BySignedCode, b.Get(b.Operator, s).Decision.Assurance.Proof, "the proof that the branch sees")

}

func TestStandingAppliesToASignedCode(t *testing.T) {
	b := banktest.New(t)
	enableSignedCodes(t, b)
	b.ActivateList(banktest.Entry("E-1", banktest.Yuki, "sanctions"))
	assert.Equal(t, state.Approved, verifyCard(b, "K-1", banktest.Emeka, measurement.SignedCard).State, "a new customer")
	assert.Equal(t, state.Approved, verifyCard(b, "K-1", banktest.Emeka, measurement.SignedCard).State, "the same customer again")
	assert.Equal(t, state.Approved, verifyCard(b, "K-2", banktest.Ingrid, measurement.SignedCard).State, "another card with the same last digits")

	listed := verifyCard(b, "K-3", banktest.Yuki, measurement.SignedCard)
	assert.Contains(t, listed.Reasons, "screening.hit", "reasons of a listed holder")
	assert.Empty(t, b.Get(b.Operator, listed).Decision.Assurance.Proof, "the proof that the branch sees of a case")

	forged := verifyCard(b, "K-4", banktest.Emeka.WithFaceOf(banktest.Rafael), measurement.OtherCode)
	assert.Subset(t, forged.Reasons, []string{"code.other_person", "document.other_face"}, "reasons of a customer's code beside another portrait")
	assert.Equal(t, state.InReview, verifyCard(b, "K-5", banktest.Rafael, measurement.SignedCard).State, "the forger with a card of their own")

	aged := banktest.Person{Face: "aged", GivenNames: "PRIYA", Surname: "RAO", Birth: "1990-01-02", Number: "AG7700123"}
	weak := verifyCard(b, "K-6", aged, measurement.OtherCode)
	person, err := b.Standing.Of(weak.Tenant, weak.Subject)
	require.NoError(t, err)
	assert.Contains(t, weak.Reasons, "code.other_person", "reasons of a weak thumbnail")
	assert.Empty(t, person.Findings, "its findings")
}
