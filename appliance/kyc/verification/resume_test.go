package verification_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/appliance/kyc/review"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

const sanctionedStranger = "p-9,person,Zacharias Utopia,1950-01-01,sanctions"

// liveBank returns a bank that has gone live, and has no list.
func liveBank(t *testing.T) *banktest.Bank {
	t.Helper()
	b := banktest.New(t)
	b.Cluster.Do(command.Type_GO_LIVE, kyctest.Bank, &command.GoLive{})
	return b
}

func assertConsistent(t *testing.T, b *banktest.Bank) {
	t.Helper()
	damage, err := b.Cluster.Store.State.Check(t.Context(), func(string) error { return nil }, func(int, int) {})
	require.NoError(t, err, "checking the state")
	assert.Empty(t, damage, "damage")
}

func waitingSession(t *testing.T, b *banktest.Bank, reference string, p banktest.Person) *session.Session {
	t.Helper()
	s := b.Verify(reference, p.Passport(), p.Selfie())
	require.Equal(t, state.InReview, s.State, "state without a current list")
	require.Equal(t, []string{state.ReasonAwaitsList}, s.Reasons, "reasons")
	return s
}

func gateOf(t *testing.T, b *banktest.Bank) screening.Gate {
	t.Helper()
	gate, err := b.Screening.Gate(t.Context(), kyctest.Bank)
	require.NoError(t, err, "reading the gate")
	return gate
}

func queuedCases(t *testing.T, b *banktest.Bank) int {
	t.Helper()
	page, err := b.Reviews.Queue(t.Context(), b.Officer, review.Query{All: true, Limit: 100})
	require.NoError(t, err, "reading the queue")
	return len(page.Cases)
}

// activatePublished imports a publisher's list, which ages, unlike a bank's own.
func activatePublished(b *banktest.Bank, remark string) {
	b.ActivateFile("un", "consolidated.xml", fmt.Sprintf(`<CONSOLIDATED_LIST dateGenerated=%q><INDIVIDUALS><INDIVIDUAL><DATAID>1</DATAID>
<FIRST_NAME>ZACHARIAS</FIRST_NAME><SECOND_NAME>UTOPIA</SECOND_NAME><REFERENCE_NUMBER>XXi.001</REFERENCE_NUMBER></INDIVIDUAL>
</INDIVIDUALS><ENTITIES><ENTITY><DATAID>2</DATAID><FIRST_NAME>TRADING</FIRST_NAME><REFERENCE_NUMBER>XXe.001</REFERENCE_NUMBER>
<COMMENTS1>%s</COMMENTS1></ENTITY></ENTITIES></CONSOLIDATED_LIST>`, b.Cluster.Now().UTC().Format(time.RFC3339), remark))
}

func TestNewCustomerWaitsForAList(t *testing.T) {
	b := liveBank(t)
	s := waitingSession(t, b, "K-1", emeka)
	assert.Equal(t, []string{state.ReasonAwaitsList}, banktest.Rules(b.Get(b.Operator, s)), "what the branch is told")

	b.Pass(40 * 24 * time.Hour)
	b.ResumeWaiting()
	assert.Equal(t, state.InReview, b.State(s), "state after 40 days")
	assert.False(t, b.Case(s).Late, "whether it is overdue")
	assert.Zero(t, queuedCases(t, b), "queued cases")
	assert.Equal(t, 1, gateOf(t, b).Waiting, "waiting sessions")
	_, err := b.Reviews.Claim(t.Context(), b.Officer, s.Case, nil)
	assert.ErrorContains(t, err, "sanctions list", "claiming its case")
	assertConsistent(t, b)

	b.ActivateList(banktest.Entry("p-1", ingrid, "pep"))
	b.ResumeWaiting()
	assert.Equal(t, state.InReview, b.State(s), "state with only a list of PEPs")

	b.ActivateList(banktest.Entry("p-1", ingrid, "pep"), sanctionedStranger)
	b.Restart()
	b.ResumeWaiting()
	assertConsistent(t, b)
	b.Work(s)
	s = b.Get(b.Officer, s)
	assert.Equal(t, state.Approved, s.State, "state once there is a sanctions list")
	assert.Empty(t, s.Case, "case")
	assert.Equal(t, state.Approved, b.Reauthenticate("K-1", emeka.Selfie()).State, "re-authentication")

	require.Error(t, b.Erase(s), "proposing the erasure")
	_, _, err = b.Subjects.Erase(t.Context(), b.SecondOfficer, s.Subject, "subject_request")
	require.NoError(t, err, "approving it")
	assertConsistent(t, b)
}

func TestCustomersGoOnWhileAListIsTooOld(t *testing.T) {
	b := liveBank(t)
	activatePublished(b, "first")
	b.Onboard("K-1", emeka)
	b.Cluster.Advance(screening.DefaultMaxAge + time.Hour)

	again := b.Verify("K-1", emeka.Passport(), emeka.Selfie())
	assert.Equal(t, state.Approved, again.State, "a customer's next verification")
	assert.Contains(t, again.Decision.NotScreened(), "14 days ago", "what its decision says")
	assert.Equal(t, state.Approved, b.Reauthenticate("K-1", emeka.Selfie()).State, "re-authentication")

	s := waitingSession(t, b, "K-2", ingrid)
	b.EndRelationship(again)
	former := b.Verify("K-1", emeka.Passport(), emeka.Selfie())
	kyctest.WantProblem(t, b.Vote(b.Reviewer, former, state.Approved, "confirmed"), problem.NotScreened)

	activatePublished(b, "second")
	b.ResumeWaiting()
	b.Work(s)
	assert.Equal(t, state.Approved, b.State(s), "state once the list is current")
}

func TestPeopleApproveNoNewCustomerWithoutAList(t *testing.T) {
	b := liveBank(t)
	s := b.OpenCase("K-1", emeka)
	assert.Equal(t, 1, queuedCases(t, b), "queued cases")
	kyctest.WantProblem(t, b.Vote(b.Reviewer, s, state.Approved, "same_person"), problem.NotScreened)

	b.ActivateList(sanctionedStranger)
	b.Approve(b.Reviewer, s, "same_person")
	assert.Equal(t, state.Approved, b.State(s), "state")
}

func TestWaitingSessionGoesToReviewers(t *testing.T) {
	for name, happen := range map[string]func(*banktest.Bank, *session.Session){
		"the new list names the applicant": func(b *banktest.Bank, _ *session.Session) {
			b.ActivateList(banktest.Entry("p-1", emeka, "sanctions"))
		},
		"it is listed during the new verification": func(b *banktest.Bank, _ *session.Session) {
			b.ActivateList(sanctionedStranger)
			b.ResumeWaiting()
			b.ActivateList(sanctionedStranger, banktest.Entry("p-1", emeka, "sanctions"))
		},
		"consent is withdrawn during the new verification": func(b *banktest.Bank, s *session.Session) {
			b.ActivateList(sanctionedStranger)
			b.ResumeWaiting()
			require.NoError(t, b.Subjects.WithdrawConsent(t.Context(), b.Officer, s.Subject, nil))
		},
		"the face has become another customer's": func(b *banktest.Bank, _ *session.Session) {
			b.ActivateList(sanctionedStranger)
			b.Approve(b.Reviewer, b.Onboard("K-2", ingrid.WithFaceOf(emeka)), "confirmed")
		},
		"the new verification fails": func(b *banktest.Bank, s *session.Session) {
			b.ActivateList(sanctionedStranger)
			b.ResumeWaiting()
			b.Cluster.Do(command.Type_FAIL, kyctest.Bank, &command.Fail{Session: s.Id, Attempt: b.Cluster.Session(s.Id).Attempt, Reason: "internal"})
		},
	} {
		t.Run(name, func(t *testing.T) {
			b := liveBank(t)
			s := waitingSession(t, b, "K-1", emeka)
			happen(b, s)
			b.ResumeWaiting()
			b.Work(s)

			assert.Equal(t, state.InReview, b.State(s), "state")
			assert.Equal(t, 1, queuedCases(t, b), "queued cases")
			assert.Zero(t, gateOf(t, b).Waiting, "waiting sessions")
			assertConsistent(t, b)
		})
	}
}

func TestWaiverTakesTwoAndLastsAWeek(t *testing.T) {
	b := liveBank(t)
	s := waitingSession(t, b, "K-1", emeka)

	kyctest.WantProblem(t, b.Screening.Waive(t.Context(), b.Officer, nil), problem.AwaitsApproval)
	kyctest.WantProblem(t, b.Screening.Waive(t.Context(), b.Officer, nil), problem.AwaitsApproval)
	require.True(t, gateOf(t, b).IsClosed(), "whether the gate is closed after one person's word")
	require.NoError(t, b.Screening.Waive(t.Context(), b.SecondOfficer, nil), "the second person's word")
	b.ResumeWaiting()
	b.Work(s)
	assert.Equal(t, state.Approved, b.State(s), "state under the waiver")

	b.Cluster.Advance(state.ListWaiverPeriod + time.Second)
	assert.True(t, gateOf(t, b).IsClosed(), "whether the gate is closed after a week")

	kyctest.WantProblem(t, b.Screening.Waive(t.Context(), b.Officer, nil), problem.AwaitsApproval)
	require.NoError(t, b.Screening.Waive(t.Context(), b.SecondOfficer, nil), "waiving again")
	require.NoError(t, b.Screening.EndWaiver(t.Context(), b.Officer, nil), "ending the waiver")
	waitingSession(t, b, "K-2", ingrid)
}

func TestBacklogIsResumedInPortions(t *testing.T) {
	b := liveBank(t)
	var all []*session.Session
	for i := range 10 {
		all = append(all, waitingSession(t, b, fmt.Sprint("K-", i), emeka))
		b.Cluster.Advance(time.Second)
	}
	b.ActivateList(sanctionedStranger)

	b.ResumeWaiting()
	b.ResumeWaiting()
	assert.Equal(t, 2, gateOf(t, b).Waiting, "sessions that wait while the first are verified")
	b.Work(all[0])
	b.ResumeWaiting()
	assert.Equal(t, 1, gateOf(t, b).Waiting, "sessions that wait once the oldest is decided")
}

func TestWaitingSessionIsDecidedAfterARestore(t *testing.T) {
	for name, isResumed := range map[string]bool{"while it waited": false, "during its new verification": true} {
		t.Run("to a time "+name, func(t *testing.T) {
			b := liveBank(t)
			s := waitingSession(t, b, "K-1", emeka)
			b.ActivateList(sanctionedStranger)
			if isResumed {
				b.ResumeWaiting()
			}
			backup := b.Cluster.Backup()
			b.ResumeWaiting()
			b.Work(s)

			b.Cluster.Restore(backup)
			b.Restart()
			require.NotEqual(t, state.Approved, b.State(s), "state in the backup")
			b.ResumeWaiting()
			b.Work(s)
			assert.Equal(t, state.Approved, b.State(s), "state")
			assert.Zero(t, gateOf(t, b).Waiting, "waiting sessions")
			assertConsistent(t, b)
		})
	}
}
