package standing_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/faces"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/appliance/kyc/standing"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

func customerStatus(t *testing.T, b *banktest.Bank, s *session.Session) string {
	t.Helper()
	p, err := b.Standing.Of(kyctest.Bank, s.Subject)
	require.NoError(t, err)
	return p.Status
}

func importedCustomer(t *testing.T, b *banktest.Bank, row banktest.Row) *session.Session {
	t.Helper()
	_, rows := b.Import(row)
	p, err := b.Standing.Of(kyctest.Bank, *rows[0].Subject)
	require.NoError(t, err)
	return &session.Session{Session: p.Sessions[0]}
}

// rejectedCustomers returns the ways in which the bank goes on screening somebody whom it has rejected.
func rejectedCustomers(t *testing.T) map[string]func(*banktest.Bank) *session.Session {
	return map[string]func(*banktest.Bank) *session.Session{
		"a revoked approval": func(b *banktest.Bank) *session.Session {
			s := b.Onboard("K-1", emeka)
			revoke(b, s, state.ReasonNotValid)
			return s
		},
		"a forger": func(b *banktest.Bank) *session.Session {
			s := b.Onboard("K-1", emeka)
			revoke(b, s, state.ReasonForged)
			return s
		},
		"an imported row": func(b *banktest.Bank) *session.Session {
			s := importedCustomer(t, b, emeka.Row("K-1"))
			revoke(b, s, state.ReasonNotEstablished)
			return s
		},
		"a rejection by the rules with an account": func(b *banktest.Bank) *session.Session {
			s := b.Verify("K-1", emeka.Passport().With("document.expired"), emeka.Selfie())
			_, err := b.Retention.SetRelationship(t.Context(), b.Officer, s.Subject, state.RelationshipActive, time.Time{})
			require.NoError(t, err, "reporting the account")
			return s
		},
	}
}

func TestWithdrawnAlertLeavesARejection(t *testing.T) {
	for what, reject := range rejectedCustomers(t) {
		b := banktest.New(t)
		s := reject(b)
		before := customerStatus(t, b, s)
		b.ActivateList(banktest.Entry("w-1", emeka, "sanctions"), banktest.Entry("w-2", emeka, "sanctions"))
		b.ActivateList(banktest.Entry("w-1", ingrid, "sanctions"), banktest.Entry("w-2", emeka, "sanctions"))
		require.Equal(t, state.InReview, b.State(s), "%s with one alert left", what)

		b.ActivateList(banktest.Entry("w-1", ingrid, "sanctions"), banktest.Entry("w-2", rafael, "sanctions"))
		require.NoError(t, b.CatchUp(t.Context()))
		assert.Equal(t, state.Rejected, b.State(s), "%s without alerts", what)
		assert.NotContains(t, openCases(t, b), s.Id, "the open cases of %s", what)
		assert.Equal(t, before, customerStatus(t, b, s), "the status of %s", what)
	}
}

func TestAnswerAboutAListLiftsNoRejection(t *testing.T) {
	for what, reject := range rejectedCustomers(t) {
		t.Run(what, func(t *testing.T) {
			b := banktest.New(t)
			s := reject(b)
			b.ActivateList(banktest.Entry("p-1", emeka, "pep"))
			b.Judge(b.Officer, s, "p-1", "false_positive")
			for _, answer := range []string{"not_listed", state.ReasonMatchAccepted} {
				kyctest.WantProblem(t, b.Vote(b.Officer, s, state.Approved, answer), problem.BadValue)
			}
			b.Reject(b.Officer, s, state.ReasonNotEstablished)
			assert.Equal(t, state.Rejected, b.State(s))
		})
	}
}

func TestWithdrawnAlertEndsNoAppeal(t *testing.T) {
	b := banktest.New(t)
	s := b.Onboard("K-1", emeka)
	revoke(b, s, state.ReasonNotValid)
	b.Reopen(s)
	b.ActivateList(banktest.Entry("w-1", emeka, "sanctions"))
	b.ActivateList(banktest.Entry("w-1", ingrid, "sanctions"))
	approveByTwo(t, b, s, "same_person")
}

// sharerOfAMatch returns a customer who is held because of their face, and the true match that has it.
func sharerOfAMatch(t *testing.T, b *banktest.Bank) (customer, match *session.Session) {
	customer = b.Onboard("K-1", emeka)
	b.ActivateList(banktest.Entry("w-1", ingrid, "sanctions"))
	match = b.Onboard("K-2", ingrid.WithFaceOf(emeka))
	b.Judge(b.Officer, match, "w-1", "true_match")
	require.NoError(t, b.CatchUp(t.Context()))
	require.Equal(t, []string{state.ReasonSameFace}, b.Case(customer).Reasons)
	return customer, match
}

func TestReversedMatchReleasesItsFace(t *testing.T) {
	b := banktest.New(t)
	customer, match := sharerOfAMatch(t, b)
	b.Judge(b.Officer, match, "w-1", "false_positive")
	require.NoError(t, b.CatchUp(t.Context()))
	require.Equal(t, state.StatusHeld, customerStatus(t, b, customer), "after one of two judgements")

	b.Judge(b.SecondOfficer, match, "w-1", "false_positive")
	require.NoError(t, b.CatchUp(t.Context()))
	assert.Equal(t, state.Approved, b.State(customer))
	assert.Equal(t, state.StatusClear, customerStatus(t, b, customer))
}

func TestCaseOfAnErasedMatchSaysWhyItHolds(t *testing.T) {
	b := banktest.New(t)
	customer, match := sharerOfAMatch(t, b)
	b.Reject(b.Officer, match, state.ReasonListed)
	require.NoError(t, b.Erase(match))
	require.NoError(t, b.CatchUp(t.Context()))
	require.Equal(t, state.StatusHeld, customerStatus(t, b, customer))

	v, err := b.Reviews.Verdict(t.Context(), b.Case(customer))
	require.NoError(t, err)
	require.Len(t, v.Objections, 1)
	assert.Contains(t, v.Objections[0].Text, "erased")
}

// finalise takes a bank from version 8 to 9, with the migration of its statuses.
func finalise(t *testing.T, b *banktest.Bank) {
	t.Helper()
	b.Cluster.Finalise()
	_, err := b.Cluster.ProcessDue(t.Context())
	require.NoError(t, err)
	require.NoError(t, b.CatchUp(t.Context()))
}

func TestBlocklistCaseFromVersion8Closes(t *testing.T) {
	b := banktest.On(t, kyctest.NewAt(t, 8))
	s := b.Onboard("K-1", emeka)
	entry := b.Block(faces.Sample{Picture: b.File(emeka.Selfie())})
	require.NoError(t, b.CatchUp(t.Context()))
	finalise(t, b)
	require.Equal(t, state.StatusHeld, customerStatus(t, b, s))

	_, err := b.Faces.Unblock(t.Context(), b.SecondOfficer, entry, "error")
	kyctest.WantProblem(t, err, problem.AwaitsApproval)
	unblock(t, b, entry)
	assert.Equal(t, state.StatusClear, customerStatus(t, b, s))
}

func TestFinalisingOpensTheCasesThatVersion8Lacked(t *testing.T) {
	b := banktest.On(t, kyctest.NewAt(t, 8))
	locked := b.Onboard("K-1", emeka)
	lockOut(t, b)
	b.Onboard("K-2", ingrid)
	b.Reauthenticate("K-2", rafael.Selfie())
	applicant := b.Verify("K-3", banktest.Yuki.Passport().With("document.expired"), banktest.Yuki.Selfie())
	_, err := b.Retention.SetRelationship(t.Context(), b.Officer, applicant.Subject, state.RelationshipActive, time.Time{})
	require.NoError(t, err)
	require.Empty(t, openCases(t, b), "the open cases under version 8")

	finalise(t, b)
	reasons := map[string][]string{}
	for _, id := range openCases(t, b) {
		s := &session.Session{Session: b.Cluster.Session(id)}
		reasons[s.Subject] = b.Case(s).Reasons
	}
	assert.Equal(t, map[string][]string{locked.Subject: {state.ReasonLocked}, applicant.Subject: {state.ReasonAccount}}, reasons)
}

func TestPreviewFindsWhomAConfirmedFindingWillHold(t *testing.T) {
	b := banktest.On(t, kyctest.NewAt(t, 8))
	customer := b.Onboard("K-1", emeka)
	b.Onboard("K-2", ingrid)
	forged := b.Onboard("K-3", rafael.WithFaceOf(emeka))
	b.Claim(b.Officer, forged)
	// A vote through the use case would bring its follow-up along.
	rejectWithoutFollowUp(t, b, forged)

	held, err := b.Standing.CustomersToHold(t.Context(), kyctest.Bank, forged.Subject)
	require.NoError(t, err)
	assert.Equal(t, []string{customer.Subject}, held)
	finalise(t, b)
	assert.Equal(t, state.StatusHeld, customerStatus(t, b, customer))
}

// rejectWithoutFollowUp confirms fraud in a claimed case so that it reaches nobody, as in the data of a release before 0.7.0.
func rejectWithoutFollowUp(t *testing.T, b *banktest.Bank, s *session.Session) {
	t.Helper()
	vote := &command.DecideCase{Session: s.Id, Outcome: state.Rejected, Reason: state.ReasonForged}
	_, err := b.Cluster.Store.Propose(t.Context(), b.Officer, command.Type_DECIDE_CASE, vote, nil,
		proposal.Event(b.Officer, audit.ReviewDecide, "case", state.CaseID(s.Id)))
	require.NoError(t, err)

	due, err := state.Read(b.Cluster.Store.State, func(v *state.View) ([]state.FollowUp, error) { return v.FollowUps(kyctest.Bank, s.Subject, 1), nil })
	require.NoError(t, err)
	require.Len(t, due, 1, "the follow-ups")
	b.Cluster.Do(command.Type_FOLLOW_UP, kyctest.Bank, &command.FollowUp{Finished: s.Subject, Revision: due[0].Revision})
}

func TestForgeryUnderTheReferenceOfARowWithoutAFace(t *testing.T) {
	married := renewed(emeka)
	married.Surname = "OKAFOR"
	for what, c := range map[string]struct {
		forger    banktest.Person
		hasSelfie bool
		want      string
	}{
		"another person":                      {rafael, true, state.StatusClear},
		"another person's document":           {rafael, false, state.StatusClear},
		"a face with the customer's document": {emeka, true, state.StatusClear},
		"another document in their name":      {renewed(emeka), false, state.StatusClear},
		"a document with half their name":     {married, false, state.StatusClear},
		"their own document, and no face":     {emeka, false, state.StatusHeld},
	} {
		b := banktest.New(t)
		row := importedCustomer(t, b, emeka.Row("K-1"))
		var s *session.Session
		if c.hasSelfie {
			s = b.OpenCase("K-1", c.forger)
		} else {
			s = b.Submit(b.Create(state.KindDocument, "K-1"), c.forger.Passport().With("document.print"))
		}
		b.Reject(b.Officer, s, state.ReasonForged)
		require.NoError(t, b.CatchUp(t.Context()))
		assert.Equal(t, c.want, customerStatus(t, b, row), "the status after a forgery with %s", what)
	}
}

func TestAbandonedAttemptIsComparedWhileItsPicturesAreKept(t *testing.T) {
	for what, c := range map[string]struct {
		pictures   []banktest.Picture
		isHarmless bool
	}{
		"their own pictures": {[]banktest.Picture{renewed(emeka).Passport(), emeka.Selfie()}, true},
		"another selfie":     {[]banktest.Picture{rafael.Selfie()}, false},
		"another portrait":   {[]banktest.Picture{emeka.WithFaceOf(rafael).Passport()}, false},
		"another identity":   {[]banktest.Picture{ingrid.WithFaceOf(emeka).Passport(), emeka.Selfie()}, false},
	} {
		b := banktest.New(t)
		abandoned := b.Create(state.KindIdentity, "K-1")
		for _, p := range c.pictures {
			require.NoError(t, b.Put(abandoned, p))
		}
		require.Equal(t, state.Expired, b.Abandon(abandoned).State, "the attempt with %s", what)

		s := b.Onboard("K-1", emeka)
		if c.isHarmless {
			assert.Equal(t, state.Approved, s.State, "after %s", what)
			continue
		}
		require.Equal(t, []string{standing.ReasonContact}, s.Reasons, "the reasons after %s", what)
		v, err := b.Reviews.Verdict(t.Context(), b.Case(s))
		require.NoError(t, err)
		require.Len(t, v.Objections, 1, "the objections after %s", what)
		assert.Equal(t, abandoned.Id, v.Objections[0].Session, "the contact after %s", what)

		b.Approve(b.Reviewer, s, "confirmed")
		assert.Equal(t, state.Approved, b.Onboard("K-1", emeka).State, "the next application after %s", what)
	}
}
