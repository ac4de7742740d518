package verification_test

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/faces"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/store/state"
)

func selfieOf(b *banktest.Bank, p banktest.Person) faces.Sample {
	return faces.Sample{Picture: b.File(p.Selfie())}
}

// search searches the customers and the blocklist.
func search(t *testing.T, b *banktest.Bank, sample faces.Sample) *faces.SearchResult {
	t.Helper()
	query := faces.FaceQuery{Sample: sample, Subjects: true, Blocklist: true, K: 10, FPIR: 0.01}
	found, err := b.Faces.SearchFaces(t.Context(), b.Officer, query, nil)
	require.NoError(t, err, "searching for a face")
	return found
}

func TestDuplicateFaceIsReviewed(t *testing.T) {
	b := banktest.New(t)
	b.Onboard("K-1", emeka)
	assert.Equal(t, state.Approved, b.Onboard("K-1", emeka).State, "state under the same reference")
	assert.Equal(t, state.Approved, b.Onboard("K-2", ingrid).State, "state of another person")
	duplicate := b.Onboard("K-3", emeka)
	assert.Equal(t, state.InReview, duplicate.State, "state under another reference")
	assert.Equal(t, []string{"duplicate.face"}, duplicate.Reasons, "reasons under another reference")
}

func TestThirdDocumentOfAFaceIsReviewed(t *testing.T) {
	for want, borrowed := range map[string][]banktest.Person{"contact.earlier": {ingrid, ingrid}, "duplicate.attempts": {ingrid, rafael}} {
		b := banktest.New(t)
		for i, holder := range borrowed {
			b.Verify(fmt.Sprint("K-", i), holder.WithFaceOf(emeka).Passport().With("document.expired"), emeka.Selfie())
		}
		assert.Equal(t, []string{want}, b.Onboard("K-9", emeka).Reasons, "reasons after trying the passports of %v", borrowed)
	}
}

// A hit takes a customer's face out of the customers. It must not pass under another name because of that.
func TestListedFaceWithAnotherPassport(t *testing.T) {
	b := banktest.New(t)
	listed := b.Onboard("listed", emeka)
	b.ActivateList(banktest.Entry("w-1", emeka, ""))
	wantReview := func(reference string) {
		t.Helper()
		s := b.Onboard(reference, ingrid.WithFaceOf(emeka))
		require.Equal(t, state.InReview, s.State, "state of %q", reference)
		assert.Equal(t, state.QueueCompliance, b.Case(s).Desk, "queue of %q", reference)
	}
	wantReview("while the case is open")
	b.Reject(b.Officer, listed, "listed")
	wantReview("after the rejection")
	wantReview("listed")
}

func TestBlockedFaceIsReviewedUntilItIsRemoved(t *testing.T) {
	b := banktest.New(t)
	entry := b.Block(selfieOf(b, emeka))
	blocked := b.Onboard("K-1", emeka)
	assert.Equal(t, state.InReview, blocked.State, "state of a blocked face")
	assert.Contains(t, slices.Collect(maps.Values(b.Events("decision.make")[0].Data)), "blocklist.face", "audit event of the decision")
	assert.Empty(t, search(t, b, selfieOf(b, rafael)).Blocklist.Candidates, "entries like a stranger")

	_, err := b.Faces.Unblock(t.Context(), b.Officer, entry, "error")
	require.NoError(t, err)
	found := search(t, b, selfieOf(b, emeka))
	assert.Zero(t, found.Blocklist.Compared, "entries compared after the removal")
	assert.Empty(t, found.Blocklist.Candidates, "entries found after the removal")
	assert.Empty(t, found.Subjects.Candidates, "customers found after the removal")
	assert.NotContains(t, b.Onboard("K-1", emeka).Reasons, "blocklist.face", "reasons after the removal")
}

// An entry from a session has the session's face, and outlives its person.
func TestBlockedFromASession(t *testing.T) {
	b := banktest.New(t)
	s := b.Onboard("K-1", emeka)
	sample := faces.Sample{Session: s.Id}
	entry := b.Block(sample)
	found := search(t, b, sample)
	assert.Empty(t, found.Subjects.Candidates, "other customers with the face")
	require.Len(t, found.Blocklist.Candidates, 1, "entries with the face")
	candidate := found.Blocklist.Candidates[0]
	assert.Equal(t, entry, candidate.ID, "entry with the face")
	assert.NotEqual(t, s.Subject, candidate.Subject, "subject of the entry")
	_, err := b.Subjects.Subject(t.Context(), b.Officer, candidate.Subject)
	kyctest.WantProblem(t, err, problem.NotFound)

	require.NoError(t, b.Erase(s))
	_, err = b.Faces.Block(t.Context(), b.Officer, sample, "fraud", nil)
	kyctest.WantProblem(t, err, problem.SubjectErased)
	found = search(t, b, selfieOf(b, emeka))
	assert.Zero(t, found.Subjects.Compared, "customers after the erasure")
	assert.Len(t, found.Blocklist.Candidates, 1, "entries after the erasure")
	_, reason, err := b.Faces.GetBlocked(t.Context(), b.Officer, entry)
	require.NoError(t, err)
	assert.Equal(t, "fraud", reason, "reason after the erasure")
}
