package capture_test

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/capture"
	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/standing"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

var emeka, ingrid = banktest.Emeka, banktest.Ingrid

// applicant is a customer with a capture link, whose pictures go through the real pipeline.
type applicant struct {
	t       *testing.T
	bank    *banktest.Bank
	caller  capture.Caller
	session *session.Session
}

func newApplicant(t *testing.T, b *banktest.Bank, kind string) *applicant {
	return newApplicantFor(t, b, session.Request{Kind: kind})
}

func newApplicantFor(t *testing.T, b *banktest.Bank, r session.Request) *applicant {
	s, link, err := b.Capture.Create(t.Context(), b.Operator, r, 0, nil)
	require.NoError(t, err, "creating the session")
	token, err := b.Capture.Redeem(t.Context(), capture.Visit{Ticket: link.Ticket})
	require.NoError(t, err, "redeeming the link")
	c, err := b.Capture.Authenticate(t.Context(), token)
	require.NoError(t, err, "using the token")
	a := &applicant{t, b, c, s}
	require.NoError(t, b.Capture.Consent(t.Context(), c, "en", a.view().Branding.Consent.Version, capture.ChannelApp), "consenting")
	return a
}

func (a *applicant) view() *capture.View {
	v, err := a.bank.Capture.View(a.t.Context(), a.caller, "en")
	require.NoError(a.t, err, "reading the step")
	return v
}

func (a *applicant) send(pictures ...banktest.Picture) *capture.View {
	for _, p := range pictures {
		up := session.Upload{Slot: p.Slot, Body: bytes.NewReader(a.bank.File(p))}
		require.NoError(a.t, a.bank.Capture.Put(a.t.Context(), a.caller, up), "sending the %s", p.Slot)
	}
	return a.view()
}

// submit verifies the session on a node that has seen none of its pictures.
func (a *applicant) submit(pictures ...banktest.Picture) *session.Session {
	a.send(pictures...)
	a.bank.Restart()
	require.NoError(a.t, a.bank.Capture.Submit(a.t.Context(), a.caller), "submitting")
	a.bank.Work(a.session)
	return a.bank.Get(a.bank.Officer, a.session)
}

func expiredPassport(p banktest.Person) banktest.Picture {
	p.Number = "X" + p.Number[1:]
	return p.Passport().With(state.ReasonExpired)
}

func TestHonestCustomerUsesAnotherDocument(t *testing.T) {
	b := banktest.New(t)
	a := newApplicant(t, b, state.KindDocument)
	v := a.send(expiredPassport(emeka))
	assert.Contains(t, v.Retake, "has expired", "advice")
	assert.Equal(t, 2, v.Pictures[0].TriesLeft, "tries left")
	assert.Contains(t, a.send(emeka.Passport().With(state.ReasonNotTaken)).Retake, "cannot take", "advice for the second document")
	s := a.submit(emeka.Passport())
	require.Equal(t, state.Approved, s.State, "state, with the reasons %v", s.Reasons)
	assert.Contains(t, b.DataCopy(s), s.Id+"/document_front-replaced-2.jpeg", "the data copy")
	require.NoError(t, b.Erase(s), "erasing")
	assert.Empty(t, b.Cluster.Session(s.Id).Evidence, "evidence after the erasure")
}

func TestSettingsChooseTheAcceptedDocuments(t *testing.T) {
	b := banktest.New(t)
	b.SetSettings("documents: [{type: passport, issuers: [DEU]}]\n")
	assert.Contains(t, newApplicant(t, b, state.KindDocument).send(emeka.Passport()).Retake, "cannot take", "advice for a Dutch passport")
}

func TestRulesMayLeaveExpiryToAReviewer(t *testing.T) {
	b := banktest.New(t)
	b.SetRules(1, `rules: [{id: document.unexpired.failed, when: 'failed("document.unexpired")', outcome: review, reason: grace, text: Expired}]`)
	assert.Equal(t, capture.StepSubmit, newApplicant(t, b, state.KindDocument).send(expiredPassport(emeka)).Step, "step")
}

func TestExpiredDocumentIsDecidedIfItCannotBeReplaced(t *testing.T) {
	a := newApplicant(t, banktest.New(t), state.KindDocument)
	for range 3 {
		a.send(expiredPassport(emeka))
	}
	assert.Equal(t, capture.StepSubmit, a.view().Step, "step")
	assert.Equal(t, state.Rejected, a.submit().State, "state")
}

func TestFirstDocumentOfAnotherPerson(t *testing.T) {
	b := banktest.New(t)
	a := newApplicant(t, b, state.KindIdentity)
	s := a.submit(expiredPassport(ingrid), emeka.Passport(), emeka.Selfie())
	require.Contains(t, s.Reasons, standing.ReasonSetAside, "reasons")
	assert.Equal(t, capture.StepDone, a.view().Step, "the customer's step")
	assert.NotContains(t, b.Get(b.Operator, s).Reasons, standing.ReasonSetAside, "reasons for an operator")
	assert.NotContains(t, b.DataCopy(s), s.Id+"/document_front-replaced-1.jpeg", "the data copy")
	assert.Contains(t, b.Onboard("K-2", emeka).Reasons, state.ReasonSharedFinding, "reasons of the next attempt")

	c := b.Case(s)
	require.Len(t, c.Replaced, 1, "replaced pictures")
	_, picture, err := b.Sessions.Evidence(t.Context(), b.Reviewer, s.Id, c.Replaced[0].Id)
	require.NoError(t, err, "opening the first document")
	picture.Close()
	verdict, err := b.Reviews.Verdict(t.Context(), c)
	require.NoError(t, err)
	assert.True(t, verdict.TakesTwo(), "an approval must take two people")
}

func TestDocumentCheckComparesThePortraits(t *testing.T) {
	b := banktest.New(t)
	s := newApplicant(t, b, state.KindDocument).submit(expiredPassport(emeka.WithFaceOf(ingrid)), emeka.Passport())
	require.Equal(t, []string{standing.ReasonSetAside}, s.Reasons, "reasons")
	b.Approve(b.Reviewer, s, "confirmed")
	assert.Equal(t, state.Approved, b.State(s), "state after one approval")
}

func TestFirstNameIsScreened(t *testing.T) {
	b := banktest.New(t)
	b.ActivateList(banktest.Entry("1", ingrid, "sanctions"))
	a := newApplicant(t, b, state.KindDocument)
	assert.Contains(t, a.send(expiredPassport(ingrid.WithFaceOf(emeka))).Retake, "has expired", "advice for a listed person")
	s := a.submit(emeka.Passport())
	assert.Contains(t, s.Reasons, "screening.hit", "reasons")
	assert.Error(t, b.Vote(b.Officer, s, state.Approved, "confirmed"), "approving before the alert is judged")
}

func TestFirstNameDoesNotStandForAnUnreadOne(t *testing.T) {
	b := banktest.New(t)
	b.ActivateList(banktest.Entry("1", ingrid, "sanctions"))
	s := newApplicant(t, b, state.KindDocument).submit(expiredPassport(emeka), emeka.Passport().With("document.unknown_layout"))
	require.Equal(t, state.InReview, s.State, "state")
	assert.ErrorContains(t, b.Vote(b.Officer, s, state.Approved, "confirmed"), "name", "approving before the name is entered")
}

func TestAbandonedDocumentsAreDeleted(t *testing.T) {
	b := banktest.New(t)
	a := newApplicant(t, b, state.KindDocument)
	a.send(expiredPassport(emeka), emeka.Passport())
	require.Len(t, records.SetAsideEvidence(b.Cluster.Session(a.session.Id)), 1, "pictures that are set aside")
	b.Abandon(a.session)
	b.Cluster.Advance(state.EvidenceAfterExpiry)
	b.Cluster.Do(command.Type_TICK, "", &command.Tick{})
	assert.Empty(t, b.Cluster.Session(a.session.Id).Evidence, "evidence")
}

func TestAppThatIgnoresARefusalIsAskedAgain(t *testing.T) {
	for _, fault := range []string{"document.blurred", state.ReasonExpired} {
		a := newApplicant(t, banktest.New(t), state.KindIdentity)
		advice := a.send(emeka.Passport().With(fault)).Retake
		require.NotEmpty(t, advice, "%s: advice on arrival", fault)
		assert.False(t, a.view().CanChallenge, "%s: the challenge before the selfie", fault)
		assert.True(t, a.send(emeka.Selfie()).CanChallenge, "%s: the challenge after the selfie", fault)
		a.submit()
		assert.Equal(t, advice, a.view().Retake, "%s: advice after submitting", fault)
		s := a.submit(emeka.Passport())
		assert.Equal(t, []string{"presence.insufficient"}, s.Reasons, "%s: reasons without a challenge", fault)
		assert.Len(t, records.SetAsideEvidence(s.Session), 1, "%s: pictures that are set aside", fault)
	}
}

func backOf(p banktest.Picture) banktest.Picture {
	p.Slot = state.SlotBack
	return p
}

func TestDocumentReplacedUnpromptedIsScreened(t *testing.T) {
	listed := ingrid.WithFaceOf(emeka).Passport()
	for _, first := range []banktest.Picture{listed, listed.With("document.unsure"), backOf(listed)} {
		b := banktest.New(t)
		b.ActivateList(banktest.Entry("1", ingrid, "sanctions"))
		s := newApplicant(t, b, state.KindDocument).submit(first, emeka.Passport(), backOf(emeka.Passport()))
		assert.Contains(t, s.Reasons, "screening.hit", "reasons after a %s with the fault %q", first.Slot, first.Fault)
	}
}

func TestDocumentReplacedUnpromptedIsChecked(t *testing.T) {
	for _, first := range []banktest.Picture{ingrid.WithFaceOf(emeka).Passport(), emeka.Passport().With("document.ghost")} {
		s := newApplicant(t, banktest.New(t), state.KindDocument).submit(first, emeka.Passport())
		assert.Contains(t, s.Reasons, standing.ReasonSetAside, "reasons after the fault %q", first.Fault)
	}
}

func TestHonestRetakeIsApproved(t *testing.T) {
	misread := emeka
	misread.Surname = "Xqzzy"
	for i, first := range []banktest.Picture{
		emeka.Passport(), misread.Passport(), ingrid.Passport().With("document.unsure"), ingrid.Passport().With("document.check_digits"),
	} {
		s := newApplicant(t, banktest.New(t), state.KindDocument).submit(first, emeka.Passport())
		assert.Equal(t, state.Approved, s.State, "state after picture %d, with the reasons %v", i, s.Reasons)
	}
}

func TestAbandonedDocumentCountsInTheNextSession(t *testing.T) {
	listed, r := ingrid.WithFaceOf(emeka), session.Request{Kind: state.KindDocument, Reference: "K-1"}
	for i, first := range []banktest.Picture{expiredPassport(listed), listed.Passport(), expiredPassport(emeka), emeka.Passport()} {
		b := banktest.New(t)
		b.ActivateList(banktest.Entry("1", ingrid, "sanctions"))
		newApplicantFor(t, b, r).send(first)
		s := newApplicantFor(t, b, r).submit(emeka.Passport())
		if first.Person.Name() == listed.Name() {
			assert.Contains(t, s.Reasons, "screening.hit", "reasons after picture %d", i)
		} else {
			assert.Equal(t, state.Approved, s.State, "state after picture %d", i)
		}
	}
}

func TestCustomerWhoLeavesIsScreened(t *testing.T) {
	for want, p := range map[string]banktest.Person{state.InReview: ingrid, state.Expired: emeka} {
		b := banktest.New(t)
		b.ActivateList(banktest.Entry("1", ingrid, "sanctions"))
		for i, pictures := range [][]banktest.Picture{{expiredPassport(p)}, {p.Passport(), p.Selfie().With("selfie.no_face")}} {
			a := newApplicant(t, b, state.KindIdentity)
			require.NotEmpty(t, a.send(pictures...).Retake, "advice in journey %d of %s", i, p.Name())
			assert.Equal(t, want, b.Abandon(a.session).State, "state after journey %d of %s", i, p.Name())
		}
	}
}

func TestOwnExpiredDocumentsAreNoFinding(t *testing.T) {
	b, r := banktest.New(t), session.Request{Kind: state.KindDocument, Reference: "K-1"}
	older := emeka
	older.Number = "PA0000001"
	newApplicantFor(t, b, r).send(expiredPassport(older))
	s := newApplicantFor(t, b, r).submit(expiredPassport(older), expiredPassport(emeka), emeka.Passport())
	assert.Equal(t, state.Approved, s.State, "state, with the reasons %v", s.Reasons)
	assert.Equal(t, state.Approved, b.Onboard("K-1", emeka).State, "state of a later verification")
}

func TestBackOfARefusedCardDoesNotHoldUpAPassport(t *testing.T) {
	a, card := newApplicant(t, banktest.New(t), state.KindDocument), emeka.Passport().With(state.ReasonNotTaken)
	a.submit(card, backOf(card))
	assert.False(t, a.send(emeka.Passport()).HasBack, "whether the card's back stays")
	assert.Equal(t, state.Approved, a.submit().State, "state")
}

func TestManyAbandonedDocumentsHideNone(t *testing.T) {
	for abandoned, want := range map[int]string{6: state.Approved, 7: state.InReview} {
		b, r := banktest.New(t), session.Request{Kind: state.KindDocument, Reference: "K-1"}
		for range abandoned {
			newApplicantFor(t, b, r).send(emeka.Passport())
		}
		assert.Equal(t, want, newApplicantFor(t, b, r).submit(emeka.Passport()).State, "state after %d abandoned sessions", abandoned)
	}
}
