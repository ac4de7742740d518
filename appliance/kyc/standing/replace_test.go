package standing_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/appliance/kyc/standing"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/store/state"
)

func askForFront(t *testing.T, b *banktest.Bank, s *session.Session) {
	t.Helper()
	b.Cluster.Advance(time.Minute)
	_, err := b.Reviews.RequestRetake(t.Context(), b.Officer, b.Claim(b.Officer, s), map[string]string{state.SlotFront: ""}, "", nil)
	require.NoError(t, err, "asking for another front")
}

func TestRetakeReplacesAPortraitOnlyWithTwoVotes(t *testing.T) {
	b := banktest.New(t)
	s, forged := b.Submit(b.Create(state.KindDocument, "K-1"), emeka.Passport()), emeka.WithFaceOf(rafael)
	b.Reopen(s)
	for range 2 { // The second picture matches the first, but not the approved one.
		askForFront(t, b, s)
		b.Submit(s, forged.Passport())
	}
	approveByTwo(t, b, s, "confirmed")

	b.Reopen(s)
	askForFront(t, b, s)
	b.Submit(s, forged.Passport())
	b.Approve(b.Officer, s, "confirmed")
	assert.Equal(t, state.Approved, b.State(s), "state after one vote on a picture of the face on file")
}

func TestRejectedRetakeLeavesThePortraitOnFile(t *testing.T) {
	b := banktest.New(t)
	s, forged := b.Submit(b.Create(state.KindDocument, "K-1"), emeka.Passport()), emeka.WithFaceOf(rafael)
	b.Reopen(s)
	askForFront(t, b, s)
	b.Submit(s, forged.Passport())
	b.Reject(b.Officer, s, state.ReasonNotValid)
	assert.Contains(t, b.Onboard("K-1", forged).Reasons, standing.ReasonOtherFace, "reasons of the forger's verification")
}

func TestRejectedRetakeDoesNotRenameTheCustomer(t *testing.T) {
	b := banktest.New(t)
	s := b.Submit(b.Create(state.KindDocument, "K-1"), emeka.Passport())
	was := record(t, b, s)
	b.Reopen(s)
	askForFront(t, b, s)
	b.Submit(s, ingrid.Passport())
	assert.Equal(t, was.Identity, record(t, b, s).Identity, "identity while the case is open")
	b.Reject(b.Officer, s, state.ReasonNotValid)
	assert.Equal(t, was.Identity, record(t, b, s).Identity, "identity after the rejection")
	next := b.Onboard("K-1", emeka)
	assert.Equal(t, []string{standing.ReasonContact}, next.Reasons, "reasons of the customer's verification")
	b.Approve(b.Reviewer, next, "confirmed")
	approveByTwo(t, b, b.Onboard("K-1", ingrid.WithFaceOf(emeka)), "confirmed")
}

func TestTypingTheSameIdentityKeepsTheFirstVote(t *testing.T) {
	b := banktest.New(t)
	s := b.Onboard("K-1", emeka)
	b.Reopen(s)
	b.EnterIdentity(b.Officer, s, ingrid.Name(), ingrid.Birth)
	b.Approve(b.Officer, s, "confirmed")
	b.EnterIdentity(b.SecondOfficer, s, ingrid.Name(), ingrid.Birth)
	approveAsSecond(t, b, s, "confirmed")
}

func TestVoteDoesNotCountForAnIdentityTypedAfterIt(t *testing.T) {
	b := banktest.New(t)
	s := b.Onboard("K-1", emeka)
	b.Reopen(s)
	b.EnterIdentity(b.SecondOfficer, s, ingrid.Name(), ingrid.Birth)
	b.Approve(b.SecondOfficer, s, "confirmed")
	b.EnterIdentity(b.Officer, s, rafael.Name(), rafael.Birth)
	approveByTwo(t, b, s, "confirmed")
}

func TestTwoChangesDoNotAddUpToAnotherIdentity(t *testing.T) {
	for _, first := range []string{"typed", "retaken"} {
		t.Run(first, func(t *testing.T) {
			b := banktest.New(t)
			s, halfway := b.Onboard("K-1", emeka), ingrid.WithFaceOf(emeka)
			halfway.Birth = emeka.Birth
			b.Reopen(s)
			if first == "typed" {
				b.EnterIdentity(b.Officer, s, halfway.Name(), halfway.Birth)
			} else {
				askForFront(t, b, s)
				b.Submit(s, halfway.Passport())
			}
			b.Approve(b.Officer, s, "confirmed")
			require.Equal(t, state.Approved, b.State(s), "state after a changed name")
			approveByTwo(t, b, b.Onboard("K-1", ingrid.WithFaceOf(emeka)), "confirmed")
		})
	}
}
