package verification_test

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/store/state"
)

// A stranger with the customer's data goes to review, and does not become the face on file until a person says so.
func TestAnotherFaceUnderTheSameReference(t *testing.T) {
	b := banktest.New(t)
	b.Onboard("K-1", emeka)
	stranger := b.Onboard("K-1", emeka.WithFaceOf(rafael))
	require.Equal(t, state.InReview, stranger.State, "state of the stranger")
	assert.Contains(t, banktest.Rules(stranger), "duty.same_face", "rules against the stranger")
	assert.Equal(t, state.Rejected, b.Reauthenticate("K-1", rafael.Selfie()).State, "the stranger's re-authentication")
	assert.NotContains(t, decisionText(t, b.Get(b.Operator, stranger)), "same_face", "the operator's view")
	changes, err := b.Faces.FindChanges(t.Context(), b.Officer)
	require.NoError(t, err)
	assert.Zero(t, changes.Compared, "faces compared before the approval")

	b.Approve(b.Officer, stranger, "confirmed")
	assert.Equal(t, state.InReview, b.State(stranger), "state after one approval")
	b.Approve(b.Reviewer, stranger, "confirmed")
	assert.Equal(t, state.Approved, b.Reauthenticate("K-1", rafael.Selfie()).State, "re-authentication after the approval")
	changes, err = b.Faces.FindChanges(t.Context(), b.Officer)
	require.NoError(t, err)
	require.Len(t, changes.All, 1, "changes of face")
	assert.Equal(t, stranger.Id, changes.All[0].Later, "session that changed the face")

	again := b.Onboard("K-1", emeka.WithFaceOf(rafael))
	assert.Equal(t, state.Approved, again.State, "state with the new face on file")
	assert.Contains(t, decisionText(t, again), "compared with the template on file", "decision with the new face on file")
}

func decisionText(t *testing.T, s *session.Session) string {
	t.Helper()
	text, err := json.Marshal(s.Decision)
	require.NoError(t, err)
	return string(text)
}

func TestChangeOfIdentityIsReviewedOnce(t *testing.T) {
	b := banktest.New(t)
	b.Onboard("K-1", emeka)
	renamed := b.Onboard("K-1", ingrid.WithFaceOf(emeka))
	require.Equal(t, state.InReview, renamed.State, "state with another identity")
	b.Approve(b.Officer, renamed, "confirmed")
	assert.Equal(t, state.InReview, b.State(renamed), "state after one approval")
	b.Approve(b.Reviewer, renamed, "confirmed")
	assert.Equal(t, state.Approved, b.Onboard("K-1", ingrid.WithFaceOf(emeka)).State, "state with the approved identity")
}

func TestCustomerWithoutReferenceIsRecognised(t *testing.T) {
	b := banktest.New(t)
	b.Onboard("", emeka)
	assert.Equal(t, state.Approved, b.Onboard("", emeka).State, "state with the same face and passport")
	assert.Contains(t, b.Onboard("", ingrid.WithFaceOf(emeka)).Reasons, "duplicate.face", "reasons with another passport")
}
