package verification_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/standing"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/store/state"
)

// bankThatLists returns a bank that has a person on a list of sanctions.
func bankThatLists(t *testing.T, p banktest.Person) *banktest.Bank {
	b := banktest.New(t)
	b.ActivateList(banktest.Entry("1", p, "sanctions"))
	return b
}

// upload creates a session with pictures, and does not submit it.
func upload(t *testing.T, b *banktest.Bank, reference string, pictures ...banktest.Picture) *session.Session {
	t.Helper()
	s := b.Create(state.KindIdentity, reference)
	for _, p := range pictures {
		require.NoError(t, b.Put(s, p), "uploading the %s", p.Slot)
	}
	return s
}

// sendForm stores and submits pictures as the console's form does.
func sendForm(t *testing.T, b *banktest.Bank, s *session.Session, pictures ...banktest.Picture) *session.Session {
	t.Helper()
	var form session.Handover
	for _, p := range pictures {
		form.Files = append(form.Files, session.File{Slot: p.Slot, Data: b.File(p)})
		form.Attended = form.Attended || p.Slot == state.SlotSelfie
	}
	require.NoError(t, b.Sessions.Complete(t.Context(), b.Operator, s.Id, form, nil), "sending the form")
	b.Work(s)
	return b.Get(b.Officer, s)
}

// endings are the ways in which a session ends without a submission.
var endings = map[string]func(*testing.T, *banktest.Bank, *session.Session) *session.Session{
	state.Cancelled: func(t *testing.T, b *banktest.Bank, s *session.Session) *session.Session {
		if _, err := b.Sessions.Cancel(t.Context(), b.Operator, s.Id); err != nil {
			kyctest.WantProblem(t, err, problem.SessionClosed)
		}
		b.Work(s)
		return b.Get(b.Officer, s)
	},
	state.Expired: func(_ *testing.T, b *banktest.Bank, s *session.Session) *session.Session { return b.Abandon(s) },
}

// The first two are refused on arrival, and the others by the verification.
var poorSelfies = []string{"selfie.no_face", "picture_damaged", "liveness.doubtful", "picture_unusable"}

func TestPoorSelfieHidesNoFinding(t *testing.T) {
	for reason, passport := range map[string]banktest.Picture{
		"screening.hit":  ingrid.Passport(),
		"document.ghost": emeka.Passport().With(measurement.OtherGhost),
	} {
		for _, fault := range poorSelfies {
			t.Run(reason+" "+fault, func(t *testing.T) {
				b := bankThatLists(t, ingrid)
				s := sendForm(t, b, b.Create(state.KindIdentity, "K-1"), passport, passport.Person.Selfie().With(fault))
				require.Equal(t, state.InReview, s.State, "state")
				assert.Contains(t, s.Reasons, reason, "reasons")
				assert.Equal(t, state.InReview, b.Onboard("K-1", rafael).State, "state of another name under the reference")
			})
		}
	}
}

func TestHonestCustomerRetakesAPoorSelfie(t *testing.T) {
	b := bankThatLists(t, ingrid)
	for _, fault := range append(poorSelfies, "selfie.several_faces", "selfie.blurred", "selfie.document") {
		s := sendForm(t, b, b.Create(state.KindIdentity, "K-1"), emeka.Passport(), emeka.Selfie().With(fault))
		require.Equal(t, state.Collecting, s.State, "state after %s", fault)
		require.Len(t, s.Wanted, 1, "retakes after %s", fault)
		assert.Equal(t, state.SlotSelfie, s.Wanted[0].Slot, "retake after %s", fault)
		assert.Equal(t, state.Approved, b.Submit(s, emeka.Selfie()).State, "state after retaking %s", fault)
	}
}

func TestUndecodableLastSelfieHidesNoAlert(t *testing.T) {
	for want, p := range map[string]banktest.Person{state.InReview: ingrid, state.Failed: emeka} {
		b, selfie := bankThatLists(t, ingrid), p.Selfie().With("picture_damaged")
		s := b.Submit(upload(t, b, "K-1", selfie, selfie, selfie), p.Passport())
		assert.Equal(t, want, s.State, "state of %s", p.Name())
	}
}

func TestRetakeHidesNoReplay(t *testing.T) {
	for _, fault := range []string{"", "document.unsure"} {
		s := banktest.New(t).Verify("K-1", emeka.Passport().With(fault), emeka.Selfie().With(measurement.Replayed))
		assert.Equal(t, state.InReview, s.State, "state with the document's fault %q", fault)
		assert.Contains(t, s.Reasons, "liveness.attack", "reasons with the document's fault %q", fault)
	}
}

func TestEndOfASessionDropsNoFinding(t *testing.T) {
	listed, broken := ingrid.Passport(), emeka.Passport().With("picture_unusable")
	for ending, end := range endings {
		for name, c := range map[string]struct {
			pictures []banktest.Picture
			reason   string
		}{
			"listed":                    {[]banktest.Picture{listed}, "screening.hit"},
			"listed with a poor selfie": {[]banktest.Picture{listed, ingrid.Selfie().With("selfie.no_face")}, "screening.hit"},
			"listed and replaced":       {[]banktest.Picture{listed, emeka.Passport()}, "screening.hit"},
			"replaced by a broken file": {[]banktest.Picture{listed, broken}, "screening.hit"},
			"forged":                    {[]banktest.Picture{emeka.Passport().With(measurement.OtherGhost)}, "document.ghost"},
			"stolen":                    {[]banktest.Picture{emeka.Passport(), rafael.Selfie()}, "match.other_person"},
		} {
			t.Run(ending+" "+name, func(t *testing.T) {
				b := bankThatLists(t, ingrid)
				assert.Contains(t, end(t, b, upload(t, b, "K-1", c.pictures...)).Reasons, c.reason, "reasons")
				assert.Equal(t, state.InReview, b.Onboard("K-1", yuki).State, "state of another name under the reference")
			})
		}
	}
}

func TestOutageDropsNoScreening(t *testing.T) {
	for ending, end := range endings {
		b := bankThatLists(t, ingrid)
		s := upload(t, b, "K-1", ingrid.Passport())
		b.Cluster.Advance(2 * state.MaxExaminationDelay)
		_, err := b.Cluster.ProcessDue(t.Context())
		require.NoError(t, err)

		kyctest.WantProblem(t, b.Put(s, ingrid.Selfie()), problem.SessionExpired)
		assert.Contains(t, end(t, b, s).Reasons, "screening.hit", "reasons of a session that would be %s", ending)
	}
}

func TestWithdrawalOfConsentEndsTheExamination(t *testing.T) {
	b := bankThatLists(t, ingrid)
	s := upload(t, b, "K-1", ingrid.Passport())
	require.NoError(t, b.Subjects.WithdrawConsent(t.Context(), b.Officer, s.Subject, nil))
	assert.Equal(t, state.Cancelled, state.ShownState(b.Abandon(s).Session), "state")
	assert.Equal(t, state.Approved, b.Onboard("K-1", emeka).State, "state of the next session under the reference")
}

func TestWithdrawalOfConsentDropsNoFinding(t *testing.T) {
	for _, passport := range []banktest.Picture{ingrid.Passport(), emeka.Passport().With(measurement.OtherGhost)} {
		b := bankThatLists(t, ingrid)
		s := b.Abandon(upload(t, b, "K-1", passport))
		_, err := b.Reviews.RequestRetake(t.Context(), b.Officer, b.Claim(b.Officer, s), map[string]string{state.SlotFront: ""}, "", nil)
		require.NoError(t, err, "asking for another picture")
		require.NoError(t, b.Subjects.WithdrawConsent(t.Context(), b.Officer, s.Subject, nil))

		assert.Equal(t, state.InReview, b.Abandon(s).State, "state of %s", passport.Person.Name())
		assert.Equal(t, state.InReview, b.Onboard("K-1", yuki).State, "state of another name under the reference of %s", passport.Person.Name())
	}
}

func TestHonestSessionEndsUndecided(t *testing.T) {
	for ending, end := range endings {
		b := bankThatLists(t, ingrid)
		for i, pictures := range [][]banktest.Picture{
			{emeka.Passport()},
			{emeka.Passport(), emeka.Selfie()},
			{emeka.Passport().With("document.blurred"), emeka.Passport().With(state.ReasonExpired), emeka.Selfie().With("selfie.blurred")},
			{emeka.Passport(), emeka.Passport(), rafael.Selfie().With("selfie.several_faces")},
			{emeka.Passport().With("picture_unusable")},
			{rafael.Passport()}, // a teller's slip
		} {
			s := end(t, b, upload(t, b, "K-1", pictures...))
			assert.Equal(t, ending, state.ShownState(s.Session), "state of session %d", i)
		}
		assert.Empty(t, b.Events("session.submit"), "submissions of sessions that are %s", ending)

		s := b.Onboard("K-1", emeka)
		require.Equal(t, []string{"contact.earlier"}, s.Reasons, "the reasons after another person's pictures in sessions that are %s", ending)
		b.Approve(b.Reviewer, s, "confirmed")
		b.ActivateList(banktest.Entry("1", ingrid, "sanctions"), banktest.Entry("2", rafael, "sanctions"))
		assert.Equal(t, state.Approved, b.State(s), "state once the holder of the wrong passport is listed")
	}
}

func TestSessionWithoutASelfieIsNeverApproved(t *testing.T) {
	b := bankThatLists(t, ingrid)
	b.SetSettings("discard: {selfie: true}")
	s := b.Abandon(upload(t, b, "K-1", ingrid.Passport()))
	b.Judge(b.Officer, s, "1", "false_positive")
	kyctest.WantProblem(t, b.Vote(b.Officer, s, state.Approved, "confirmed"), problem.EvidenceMissing)

	b.Reject(b.Officer, s, "withdrawn")
	next := b.Onboard("K-1", ingrid)
	require.Equal(t, state.InReview, next.State, "state of the namesake's next session, whose exact hit only one officer has judged")
	b.Approve(b.Officer, next, "not_listed")
	b.Approve(b.SecondOfficer, next, "not_listed")
	assert.Equal(t, state.Approved, b.State(next), "state after two votes")
}

func TestOpenSessionIsScreenedWithTheNext(t *testing.T) {
	b := bankThatLists(t, ingrid)
	upload(t, b, "K-1", ingrid.Passport())
	assert.Contains(t, b.Onboard("K-1", emeka).Reasons, "screening.hit", "reasons")
}

func TestRepeatedPictureIsExaminedOnce(t *testing.T) {
	b := bankThatLists(t, ingrid)
	same, other := b.Take(ingrid.Passport()), b.Take(ingrid.Passport())
	upload(t, b, "K-1", same)
	earlier := upload(t, b, "K-1", other)
	s := b.Verify("K-1", same, ingrid.Selfie())
	assert.Contains(t, s.Reasons, "screening.hit", "reasons")

	u, err := b.Cluster.Store.SubjectKey(kyctest.Bank, s.Subject)
	require.NoError(t, err)
	history, err := b.Cluster.Store.History(u, kyctest.Bank, s.Id)
	require.NoError(t, err)
	require.Len(t, history.SetAside, 1, "the pictures of other sessions that were examined")
	assert.Equal(t, earlier.Id, history.SetAside[0].Session, "the session of that picture")
}

func TestReplacedDocumentCounts(t *testing.T) {
	for reason, first := range map[string]banktest.Picture{
		"screening.hit":         ingrid.Passport().With("document.unsure"),
		standing.ReasonSetAside: emeka.Passport().With(measurement.OtherGhost),
	} {
		b := bankThatLists(t, ingrid)
		assert.Contains(t, b.Submit(upload(t, b, "K-1", first), emeka.Passport(), emeka.Selfie()).Reasons, reason, "reasons")
	}
}

func TestHonestCustomerReplacesADocument(t *testing.T) {
	b := bankThatLists(t, ingrid)
	for _, fault := range []string{"", "document.blurred", "document.check_digits", "document.hidden", state.ReasonExpired, "picture_unusable"} {
		s := b.Submit(upload(t, b, "K-1", emeka.Passport().With(fault)), emeka.Passport(), emeka.Selfie())
		assert.Equal(t, state.Approved, s.State, "state after the fault %q, with the reasons %v", fault, s.Reasons)
	}
}

func TestReviewerGetsAGoodSelfieDespiteAFinding(t *testing.T) {
	b := banktest.New(t)
	s := b.Verify("K-1", emeka.Passport().With(measurement.OtherGhost), emeka.Selfie().With("liveness.doubtful"))
	_, err := b.Reviews.RequestRetake(t.Context(), b.Officer, b.Claim(b.Officer, s), map[string]string{state.SlotSelfie: ""}, "", nil)
	require.NoError(t, err, "asking for a selfie")
	assert.Equal(t, state.Collecting, sendForm(t, b, s, emeka.Selfie().With("liveness.doubtful")).State, "state after another poor selfie")
	assert.Equal(t, state.InReview, sendForm(t, b, s, emeka.Selfie()).State, "state after a good one")
}

func TestOwnExpiredDocumentsAreNoFinding(t *testing.T) {
	b := banktest.New(t)
	for i := range 4 {
		holder := emeka
		holder.Number = fmt.Sprint("OLD00000", i)
		s := b.Verify("K-1", holder.Passport().With(state.ReasonExpired), emeka.Selfie())
		assert.Equal(t, []string{state.ReasonExpired}, s.Reasons, "reasons of expired passport %d", i)
	}
	s := b.Onboard("K-1", emeka)
	assert.Equal(t, state.Approved, s.State, "state with a valid passport, with the reasons %v", s.Reasons)
}
