package customers_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/opt"
	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/store/state"
)

func TestErasureTellsOfAConfirmedFinding(t *testing.T) {
	for reason, want := range map[string]struct{ confirmed, offersFace bool }{
		state.ReasonForged:  {true, true},
		state.ReasonNotLive: {true, false}, // the face may be a victim's
		"not_established":   {false, false},
	} {
		t.Run(reason, func(t *testing.T) {
			b := banktest.New(t)
			s := b.Onboard("K-1", emeka)
			b.Reopen(s)
			b.Reject(b.Officer, s, reason)
			u, err := b.Subjects.Subject(t.Context(), b.Officer, s.Subject)
			require.NoError(t, err, "reading the subject")
			require.Len(t, u.Findings, 1, "findings")
			assert.Equal(t, opt.If(s.Id, want.offersFace), u.Findings[0].FaceSession, "the face for the blocklist")

			u, err = b.Subjects.Subject(t.Context(), b.Operator, s.Subject)
			require.NoError(t, err, "reading the subject as an operator")
			assert.Empty(t, u.Findings, "findings that an operator sees")

			u, _, err = b.Subjects.Erase(t.Context(), b.Officer, s.Subject, "subject_request")
			require.NoError(t, err, "erasing the subject")
			assert.Equal(t, want.confirmed, u.LostFinding, "the warning")
		})
	}
}

func TestLaterFindingIsExplainedOnlyToStaff(t *testing.T) {
	b := banktest.New(t)
	s := b.Onboard("K-1", emeka)
	before := b.DataCopy(s)["person.json"]
	b.Reject(b.Officer, b.Onboard("K-2", rafael.WithFaceOf(emeka)), "several_identities")

	assert.Equal(t, []string{"standing"}, banktest.Rules(b.Get(b.Officer, s)), "rules that compliance sees")
	assert.Equal(t, []string{"withheld"}, banktest.Rules(b.Get(b.Operator, s)), "rules that an operator sees")
	assert.Equal(t, before, b.DataCopy(s)["person.json"], "the data copy")
}

func TestAlertOnARejectedCustomerLeavesTheDataCopy(t *testing.T) {
	b := banktest.New(t)
	s := b.Onboard("K-1", emeka)
	b.Reopen(s)
	b.Reject(b.Officer, s, state.ReasonNotValid)
	before := b.DataCopy(s)["person.json"]
	b.ActivateList(banktest.Entry("w-1", emeka, ""))

	require.Equal(t, state.InReview, b.State(s), "state after the listing")
	assert.Equal(t, before, b.DataCopy(s)["person.json"], "the data copy")
	u, err := b.Subjects.Subject(t.Context(), b.Officer, s.Subject)
	require.NoError(t, err, "reading the subject")
	assert.NotZero(t, u.LastScreened.At, "the last screening")
}
