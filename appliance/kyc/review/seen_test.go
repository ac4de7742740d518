package review_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/faces"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/review"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// looking returns a caller whose request rests on the case of a session as it is now.
func looking(t *testing.T, b *banktest.Bank, c access.Caller, session string) access.Caller {
	c.Seen = &access.Seen{State: b.Cluster.Store.State, Tenant: c.Tenant, Object: state.Object{Kind: state.ObjectCase, ID: session}}
	var err error
	c.Seen.Version, err = c.Seen.Current()
	require.NoError(t, err)
	return c
}

func TestRequestRestsOnWhatItsCallerSaw(t *testing.T) {
	for _, version := range []uint32{command.OldestServed, command.Version} {
		t.Run(fmt.Sprint("version ", version), func(t *testing.T) {
			b := banktest.On(t, kyctest.NewAt(t, version))
			b.ActivateList(banktest.Entry("w-1", banktest.Yuki, ""))
			s := b.OpenCase("K-1", banktest.Emeka)
			of, ctx := state.CaseID(s.Id), t.Context()
			tab := looking(t, b, b.Officer, s.Id)
			oldTab := looking(t, b, b.Officer, s.Id)
			retry := looking(t, b, b.Officer, s.Id)

			_, err := b.Reviews.AddNote(ctx, b.Reviewer, of, "I have rung the branch", nil)
			require.NoError(t, err)
			b.ActivateList(banktest.Entry("w-1", banktest.Yuki, ""), banktest.Entry("w-2", banktest.Ingrid, ""))
			b.Cluster.Advance(time.Hour)
			_, err = b.Reviews.Claim(ctx, tab, of, nil)
			require.NoError(t, err, "after a note and a rescreening")
			_, err = b.Reviews.EnterIdentity(ctx, tab, of, records.Identity{Name: banktest.Emeka.Name(), Birth: banktest.Emeka.Birth, Number: "X1"}, nil)
			require.NoError(t, err)

			reject := review.Decision{Outcome: state.Rejected, Reason: "not_established"}
			_, err = b.Reviews.Decide(ctx, oldTab, of, reject, nil)
			kyctest.WantProblem(t, err, problem.Changed)
			assert.Equal(t, state.InReview, b.State(s))
			_, err = b.Reviews.Get(ctx, oldTab, of)
			assert.NoError(t, err, "looking again")

			idem := &proposal.Idempotency{Key: make([]byte, 32), Request: make([]byte, 32)}
			_, err = b.Reviews.Decide(ctx, tab, of, reject, idem)
			require.NoError(t, err, "after the request's own change")
			_, err = b.Reviews.Decide(ctx, retry, of, reject, idem)
			assert.NoError(t, err, "a retry")
		})
	}
}

func TestOldTabDoesNotReopenAWonAppeal(t *testing.T) {
	b := banktest.New(t)
	s := b.OpenCase("K-1", banktest.Emeka)
	b.Reject(b.Reviewer, s, "not_established")
	oldTab := looking(t, b, b.Officer, s.Id)
	b.Reopen(s)
	b.Approve(b.Officer, s, "same_person")
	b.Approve(b.SecondOfficer, s, "same_person")

	_, err := b.Reviews.Reopen(t.Context(), oldTab, state.CaseID(s.Id), "the customer appeals", nil)
	kyctest.WantProblem(t, err, problem.Changed)
	assert.Equal(t, state.Approved, b.State(s))
}

// The check before a rejection must say what the blocklist will say after it.
func TestCheckBlockingForetellsTheBlocklist(t *testing.T) {
	b := banktest.New(t)
	for reason, person := range map[string]banktest.Person{
		state.ReasonNotLive:     banktest.Emeka,
		state.ReasonOtherPerson: banktest.Ingrid,
		"not_established":       banktest.Rafael,
	} {
		s := b.OpenCase(person.Face, person)
		foretold := b.Reviews.CheckBlocking(t.Context(), b.Officer, state.CaseID(s.Id), reason, b.Faces)
		b.Reject(b.Officer, s, reason)
		_, err := b.Faces.Block(t.Context(), b.Officer, faces.Sample{Session: s.Id}, "fraud", nil)
		assert.Equal(t, reason == state.ReasonNotLive, err != nil, "%s: %v", reason, err)
		assert.Equal(t, err != nil, foretold != nil, "%s: %v", reason, foretold)
	}
}
