package standing_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/store/state"
)

func TestOneReviewerReauthenticatesOnlyTheFaceOnFile(t *testing.T) {
	for want, who := range map[string]banktest.Person{state.Approved: emeka, state.InReview: rafael} {
		b := banktest.New(t)
		onFile := b.Take(emeka.Selfie())
		b.Verify("K-1", emeka.Passport(), onFile)
		s := b.Reauthenticate("K-1", onFile)
		require.Equal(t, state.InReview, s.State, "state with the picture on file")

		_, err := b.Reviews.RequestRetake(t.Context(), b.Reviewer, b.Claim(b.Reviewer, s), map[string]string{state.SlotSelfie: ""}, "", nil)
		require.NoError(t, err, "asking for a selfie")
		b.Submit(s, who.Selfie())
		b.Approve(b.Reviewer, s, "same_person")
		assert.Equal(t, want, b.State(s), "state after one vote for %s", who.Name())
	}
}
