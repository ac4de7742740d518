package review_test

import (
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/appliance/kyc/review"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/store/state"
)

// Under concurrent claims, each case has one owner and is decided once.
func TestPeopleRace(t *testing.T) {
	b := banktest.New(t)
	var cases []string
	for _, p := range []banktest.Person{emeka, ingrid, rafael} {
		cases = append(cases, b.OpenCase(p.Number, p).Case)
	}
	var mu sync.Mutex
	var group sync.WaitGroup
	holders := map[string][]access.Caller{}
	for i := range 6 {
		group.Go(func() {
			reviewer := banktest.Staff(fmt.Sprint("reviewer", i), access.Reviewer)
			c, err := b.Reviews.ClaimNext(t.Context(), reviewer, "", nil)
			if err != nil {
				kyctest.WantProblem(t, err, problem.NoCase)
				return
			}
			mu.Lock()
			defer mu.Unlock()
			holders[c.ID] = append(holders[c.ID], reviewer)
		})
	}
	group.Wait()

	rejection := review.Decision{Outcome: state.Rejected, Reason: "not_established"}
	for _, id := range cases {
		require.Len(t, holders[id], 1, "holders of a case")
		var applied atomic.Int32
		for _, decision := range []review.Decision{approval, rejection, approval, rejection} {
			group.Go(func() {
				if _, err := b.Reviews.Decide(t.Context(), holders[id][0], id, decision, nil); err != nil {
					kyctest.WantProblem(t, err, problem.CaseClosed)
					return
				}
				applied.Add(1)
			})
		}
		group.Wait()
		assert.EqualValues(t, 1, applied.Load(), "decisions of a case")
	}
}

// A lease expires, and an overdue case is audited.
func TestLeaseEnds(t *testing.T) {
	b := banktest.New(t)
	b.Onboard("K-1", emeka)
	id := b.Claim(anna, b.Onboard("K-2", emeka))
	b.Cluster.Advance(6 * time.Minute)
	_, err := b.Reviews.Decide(t.Context(), anna, id, approval, nil)
	assert.Contains(t, kyctest.RequireProblem(t, err, problem.NotClaimed).Advice(), "claim", "advice after the lease")
	assert.Equal(t, id, ok(t)(b.Reviews.ClaimNext(t.Context(), ben, "", nil)).ID, "next case after the lease")

	b.Cluster.Advance(25 * time.Minute)
	assert.Equal(t, ben.Client, ok(t)(b.Reviews.Claim(t.Context(), ben, id, nil)).Holder.GetId(), "holder of the overdue case")
	ok(t)(b.Reviews.Release(t.Context(), ben, id, nil))
	_, err = b.Reviews.Release(t.Context(), ben, id, nil)
	kyctest.WantProblem(t, err, problem.NotClaimed)
	assert.Len(t, b.Events("review.overdue"), 1, "overdue cases in the audit log")
}

func TestReviewerDecidesAfterTheirRetake(t *testing.T) {
	b := banktest.New(t)
	s := b.OpenCase("K-1", emeka)
	pictures := map[string]string{state.SlotSelfie: "selfie.blurred"}
	ok(t)(b.Reviews.RequestRetake(t.Context(), b.Reviewer, b.Claim(b.Reviewer, s), pictures, "", nil))
	assert.Equal(t, state.InReview, b.Submit(s, emeka.Selfie()).State, "state after a flawless retake")
}

// Compliance can take back an approval by the rules, although it has no case.
func TestApprovalByTheRulesIsReopened(t *testing.T) {
	b := banktest.New(t)
	s := b.Onboard("K-1", emeka)
	require.Equal(t, state.Approved, s.State, "state by the rules")
	_, err := b.Reviews.Reopen(t.Context(), b.Reviewer, state.CaseID(s.Id), "", nil)
	kyctest.WantProblem(t, err, problem.Forbidden)
	b.Reopen(s)
	assert.Equal(t, state.InReview, b.State(s), "state after reopening")
	b.Reject(b.Officer, s, "other_person")
	_, err = b.TryCreate(session.Request{Kind: state.KindReauthentication, Reference: "K-1"})
	kyctest.WantProblem(t, err, problem.NoFaceOnFile)
}

func TestRevocationDoesNotRestoreTheEarlierFace(t *testing.T) {
	b := banktest.New(t)
	first := b.Onboard("K-1", emeka)
	stranger := b.Onboard("K-1", emeka.WithFaceOf(rafael))
	b.Approve(b.Officer, stranger, "confirmed")
	b.Approve(b.Reviewer, stranger, "confirmed")
	require.Equal(t, state.Approved, b.Reauthenticate("K-1", rafael.Selfie()).State, "re-authentication with the later face")

	b.Reopen(stranger)
	b.Reject(b.Officer, stranger, "other_person")
	_, err := b.TryCreate(session.Request{Kind: state.KindReauthentication, Reference: "K-1"})
	kyctest.WantProblem(t, err, problem.NoFaceOnFile)
	person := b.DataCopy(first)["person.json"]
	assert.Contains(t, person, `"withheld_sessions": 2`, "data copy")
	assert.NotContains(t, person, stranger.Id, "data copy")
}

func TestAppealTakesFourEyes(t *testing.T) {
	b := banktest.New(t)
	b.SetRules(1, "rules: [{id: nobody, when: 'score >= 0', outcome: rejected, reason: nobody, text: Nobody}]")
	s := b.Onboard("K-1", emeka)
	require.Equal(t, state.Rejected, s.State, "state by the rules")
	_, err := b.Reviews.Reopen(t.Context(), b.Reviewer, state.CaseID(s.Id), "appeal", nil)
	kyctest.WantProblem(t, err, problem.Forbidden)
	b.Reopen(s)
	b.ActivateList(emekaEntry)
	kyctest.WantProblem(t, b.Vote(b.Officer, s, state.Approved, "confirmed"), problem.CaseClosed)
	b.Judge(b.Officer, s, "w-1", "false_positive")

	b.Approve(b.Officer, s, "confirmed")
	require.Equal(t, state.InReview, b.State(s), "state after one approval")
	b.Approve(b.SecondOfficer, s, "confirmed")
	s = b.Get(b.Officer, s)
	assert.Equal(t, state.Approved, s.State, "state after two approvals")
	assert.Equal(t, state.Rejected, s.Decision.Outcome, "outcome of the rules after the appeal")
}

func TestReviewerLearnsWhyAReauthenticationCannotBeApproved(t *testing.T) {
	b := banktest.New(t)
	customer := b.Onboard("K-1", emeka)
	doubtful := b.Reauthenticate("K-1", emeka.Selfie())
	b.Reopen(doubtful)
	b.Reopen(customer)

	refusal, ok := errors.AsType[*problem.Problem](b.Vote(b.Officer, doubtful, state.Approved, "same_person"))
	require.True(t, ok, "the approval must be refused")
	assert.Contains(t, refusal.Next, "settle the customer's other cases", "advice for %s", refusal.Detail)
}
