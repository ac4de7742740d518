package review_test

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/appliance/kyc/review"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/engine/specimen"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

func TestSenderHasNoVote(t *testing.T) {
	both := banktest.Staff("both", access.Operator, access.Reviewer)
	holder := banktest.Emeka
	for _, act := range []string{"create", "upload", "vouch", "submit"} {
		t.Run(act, func(t *testing.T) {
			b := banktest.New(t)
			ctx := t.Context()
			by := func(step string) access.Caller {
				if step == act {
					return both
				}
				return b.Operator
			}
			consent := &command.Consent{TextVersion: "1", Channel: "branch", GivenAtNs: b.Cluster.Now().UnixNano()}
			s, err := b.Sessions.Create(ctx, by("create"), session.Request{Kind: state.KindIdentity, Consent: consent}, nil)
			require.NoError(t, err, "creating")
			_, err = b.Sessions.Put(ctx, by("upload"), session.Upload{Session: s.Id, Slot: state.SlotFront, Body: bytes.NewReader(b.File(holder.Passport()))})
			require.NoError(t, err, "uploading the passport")
			require.NoError(t, b.Put(s, holder.Selfie().With(specimen.Review)), "uploading the selfie")
			require.NoError(t, b.Sessions.Attend(ctx, by("vouch"), s.Id), "vouching")
			require.NoError(t, b.Sessions.Submit(ctx, by("submit"), s.Id, nil), "submitting")
			b.Work(s)

			_, err = b.Reviews.Claim(ctx, both, "", nil)
			require.Error(t, err, "the sender's claim of the next case")
			kyctest.WantProblem(t, b.Vote(both, s, state.Approved, "same_person"), problem.SecondPerson)
			kyctest.WantProblem(t, b.Vote(both, s, state.Rejected, "other_person"), problem.SecondPerson)

			b.Cluster.Advance(state.ClaimLease)
			b.Approve(b.Reviewer, s, "same_person")
			assert.Equal(t, state.Approved, b.State(s), "state after a colleague's vote")
		})
	}
}

// onboardAs lets an officer who is also a teller verify a person.
func onboardAs(b *banktest.Bank, by access.Caller, p banktest.Person) *session.Session {
	teller := b.Operator
	defer func() { b.Operator = teller }()
	b.Operator = by
	return b.Onboard("K-1", p)
}

func TestSenderHasNoVoteThroughAJoinedCase(t *testing.T) {
	b := banktest.New(t)
	first := b.Onboard("K-1", banktest.Emeka)
	own := onboardAs(b, b.Officer, banktest.Emeka)
	b.ActivateList(banktest.Entry("1", banktest.Emeka, "pep"))
	require.Equal(t, first.Id, b.Case(own).Session, "the case that decides the officer's own session")

	cleared := review.Judgement{List: banktest.List, Entry: "1", Judgement: "false_positive", Rationale: "another person"}
	_, err := b.Reviews.Judge(t.Context(), b.Officer, b.Claim(b.Officer, first), cleared, nil)
	kyctest.WantProblem(t, err, problem.SecondPerson)

	b.Cluster.Advance(state.ClaimLease)
	b.Judge(b.SecondOfficer, first, "1", "false_positive")
	b.Cluster.Advance(state.ClaimLease)
	kyctest.WantProblem(t, b.Vote(b.Officer, first, state.Approved, "not_listed"), problem.SecondPerson)

	b.Cluster.Advance(state.ClaimLease)
	b.Approve(b.SecondOfficer, first, "not_listed")
	assert.Equal(t, state.Approved, b.State(own), "state after a colleague's vote")
}

func TestExactSanctionsHitTakesTwoAndARationale(t *testing.T) {
	b := banktest.New(t)
	b.AgreeSettings("screening: {second_person_for_exact_hits: false, require_rationale: false}")
	b.ActivateList(banktest.Entry("1", banktest.Emeka, "sanctions"))
	s := b.Onboard("K-1", banktest.Emeka)

	bare := review.Judgement{List: banktest.List, Entry: "1", Judgement: "false_positive"}
	_, err := b.Reviews.Judge(t.Context(), b.Officer, b.Claim(b.Officer, s), bare, nil)
	kyctest.WantProblem(t, err, problem.BadValue)

	b.Judge(b.Officer, s, "1", "false_positive")
	b.Approve(b.Officer, s, "not_listed")
	assert.Equal(t, state.InReview, b.State(s), "state after one officer")
	b.Approve(b.SecondOfficer, s, "not_listed")
	assert.Equal(t, state.Approved, b.State(s), "state after two")
}
