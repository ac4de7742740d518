package review_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/appliance/kyc/review"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/store/state"
)

// rejectAsSanctioned returns the session of customer K-1, who is a true match of a sanctions list.
func rejectAsSanctioned(t *testing.T, b *banktest.Bank) *session.Session {
	t.Helper()
	b.ActivateList(emekaSanctioned)
	s := b.Onboard("K-1", emeka)
	b.Judge(b.Officer, s, "w-1", "true_match")
	accept := review.Decision{Outcome: state.Approved, Reason: "match_accepted", Diligence: "done"}
	_, err := b.Reviews.Decide(t.Context(), b.Officer, s.Case, accept, nil)
	kyctest.WantProblem(t, err, problem.CaseClosed)
	b.Reject(b.Officer, s, "listed")
	return s
}

// A sanctioned customer comes back under another name, which the rules would approve. Only two people reverse the match.
func TestTrueMatchFollowsTheCustomer(t *testing.T) {
	b := banktest.New(t)
	first := rejectAsSanctioned(t, b)
	again := b.Onboard("K-1", ingrid)
	require.Equal(t, state.InReview, again.State, "state under another name")
	kyctest.WantProblem(t, b.Vote(b.Officer, again, state.Approved, "confirmed"), problem.CaseClosed)

	proposed := b.Judge(b.Officer, again, "w-1", "false_positive")
	require.Equal(t, 1, proposed.Alerts(), "alerts after one person's reversal")
	assert.Equal(t, screening.Same, proposed.Hits[0].Judged, "judgement after one person's reversal")
	_, err := b.Reviews.Judge(t.Context(), b.Officer, b.Claim(b.Officer, again), falsePositive, nil)
	kyctest.WantProblem(t, err, problem.SecondPerson)
	ok(t)(b.Reviews.Release(t.Context(), b.Officer, again.Case, nil))
	b.Judge(b.SecondOfficer, again, "w-1", "other")
	b.Approve(b.SecondOfficer, again, "confirmed")

	history, err := b.Reviews.History(t.Context(), b.Officer, first.Subject)
	require.NoError(t, err)
	var events []string
	for _, e := range history.Events {
		events = append(events, e.Kind+":"+e.Note)
		assert.NotEmpty(t, e.Version, "list version of the %s", e.Kind)
		assert.Equal(t, emeka.Name(), e.Name, "listed name of the %s", e.Kind)
	}
	want := []string{"alert:", "true_match:because true_match", "reversal_proposed:because false_positive", "reversed:because other"}
	assert.Equal(t, want, events, "screening history")

	require.NoError(t, b.Erase(first))
	_, err = b.Reviews.History(t.Context(), b.Officer, first.Subject)
	kyctest.WantProblem(t, err, problem.SubjectErased)
}

func TestEarlierTrueMatchOfAnEntryNeedsTwoPeople(t *testing.T) {
	b := banktest.New(t)
	first := rejectAsSanctioned(t, b)
	namesake := b.OpenCase("K-2", ingrid)
	b.EnterIdentity(b.Officer, namesake, "Emeka Żółtowska", emeka.Birth)
	earlier, err := b.Reviews.EarlierMatches(t.Context(), b.Case(namesake), screeningResult(t, b, namesake))
	require.NoError(t, err)
	require.Len(t, earlier, 1, "earlier matches")
	assert.Equal(t, first.Subject, earlier[0].Subject, "subject of the earlier match")

	b.Judge(b.Officer, namesake, "w-1", "false_positive")
	b.Approve(b.Officer, namesake, "confirmed")
	assert.Equal(t, state.CaseOpen, b.Case(namesake).State, "case after one approval")
}

// A true match takes back the approval of the same face under another name, and reaches a case that is already open.
func TestTrueMatchReachesTheSameFace(t *testing.T) {
	b := banktest.New(t)
	customer := b.Onboard("K-1", ingrid.WithFaceOf(emeka))
	require.Equal(t, state.Approved, customer.State, "state of the first with the face")
	listed := b.Onboard("K-2", emeka)
	waiting := b.Onboard("K-3", yuki.WithFaceOf(emeka))
	unrelated := b.OpenCase("K-4", rafael)
	b.ActivateList(emekaSanctioned)
	b.Judge(b.Officer, listed, "w-1", "true_match")
	later := b.Onboard("K-5", rafael.WithFaceOf(emeka))

	for name, s := range map[string]*session.Session{"customer": customer, "waiting applicant": waiting, "later applicant": later} {
		require.Equal(t, state.InReview, b.State(s), "state of the %s", name)
		c := b.Case(s)
		assert.Equal(t, state.QueueCompliance, c.Desk, "queue of the %s", name)
		assert.Equal(t, listed.Id, c.SameFaceAs, "session with the face of the %s", name)
	}
	assert.Equal(t, state.InReview, b.State(unrelated), "state of another face")
	assert.Empty(t, b.Case(unrelated).SameFaceAs, "session with the other face")

	// The customer's approval is under review, and nobody else can take their place meanwhile.
	stranger := b.Onboard("K-1", ingrid)
	assert.Equal(t, state.InReview, stranger.State, "state of a stranger")
	assert.Contains(t, banktest.Rules(stranger), "duty.same_face", "rules against a stranger")
}
