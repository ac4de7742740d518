package standing_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/faces"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

func tryDismiss(t *testing.T, b *banktest.Bank, by access.Caller, id string) error {
	_, err := b.Reviews.DismissFinding(t.Context(), by, id, "a slip", nil)
	return err
}

func dismiss(t *testing.T, b *banktest.Bank, by access.Caller, id string) (dismissed bool) {
	t.Helper()
	dismissed, err := b.Reviews.DismissFinding(t.Context(), by, id, "a slip", nil)
	require.NoError(t, err, "dismissing the finding")
	return dismissed
}

func dismissByTwo(t *testing.T, b *banktest.Bank, id string) {
	t.Helper()
	require.False(t, dismiss(t, b, b.Officer, id), "whether one officer has dismissed it")
	require.True(t, dismiss(t, b, b.SecondOfficer, id), "whether two officers have dismissed it")
}

// confirmSlip sends a passport with a customer's selfie, and lets compliance take that customer for an impostor.
func confirmSlip(b *banktest.Bank, reference string, holder, customer banktest.Person) *session.Session {
	slip := b.Verify(reference, holder.Passport(), customer.Selfie())
	b.Reopen(slip)
	b.Reject(b.Officer, slip, state.ReasonOtherPerson)
	b.Reject(b.SecondOfficer, slip, state.ReasonOtherPerson)
	return slip
}

func TestDismissingASlipClearsBothCustomers(t *testing.T) {
	b := banktest.New(t)
	b.Onboard("K-1", emeka)
	slip := b.Verify("K-2", ingrid.Passport(), emeka.Selfie())
	require.Equal(t, "medium", record(t, b, slip).Risk, "risk under suspicion")

	assert.True(t, dismiss(t, b, b.Reviewer, slip.Id), "whether one reviewer has dismissed it")
	assert.Equal(t, state.Rejected, b.State(slip), "state of the slip")
	assert.Equal(t, "low", record(t, b, slip).Risk, "risk after the dismissal")
	assert.Equal(t, state.Approved, b.Onboard("K-2", ingrid).State, "state of the passport's holder")
	assert.Equal(t, state.Approved, b.Onboard("K-1", emeka).State, "state of the bystander")
	assert.NotContains(t, b.AuditLog(), "a slip", "the audit log")
	kyctest.WantProblem(t, tryDismiss(t, b, b.Reviewer, slip.Id), problem.NotFound)
}

func TestWhoMayDismiss(t *testing.T) {
	b := banktest.New(t)
	b.Operator = banktest.Staff("teller", access.Operator, access.Compliance)
	slip := b.Verify("K-1", ingrid.Passport(), emeka.Selfie())
	kyctest.WantProblem(t, tryDismiss(t, b, b.Operator, slip.Id), problem.SecondPerson)
	kyctest.WantProblem(t, tryDismiss(t, b, banktest.Staff("other_teller", access.Operator), slip.Id), problem.Forbidden)
	_, err := b.Reviews.DismissFinding(t.Context(), b.Officer, slip.Id, " ", nil)
	kyctest.WantProblem(t, err, problem.BadValue)

	b.Reopen(slip) // compliance has its case now
	kyctest.WantProblem(t, tryDismiss(t, b, b.Reviewer, slip.Id), problem.Forbidden)
	assert.True(t, dismiss(t, b, b.Officer, slip.Id), "whether one officer has dismissed it")
	assert.Equal(t, state.InReview, b.State(slip), "state of the applicant")

	b.ActivateList(banktest.Entry("w-1", rafael, "sanctions"))
	kyctest.WantProblem(t, tryDismiss(t, b, b.Officer, b.Onboard("K-2", rafael).Id), problem.NotFound)
}

func TestDismissalRestoresTheApprovalsThatItsFindingReopened(t *testing.T) {
	b := banktest.New(t)
	approvals := []*session.Session{b.Onboard("K-1", emeka), b.Onboard("K-1", emeka), b.Onboard("K-1", emeka)}
	slip := confirmSlip(b, "K-2", ingrid, emeka)
	require.Equal(t, state.InReview, b.State(approvals[0]), "state of the bystander")
	applicant := b.Onboard("K-2", ingrid)
	b.Approve(b.Officer, approvals[0], "confirmed") // the first of two

	kyctest.WantProblem(t, tryDismiss(t, b, b.Officer, approvals[0].Id), problem.CaseClosed)
	kyctest.WantProblem(t, tryDismiss(t, b, b.Reviewer, slip.Id), problem.Forbidden)
	require.False(t, dismiss(t, b, b.Officer, slip.Id), "whether one officer has dismissed it")
	kyctest.WantProblem(t, tryDismiss(t, b, b.Officer, slip.Id), problem.SecondPerson)
	require.Equal(t, "high", record(t, b, approvals[0]).Risk, "the bystander's risk after one dismissal")

	require.True(t, dismiss(t, b, b.SecondOfficer, slip.Id), "whether two officers have dismissed it")
	for i, s := range approvals {
		assert.Equal(t, state.Approved, b.State(s), "state of the bystander's verification %d", i)
	}
	assert.Len(t, b.Events(audit.ReviewClose), len(approvals), "events of the closed cases")
	assert.Equal(t, "low", record(t, b, approvals[0]).Risk, "the bystander's risk")
	assert.True(t, passes(b, "K-1", emeka), "whether the bystander re-authenticates")
	assert.Equal(t, state.InReview, b.State(applicant), "state of the applicant")
	assert.Equal(t, state.Rejected, b.State(slip), "state of the slip")
}

func TestDismissalLeavesACaseThatRestsOnMore(t *testing.T) {
	for name, add := range map[string]func(*banktest.Bank, *session.Session){
		"the blocklist":    func(b *banktest.Bank, s *session.Session) { b.Block(faces.Sample{Session: s.Id}) },
		"another finding":  func(b *banktest.Bank, _ *session.Session) { confirmSlip(b, "K-3", rafael, emeka) },
		"an alert":         func(b *banktest.Bank, _ *session.Session) { b.ActivateList(banktest.Entry("w-1", emeka, "sanctions")) },
		"a typed identity": func(b *banktest.Bank, s *session.Session) { b.EnterIdentity(b.Officer, s, "EMEKA NOWAK", emeka.Birth) },
		"a rejecting vote": func(b *banktest.Bank, s *session.Session) {
			b.Approve(b.Officer, s, "confirmed")
			b.Reject(b.SecondOfficer, s, "not_established")
		},
	} {
		t.Run(name, func(t *testing.T) {
			b := banktest.New(t)
			customer := b.Onboard("K-1", emeka)
			slip := confirmSlip(b, "K-2", ingrid, emeka)
			add(b, customer)

			dismissByTwo(t, b, slip.Id)
			assert.Equal(t, state.InReview, b.State(customer), "state of the bystander")
		})
	}
}

func TestLastDismissalRestoresTheApproval(t *testing.T) {
	b := banktest.New(t)
	customer := b.Onboard("K-1", emeka)
	first, second := confirmSlip(b, "K-2", ingrid, emeka), confirmSlip(b, "K-3", rafael, emeka)

	dismissByTwo(t, b, first.Id)
	dismissByTwo(t, b, second.Id)
	assert.Equal(t, state.Approved, b.State(customer), "state of the bystander")
}

func TestDismissalRevivesNoRevokedFace(t *testing.T) {
	b := banktest.New(t)
	first, later := b.Onboard("K-1", emeka), b.Onboard("K-1", emeka)
	revoke(b, first, state.ReasonForged)

	dismissByTwo(t, b, first.Id)
	assert.Equal(t, state.InReview, b.State(later), "state of the approval that rested on the revoked one")
	assert.False(t, passes(b, "K-1", emeka), "whether the revoked face re-authenticates")
}

func TestProposedDismissalIsKeptOrLapses(t *testing.T) {
	b := banktest.New(t)
	slip := confirmSlip(b, "K-2", ingrid, emeka)
	waiting := func() int {
		all, err := b.Approvals.List(t.Context(), b.SecondOfficer)
		require.NoError(t, err)
		return len(all)
	}

	dismiss(t, b, b.Officer, slip.Id)
	require.Equal(t, 1, waiting(), "requests after the proposal")
	require.NoError(t, b.Reviews.KeepFinding(t.Context(), b.SecondOfficer, slip.Id, nil))
	require.Zero(t, waiting(), "requests after its rejection")
	require.False(t, dismiss(t, b, b.SecondOfficer, slip.Id), "whether a rejected proposal counts")

	b.Cluster.Advance(state.ProposalTTL)
	require.False(t, dismiss(t, b, b.Officer, slip.Id), "whether a lapsed proposal counts")
	b.Cluster.Advance(state.ProposalTTL)
	b.Cluster.Do(command.Type_TICK, "", &command.Tick{})
	assert.Zero(t, waiting(), "requests after the deadline")
	assert.Len(t, b.Events(audit.ConfigLapse), 1, "events of the lapse")
}

func TestDismissingTheFindingOfADetachedSession(t *testing.T) {
	b := banktest.New(t)
	b.Operator = banktest.Staff("teller", access.Operator, access.Compliance)
	customer := b.Onboard("K-1", emeka)
	slip := confirmSlip(b, "K-2", ingrid, emeka)
	_, err := b.Subjects.Detach(t.Context(), b.Reviewer, slip.Id, state.StepPropose, nil)
	require.NoError(t, err)
	kept, err := b.Subjects.Detach(t.Context(), b.Officer, slip.Id, state.StepApprove, nil)
	require.NoError(t, err)

	kyctest.WantProblem(t, tryDismiss(t, b, b.Officer, slip.Id), problem.NotFound)
	kyctest.WantProblem(t, tryDismiss(t, b, b.Operator, kept), problem.SecondPerson)
	dismissByTwo(t, b, kept)
	assert.Equal(t, state.Approved, b.State(customer), "state of the bystander")
	assert.Equal(t, state.Approved, b.Onboard("K-2", ingrid).State, "state of the passport's holder")
}

func TestSlipInARetakeCanBeCorrected(t *testing.T) {
	b := banktest.New(t)
	s := b.OpenCase("K-1", emeka)
	retakeSelfie(t, b, s, rafael)
	retakeSelfie(t, b, s, emeka)
	verdict, err := b.Reviews.Verdict(t.Context(), b.Case(s))
	require.NoError(t, err)
	assert.Len(t, verdict.Objections, 1, "objections to the second new selfie")

	dismiss(t, b, b.Officer, s.Id)
	retakeSelfie(t, b, s, emeka)
	b.Approve(b.Officer, s, "same_person")
	assert.Equal(t, state.Approved, b.State(s), "state after the dismissal and another selfie")
}
