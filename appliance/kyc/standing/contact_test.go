package standing_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/packs"
	"gatehouse/appliance/kyc/person"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/standing"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/specimen"
	"gatehouse/store/state"
)

func checkDocument(b *banktest.Bank, reference string, p banktest.Person) *session.Session {
	return b.Submit(b.Create(state.KindDocument, reference), p.Passport())
}

func renewed(p banktest.Person) banktest.Person {
	p.Number = "KH77Q2B10"
	return p
}

func TestHarmlessContacts(t *testing.T) {
	for what, earlier := range map[string]func(*banktest.Bank){
		"an approval":         func(b *banktest.Bank) { b.Onboard("K-1", emeka) },
		"an expired passport": func(b *banktest.Bank) { b.Verify("K-1", emeka.Passport().With("document.expired"), emeka.Selfie()) },
		"one under another reference": func(b *banktest.Bank) {
			b.Verify("K-2", emeka.Passport().With("document.expired"), emeka.Selfie())
		},
		"a blurred passport": func(b *banktest.Bank) { b.Verify("K-1", emeka.Passport().With("document.blurred"), emeka.Selfie()) },
		"a dim selfie":       func(b *banktest.Bank) { b.Verify("K-1", emeka.Passport(), emeka.Selfie().With("liveness.doubtful")) },
		"an empty session":   func(b *banktest.Bank) { b.Abandon(b.Create(state.KindIdentity, "K-1")) },
		"an anonymous check": func(b *banktest.Bank) { checkDocument(b, "", emeka) },
		"a mistyped reference": func(b *banktest.Bank) {
			b.Onboard("K-1", emeka)
			b.Onboard("K-11", emeka)
		},
		"a check by reference":  func(b *banktest.Bank) { checkDocument(b, "K-1", emeka) },
		"a stranger's approval": func(b *banktest.Bank) { b.Onboard("K-2", ingrid) },
	} {
		b := banktest.New(t)
		earlier(b)
		s := b.Onboard("K-1", renewed(emeka))
		assert.Equal(t, state.Approved, s.State, "after %s, with the reasons %v", what, s.Reasons)
	}
}

func TestOtherContactsAreReviewedOnce(t *testing.T) {
	expired := emeka.Passport().With("document.expired")
	for what, c := range map[string]struct {
		earlier   func(*banktest.Bank)
		reference string
		applicant banktest.Person
	}{
		"the same face with another identity": {
			earlier:   func(b *banktest.Bank) { b.Verify("K-2", expired, emeka.Selfie()) },
			reference: "K-1",
			applicant: ingrid.WithFaceOf(emeka),
		},
		"another person under the reference": {
			earlier:   func(b *banktest.Bank) { b.Verify("K-1", expired, emeka.Selfie()) },
			reference: "K-1",
			applicant: ingrid,
		},
		"a passport that staff found not valid": {
			earlier:   func(b *banktest.Bank) { revoke(b, b.Onboard("K-1", emeka), state.ReasonNotValid) },
			reference: "K-1",
			applicant: emeka,
		},
		"an identity that was not established": {
			earlier:   func(b *banktest.Bank) { b.Reject(b.Reviewer, b.OpenCase("K-2", emeka), state.ReasonNotEstablished) },
			reference: "K-1",
			applicant: emeka,
		},
		"a doubtful match that waits": {
			earlier:   func(b *banktest.Bank) { b.Verify("K-1", emeka.Passport(), emeka.Selfie().With(specimen.Review)) },
			reference: "K-1",
			applicant: emeka,
		},
	} {
		b := banktest.New(t)
		c.earlier(b)
		s := b.Onboard(c.reference, c.applicant)
		require.Equal(t, []string{standing.ReasonContact}, s.Reasons, "the reasons after %s", what)
		v, err := b.Reviews.Verdict(t.Context(), b.Case(s))
		require.NoError(t, err)
		require.Len(t, v.Objections, 1, "the objections after %s", what)
		assert.NotEmpty(t, v.Objections[0].Session, "the contact to compare with, after %s", what)

		b.Approve(b.Reviewer, s, "confirmed")
		require.Equal(t, state.Approved, b.State(s), "after %s and one vote", what)
		assert.Equal(t, state.Approved, b.Onboard(c.reference, c.applicant).State, "the next application after %s", what)
	}
}

func TestApplicantWithoutAFindingTakesTheCustomersThreshold(t *testing.T) {
	const amongAMillion = 0.61
	b := banktest.New(t)
	expired := b.Verify("K-2", ingrid.Passport().With("document.expired"), ingrid.Selfie())
	forged := b.Verify("K-3", rafael.Passport().With("document.print"), rafael.Selfie())
	model := packs.Fixed(enginetest.Shared(t)).Active.Model()
	s := b.Create(state.KindIdentity, "K-1")

	objects := func(to *session.Session, similarity float64) bool {
		similar := measurement.Candidate{ID: to.Id, Subject: to.Subject, Model: model, Similarity: similarity}
		a := &standing.Applicant{Session: s.Session, Identities: [][]person.Identity{records.Identity{Name: emeka.Name(), Birth: emeka.Birth}.Forms()}}
		a.Found = &measurement.SearchResult{Model: model, Applicants: &measurement.ListResult{Candidates: []measurement.Candidate{similar}}}
		a.Found.Subjects.Threshold = amongAMillion
		r, err := b.Standing.Assess(t.Context(), a)
		require.NoError(t, err)
		return len(r.Objections) > 0
	}
	assert.False(t, objects(expired, 0.55), "whether a faint resemblance objects")
	assert.True(t, objects(expired, 0.65), "whether a clear one does")
	assert.True(t, objects(forged, 0.55), "whether a faint resemblance to a finding does")
}

func TestRevokedPassportPassesNoDocumentCheck(t *testing.T) {
	b := banktest.New(t)
	revoke(b, b.Onboard("K-1", emeka), state.ReasonNotValid)
	for _, reference := range []string{"K-1", "K-2", ""} {
		assert.Equal(t, state.InReview, checkDocument(b, reference, emeka).State, "under the reference %q", reference)
	}
}

func TestWeighedContactCountsAgainWhenItChanges(t *testing.T) {
	b := banktest.New(t)
	first := b.OpenCase("K-1", emeka)
	b.Approve(b.Reviewer, b.Onboard("K-1", emeka), "confirmed")
	require.Equal(t, state.Approved, b.Onboard("K-1", emeka).State, "while the first application waits")

	b.Reject(b.Reviewer, first, state.ReasonNotValid)
	assert.Equal(t, state.InReview, b.Onboard("K-1", emeka).State, "once staff have rejected it")
}

func TestFormerCustomerIsReviewedOnce(t *testing.T) {
	b := banktest.New(t)
	first := b.Onboard("K-1", emeka)
	b.EndRelationship(first)
	s := b.Onboard("K-1", emeka)
	require.Equal(t, []string{standing.ReasonContact}, s.Reasons)

	b.Approve(b.Reviewer, s, "confirmed")
	assert.Equal(t, state.Approved, b.Onboard("K-1", emeka).State, "before the bank has reported the new relationship")
}

func TestDismissalCoversNoLaterRejection(t *testing.T) {
	b := banktest.New(t)
	s := b.Verify("K-1", emeka.Passport().With("document.print"), emeka.Selfie())
	_, err := b.Reviews.DismissFinding(t.Context(), b.Officer, s.Id, "misread", nil)
	require.NoError(t, err, "dismissing the finding")

	b.Cluster.Advance(time.Minute)
	b.Reject(b.Reviewer, s, state.ReasonNotValid)
	assert.Equal(t, []string{standing.ReasonContact}, b.Onboard("K-2", emeka).Reasons)
}

func TestTwinDoesNotRenameHerSisterWithOneVote(t *testing.T) {
	b := banktest.New(t)
	twin := renewed(emeka)
	twin.GivenNames = "NKECHI"
	b.Onboard("K-1", emeka)
	b.Approve(b.Reviewer, b.Onboard("K-2", twin), state.ReasonOtherOnFile)

	s := b.Onboard("K-1", twin)
	assert.Contains(t, s.Reasons, standing.ReasonImportedDocument)
	approveByTwo(t, b, s, "same_person")
}

func TestLateDuplicateVoidsAnEarlierVote(t *testing.T) {
	b := banktest.New(t)
	appealed := b.OpenCase("K-1", emeka)
	b.Reject(b.Officer, appealed, state.ReasonForged)
	other := b.Onboard("K-2", ingrid.WithFaceOf(emeka))
	b.Approve(banktest.Staff("third_officer", access.Compliance), other, "same_person")

	b.Reopen(appealed)
	approveByTwo(t, b, appealed, "same_person")
	approveByTwo(t, b, other, "same_person")
}

func TestAttemptThatWaitsForARetakeIsFoundByItsFace(t *testing.T) {
	for what, c := range map[string]struct {
		returnsAs banktest.Person
		wait      time.Duration
		reasons   []string
	}{
		"as themselves":       {returnsAs: emeka},
		"with a new passport": {returnsAs: renewed(emeka)},
		"as another person":   {returnsAs: ingrid.WithFaceOf(emeka), reasons: []string{standing.ReasonContact}},
		"once it is deleted":  {returnsAs: ingrid.WithFaceOf(emeka), wait: 10 * 24 * time.Hour},
	} {
		b := banktest.New(t)
		first := b.Verify("K-1", emeka.Passport(), emeka.Selfie().With("liveness.doubtful"))
		require.Equal(t, state.Collecting, first.State, "the first attempt")
		if c.wait > 0 {
			b.Abandon(first)
			b.Pass(c.wait)
		}
		assert.Equal(t, c.reasons, b.Onboard("K-2", c.returnsAs).Reasons, "the reasons of a face that returns %s", what)
	}

	b := banktest.New(t)
	first := b.Verify("K-1", emeka.Passport(), emeka.Selfie().With("liveness.doubtful"))
	assert.Equal(t, state.Approved, b.Submit(first, emeka.Selfie()).State, "the attempt itself, with a better selfie")
}
