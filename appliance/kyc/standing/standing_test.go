package standing_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/customers"
	"gatehouse/appliance/kyc/faces"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/appliance/kyc/review"
	"gatehouse/appliance/kyc/standing"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

var emeka, ingrid, rafael = banktest.Emeka, banktest.Ingrid, banktest.Rafael

func revoke(b *banktest.Bank, s *session.Session, reason string) {
	b.Reopen(s)
	b.Reject(b.Officer, s, reason)
}

// approveByTwo checks that one approval is not enough.
func approveByTwo(t *testing.T, b *banktest.Bank, s *session.Session, reason string) *review.Case {
	t.Helper()
	b.Approve(b.Officer, s, reason)
	require.Equal(t, state.InReview, b.State(s), "state after one approval")
	return approveAsSecond(t, b, s, reason)
}

func approveAsSecond(t *testing.T, b *banktest.Bank, s *session.Session, reason string) *review.Case {
	t.Helper()
	c, err := b.Reviews.Decide(t.Context(), b.SecondOfficer, b.Claim(b.SecondOfficer, s), review.Decision{Outcome: state.Approved, Reason: reason}, nil)
	require.NoError(t, err, "approving as %s", reason)
	require.Equal(t, state.Approved, b.State(s), "state after two approvals")
	return c
}

func record(t *testing.T, b *banktest.Bank, s *session.Session) *customers.Record {
	t.Helper()
	r, err := b.Subjects.Record(t.Context(), b.Officer, s.Subject)
	require.NoError(t, err)
	return r
}

func TestForgeryFollowsReferenceFaceAndDocument(t *testing.T) {
	b := banktest.New(t)
	forged := b.Onboard("K-1", emeka)
	revoke(b, forged, state.ReasonForged)
	assert.Equal(t, "high", record(t, b, forged).Risk, "risk of the forger")
	b.Cluster.Advance(2 * state.ApplicantRetention)
	b.Cluster.Do(command.Type_TICK, "", &command.Tick{})
	for way, s := range map[standing.Way]*session.Session{
		standing.ByReference: b.Onboard("K-1", banktest.Yuki),
		standing.ByFace:      b.Onboard("K-2", ingrid.WithFaceOf(emeka)),
		standing.ByDocument:  b.Submit(b.Create(state.KindDocument, "K-3"), emeka.WithFaceOf(rafael).Passport()),
	} {
		require.Contains(t, s.Reasons, state.ReasonSharedFinding, "reasons with the same %s", way)
		v, err := b.Reviews.Verdict(t.Context(), b.Case(s))
		require.NoError(t, err)
		require.NotEmpty(t, v.Objections, "objections with the same %s", way)
		assert.Equal(t, []standing.Way{way}, v.Objections[0].Ways, "what is shared")
		approveByTwo(t, b, s, "confirmed")
	}
}

func TestAppealEndsTheFinding(t *testing.T) {
	b := banktest.New(t)
	s := b.Onboard("K-1", emeka)
	revoke(b, s, state.ReasonForged)
	b.Reopen(s)
	approveByTwo(t, b, s, "same_person")
	assert.Equal(t, "low", record(t, b, s).Risk, "risk after the appeal")
	assert.Equal(t, state.Approved, b.Onboard("K-1", emeka).State, "state of the next verification")
}

func TestRevokedStrangerLeavesNoFaceOnFile(t *testing.T) {
	for _, reason := range []string{state.ReasonOtherPerson, "not_established"} {
		b := banktest.New(t)
		b.Onboard("K-1", emeka)
		stranger := b.Onboard("K-1", emeka.WithFaceOf(rafael))
		approveByTwo(t, b, stranger, "confirmed")
		again := b.Onboard("K-1", emeka.WithFaceOf(rafael))
		revoke(b, stranger, reason)
		assert.Equal(t, state.InReview, b.State(again), "the stranger's second approval after %s", reason)
		assert.False(t, passes(b, "K-1", rafael), "the stranger passes after %s", reason)
		assert.False(t, passes(b, "K-1", emeka), "the replaced face passes after %s", reason)

		approveByTwo(t, b, b.Onboard("K-1", emeka), "confirmed")
		assert.True(t, passes(b, "K-1", emeka), "the customer passes after two have approved them again")
	}
}

func TestTwoWaitingCasesCannotGiveAReferenceTwoFaces(t *testing.T) {
	b := banktest.New(t)
	first, second := b.OpenCase("K-1", emeka), b.OpenCase("K-1", emeka.WithFaceOf(rafael))
	b.Approve(b.Reviewer, second, "confirmed")
	approveByTwo(t, b, first, "confirmed")
}

func TestLookAlikeIsReviewedOnce(t *testing.T) {
	b := banktest.New(t)
	s := b.Onboard("K-1", emeka)
	b.Block(faces.Sample{Picture: b.File(emeka.Selfie())})
	approveByTwo(t, b, s, state.ReasonOtherOnFile)
	assert.Equal(t, state.Approved, b.Reauthenticate("K-1", emeka.Selfie()).State, "re-authentication after the review")

	b.Onboard("K-2", ingrid)
	twin := rafael.WithFaceOf(ingrid)
	b.Approve(b.Reviewer, b.Onboard("K-3", twin), state.ReasonOtherOnFile)
	assert.Equal(t, state.Approved, b.Onboard("K-3", twin).State, "the look-alike's next verification")
	assert.Equal(t, state.Approved, b.Onboard("K-2", ingrid).State, "the first customer's next verification")
}

func TestTypingCannotReplaceAnIdentity(t *testing.T) {
	b := banktest.New(t)
	s := b.Onboard("K-1", emeka)
	b.Reopen(s)
	b.EnterIdentity(b.Officer, s, "Ingrid Halvorsen", emeka.Birth)
	b.Approve(b.Officer, s, "confirmed")
	require.Equal(t, state.Approved, b.State(s), "state after a corrected name")
	b.Reopen(s)
	b.EnterIdentity(b.Officer, s, "Ingrid Halvorsen", ingrid.Birth)
	assert.Equal(t, emeka.Birth, record(t, b, s).Birth, "date of birth before the approvals")
	approveByTwo(t, b, s, "confirmed")
	assert.Equal(t, ingrid.Birth, record(t, b, s).Birth, "date of birth after the approvals")
}

func TestWithdrawnAlertGetsACase(t *testing.T) {
	b := banktest.New(t)
	b.ActivateList(banktest.Entry("w-1", ingrid, "sanctions"))
	first := b.Onboard("K-1", emeka)
	b.Reject(b.Officer, b.Onboard("K-1", ingrid.WithFaceOf(emeka)), "withdrawn")
	require.Equal(t, state.InReview, b.State(first), "state of the customer")
	kyctest.WantProblem(t, b.Vote(b.Officer, first, state.Approved, "not_listed"), problem.CaseClosed)
	b.Judge(b.Officer, first, "w-1", "false_positive")
	approveByTwo(t, b, first, "not_listed")
	assert.Equal(t, state.Approved, b.Reauthenticate("K-1", emeka.Selfie()).State, "re-authentication after the judgement")
}

func TestRevokedCustomerIsStillScreened(t *testing.T) {
	b := banktest.New(t)
	s := b.Onboard("K-1", emeka)
	revoke(b, s, state.ReasonNotValid)
	b.ActivateList(banktest.Entry("w-1", emeka, "sanctions"))
	require.Equal(t, state.InReview, b.State(s), "state after the listing")
	assert.Equal(t, b.Cluster.Now(), record(t, b, s).LastScreened.At, "last screening")
	b.Judge(b.Officer, s, "w-1", "false_positive")
	approveByTwo(t, b, s, "same_person")
}

func TestFalsePositiveCoversOnlyItsParty(t *testing.T) {
	b := banktest.New(t)
	b.ActivateList("w-1,person,Emeka Zoltowska,,sanctions")
	s := b.Onboard("K-1", emeka)
	b.Judge(b.Officer, s, "w-1", "false_positive")
	approveByTwo(t, b, s, "not_listed")
	renewed, father := emeka, emeka
	renewed.Number, father.Birth = "R1234567", "1950-02-03"
	assert.Equal(t, state.Approved, b.Onboard("K-1", renewed).State, "state with a renewed passport")
	assert.Contains(t, b.Onboard("K-1", father).Reasons, "screening.hit", "reasons of a namesake")
}

func TestStaleDecisionIsRefused(t *testing.T) {
	b := banktest.New(t)
	forged, retry := b.OpenCase("K-1", emeka), b.OpenCase("K-2", emeka)
	vote := &command.DecideCase{Session: retry.Id, Outcome: state.Approved, Reason: "confirmed"}
	require.NoError(t, b.Standing.Weigh(t.Context(), b.Officer, vote))
	b.Reject(b.Reviewer, forged, state.ReasonForged)
	b.Claim(b.Officer, retry)
	_, err := b.Cluster.Store.Propose(t.Context(), b.Officer, command.Type_DECIDE_CASE, vote, nil, &command.Event{Action: "review.decide", Result: "ok"})
	assert.True(t, standing.IsStale(err), "the vote must be refused as stale: %v", err)
}

func TestDocumentCheckCountsAsAFace(t *testing.T) {
	b := banktest.New(t)
	check := func(reference string, p banktest.Person) *session.Session {
		return b.Submit(b.Create(state.KindDocument, reference), p.Passport())
	}
	forged := func(p banktest.Person) banktest.Person {
		p.Face, p.Number = "forger of "+p.Face, "F"+p.Number[1:]
		return p
	}
	check("K-1", emeka)
	approveByTwo(t, b, b.Onboard("K-1", forged(emeka)), "confirmed")

	b.Onboard("K-2", ingrid)
	held := check("K-2", forged(ingrid))
	assert.Equal(t, state.Approved, b.Reauthenticate("K-2", ingrid.Selfie()).State, "the victim's re-authentication")
	approveByTwo(t, b, held, "confirmed")
}

func TestCustomerWithoutAFaceIsAVictimToo(t *testing.T) {
	b := banktest.New(t)
	b.ActivateList(banktest.Entry("w-1", ingrid, "sanctions"))
	customer := b.Submit(b.Create(state.KindDocument, "K-1"), emeka.Passport())
	stolen := b.Verify("K-1", emeka.Passport(), rafael.Selfie())
	revoke(b, stolen, state.ReasonOtherPerson)
	b.Reject(b.SecondOfficer, stolen, state.ReasonOtherPerson)
	assert.Equal(t, state.Approved, b.State(customer), "the customer's state after an impostor")

	listed := b.Onboard("K-1", ingrid)
	b.Judge(b.Officer, listed, "w-1", "true_match")
	b.Reject(b.Officer, listed, state.ReasonListed)
	assert.Equal(t, state.Approved, b.State(customer), "the customer's state after a listed stranger")
}

func TestDetachedFindingCanBeAppealed(t *testing.T) {
	b := banktest.New(t)
	wrong := b.OpenCase("K-1", emeka)
	b.Reject(b.Reviewer, wrong, state.ReasonOtherPerson)
	_, err := b.Subjects.Detach(t.Context(), b.Reviewer, wrong.Id, state.StepPropose, nil)
	require.NoError(t, err)
	id, err := b.Subjects.Detach(t.Context(), b.Officer, wrong.Id, state.StepApprove, nil)
	require.NoError(t, err)
	kept := &session.Session{Session: b.Cluster.Session(id)}
	b.Reopen(kept)
	b.Approve(b.Officer, kept, "confirmed")
	b.Approve(b.SecondOfficer, kept, "confirmed")
	assert.Equal(t, state.Approved, b.Onboard("K-2", emeka).State, "state after the appeal")
}

func TestCaseShowsACustomerWhoWasApprovedMeanwhile(t *testing.T) {
	b := banktest.New(t)
	first, second := b.OpenCase("K-1", emeka), b.OpenCase("K-2", ingrid.WithFaceOf(emeka))
	b.Approve(b.Officer, first, "same_person")
	v, err := b.Reviews.Verdict(t.Context(), b.Case(second))
	require.NoError(t, err)
	require.Len(t, v.Objections, 1, "objections to the same face under a second name")
	assert.Equal(t, "duplicate.face", v.Objections[0].Reason, "the reason")
	assert.Equal(t, first.Id, v.Objections[0].Session, "the session to compare with")
}

func TestOneVoteDoesNotOverlookACustomerWhoWasApprovedMeanwhile(t *testing.T) {
	for reason, want := range map[string]string{"same_person": state.InReview, state.ReasonOtherOnFile: state.Approved} {
		b := banktest.New(t)
		first, second := b.OpenCase("K-1", emeka), b.OpenCase("K-2", ingrid.WithFaceOf(emeka))
		b.Approve(b.Officer, first, "same_person")
		b.Approve(b.Officer, second, reason)
		require.Equal(t, want, b.State(second), "state after one vote with %s", reason)
		if want == state.InReview {
			b.Approve(b.SecondOfficer, second, reason)
			assert.Equal(t, state.Approved, b.State(second), "state after two votes")
		}
	}
}

func linksOf(t *testing.T, b *banktest.Bank, s *session.Session) []string {
	t.Helper()
	links, err := state.Read(b.Standing.Store.State, func(v *state.View) ([]string, error) { return v.LinkedSubjects(s.Tenant, s.Subject), nil })
	require.NoError(t, err)
	return links
}

func TestSameOnFileJoinsACustomerWhoWasApprovedMeanwhile(t *testing.T) {
	b := banktest.New(t)
	first, second := b.OpenCase("K-1", emeka), b.OpenCase("K-2", ingrid.WithFaceOf(emeka))
	b.Approve(b.Officer, first, "same_person")
	assert.Empty(t, approveByTwo(t, b, second, state.ReasonSameOnFile).NotJoined, "warning")
	assert.Equal(t, []string{first.Subject}, linksOf(t, b, second), "links")
}

func TestSameOnFileWaitsForTheAlertOfACustomerInReview(t *testing.T) {
	b := banktest.New(t)
	first := b.Onboard("K-1", emeka)
	b.ActivateList(banktest.Entry("s-1", emeka, "sanctions"))
	require.Equal(t, state.InReview, b.State(first), "state after the alert")
	second := b.Onboard("K-2", ingrid.WithFaceOf(emeka))
	require.ErrorContains(t, b.Vote(b.Officer, second, state.Approved, state.ReasonSameOnFile), "open screening alert")
	b.Judge(b.Officer, first, "s-1", "false_positive")
	b.Approve(b.Officer, first, "not_listed")
	approveByTwo(t, b, second, state.ReasonSameOnFile)
	assert.Equal(t, []string{first.Subject}, linksOf(t, b, second), "links")
}

func TestSameOnFileTakesTwoIfItCanJoinNobody(t *testing.T) {
	b := banktest.New(t)
	first, twin, third := b.OpenCase("K-1", emeka), b.OpenCase("K-2", ingrid.WithFaceOf(emeka)), b.OpenCase("K-3", rafael.WithFaceOf(emeka))
	b.Approve(b.Officer, first, "same_person")
	b.Approve(b.Officer, twin, state.ReasonOtherOnFile)
	assert.Contains(t, approveByTwo(t, b, third, state.ReasonSameOnFile).NotJoined, "several customers", "warning")
	assert.Empty(t, linksOf(t, b, third), "links of a face that matches two people")
}

func TestVotesWithDifferentReasonsSayThatTheyJoinNobody(t *testing.T) {
	b := banktest.New(t)
	b.Onboard("K-1", emeka)
	applicant := b.Onboard("K-2", ingrid.WithFaceOf(emeka))
	b.Approve(b.Officer, applicant, state.ReasonSameOnFile)
	assert.Contains(t, approveAsSecond(t, b, applicant, "confirmed").NotJoined, "different reasons", "warning")
	assert.Empty(t, linksOf(t, b, applicant), "links")
	later, err := b.Reviews.Get(t.Context(), b.Officer, state.CaseID(applicant.Id))
	require.NoError(t, err)
	assert.Contains(t, later.NotJoined, "different reasons", "warning for a later reader")
}

func TestJoiningTwoIdentitiesTakesTwoAfterASeparation(t *testing.T) {
	for _, through := range []string{"the same case", "the older customer's case", "a new session"} {
		t.Run(through, func(t *testing.T) {
			b := banktest.New(t)
			older, s := b.Onboard("K-1", emeka), b.Onboard("K-2", ingrid.WithFaceOf(emeka))
			approveByTwo(t, b, s, state.ReasonSameOnFile)
			require.NoError(t, b.Subjects.Unlink(t.Context(), b.Officer, s.Subject, nil))
			switch through {
			case "the same case":
				b.Reopen(s)
			case "the older customer's case":
				s = older
				b.Reopen(s)
			default:
				s = b.OpenCase("K-2", ingrid.WithFaceOf(emeka))
			}
			approveByTwo(t, b, s, state.ReasonSameOnFile)
			assert.Len(t, linksOf(t, b, s), 1, "links")
		})
	}
}

// A list whose new entries have not reached a customer holds their last screening back, but not that of one who arrives later.
func TestLastScreenedIsTrueForEachList(t *testing.T) {
	b := banktest.New(t)
	first := b.Onboard("K-1", emeka)
	b.ActivateList(banktest.Entry("w-1", rafael, "sanctions"))
	complete := b.Cluster.Now()

	b.Cluster.Advance(time.Hour)
	b.PutInForce(banktest.List, "watch.csv", "id,type,name\nw-2,person,Quirin Zwetschke\n")
	b.Cluster.Advance(time.Hour)
	later := b.Onboard("K-2", ingrid)

	got := record(t, b, first).LastScreened
	require.Len(t, got.Lists, 1, "lists")
	assert.True(t, got.Lists[0].Pending, "pending for the earlier customer")
	assert.Equal(t, complete, got.At, "their last screening")
	got = record(t, b, later).LastScreened
	assert.False(t, got.Lists[0].Pending, "pending for the later customer")
	assert.Equal(t, b.Cluster.Now(), got.At, "their last screening")
}
