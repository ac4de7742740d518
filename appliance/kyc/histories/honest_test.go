package histories

import (
	"maps"
	"slices"
	"strings"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/kyc/review"
	"gatehouse/store/state"
)

// This file checks invariant J: honest customers are served, and staff can do their work.

// genuine holds the passports that say who their carriers are.
var genuine = strings.Fields(`emeka emeka-renewed emeka-respelled emeka-aadhaar emeka-ktp ingrid ingrid-renewed twin lookalike impostor
	listed listed-renewed listed-aadhaar listed-ktp`)

// innocentFaults holds what can be wrong with an honest customer's pictures.
var innocentFaults = []string{"", "blurred", "expired", "doubtful", "dim", "chipped", "signed", "registered"}

// carrierOf returns who has sent their own passport, their own selfie or both, or "" if the pictures are anything else.
func carrierOf(passport, selfie string) string {
	document, documentFault, _ := strings.Cut(passport, "/")
	face, selfieFault, _ := strings.Cut(selfie, "/")
	carrier, _, _ := strings.Cut(document, "-")
	switch {
	case !slices.Contains(innocentFaults, documentFault), !slices.Contains(innocentFaults, selfieFault):
		return ""
	case document == "":
		return face
	case !slices.Contains(genuine, document), face != "" && face != carrier:
		return ""
	}
	return carrier
}

// cameFrom notes who has sent a visit's pictures, its row or its typed identity. All must be one person's own.
func (v *visit) cameFrom(carrier string) {
	v.isTainted = v.isTainted || carrier == "" || (v.carrier != "" && v.carrier != carrier)
	v.carrier = carrier
	if v.isTainted {
		v.carrier = ""
	}
}

func (v *visit) hasGoodPictures() bool { return !strings.Contains(v.passport+v.selfie, "/") }

// concerns reports whether a visit has ever had the reference, the face, a document or the name of a person of the cast.
func (o *visit) concerns(who string, v *visit) bool {
	isNamed := some(o.names, func(i identity) bool { return !i.isStrangerTo(identityOf(who)) })
	face := passports[who].Face
	return isNamed || o.person == v.person || same(o.reference, v.reference) || o.look() == face || o.hasShown(face) || o.wasRetaken
}

// isHarmless reports whether an honest customer's visit leaves nothing to decide.
func (v *visit) isHarmless() bool {
	switch v.state {
	case state.Approved, state.Monitored:
		return true
	case state.Collecting, state.Expired:
		return !v.inCase
	case state.Rejected: // a person's own expired documents are no finding
		return v.decidedIn == "" && strings.HasSuffix(v.passport, "/expired")
	}
	return false
}

// isUntouched reports whether v is an honest customer's, and the bank has met them only under this reference, as they are.
func (m *model) isUntouched(v *visit) bool {
	if v.carrier == "" || m.days >= validDays || m.listed[v.carrier] || m.staleList() != "" {
		return false
	}
	if some(m.findings, func(f *finding) bool { return (f.source != v.id || f.kind != doubt) && m.mayHold(v, f) }) {
		return false
	}
	if o := m.ownerOf(v); o != nil && (o.isRetired || some(m.visitsOf(v), m.hasLostFace)) {
		return false
	}

	return !some(m.visits, func(o *visit) bool {
		if o.id == v.id || (o.state == state.Erased && !o.detached) || !o.concerns(v.carrier, v) {
			return false
		}
		return o.carrier != v.carrier || o.reference != v.reference || v.reference == "" || !o.isHarmless()
	})
}

// staleList returns a party whose list may be too old to screen with, or "".
func (m *model) staleList() string {
	for _, party := range slices.Sorted(maps.Keys(m.published)) {
		if m.published[party] < m.days {
			return party
		}
	}
	return ""
}

// hasLostFace reports whether retention may have deleted the face that a visit has put on file.
func (m *model) hasLostFace(v *visit) bool {
	return v.face != "" && (v.wasAccepted() || v.kind == imported) && (v.faceless || m.days-v.day >= retentionDays)
}

// mustReauthenticate reports whether v is the selfie of a verified customer against whom nothing stands. What other people have
// tried under the reference does not count, until it has used up the attempts.
func (m *model) mustReauthenticate(v *visit) bool {
	all := filter(m.visits, func(o *visit) bool { return same(o.reference, v.reference) && o.state != state.Erased && o.id != v.id })
	if len(all) == 0 || !v.hasGoodPictures() || m.days >= retentionDays {
		return false
	}
	all = filter(m.visitsOf(all[0]), func(o *visit) bool { return o.id != v.id })
	face := passports[v.selfie].Face
	if o := m.ownerOf(all[0]); o == nil || o.face != face || o.isRetired {
		return false
	}

	own := filter(all, func(o *visit) bool { return o.wasAccepted() && o.kind == state.KindIdentity && !o.accepted.hasEnded() })
	stands := only(own, func(o *visit) bool {
		return (o.state == state.Approved || m.vouchesInReview(o)) && o.face == face && !o.faceless
	})
	failures := filter(all, func(o *visit) bool { return o.kind == state.KindReauthentication && o.state != state.Approved })
	mayBeLocked := len(failures) >= state.DefaultMaxReauthentications-1
	selfie := &visit{kind: v.kind, reference: v.reference, face: face, shown: []string{face}, observed: observed{person: all[0].person}}
	isOnlyAlert := func(f *finding) bool { return m.isExemptAlert(selfie, f) && m.vouchesInReview(m.visit(f.source)) }
	isHeld := some(m.findings, func(f *finding) bool { return m.mayHold(selfie, f) && !isOnlyAlert(f) })
	return stands && !mayBeLocked && !isHeld && !some(all, func(o *visit) bool { return o.withdrawn })
}

// checkServed checks that the rules have approved an honest customer. It is called before the model takes in the outcome.
func (w *world) checkServed(v *visit) {
	if v.before.inCase || !v.hasGoodPictures() {
		return
	}

	switch {
	case v.kind == state.KindReauthentication:
		if w.mustReauthenticate(v) {
			w.expect("J: the owner re-authenticates", v.state == state.Approved, "%s is %s: %s", v, v.state, objections{w, v})
		}
	case w.isUntouched(v) && w.peopleFor(v) == 0:
		w.expect("J: the rules approve an honest customer", v.state == state.Approved, "%s is %s: %s", v, v.state, objections{w, v})
	}
}

// checkTurnedAway checks a session that could not be created or submitted.
func (w *world) checkTurnedAway(v *visit, err error) {
	if v.kind == state.KindReauthentication {
		w.expect("J: the owner re-authenticates", !w.mustReauthenticate(v), "%s is refused: %v", v, err)
		return
	}
	w.expect("J: anybody can apply", false, "%s is refused: %v", v, err)
}

// checkClaim checks that compliance can take every open case on which it has not voted. err is the claim's.
func (w *world) checkClaim(v *visit, by access.Caller, err error) {
	if by.HasRole(access.Compliance) && v.queued && !slices.Contains(v.voters, by.Client) {
		w.expect("J: an officer can take an open case", err == nil, "that of %s is refused: %v", v, err)
	}
}

// checkVote checks that a valid vote on a claimed case was not refused, and that it was enough if the change takes one person.
func (w *world) checkVote(v *visit, by access.Caller, d review.Decision, c *review.Case, err error) {
	if !w.isValidVote(v, by, d) {
		return
	}
	w.expect("J: a valid vote is not refused", err == nil, "that on %s is: %v", v, err)

	isOrdinary := d.Outcome == state.Approved && v.kind != state.KindReauthentication && !v.wasRejected && len(v.voters) == 0
	if o := w.ownerOf(v); o != nil && o.face == "" && w.peopleFor(v) > 0 { // a first face takes a document of the record's identity
		return
	}
	if v.has("blocklist.face") { // its case stays as it is when the entry is removed
		return
	}
	if err == nil && isOrdinary && w.isUntouched(v) && !w.isFaded(v) && w.peopleFor(v) < 2 {
		w.expect("J: one person approves an honest customer", c.State == state.CaseDecided, "%s waits for another", v)
	}
}

func (m *model) isValidVote(v *visit, by access.Caller, d review.Decision) bool {
	if v.kind == imported || v.kind == kept { // few reasons fit a customer from a file
		return d.Reason == "not_established" || d.Reason == "withdrawn"
	}
	if d.Outcome == state.Rejected {
		return true
	}

	isPlain := slices.Contains([]string{"same_person", "confirmed", "other_on_file"}, d.Reason)
	isBarred := some(m.findings, func(f *finding) bool {
		if f.kind == alert && m.isOwn(v, f) {
			return true
		}
		return !by.HasRole(access.Compliance) && some(m.visitsOf(v), func(o *visit) bool { return m.mayShare(o, f) || m.mayShowInPortrait(o, f) })
	})
	isBarred = isBarred || some(m.judgements, func(j *judgement) bool { // one on weaker facts may leave its alert open
		return m.visit(j.source).person == v.person && j.least < v.evidence(j.party)
	})
	hasFace := v.kind != state.KindReauthentication || (v.decidedIn != "" && m.isComparedFaceOnFile(v))
	isBarred = isBarred || some(m.visitsOf(v), func(o *visit) bool { return o.withdrawn })
	return isPlain && !isBarred && hasFace && v.hasName() && !v.wasRetaken && !v.isUnfinished
}

// hasName reports whether a session has a name to screen, or needs none.
func (v *visit) hasName() bool {
	return v.kind == state.KindReauthentication || v.identity().name != ""
}

// isComparedFaceOnFile reports whether a re-authentication shows the owner, and nothing has happened to any of their approvals.
func (m *model) isComparedFaceOnFile(v *visit) bool {
	o := m.ownerOf(v)
	verifications := filter(m.visits, func(own *visit) bool {
		return own.person == v.person && own.face != "" && (own.wasAccepted() || own.kind == imported)
	})
	return o != nil && o.face == v.face && !o.isRetired && o.faceFrom < v.id && !v.wasSeparated &&
		only(verifications, func(own *visit) bool { return own.state == state.Approved && own.face == v.face })
}
