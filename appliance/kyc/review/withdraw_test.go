package review_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/store/audit"
	"gatehouse/store/state"
)

func withdraw(t *testing.T, b *banktest.Bank, by access.Caller, s *session.Session) error {
	_, err := b.Reviews.WithdrawVote(t.Context(), by, state.CaseID(s.Id), nil)
	return err
}

// caseForTwo returns a session whose first vote is secret.
func caseForTwo(b *banktest.Bank) *session.Session {
	b.SetSettings("review: {reasons: {match: {second_person: true}}}\n")
	return b.OpenCase("K-1", emeka)
}

func TestOfficersWhoDisagreeAreNotStuck(t *testing.T) {
	b := banktest.New(t)
	s := caseForTwo(b)
	b.Approve(b.Officer, s, "same_person")
	b.Reject(b.SecondOfficer, s, "not_established")

	require.NoError(t, withdraw(t, b, b.SecondOfficer, s))
	assert.Equal(t, state.InReview, b.State(s), "state with the one vote that is left")
	b.Approve(b.SecondOfficer, s, "same_person")
	assert.Equal(t, state.Approved, b.State(s), "state after the new vote")
	assert.Len(t, state.Votes(b.Case(s).Case), 2, "votes that count")
	kyctest.WantProblem(t, withdraw(t, b, b.Officer, s), problem.CaseClosed)
}

func TestWithdrawingLetsNobodyDecideAlone(t *testing.T) {
	for name, open := range map[string]func(*banktest.Bank) *session.Session{
		"second review": caseForTwo,
		"another face": func(b *banktest.Bank) *session.Session {
			b.Onboard("K-1", emeka)
			return b.Onboard("K-1", emeka.WithFaceOf(rafael))
		},
	} {
		t.Run(name, func(t *testing.T) {
			b := banktest.New(t)
			s := open(b)
			b.Approve(b.Officer, s, "confirmed")
			require.NoError(t, withdraw(t, b, b.Officer, s))
			b.Approve(b.Officer, s, "confirmed")
			require.Equal(t, state.InReview, b.State(s), "state after one person has approved twice")

			b.Reject(b.SecondOfficer, s, "not_established")
			require.NoError(t, withdraw(t, b, b.Officer, s))
			b.Approve(b.Officer, s, "confirmed")
			require.Equal(t, state.InReview, b.State(s), "state after the approver has voted last")

			require.NoError(t, withdraw(t, b, b.Officer, s))
			require.NoError(t, withdraw(t, b, b.SecondOfficer, s))
			b.Approve(b.SecondOfficer, s, "confirmed")
			assert.Equal(t, state.InReview, b.State(s), "state after an approval beside a withdrawn one")
		})
	}
}

func TestWithdrawnVoteStaysSecret(t *testing.T) {
	b := banktest.New(t)
	s := caseForTwo(b)
	_, err := b.Reviews.AddNote(t.Context(), b.Reviewer, s.Case, "a forgery", nil)
	require.NoError(t, err)
	b.Reject(b.Reviewer, s, state.ReasonForged)
	kyctest.WantProblem(t, withdraw(t, b, b.Officer, s), problem.CaseClosed)
	require.NoError(t, withdraw(t, b, b.Reviewer, s))

	c := b.Case(s)
	assert.False(t, c.Voted, "whether a vote is cast")
	assert.Empty(t, c.Steps, "steps that a colleague sees")
	assert.Empty(t, c.Remarks, "notes that a colleague sees")
	assert.Len(t, b.Events(audit.ReviewWithdraw), 1, "events of the withdrawal")
	assert.NotContains(t, b.AuditLog(), state.ReasonForged, "the audit log")

	b.Approve(b.Officer, s, "same_person")
	assert.Empty(t, b.Case(s).Steps, "steps after a new first vote")
	b.Approve(b.Reviewer, s, "same_person")
	require.Len(t, b.Case(s).Steps, 3, "steps after the decision")
	assert.Equal(t, state.StepWithdrawnVote, b.Case(s).Steps[0].Action, "the first step")
}
