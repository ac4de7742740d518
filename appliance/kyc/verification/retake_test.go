package verification_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// A blurred document is not a mismatch: it is retaken, and the selfie is kept.
func TestDocumentIsTakenAgain(t *testing.T) {
	b := banktest.New(t)
	s := b.Verify("", emeka.Passport().With("document.blurred"), emeka.Selfie())
	require.Equal(t, state.Collecting, s.State, "state with a blurred document")
	assert.Nil(t, s.Decision, "decision with a blurred document")
	assert.Equal(t, []session.Retake{{Slot: state.SlotFront, Code: "document.blurred", TriesLeft: 2}}, session.Retakes(s.Session), "retakes")
	assert.Len(t, b.Events("session.return"), 1, "returns in the audit log")
	assert.Empty(t, b.Events("decision.make", "template.enrol"), "decisions and enrolments")

	refusal := kyctest.RequireProblem(t, b.Sessions.Submit(t.Context(), b.Operator, s.Id, nil), problem.EvidenceMissing)
	assert.Equal(t, state.SlotFront, refusal.Field, "missing picture")

	s = b.Submit(s, emeka.Passport())
	assert.Equal(t, state.Approved, s.State, "state after the retake")
	assert.Empty(t, s.Failure, "failure after the retake")
}

func TestTriesUsedUpAreReviewed(t *testing.T) {
	b := banktest.New(t)
	s := b.Create(state.KindIdentity, "")
	for _, fault := range []string{"selfie.no_face", "selfie.too_small", "selfie.no_face"} {
		require.NoError(t, b.Put(s, emeka.Selfie().With(fault)), "uploading %s", fault)
	}
	refusal := kyctest.RequireProblem(t, b.Put(s, emeka.Selfie()), problem.TriesUsedUp)
	assert.Equal(t, "Three selfies were sent", refusal.Detail, "refusal of the fourth selfie")
	assert.Equal(t, "begin a new session", refusal.Advice(), "advice")

	s = b.Submit(s, emeka.Passport())
	require.Equal(t, state.InReview, s.State, "state")
	assert.Empty(t, session.Retakes(s.Session), "retakes")
	require.NotEmpty(t, s.Decision.Reasons, "reasons")
	assert.Equal(t, ruleset.Retake, s.Decision.Reasons[0].Class, "class of the first reason")
}

// A poor picture does not let a customer avoid escalation to compliance.
func TestNoRetakeBeforeCompliance(t *testing.T) {
	b := banktest.New(t)
	b.Block(selfieOf(b, emeka))
	s := b.Verify("", emeka.Passport().With("document.blurred"), emeka.Selfie())
	assert.Equal(t, state.InReview, s.State, "state of a blocked face with a blurred document")
}

func TestRetakesEndWithTheCustomersAttempts(t *testing.T) {
	b := banktest.New(t)
	b.Onboard("K-1", emeka)
	doubtful := emeka.Selfie().With("liveness.doubtful")

	for _, promises := range [][]int{{2, 1}, {1}} { // five attempts
		s := b.Reauthenticate("K-1", doubtful)
		for _, tries := range promises {
			wanted := b.Get(b.Operator, s).Wanted
			require.Len(t, wanted, 1, "retakes")
			assert.Equal(t, tries, wanted[0].TriesLeft, "tries left")
			s = b.Submit(s, doubtful)
		}
		assert.Equal(t, state.InReview, s.State, "state after the last try")
		assert.NotEmpty(t, s.Case, "case after the last try")
	}

	remote := &command.Consent{TextVersion: "2026-03", Channel: "app", GivenAtNs: b.Cluster.Now().UnixNano()}
	_, err := b.Sessions.Create(t.Context(), b.Operator, session.Request{Kind: state.KindReauthentication, Reference: "K-1", Consent: remote}, nil)
	_ = kyctest.RequireProblem(t, err, problem.TooManyAttempts) // its text does not matter
}

func TestUnusableLastAttemptFails(t *testing.T) {
	b := banktest.New(t)
	b.SetSettings("reauthentication: {max_attempts: 1}")
	b.Onboard("K-1", emeka)

	s := b.Reauthenticate("K-1", emeka.Selfie().With("picture_unusable"))
	assert.Equal(t, state.Failed, s.State, "state with an unusable picture")
	assert.Equal(t, state.Approved, b.Reauthenticate("K-1", emeka.Selfie()).State, "state of the next session")
}
