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

var (
	emeka, ingrid, rafael, yuki = banktest.Emeka, banktest.Ingrid, banktest.Rafael, banktest.Yuki

	emekaEntry      = banktest.Entry("w-1", emeka, "")
	emekaSanctioned = banktest.Entry("w-1", emeka, "sanctions")

	falsePositive = review.Judgement{List: banktest.List, Entry: "w-1", Judgement: "false_positive", Rationale: "another person"}
)

func screeningResult(t *testing.T, b *banktest.Bank, s *session.Session) *screening.Result {
	t.Helper()
	result, err := b.Reviews.ScreeningResult(t.Context(), kyctest.Bank, s.Id)
	require.NoError(t, err, "reading the hits")
	return result
}

// A customer who matches a list goes to compliance, and is approved only after the hit is cleared. The judgement is remembered.
func TestListedPerson(t *testing.T) {
	b := banktest.New(t)
	b.Onboard("K-1", emeka)
	b.ActivateList(emekaEntry)
	s := b.Onboard("K-1", emeka)
	require.Equal(t, state.InReview, s.State, "state of a listed person")
	c := b.Case(s)
	assert.Equal(t, state.QueueCompliance, c.Desk, "queue")
	assert.EqualValues(t, 1, c.Triage.Priority, "priority")
	assert.Equal(t, []string{screening.HitReason}, c.Reasons, "reasons")

	_, err := b.Reviews.Claim(t.Context(), b.Reviewer, c.ID, nil)
	kyctest.WantProblem(t, err, problem.Forbidden)
	_, err = b.Reviews.Judge(t.Context(), b.Officer, c.ID, falsePositive, nil)
	kyctest.WantProblem(t, err, problem.NotClaimed)
	kyctest.WantProblem(t, b.Vote(b.Officer, s, state.Approved, "not_listed"), problem.CaseClosed)
	for _, unknown := range []review.Judgement{{List: banktest.List, Entry: "w-9", Judgement: "other"}, {Group: "g0", Judgement: "same"}} {
		_, err = b.Reviews.Judge(t.Context(), b.Officer, c.ID, unknown, nil)
		kyctest.WantProblem(t, err, problem.NotFound)
	}

	assert.Zero(t, b.Judge(b.Officer, s, "w-1", "false_positive").Alerts(), "alerts after the judgement")
	b.Approve(b.Officer, s, "not_listed")
	assert.Equal(t, state.Approved, b.Onboard("K-1", emeka).State, "state of the next verification")
	assert.NotContains(t, b.AuditLog(), emeka.Surname, "audit log")
}

// Nobody compares a rejected person with a new list. If the case is reopened, it has the hit.
func TestListedWhileRejected(t *testing.T) {
	b := banktest.New(t)
	s := b.OpenCase("K-1", emeka)
	b.Reject(b.Officer, s, "listed")
	b.ActivateList(emekaEntry)
	b.Reopen(s)
	kyctest.WantProblem(t, b.Vote(b.Officer, s, state.Approved, "not_listed"), problem.CaseClosed)
	assert.Equal(t, 1, screeningResult(t, b, s).Alerts(), "alerts of the reopened case")
}

// A customer with an open hit is not approved through another session, under another name.
func TestHitOfAnotherSession(t *testing.T) {
	b := banktest.New(t)
	b.ActivateList(emekaEntry)
	listed := b.OpenCase("K-1", ingrid)
	b.EnterIdentity(b.Reviewer, listed, "Emeka Żółtowska", emeka.Birth)
	other := b.OpenCase("K-1", rafael)
	kyctest.WantProblem(t, b.Vote(b.Officer, other, state.Approved, "confirmed"), problem.CaseClosed)
	b.Judge(b.Officer, listed, "w-1", "false_positive")
	b.Approve(b.Officer, other, "confirmed")
}

// A customer who has verified twice and is then listed as a PEP has one case, whose approval covers both sessions.
func TestCustomerHasOneCase(t *testing.T) {
	b := banktest.New(t)
	first, second := b.Onboard("K-1", emeka), b.Onboard("K-1", emeka)
	b.ActivateList(banktest.Entry("w-1", emeka, "PEP"))
	require.Equal(t, b.Case(first).ID, b.Case(second).ID, "case of the second session")
	c := b.Case(second)
	assert.Equal(t, state.QueueCompliance, c.Desk, "queue")
	assert.EqualValues(t, 3, c.Triage.Priority, "priority")
	assert.Equal(t, []string{"screening.pep"}, c.Reasons, "reasons")
	require.Len(t, c.Followers, 1, "the sessions that follow")
	_, err := b.Reviews.Claim(t.Context(), b.Officer, state.CaseID(c.Followers[0]), nil)
	kyctest.WantProblem(t, err, problem.CaseClosed)

	b.Judge(b.Officer, second, "w-1", "false_positive")
	b.Approve(b.Officer, second, "not_listed")
	for name, s := range map[string]*session.Session{"first": b.Get(b.Officer, first), "second": b.Get(b.Officer, second)} {
		assert.Equal(t, state.Approved, s.State, "state of the %s session", name)
		require.Len(t, s.Votes, 1, "votes of the %s session", name)
		assert.Equal(t, "not_listed", s.Votes[0].Reason, "reason of the %s session", name)
	}
}

func TestNewAlertEndsTheClaim(t *testing.T) {
	b := banktest.New(t)
	s := b.OpenCase("K-1", ingrid)
	b.EnterIdentity(b.Officer, s, emeka.Name(), emeka.Birth)
	b.ActivateList(emekaEntry)
	_, err := b.Reviews.Release(t.Context(), b.Officer, s.Case, nil)
	assert.ErrorContains(t, err, "a new screening alert has arrived", "answer to the former holder")
}

func TestExactHitNeedsTwoPeople(t *testing.T) {
	b := banktest.New(t)
	b.SetSettings("screening: {second_person_for_exact_hits: true}")
	s := b.Onboard("K-1", emeka)
	b.ActivateList(emekaSanctioned)
	b.Judge(b.Officer, s, "w-1", "false_positive")
	b.Approve(b.Officer, s, "not_listed")
	assert.Equal(t, state.InReview, b.State(s), "state after one approval")
	b.Approve(b.SecondOfficer, s, "not_listed")
	assert.Equal(t, state.Approved, b.State(s), "state after two approvals")

	b.SetSettings("")
	settings, err := b.Policies.Settings(kyctest.Bank)
	require.NoError(t, err)
	assert.True(t, settings.Screening.SecondForExactHits, "the setting after one person has turned it off")
}
