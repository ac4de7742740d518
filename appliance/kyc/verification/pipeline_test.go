package verification_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/policy"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/store/state"
)

var emeka, ingrid, rafael, yuki = banktest.Emeka, banktest.Ingrid, banktest.Rafael, banktest.Yuki

func TestOutcomes(t *testing.T) {
	for name, c := range map[string]struct {
		passport, selfie banktest.Picture
		state, reason    string
	}{
		"the holder":          {emeka.Passport(), emeka.Selfie(), state.Approved, ""},
		"another person":      {emeka.Passport(), rafael.Selfie(), state.Rejected, "match.other_person"},
		"an expired passport": {emeka.Passport().With("document.expired"), emeka.Selfie(), state.Rejected, "document.expired"},
		"altered print":       {emeka.Passport().With("document.print"), emeka.Selfie(), state.InReview, "document.print"},
	} {
		t.Run(name, func(t *testing.T) {
			b := banktest.New(t)
			s := b.Verify("K-1", c.passport, c.selfie)
			assert.Equal(t, c.state, s.State, "state")
			assert.Contains(t, strings.Join(s.Reasons, " "), c.reason, "reasons")
			assert.Len(t, b.Events("decision.make"), 1, "decisions in the audit log")
			for _, private := range []string{emeka.Surname, emeka.Number, `"K-1"`} {
				assert.NotContains(t, b.AuditLog(), private, "audit log")
			}
		})
	}
}

func TestExpectedNameIsCompared(t *testing.T) {
	for expected, want := range map[string]string{emeka.Name(): state.Approved, ingrid.Name(): state.InReview} {
		b := banktest.New(t)
		s, err := b.TryCreate(session.Request{Kind: state.KindIdentity, Expected: measurement.ExpectedIdentity{Name: expected}})
		require.NoError(t, err)
		assert.Equal(t, want, b.Submit(s, emeka.Passport(), emeka.Selfie()).State, "state if %s is expected", expected)
	}
}

// Each decision has the policy_version of the activation before it, however the rules were activated.
func TestActivationNamesPolicyVersion(t *testing.T) {
	b := banktest.New(t)
	undo := func() *policy.Document {
		d, err := b.Policies.Restore(t.Context(), b.Officer, state.Rules, nil, nil, nil)
		require.NoError(t, err, "undoing the rules")
		return d
	}
	approve := func(d *policy.Document) {
		_, err := b.Policies.ResolveChange(t.Context(), b.SecondOfficer, state.Rules, d.Standing.Waiting.GetChange(), true, nil)
		require.NoError(t, err, "approving the change")
	}
	b.SetRules(1, "")
	b.Onboard("K-1", emeka)
	undo()
	b.Onboard("K-2", ingrid)
	b.SetSettings("changes: {second_person: true}")
	approve(b.SetRules(2, ""))
	b.Onboard("K-3", rafael)
	approve(undo())
	b.Onboard("K-4", yuki)

	activations, decisions := b.Events("rules.activate", "rules.rollback"), b.Events("decision.make")
	require.Len(t, activations, 4, "activations")
	require.Len(t, decisions, 4, "decisions")
	for i, decision := range decisions {
		assert.Equal(t, activations[i].Req.PolicyVersion, decision.Req.PolicyVersion, "policy version of decision %d", i)
		assert.Equal(t, state.Approved, b.Cluster.Session(decision.Object.ID).State, "state after decision %d", i)
	}
}
