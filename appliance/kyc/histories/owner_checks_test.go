package histories

import (
	"slices"
	"strings"

	"gatehouse/appliance/kyc/standing"
	"gatehouse/store/state"
)

// This file checks invariant I: only the person whom the bank has last established for a reference is its customer.

// checkFollowers checks that the decision of a case has settled no stranger's session along with its own. An approval also returns
// those that are on the record, a replaced approval has no case of its own, and a rejection as listed is about the whole reference.
func (w *world) checkFollowers(decided *visit, reason string) {
	showsSomebody := func(v *visit) bool { return v.look() != "" && !v.wasRetaken && !w.isFaded(v) && !v.accepted.isReplaced }
	settled := filter(w.visits, func(v *visit) bool {
		return v.before.inCase && !v.inCase && v.before.decidedIn == state.CaseID(decided.id) && showsSomebody(v)
	})
	applications := filter(settled, func(v *visit) bool { return !v.isOnRecord() && v.kind != imported })
	for _, v := range applications {
		for _, o := range settled {
			isReplacement := v == decided && decided.state != state.Rejected && !slices.Contains(applications, o)
			isApart := reason != state.ReasonListed && !isReplacement && v.look() != o.look() && (o == decided || v == decided)
			w.expect("I: one decision is about one person", !isApart, "%s was decided together with %s", v, o)
		}
	}
}

// checkAuthority checks that enough people have approved what v changes. current may be nil.
func (w *world) checkAuthority(v *visit, by verdict, current *owner, holders []*visit) {
	if len(holders) > 0 {
		w.expect("I: a document gets another holder only from two people", by.people > 1, "%v have that of %s", holders, v)
	}

	switch needed := w.peopleFor(v); {
	case needed == 1:
		w.expect("I: the rules change no name or date of birth", by.people > 0, "%s renames %s", v, current.name.name)
	case needed > 1 && current.hasOtherFace(v) && v.face == "" && w.isFaded(v): // a portrait that is gone changes no face
	case needed > 1 && current.hasOtherFace(v):
		w.expect("I: only two people change a face", by.people > 1, "%s has %d votes, and the owner is %+v", v, by.people, *current)
	case needed > 1:
		w.expect("I: only two people change an identity", by.people > 1, "%s has %d votes, and the owner is %+v", v, by.people, *current)
	}
}

// checkNoticed checks that the rules have approved no session that takes a customer's document or a fraudster's portrait elsewhere.
func (w *world) checkNoticed(v *visit) {
	isHeld := v.state != state.Approved
	if v.isSlip && v.submissions == 1 {
		w.expect("I: another customer's selfie file is a replay", isHeld, "%s is approved", v)
	}

	for _, o := range filter(w.visits, func(o *visit) bool { return o.state == state.Monitored && o.person != v.person }) {
		isKnown := some(w.visitsOf(v), func(own *visit) bool { return own.accepted.read.number == v.document || own.kind == imported })
		if same(o.read.number, v.document) && !isKnown && !o.accepted.isReplaced {
			w.expect("I: an imported document under a new reference is noticed", isHeld, "%s has that of %s", v, o)
		}
	}

	for _, o := range w.rivalsOf(v) {
		w.expect("I: an application in review keeps its reference from another face", isHeld, "%s is approved while %s waits", v, o)
		isApart := !v.inCase || v.before.inCase || v.decidedIn != o.decidedIn
		w.expect("I: two applicants for one reference have a case each", isApart, "%s shares that of %s", v, o)
	}

	for _, o := range w.duplicatesOf(v) {
		w.expect("I: a customer's face under another reference is noticed", isHeld, "%s has that of %s, which is %s", v, o, o.state)
	}

	for _, f := range w.findings {
		_, overruled := w.overruled(v, f)
		isNew := !some(w.visitsOf(v), (*visit).wasAccepted)
		if v.kind == state.KindDocument && f.certain && same(f.face, v.portrait) && overruled == 0 && isNew {
			w.expect("I: a document check's portrait is searched among the findings", isHeld, "%s shows the face in %s", v, w.name(f))
		}
	}
}

// rivalsOf returns the applications in review that show another person than v, or are contested, if their reference has never had a face.
func (w *world) rivalsOf(v *visit) []*visit {
	if v.kind == state.KindReauthentication || some(w.visitsOf(v), (*visit).hasBroughtPictures) {
		return nil
	}

	return filter(w.visitsOf(v), func(o *visit) bool {
		isApplication := o.kind == state.KindIdentity || o.kind == state.KindDocument
		isKept := o.look() != "" && !o.wasRetaken && !o.withdrawn && !w.isFaded(o)
		isOther := isKept && o.look() != v.look()
		return o != v && isApplication && o.before.state == state.InReview && (isOther || o.has(standing.ReasonContested))
	})
}

// duplicatesOf returns the other customers' approvals that have the face of a verification, also while they are in a case. It leaves
// out those whom staff may have told apart from v's person, and returns none if the rules ignore duplicates.
func (w *world) duplicatesOf(v *visit) []*visit {
	if v.kind != state.KindIdentity || w.rules == "lax" || v.before.inCase {
		return nil
	}

	return filter(w.visits, func(o *visit) bool {
		isCustomer := o.kind == state.KindIdentity && o.wasAccepted() && !o.accepted.hasEnded() && (o.state == state.Approved || o.inCase)
		isKept := !o.faceless && !o.wasRetaken && !o.withdrawn && !o.wasRejected && w.days-o.day < retentionDays
		return isCustomer && isKept && o.face == v.face && o.person != v.person && !w.mayBeToldApart(v, o)
	})
}

// mayBeToldApart reports whether staff have called one of the people of two visits a look-alike.
func (m *model) mayBeToldApart(v, o *visit) bool {
	return some(slices.Concat(m.visitsOf(v), m.visitsOf(o)), func(one *visit) bool { return one.wasToldApart })
}

// checkReauthenticated checks an approved re-authentication. Two people may overrule the comparison, which changes no owner.
func (w *world) checkReauthenticated(v *visit, by verdict) {
	if by.people > 1 {
		return
	}

	o := w.ownerOf(v)
	w.expect("I: only the owner re-authenticates", o != nil && o.face == v.face, "%s has passed, and the owner is %+v", v, o)
	w.expect("I: a retired face does not re-authenticate", o == nil || !o.isRetired, "%s has passed", v)
}

// checkName checks the name in the profile of v's person.
func (w *world) checkName(v *visit, shown, birth string) {
	o := w.ownerOf(v)
	if o == nil || o.name.name == "" {
		return
	}

	isRevoked := func(own *visit) bool {
		return own.kind != imported && (!own.wasAccepted() || own.accepted.hasLapsed || own.isInDispute())
	}
	wasAccepted := func(own *visit) bool { return own.wasAccepted() && strings.EqualFold(shown, own.accepted.read.name) }
	if all := w.visitsOf(v); only(all, isRevoked) && !some(all, wasAccepted) { // with no approval left, it may show an applicant
		return
	}

	if o.isNameOpen {
		w.chooseName(o, v, shown, birth)
	}
	o.isNameOpen = false
	w.expect("I: the profile has the name that was last accepted", strings.EqualFold(shown, o.name.name), "that of %s has %q, not %q", v, shown, o.name.name)
}

// chooseName gives an owner the name that the profile shows, if that was once accepted or imported for the person.
func (m *model) chooseName(o *owner, v *visit, shown, birth string) {
	isNamed := func(own *visit) bool {
		return own.kind == imported || own.accepted.read.name+own.accepted.typed.name != ""
	}
	if !some(m.visitsOf(v), isNamed) {
		o.name = identity{}
	}

	for _, own := range filter(m.visitsOf(v), func(own *visit) bool { return !own.accepted.isBorrowed || !own.accepted.hasLapsed }) {
		names := []identity{own.accepted.read, own.accepted.typed}
		if own.kind == imported {
			names = append(slices.Clip(own.names), own.read) // its row, rather than its scan
		}
		for _, i := range names {
			isChosen := strings.EqualFold(o.name.name, shown) && o.name.birth == birth // two identities differ only in that
			if i.name != "" && strings.EqualFold(i.name, shown) && !isChosen {
				o.name = i
			}
		}
	}
}

// noticeApproval takes in an approval that neither a submission nor a vote has brought, as when an alert is withdrawn.
func (w *world) noticeApproval(v *visit) {
	isNew := v.state == state.Approved && v.before.state != state.Approved
	if isNew && v.kind != state.KindReauthentication && w.corrected != everybody && v.accepted.evidence != v.currentEvidence() {
		w.establish(v, verdict{})
	}
}
