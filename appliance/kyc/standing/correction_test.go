package standing_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/appliance/kyc/policy"
	"gatehouse/appliance/kyc/review"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

func correct(t *testing.T, b *banktest.Bank, s *session.Session) {
	t.Helper()
	_, err := b.Reviews.Correct(t.Context(), b.Officer, state.CaseID(s.Id), "misread", nil)
	require.NoError(t, err, "opening the correction")
}

func TestCorrectionRaisesNoDoubt(t *testing.T) {
	b := banktest.New(t)
	s := b.Onboard("K-1", emeka)
	_, err := b.Reviews.Correct(t.Context(), b.Reviewer, state.CaseID(s.Id), "", nil)
	kyctest.WantProblem(t, err, problem.Forbidden)

	correct(t, b, s)
	b.EnterIdentity(b.Officer, s, "EMEKA ZOLTOVSKA", emeka.Birth)
	assert.True(t, passes(b, "K-1", emeka), "whether the customer re-authenticates")
	assert.False(t, passes(b, "K-1", rafael), "whether a stranger does")
	assert.Equal(t, "low", record(t, b, s).Risk, "risk during the correction")
	assert.Equal(t, []string{"duplicate.face"}, b.Onboard("K-2", ingrid.WithFaceOf(emeka)).Reasons, "reasons of the face under another name")

	b.Approve(b.Officer, s, "same_person")
	assert.Equal(t, state.Approved, b.State(s), "state after one approval")
	b.Reopen(s)
	assert.False(t, passes(b, "K-1", emeka), "whether the customer re-authenticates after a reopening")
}

func TestOnlyAnApprovalIsCorrected(t *testing.T) {
	b := banktest.New(t)
	s := b.OpenCase("K-1", emeka)
	b.Reject(b.Reviewer, s, "not_established")

	_, err := b.Reviews.Correct(t.Context(), b.Officer, s.Case, "misread", nil)
	kyctest.WantProblem(t, err, problem.CaseClosed)
}

func TestWhatStopsReauthenticationDuringACorrection(t *testing.T) {
	for name, stop := range map[string]func(*testing.T, *banktest.Bank, *session.Session){
		"an escalation": func(t *testing.T, b *banktest.Bank, s *session.Session) {
			_, err := b.Reviews.Escalate(t.Context(), b.Reviewer, b.Claim(b.Reviewer, s), "", nil)
			require.NoError(t, err)
		},
		"a retake": askForFront,
		"a rejecting vote": func(_ *testing.T, b *banktest.Bank, s *session.Session) {
			b.EnterIdentity(b.Officer, s, rafael.Name(), rafael.Birth)
			b.Approve(b.Officer, s, "confirmed")
			b.Reject(b.SecondOfficer, s, "not_established")
		},
		"a sanctions alert": func(_ *testing.T, b *banktest.Bank, _ *session.Session) {
			b.ActivateList(banktest.Entry("w-1", emeka, "sanctions"))
		},
		"a confirmed finding": func(_ *testing.T, b *banktest.Bank, _ *session.Session) { confirmSlip(b, "K-2", ingrid, emeka) },
	} {
		t.Run(name, func(t *testing.T) {
			b := banktest.New(t)
			s := b.OpenCase("K-1", emeka)
			b.Approve(b.Reviewer, s, "same_person")
			correct(t, b, s)
			require.True(t, passes(b, "K-1", emeka), "whether the customer re-authenticates at first")

			stop(t, b, s)
			assert.False(t, passes(b, "K-1", emeka), "whether the customer re-authenticates")
		})
	}
}

func TestPEPAlertStopsReauthenticationIfTheTenantChooses(t *testing.T) {
	for _, c := range []struct {
		name      string
		createdAt uint32
		setting   string
		passes    bool
	}{
		{"a new tenant", command.OldestServed, "", true},
		{"a new tenant that stops", command.OldestServed, "true", false},
		{"an older tenant", 7, "", false},
		{"an older tenant that continues", 7, "false", true},
	} {
		t.Run(c.name, func(t *testing.T) {
			b := banktest.Migrated(t, kyctest.NewAt(t, c.createdAt))
			b.Approve(b.Reviewer, b.OpenCase("K-1", emeka), "same_person")
			if c.setting != "" {
				b.SetSettings("reauthentication: {stop_for_pep_alerts: " + c.setting + "}\n")
			}

			b.ActivateList(banktest.Entry("p-1", emeka, "pep"))
			assert.Equal(t, c.passes, passes(b, "K-1", emeka), "whether the customer re-authenticates")
		})
	}
}

func TestFormTurnsOffTheDefaultOfAnOlderTenant(t *testing.T) {
	const path = "reauthentication/stop_for_pep_alerts"
	form, err := banktest.Migrated(t, kyctest.NewAt(t, 7)).Policies.Form(kyctest.Bank)
	require.NoError(t, err)
	assert.Equal(t, policy.Rows{{"on"}}, form.Read([]byte("format: 1\n"))[path].Rows, "the default that is shown")

	text, err := form.Write([]byte("format: 1\n"), map[string]policy.Rows{path: {{"off"}}})
	require.NoError(t, err)
	assert.Contains(t, string(text), "stop_for_pep_alerts: false", "the settings")
}

func TestTrueMatchOfAPEPStopsReauthenticationUntilItIsAccepted(t *testing.T) {
	b := banktest.New(t)
	first, second := b.Onboard("K-1", emeka), b.Onboard("K-1", emeka)
	b.ActivateList(banktest.Entry("p-1", emeka, "pep"))
	require.True(t, passes(b, "K-1", emeka), "whether the customer re-authenticates before the judgement")

	b.Judge(b.Officer, second, "p-1", "true_match")
	require.False(t, passes(b, "K-1", emeka), "whether a true match re-authenticates")

	accept := review.Decision{Outcome: state.Approved, Reason: state.ReasonMatchAccepted, Diligence: "salary verified"}
	for _, by := range []access.Caller{b.Officer, b.SecondOfficer} {
		_, err := b.Reviews.Decide(t.Context(), by, b.Claim(by, first), accept, nil)
		require.NoError(t, err, "accepting the match")
	}
	correct(t, b, first)
	assert.True(t, passes(b, "K-1", emeka), "whether an accepted PEP re-authenticates during a correction")
	b.Approve(b.Officer, first, "same_person")
	assert.Equal(t, state.Approved, b.State(first), "state after the correction")
}

func TestSanctionsAlertStopsReauthentication(t *testing.T) {
	b := banktest.New(t)
	s := b.Onboard("K-1", emeka)
	b.ActivateList(banktest.Entry("p-1", emeka, "pep"), banktest.Entry("w-1", emeka, "sanctions"))
	assert.False(t, passes(b, "K-1", emeka), "whether the customer re-authenticates")

	b.Judge(b.Officer, s, "w-1", "false_positive")
	assert.False(t, passes(b, "K-1", emeka), "whether its judgement does, before the decision")
}
