package verification_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/faces"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/store/state"
)

func TestReauthenticationNeedsAFaceOnFile(t *testing.T) {
	b := banktest.New(t)
	byReference := session.Request{Kind: state.KindReauthentication, Reference: "K-1"}
	_, err := b.TryCreate(byReference)
	kyctest.WantProblem(t, err, problem.NoFaceOnFile)

	checked := b.Submit(b.Create(state.KindDocument, "K-1"), emeka.Passport())
	assert.Equal(t, state.Approved, checked.State, "state of the document check")
	_, err = b.TryCreate(byReference)
	kyctest.WantProblem(t, err, problem.NoFaceOnFile)

	require.NoError(t, b.Erase(b.Onboard("K-1", emeka)))
	_, err = b.TryCreate(byReference)
	kyctest.WantProblem(t, err, problem.NoFaceOnFile)
	_, err = b.TryCreate(session.Request{Kind: state.KindReauthentication, Subject: checked.Subject})
	kyctest.WantProblem(t, err, problem.SubjectErased)
}

func TestReauthenticationComparesAndEnrolsNobody(t *testing.T) {
	b := banktest.New(t)
	stored := b.Take(emeka.Selfie())
	first := b.Verify("K-1", emeka.Passport(), stored)
	again := b.Reauthenticate("K-1", emeka.Selfie())
	assert.Equal(t, state.Approved, again.State, "state of the customer")
	assert.Equal(t, first.Id, again.FaceSession, "session of the face on file")
	assert.Equal(t, state.Rejected, b.Reauthenticate("K-1", rafael.Selfie()).State, "state of an impostor")
	assert.Equal(t, state.InReview, b.Reauthenticate("K-1", stored).State, "state with the stored picture itself")
	assert.Equal(t, 1, search(t, b, selfieOf(b, rafael)).Subjects.Compared, "faces of customers")
	assert.Len(t, b.Events("template.enrol"), 1, "enrolments")
}

func TestReauthenticationAndTheBlocklist(t *testing.T) {
	b := banktest.New(t)
	first := b.Onboard("K-1", emeka)
	impostor := b.Reauthenticate("K-1", rafael.Selfie())
	b.Block(faces.Sample{Session: impostor.Id})
	found := search(t, b, selfieOf(b, rafael))
	assert.Equal(t, 1, found.Subjects.Compared, "faces of customers")
	assert.Len(t, found.Blocklist.Candidates, 1, "entries with the impostor's face")

	b.Block(faces.Sample{Session: first.Id})
	_, err := b.TryCreate(session.Request{Kind: state.KindReauthentication, Reference: "K-1"})
	kyctest.WantProblem(t, err, problem.NoFaceOnFile)
	assert.Equal(t, state.InReview, b.State(first), "state of a blocked customer")
}
