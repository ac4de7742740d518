package standing_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/appliance/kyc/standing"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/engine/specimen"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// atVersion8 returns a bank whose cluster is not finalised, so that the state still joins applications.
func atVersion8(t *testing.T) *banktest.Bank {
	return banktest.Migrated(t, kyctest.NewAt(t, command.OldestServed))
}

func TestVersion8ReleasesTheApplicationsThatFollowACase(t *testing.T) {
	b := atVersion8(t)
	b.ActivateList(banktest.Entry("p-1", emeka, "pep"))
	own := b.Onboard("K-1", emeka)
	again := b.Onboard("K-1", emeka)
	require.Equal(t, own.Case, again.Case, "the case that the second application follows")
	assert.Empty(t, b.Case(own).Followers, "the sessions that the case decides")

	b.Judge(b.Officer, own, "p-1", "false_positive")
	b.Approve(b.Officer, own, "not_listed")
	assert.Equal(t, []string{again.Id}, openCases(t, b), "the open cases")
}

func TestVersion8StillDecidesACustomersApprovalsTogether(t *testing.T) {
	b := atVersion8(t)
	first, second := b.Onboard("K-1", emeka), b.Onboard("K-1", emeka)
	b.ActivateList(banktest.Entry("p-1", emeka, "pep"))
	b.Judge(b.Officer, first, "p-1", "false_positive")
	b.Approve(b.Officer, first, "not_listed")
	assert.Equal(t, []string{state.Approved, state.Approved}, statesOf(b, first, second), "the sessions")
}

func TestFinalisingSeparatesApplicationsAndMergesACustomersCases(t *testing.T) {
	b := atVersion8(t)
	b.ActivateList(banktest.Entry("p-1", emeka, "pep"))
	own, again := b.Onboard("K-1", emeka), b.Onboard("K-1", emeka)
	first, second := b.Onboard("K-2", ingrid), b.Onboard("K-2", ingrid)
	b.Reopen(first)
	b.Reopen(second)
	require.ElementsMatch(t, []string{own.Id, first.Id, second.Id}, openCases(t, b), "the open cases before")

	b.Cluster.Finalise()
	for range 3 { // each migrates one tenant
		b.Cluster.Do(command.Type_TICK, "", &command.Tick{})
	}
	assert.ElementsMatch(t, []string{own.Id, again.Id, second.Id}, openCases(t, b), "the open cases after")
}

func TestCaseNamesARival(t *testing.T) {
	b := banktest.New(t)
	b.ActivateList(banktest.Entry("p-1", emeka, "pep"))
	own := b.Onboard("K-1", emeka)
	forged := b.Onboard("K-1", impostor)

	verdict, err := b.Reviews.Verdict(t.Context(), b.Case(own))
	require.NoError(t, err)
	require.Len(t, verdict.Objections, 1, "objections")
	assert.Equal(t, forged.Id, verdict.Objections[0].Session, "the session to compare with")

	b.Judge(b.Officer, own, "p-1", "false_positive")
	approveByTwo(t, b, own, "not_listed")
	b.Reject(b.Officer, forged, state.ReasonForged)
	assert.True(t, passes(b, "K-1", emeka), "the customer passes")
	assert.False(t, passes(b, "K-1", impostor), "the impostor passes")
	require.NoError(t, b.CatchUp(t.Context()))
	assert.Equal(t, "low", record(t, b, own).Risk, "the customer's risk")
}

func TestImportedCustomersAlertApprovesNeitherOfTwoFaces(t *testing.T) {
	b := banktest.New(t)
	b.ActivateList(banktest.Entry("p-1", emeka, "pep"))
	b.Import(emeka.Row("K-1"))
	imported := &session.Session{Session: b.Cluster.Session(openCases(t, b)[0])}
	forged := b.Onboard("K-1", impostor)
	own := b.Onboard("K-1", emeka)

	b.Judge(b.Officer, imported, "p-1", "false_positive")
	b.Approve(b.Officer, imported, "not_listed")
	assert.Equal(t, state.InReview, b.State(forged), "the first face")
	assert.Equal(t, state.InReview, b.State(own), "the second face")

	b.Reject(b.Officer, forged, state.ReasonForged)
	approveByTwo(t, b, own, "confirmed")
	assert.True(t, passes(b, "K-1", emeka), "the customer passes")
}

func TestForgedDocumentCheckKeepsItsReasonBesideAnAlert(t *testing.T) {
	b := banktest.New(t)
	own := b.Onboard("K-1", emeka)
	b.ActivateList(banktest.Entry("p-1", emeka, "pep"))

	forged := b.Submit(b.Create(state.KindDocument, "K-1"), impostor.Passport())
	assert.Contains(t, forged.Reasons, standing.ReasonOtherFace, "the reasons of the forgery")
	b.Reject(b.Officer, forged, state.ReasonForged)
	assert.Equal(t, state.CaseOpen, b.Case(own).State, "the customer's own case")
	assert.Equal(t, state.StatusClear, record(t, b, own).Standing.Status, "the status of a customer with only a PEP alert")
}

func TestRejectingAStrangerAsListedSparesTheCustomersOwnAlert(t *testing.T) {
	for _, name := range []string{"a customer", "an earlier applicant", "a later applicant"} {
		t.Run(name, func(t *testing.T) {
			b := banktest.New(t)
			list := func() {
				b.ActivateList(banktest.Entry("p-1", emeka, "pep"), banktest.Entry("p-2", rafael, "sanctions"))
			}
			var own, stranger *session.Session
			switch name {
			case "a customer":
				own = b.Onboard("K-1", emeka)
				list()
				stranger = b.Onboard("K-1", rafael)
			case "an earlier applicant":
				list()
				own = b.Onboard("K-1", emeka)
				stranger = b.Onboard("K-1", rafael)
			default:
				list()
				stranger = b.Onboard("K-1", rafael)
				own = b.Onboard("K-1", emeka)
			}

			b.Judge(b.Officer, stranger, "p-2", "true_match")
			b.Reject(b.Officer, stranger, state.ReasonListed)
			assert.Equal(t, state.Rejected, b.State(stranger), "the stranger's session")
			assert.Equal(t, state.InReview, b.State(own), "the other session")
		})
	}
}

func TestListedCustomerDoesNotHideBehindAStrangersPassport(t *testing.T) {
	b := banktest.New(t)
	own := b.Onboard("K-1", emeka)
	b.ActivateList(banktest.Entry("p-1", rafael, "sanctions"))

	s := b.Create(state.KindIdentity, "K-1")
	require.NoError(t, b.Put(s, rafael.WithFaceOf(emeka).Passport()))
	require.NoError(t, b.Put(s, ingrid.Passport()))
	s = b.Abandon(s)
	b.Judge(b.Officer, s, "p-1", "true_match")
	assert.Equal(t, state.InReview, b.State(own), "the approval of the customer whose face the listed passport has")
}

func TestApplicationInReviewKeepsItsReferenceFromAnotherFace(t *testing.T) {
	b := banktest.New(t)
	own := b.Verify("K-1", emeka.Passport(), emeka.Selfie().With(specimen.Review))
	forged := b.Onboard("K-1", impostor)
	require.Equal(t, []string{standing.ReasonContested}, forged.Reasons, "the reasons of the second applicant")

	verdict, err := b.Reviews.Verdict(t.Context(), b.Case(own))
	require.NoError(t, err)
	require.Len(t, verdict.Objections, 1, "objections in the first case")
	assert.Equal(t, forged.Id, verdict.Objections[0].Session, "the session to compare with")
	assert.True(t, verdict.TakesTwo(), "whether two people must choose")

	b.Reject(b.Officer, forged, "not_established")
	b.Approve(b.Officer, own, "same_person")
	assert.True(t, passes(b, "K-1", emeka), "the customer passes after one vote, when nobody else waits")
}

func TestDetachingMovesOnlyTheJudgementsOnTheSessionsOwnAlerts(t *testing.T) {
	for name, detachesLeader := range map[string]bool{"the leader": true, "a follower": false} {
		t.Run(name, func(t *testing.T) {
			b := atVersion8(t)
			b.ActivateList(banktest.Entry("p-1", emeka, "pep"), banktest.Entry("p-2", rafael, "sanctions"))
			leader, follower := b.Onboard("K-1", emeka), b.Onboard("K-1", rafael.WithFaceOf(emeka))
			b.Judge(b.Officer, leader, "p-1", "false_positive")
			b.Judge(b.Officer, leader, "p-2", "true_match")
			detached := follower
			moves, stays := "p-2", "p-1"
			if detachesLeader {
				detached = leader
				moves, stays = stays, moves
			}

			_, err := b.Subjects.Detach(t.Context(), b.Reviewer, detached.Id, state.StepPropose, nil)
			require.NoError(t, err)
			id, err := b.Subjects.Detach(t.Context(), b.Officer, detached.Id, state.StepApprove, nil)
			require.NoError(t, err)
			kept := b.Get(b.Officer, &session.Session{Session: &command.Session{Id: id}})
			assert.Equal(t, []string{stays}, judgedEntries(t, b, leader.Subject), "the judgements under the reference")
			assert.Equal(t, []string{moves}, judgedEntries(t, b, kept.Subject), "the judgements of the new record")
		})
	}
}

func judgedEntries(t *testing.T, b *banktest.Bank, subject string) (entries []string) {
	t.Helper()
	all, err := b.Standing.Screening.Judgements(kyctest.Bank, subject)
	require.NoError(t, err)
	for _, j := range all {
		entries = append(entries, j.Entry)
	}
	return entries
}
