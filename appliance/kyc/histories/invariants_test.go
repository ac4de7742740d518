package histories

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/customers"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/store/state"
)

// expect ends the history unless a rule holds. The rule begins with the letter of its invariant.
func (w *world) expect(rule string, holds bool, format string, args ...any) {
	if !strings.HasPrefix(rule, w.t.invariant) {
		return
	}
	w.t.counts[rule]++
	if !holds {
		panic(&violation{rule, fmt.Sprintf(format, args...)})
	}
}

// objections prints what the product holds against a session. It only explains a violation.
type objections struct {
	*world
	of *visit // may be nil
}

func (o objections) String() string {
	if o.of == nil || o.of.state != state.InReview {
		return "it is not in review"
	}
	verdict, err := o.bank.Standing.AssessCase(o.ctx, kyctest.Bank, []string{o.of.id}, "")
	if err != nil {
		return err.Error()
	}
	var texts []string
	for _, objection := range verdict.Objections {
		texts = append(texts, fmt.Sprintf("%s (%v)", objection.Text, o.visit(objection.Session)))
	}
	return strings.Join(texts, "; ")
}

// conflicts says in what a session differs from everything on file.
type conflicts struct{ name, identity, face, documentFace bool }

// showsOwner reports whether a visit's pictures are on file. An imported face stays so when the monitoring ends.
func (v *visit) showsOwner() bool { return v.mayOwn() && !v.revoked }

// wasRevoked reports whether a visit's pictures were on file until staff rejected them.
func (v *visit) wasRevoked() bool { return v.revoked || v.customer && v.kind != imported && !v.owns }

func (v *visit) hasVerifiedFace() bool { return v.owns && v.kind == state.KindIdentity }

// lostAllPictures reports whether revocations have left a customer nothing to compare a visit with.
func (m *model) lostAllPictures(v *visit) bool {
	others := filter(m.visitsOf(v), func(o *visit) bool { return o != v && o.state != state.Erased })
	return (v.kind == state.KindIdentity || v.kind == state.KindDocument) && !v.owns && !some(others, (*visit).showsOwner) &&
		some(others, func(o *visit) bool { return o.wasRevoked() && o.kind != imported })
}

func (m *model) conflicts(v *visit) (c conflicts) {
	owners := m.owners(v)
	if i := v.identity(); i.name != "" {
		c.name = only(owners, func(o *visit) bool { return only(o.approved, i.differsFrom) })
		c.identity = only(owners, func(o *visit) bool { return only(o.approved, i.isStrangerTo) })
	}
	owners = filter(m.visitsOf(v), (*visit).showsOwner)
	isOther := func(o *visit) bool { return o.look() != v.look() && !m.isFaded(o) && !m.isFaded(v) && !o.wasRetaken }
	c.face = v.kind == state.KindIdentity && only(filter(owners, func(o *visit) bool { return o.face != "" }), isOther)
	c.face = c.face || v.kind != state.KindReauthentication && only(filter(owners, func(o *visit) bool { return o.look() != "" }), isOther)
	holders := filter(m.visits, func(o *visit) bool { return o.showsOwner() && !o.accepted.hasEnded() && same(o.document, v.document) })
	c.documentFace = only(holders, isOther)
	return c
}

// checkRules checks that the rules have not approved what people must decide.
func (w *world) checkRules(v *visit) {
	held := v.state != state.Approved
	for _, f := range w.against(v) {
		isOpenSuspicion := !f.confirmed && f.kind != alert && f.kind != blocked
		if v.kind == state.KindReauthentication && isOpenSuspicion && !w.isOwn(v, f) && w.visit(f.source).unproven {
			continue // that selfie may be a replay of this customer, whom F protects
		}
		w.expect("A: the rules approve nobody who shares a finding", held, "%s shares %s", v, w.name(f))
	}
	if c := w.conflicts(v); c != (conflicts{}) {
		w.expect("B: the rules approve no other identity or face", held, "%s differs: %+v", v, c)
	}
	if w.lostAllPictures(v) {
		w.expect("B: the rules do not replace a revoked customer", held, "%s is approved", v)
	}
	if v.kind == state.KindReauthentication && !held {
		stands := func(o *visit) bool { return o.state == state.Approved || w.mayVouchInReview(o) }
		onFile := some(w.visitsOf(v), func(o *visit) bool { return o.customer && stands(o) && o.face == v.face })
		isImported := some(w.visitsOf(v), func(o *visit) bool { return w.mayVouchFor(o) && o.face == v.face })
		w.expect("B: only an approved face re-authenticates", onFile || isImported, "%s has passed", v)
	}
}

func (w *world) checkApproval(v *visit, by verdict) {
	for _, f := range w.against(v) {
		switch {
		case v.kind == kept && !w.isOwn(v, f): // nobody is approved
		case f.confirmed:
			w.expect("A: overruling a confirmed finding takes two officers", by.officers > 1, "%s shares %s", v, w.name(f))
		case f.kind == alert:
			w.expect("A: overruling an alert takes an officer", by.officers > 0, "%s shares %s", v, w.name(f))
		}
	}
	if w.lostAllPictures(v) {
		w.expect("B: replacing a revoked customer takes two people", by.people > 1, "%s is approved", v)
	}
	mayReplace := v.kind != imported && v.kind != kept && !(v.isOnRecord() && v.accepted.isReplaced)
	c := w.conflicts(v)
	if w.hasRevokedName(v) && w.peopleFor(v) < 2 { // two people have accepted that identity before
		c.identity = false
	}
	if (c.identity || c.face || c.documentFace) && mayReplace {
		w.expect("B: replacing an identity or a face takes two people", by.people > 1, "%s differs: %+v", v, c)
	}
}

// checkCauses checks that each reason for which the rules have held a session is true.
func (w *world) checkCauses(v *visit) {
	if v.before.inCase { // it keeps the reasons of its earlier pictures
		return
	}
	if v.has("finding.shared", "screening.same_face", "blocklist.face", "screening.hit", "screening.pep") {
		rule := "F: only a finding holds a session"
		if some(w.erased, func(f *finding) bool { return w.shares(v, f) }) {
			rule = "G: an erased finding holds nobody"
		}
		isRevoked := v.has("finding.shared") && some(w.recognisedAs(v), (*visit).wasRevoked) && !some(w.visitsOf(v), (*visit).hasVerifiedFace)
		isRevoked = isRevoked || (v.has("finding.shared") && w.hasLostAnything(v) && !w.ownerOf(v).hasStandingFace())
		isRevoked = isRevoked || (v.has("finding.shared") && w.hasRevokedName(v))
		isRevoked = isRevoked || (v.has("finding.shared") && w.hasOnlyDisputedFaces(v))
		isRevoked = isRevoked || (v.has("finding.shared") && w.hasLostAnything(v) && some(w.owners(v), func(o *visit) bool { return o.faceless }))
		w.expect(rule, isRevoked || some(w.findings, func(f *finding) bool { return w.mayHold(v, f) }), "%s is held: %s", v, objections{w, v})
	}
	if v.has("duplicate.face") {
		isNew := func(o *visit) bool {
			isToldApart := func(own *visit) bool { return own.isCleared() && slices.Contains(own.lookAlikes, o.subject) }
			hasFace := o.face == v.face || (o.wasRetaken && o.accepted.look == v.face)
			return (o.isCleared() || o.isHeldCustomer()) && hasFace && o.person != v.person && !some(w.visitsOf(v), isToldApart)
		}
		w.expect("F: a look-alike is reviewed once", some(w.visits, isNew), "%s is a duplicate of nobody new", v)
	}
	onFile := filter(w.recognisedAs(v), (*visit).mayOwn)
	hasOtherFace := func(o *visit) bool { return o.look() != v.look() || o.wasRetaken }
	const rule = "B: rejected and abandoned attempts own nothing"
	if v.has("subject.changed") {
		isOther := some(onFile, func(o *visit) bool { return some(o.names, v.read.differsFrom) })
		w.expect(rule, isOther || w.hasLostAnything(v), "%s has the identity on file", v)
	}
	if v.has("subject.other_face") {
		w.expect(rule, some(onFile, hasOtherFace), "%s has the face on file", v)
	}
	if v.has("subject.contested") {
		isRival := func(o *visit) bool {
			return o != v && o.before.inCase && (hasOtherFace(o) || o.isUnfinished || o.has("subject.contested"))
		}
		w.expect(rule, some(w.visitsOf(v), isRival), "nobody else waits under the reference of %s", v)
	}
	if v.has("document.other_face") {
		owned := some(w.visits, func(o *visit) bool {
			hasReplacedOne := v.wasRetaken && some(v.names, func(i identity) bool { return o.hasShown(i.number) })
			return o.mayOwn() && (o.hasShown(v.document) || hasReplacedOne) && hasOtherFace(o)
		})
		w.expect(rule, owned, "nobody else was approved with the document of %s", v)
	}
}

func (w *world) checkRefusal(v *visit, err error) {
	if errors.Is(err, problem.New(problem.NoFaceOnFile, "")) && !strings.Contains(err.Error(), "consent") {
		verified := some(w.visits, func(o *visit) bool {
			return o.reference == v.reference && o.kind == state.KindIdentity && o.state == state.Approved && !o.faceless && !o.accepted.hasEnded()
		})
		mayBeRefused := w.days > retentionDays
		w.expect("F: a verified customer can re-authenticate", !verified || mayBeRefused, "%s has no face on file", v.reference)
		isImported := some(w.visits, func(o *visit) bool { return o.reference == v.reference && w.vouchesFor(o) && !w.isFaded(o) })
		w.expect("H: an imported customer can re-authenticate", !isImported || w.wasRestored, "%s has no face on file", v.reference)
	}
}

// These are a little less than the retention periods of applicants' templates, of pictures, and of everything else.
const applicantDays, pictureDays, retentionDays = 29, 360, 5 * 360

// checkStep checks what must hold after every step. named may be nil.
func (w *world) checkStep(named *visit) {
	var changed []*visit
	for _, v := range w.visits {
		w.checkErasure(v)
		if v.state == state.Erased {
			continue
		}
		w.noticeApproval(v)
		if v.before.isCleared() && v.customer {
			w.checkReach(v)
		}
		if v.inCase && !v.before.inCase && (v.before.isCleared() || v.kind == imported) && v.has("finding.shared", "screening.same_face") {
			w.raise(v, reached, possible)
			v.isOnlyReached = v.before.isCleared() && named != nil && named.person != v.person
		}
		if v.state != v.before.state {
			w.checkChange(v)
		}
		hasMoved := v.state != v.before.state || v.person != v.before.person
		if o := w.ownerOf(v); o != nil && o.isNameOpen {
			hasMoved = true
		}
		if v == named || hasMoved || some(w.findings, func(f *finding) bool { return f.since == w.now && w.shares(v, f) }) {
			changed = append(changed, v)
		}
	}
	w.checkRecords(changed)
}

func (w *world) checkErasure(v *visit) {
	switch {
	case w.gone[v.id] && v.before.state != state.Erased:
		w.expect("G: the erased stay erased", v.state == state.Erased, "%s is %s", v, v.state)
	case v.state == state.Erased && !w.gone[v.id]:
		w.expect("G: nobody is erased early", v.detached || w.days > retentionDays || w.corrected == everybody, "%s is erased", v)
		w.gone[v.id] = true
	}
	if w.held[v.subject] && v.before.state != state.Erased && w.corrected != everybody {
		w.expect("G: a hold prevents erasure", v.state != state.Erased, "%s is erased", v)
	}
}

// checkReach checks that a customer gets a case for a confirmed finding, and keeps their approval otherwise.
func (w *world) checkReach(v *visit) {
	for _, f := range w.against(v) {
		if v.state == state.Unmonitored && w.isOwn(v, f) && !some(w.visitsOf(v), func(o *visit) bool { return o.state == state.Approved }) {
			continue // nobody is left to question
		}
		isNew := f.since == w.now
		isWithdrawn := v.kind == imported && v.accepted.isReplaced
		if f.confirmed && isNew && !isWithdrawn && !w.mayBeVictim(v, f) && v.relationship != state.RelationshipEnded {
			w.expect("A: a confirmed finding opens a case for each customer", w.hasCase(v) || !v.isCleared(), "%s shares %s", v, w.name(f))
		}
		if f.kind == alert && w.isOwn(v, f) && !w.mayBeVictim(v, f) {
			w.expect("A: a customer's alert has a case", w.hasCase(v) || !v.isCleared(), "%s is approved in spite of %s", v, w.name(f))
		}
	}
	if v.isCleared() || w.corrected == v.before.person || slices.Contains(w.displaced, v.person) {
		return
	}
	hasCause := some(w.findings, func(f *finding) bool {
		return some(w.visitsOf(v), func(o *visit) bool {
			return o.customer && !w.isVictim(o, f) && (f.confirmed && w.mayShare(o, f) || f.kind == alert && w.isOwn(o, f))
		})
	})
	// What was approved by comparison with a stranger's face falls with the stranger's approval.
	hasCause = hasCause || some(w.visitsOf(v), func(o *visit) bool { return o.customer && !o.owns && o.differs && o.before.inCase && o.face == v.face })
	hasCause = hasCause || v.accepted.hasLapsed || v.accepted.isDisputed
	w.expect("F: a customer loses an approval only to a finding of their own", hasCause || w.corrected == everybody, "%s is %s", v, v.state)
	opened := filter(w.visitsOf(v), func(o *visit) bool { return o.queued && o.before.isCleared() })
	w.expect("A: a customer gets one case", len(opened) <= 1, "%v each have one", opened)
}

// checkChange checks a session whose state has changed.
func (w *world) checkChange(v *visit) {
	if v.hasAlertCase {
		for _, hit := range w.alerts(v) {
			party := partyOf(hit)
			if v.before.hasAlertCase && hit.Entry != fmt.Sprint(party, "-", w.entryIDs[party]) {
				continue // it was waiting under the entry's former id, so it has not come again
			}
			if least, _ := w.covered(v, party); least > 0 && only(w.visitsOf(v), func(o *visit) bool { return o.evidence(party) <= least }) {
				w.expect("C: the same facts do not alert again", hit.Judged != "", "%s has an alert on %s", v, hit.Entry)
			}
		}
	}
	if v.kind != imported && v.kind != kept && some(w.findings, func(f *finding) bool { return w.shares(v, f) }) {
		shown := w.bank.Get(w.bank.Operator, v.session())
		w.checkDiscreet("the operator's view of "+v.name, w.encode([]any{shown.Decision, shown.Votes}))
	}
	if v.state == state.Approved && v.typed.name != "" && v.kind != state.KindReauthentication {
		result, err := w.bank.Sessions.Result(w.ctx, w.bank.Operator, v.id)
		require.NoError(w.t, err, "reading the result as an operator")
		w.checkDiscreet("the result of "+v.name, string(result))
		w.expect("E: operators get the rectified identity", bytes.Contains(result, []byte(v.typed.name)), "the result of %s lacks it", v)
	}
}

// tellingWords holds parts of the codes, rules and texts that name a finding.
var tellingWords = []string{
	confidential, "finding.shared", "screening.hit", "screening.pep", "screening.same_face", "blocklist.face", "other_face", "watch-",
	"no_hit.failed", "not_listed.failed", "duty.same_face", "true match", "screening alert", "under suspicion", "for fraud", "match_accepted",
}

func (w *world) checkDiscreet(what, text string) {
	telling := filter(tellingWords, func(word string) bool { return strings.Contains(text, word) })
	w.expect("E: operators and customers see no finding", len(telling) == 0, "%s has %q", what, telling)
}

func (w *world) record(v *visit) *customers.Record {
	r, err := w.bank.Subjects.RecordOf(w.bank.Officer, v.subject)
	require.NoError(w.t, err, "reading the record of %s", v)
	return r
}

// checkRecords checks the record of each person who has one of the visits.
func (w *world) checkRecords(visits []*visit) {
	seen := map[string]bool{}
	for _, v := range visits {
		if v.state != state.Erased && !seen[v.person] {
			seen[v.person] = true
			record := w.record(v)
			w.checkRisk(v, record)
			w.checkName(v, record.Name, record.Birth)
		}
	}
}

func (w *world) checkRisk(v *visit, r *customers.Record) {
	lowered := 0
	for _, o := range w.visits {
		if o.person == v.person {
			lowered = max(lowered, w.lowered[o.subject])
		}
	}
	hasCause := some(w.judgements, func(j *judgement) bool { return j.accepted && w.visit(j.source).person == v.person }) // rightly or not
	faces := filter(w.owners(v), func(o *visit) bool { return o.face != "" && !o.accepted.hasEnded() })
	for _, f := range w.findings {
		isVictim := func(o *visit) bool { return w.isVictim(o, f) }
		hasCause = hasCause || !only(faces, isVictim) && some(w.visitsOf(v), func(o *visit) bool { return w.shares(o, f) })
		hasCause = hasCause || (f.elsewhere && w.visit(f.source).detached && w.visit(f.source).person == v.person) // its case has stayed

		// A revoked or replaced record has no face that could show otherwise.
		mayBeOthers := some(w.visitsOf(v), func(o *visit) bool {
			return o.mayOwn() && (w.mayBeVictim(o, f) || ((o.revoked || o.accepted.hasEnded() || o.isInDispute()) && w.visit(f.source).differs))
		})
		_, overruled := w.overruled(v, f)
		if !f.certain || !w.isOwn(v, f) || mayBeOthers || overruled != 0 {
			continue
		}
		rule := "A: a finding raises the risk"
		if lowered > 0 && f.since > lowered {
			rule = "C: a new finding ends a lower rating"
		}
		w.expect(rule, r.Risk == "high" || r.Risk == "medium" && !f.confirmed && f.kind != alert, "the risk is %s in spite of %s", r.Risk, w.name(f))
	}
	isRated := some(w.visitsOf(v), func(o *visit) bool { return some(o.files, func(f *importFile) bool { return f.risk != "low" }) })
	if !hasCause && !isRated {
		w.expect("F: only a finding of their own raises a customer's risk", r.Risk == "low", "the risk of %s is %s", v, r.Risk)
	}
}

// checkEnd checks what is too costly for every step.
func (w *world) checkEnd() {
	w.checkRecords(w.visits)
	file := w.bank.Cluster.Backup().File
	secrets := map[string]bool{confidential: true}
	for _, v := range w.visits {
		secrets[v.read.name], secrets[v.document] = true, true
	}
	delete(secrets, "")
	for secret := range secrets {
		w.expect("G: the state has no plain text", !bytes.Contains(file, []byte(secret)), "it has %q", secret)
	}
	damage, err := w.bank.Cluster.Store.State.Check(w.ctx, func(string) error { return nil }, func(int, int) {})
	require.NoError(w.t, err, "checking the state")
	w.expect("G: the state is consistent", len(damage) == 0, "%v", damage)
}
