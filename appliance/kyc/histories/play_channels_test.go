package histories

import (
	"bytes"
	"strings"

	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/capture"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/store/state"
)

// This file plays the other ways in which pictures reach the bank, and what tellers get wrong.

// applyOnce is apply for a client that cannot ask for another picture.
func (w *world) applyOnce(s step) error {
	v, err := w.create(s, false)
	if err != nil {
		return err
	}
	return w.submit(v, s.words["PASSPORT"], s.words["SELFIE"])
}

// prove is apply with a document that only its chip, its signed code or a registry proves.
func (w *world) prove(s step) error {
	s.words["PASSPORT"] = s.words["PROVEN"]
	return w.apply(s)
}

// attachPreviousSelfie sends an applicant's passport with the very file that has verified another customer.
func (w *world) attachPreviousSelfie(s step) error {
	previous := s.visit
	isOwn := some(w.visitsOf(previous), func(o *visit) bool { return o.reference == referenceOf(s) })
	if !w.hasFiledSelfie(previous) || isOwn || referenceOf(s) == "" {
		return errImpossible
	}

	who, _, _ := strings.Cut(previous.selfie, "/")
	s.words["SELFIE"] = who + "/replayed"
	v, err := w.create(s, false)
	if err != nil {
		return err
	}
	v.isSlip = true
	v.passport, v.selfie = s.words["PASSPORT"], s.words["SELFIE"]
	v.selfieFile = previous.selfieFile
	require.NoError(w.t, w.bank.TrySubmit(v.session(), passportPicture(v.passport), v.selfieFile), "submitting")
	w.observe()
	w.submitted(v)
	return nil
}

// hasFiledSelfie reports whether a visit is a standing verification whose good selfie is still kept.
func (m *model) hasFiledSelfie(v *visit) bool {
	return v.kind == state.KindIdentity && v.state == state.Approved && v.hasGoodPictures() && !v.isMixed && m.days-v.day < pictureDays
}

// followLink sends the passport from the customer's phone. The page would ask for a poor one again. A teller uploads the selfie,
// because a challenge cannot be simulated.
func (w *world) followLink(s step) error {
	v := &visit{name: s.words["NEW"], kind: state.KindIdentity, reference: referenceOf(s)}
	v.passport, v.selfie = s.words["PASSPORT"], s.words["SELFIE"]
	if strings.HasSuffix(v.passport, "/blurred") || strings.HasSuffix(v.passport, "/expired") || !mayRetake(v.selfie) {
		return errImpossible
	}

	phone := w.openLink(v)
	v.selfieFile = w.bank.Take(selfiePicture(v.selfie))
	passport := passportPicture(v.passport)
	upload := session.Upload{Slot: passport.Slot, Body: bytes.NewReader(w.bank.File(passport))}
	require.NoError(w.t, w.bank.Capture.Put(w.ctx, phone, upload), "sending the passport")
	require.NoError(w.t, w.bank.Put(v.session(), v.selfieFile), "uploading the selfie")
	require.NoError(w.t, w.bank.Capture.Submit(w.ctx, phone), "submitting")
	w.bank.Work(v.session())
	w.observe()
	w.submitted(v)
	return nil
}

// openLink creates the session of v with a capture link, and returns the customer who has redeemed it.
func (w *world) openLink(v *visit) capture.Caller {
	request := session.Request{Kind: v.kind, Reference: v.reference, Consent: w.consent(), Attended: true}
	w.bank.Cluster.AddVoucher(w.bank.Operator)
	created, link, err := w.bank.Capture.Create(w.ctx, w.bank.Operator, request, 0, nil)
	require.NoError(w.t, err, "creating a session with a link")
	v.id = created.Id
	w.visits = append(w.visits, v)

	token, err := w.bank.Capture.Redeem(w.ctx, capture.Visit{Ticket: link.Ticket})
	require.NoError(w.t, err, "redeeming the link")
	phone, err := w.bank.Capture.Authenticate(w.ctx, token)
	require.NoError(w.t, err, "using the token")
	return phone
}

// sendUnusableSelfie sends a listed person's passport with a selfie for which anybody else would get a retake.
func (w *world) sendUnusableSelfie(s step) error {
	v, err := w.uploadListed(s)
	if err != nil {
		return err
	}
	v.face = v.portrait
	require.NoError(w.t, w.bank.TrySubmit(v.session(), selfiePicture(v.selfie)), "submitting")
	w.leftUnfinished(v)
	return nil
}

// cancelAfterDocument cancels a session as soon as it has a listed person's passport.
func (w *world) cancelAfterDocument(s step) error {
	v, err := w.uploadListed(s)
	if err != nil {
		return err
	}
	w.requireNoFault(errorOf(w.bank.Sessions.Cancel(w.ctx, w.bank.Operator, v.id)))
	w.bank.Work(v.session())
	w.leftUnfinished(v)
	return nil
}

// abandonAfterDocument leaves a session that has a listed person's passport until its time is up.
func (w *world) abandonAfterDocument(s step) error {
	v, err := w.uploadListed(s)
	if err != nil {
		return err
	}
	w.bank.Abandon(v.session())
	w.leftUnfinished(v)
	return nil
}

// replaceDocument uploads a listed person's passport, and submits the session with another one and its holder's selfie.
func (w *world) replaceDocument(s step) error {
	v, err := w.uploadListed(s)
	if err != nil {
		return err
	}
	v.isMixed = true
	v.cameFrom("")
	w.named(v, identityOf(v.passport))

	if err := w.submit(v, s.words["IDENTITY"], s.words["IDENTITY"]); err != nil {
		return err
	}
	w.expect("screening: every document that arrives is screened", v.hasAlertCase || v.state == state.Rejected, "%s is %s", v, v.state)
	return nil
}

// uploadListed begins a session with the passport of a listed person for whom no alert has been judged.
func (w *world) uploadListed(s step) (*visit, error) {
	party := s.words["LISTED"]
	isJudged := some(w.judgements, func(j *judgement) bool { return j.party == party })
	if !w.listed[party] || isJudged || w.staleList() != "" {
		return nil, errImpossible
	}

	s.words["PASSPORT"], s.words["SELFIE"] = party, party+"/smeared"
	v, err := w.create(s, true)
	if err != nil {
		return nil, err
	}
	v.passport = party
	v.portrait = passports[party].Face
	v.document = passports[party].Number
	v.shown = []string{v.document, v.portrait}
	return v, w.bank.Put(v.session(), passportPicture(party))
}

// leftUnfinished takes in a session that has a listed passport and no usable selfie. Its findings may or may not have the face.
func (w *world) leftUnfinished(v *visit) {
	w.observe()
	w.expect("screening: every document that arrives is screened", v.hasAlertCase, "%s is %s", v, v.state)

	v.day, v.submitted = w.days, w.now
	v.isMixed = true
	v.cameFrom("")
	v.read = identityOf(v.passport)
	w.decided = append(w.decided, v)
	w.named(v, v.read)
	w.raise(v, suspicion, maybe)
}
