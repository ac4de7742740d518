package histories

import (
	"slices"

	"gatehouse/store/state"
)

// This file follows how approvals and files establish an owner.

// establish takes in the approval of a session. The rules' verdict has no people.
func (w *world) establish(v *visit, by verdict) {
	switch {
	case v.kind == state.KindReauthentication:
		w.checkReauthenticated(v, by)
		return
	case v.kind == imported || v.kind == kept:
		w.restoreImportedFace(v, by)
		return
	}

	w.join(v, by)
	if v.accepted.isDisputed && v.accepted.isReplaced && by.people > 1 { // they accept its face anew
		v.accepted.hasLapsed = true
	}
	if v.isOnRecord() {
		if v.accepted.isDisputed { // the upgrade may have taken the other approval for the earlier one
			w.ownerOf(v).isNameOpen = true
		}
		return
	}

	current, holders := w.ownerOf(v), w.otherHolders(v)
	needed := w.peopleFor(v)
	isKnownDocument := current.hasAcceptedDocument(v, w.visitsOf(v))
	if isKnownDocument && by.people > 1 && current.hasOtherIdentity(v.identity()) { // after a join, the other identity may return
		isKnownDocument = false
	}
	w.checkAuthority(v, by, current, holders)
	own := first(w.established, func(o *owner) bool { return o.subject == v.subject })
	wasRenamed := v.accepted.isRenamed
	v.accepted = acceptance{
		evidence:   v.currentEvidence(),
		look:       v.look(),
		person:     v.person,
		hasLapsed:  by.people < needed && needed > 1, // only before the upgrade
		isBorrowed: max(by.people, needed) < 2 && own.peopleFor(v, filter(w.visitsOf(v), func(o *visit) bool { return o.subject == v.subject })) > 1,
	}
	if v.accepted.hasLapsed {
		current.isNameOpen = true
		return
	}

	w.takeFace(v, by)
	w.takeName(v, by, isKnownDocument)
	if wasRenamed { // its own document may still be known, like another session's
		w.ownerOf(v).isNameOpen = true
	}
	if by.people > 1 && by.earlierHolder != state.EarlierSamePerson {
		w.award(holders)
	}
}

func (m *model) isJustJoined(v *visit) bool {
	return some(m.visitsOf(v), func(o *visit) bool { return o.before.person != "" && o.person != o.before.person })
}

// join takes in that the approval of v has linked two references, if it has. Each may have had an owner.
func (w *world) join(v *visit, by verdict) {
	if !w.isJustJoined(v) || !v.wasAccepted() {
		return
	}

	for _, o := range filter(w.ownersOf(v), func(o *owner) bool { return o.subject != v.subject }) {
		own := filter(w.visitsOf(v), func(own *visit) bool { return own.subject == o.subject })
		if o.peopleFor(v, own) > 1 {
			w.expect("I: only two people join different customers", by.people > 1, "%s is joined to %+v", v, *o)
		}
	}
	o := w.takeOver(v)
	o.isNameOpen = true
	o.anchor = identity{}
}

// otherHolders returns the standing approvals of other people that have v's document with another face. It returns none if
// that was accepted for v's person too, as it is when two people take both holders for the same.
func (m *model) otherHolders(v *visit) []*visit {
	isHolder := func(o *visit) bool {
		return o.wasAccepted() && !o.accepted.hasEnded() && same(o.accepted.read.number, v.document) && o.accepted.look == v.look()
	}
	if some(m.visitsOf(v), isHolder) {
		return nil
	}

	return filter(m.visits, func(o *visit) bool {
		stands := o.state != state.Erased && o.wasAccepted() && !o.accepted.hasEnded()
		hasOtherFace := o.accepted.look != v.look() && !m.isFaded(o) && !some(m.visitsOf(o), isHolder) // people may have called both faces one
		return stands && o.person != v.person && same(o.accepted.read.number, v.document) && hasOtherFace
	})
}

func (w *world) takeFace(v *visit, by verdict) {
	matching := first(w.ownersOf(v), func(o *owner) bool { return o.hasStandingFace() && o.face == v.face })
	isOldPortrait := v.face == "" && by.earlierHolder == state.EarlierSamePerson
	isJoining := w.isJustJoined(v) && matching != nil
	if isJoining {
		w.retireFaces(v, by, matching.face)
	}

	o := w.takeOver(v)
	replacesJoined := w.isJustJoined(v) && by.people > 1 && some(w.ownersOf(v), func(joined *owner) bool { return joined.hasOtherFace(v) })
	if !isJoining && !isOldPortrait && (replacesJoined || o.hasOtherFace(v)) {
		w.retireFaces(v, by, "")
	}

	switch {
	case v.face == "":
		o.portraits = append(slices.Clip(o.portraits), v.portrait)
	case o.hasStandingFace():
	case isJoining:
		o.giveFace(v)
		o.faceFrom = matching.faceFrom
	default:
		o.giveFace(v)
	}
}

// retireFaces takes in that v replaces the faces of its person, except one that may be empty.
func (w *world) retireFaces(v *visit, by verdict, except string) {
	for _, o := range filter(w.ownersOf(v), func(o *owner) bool { return !same(o.face, except) }) {
		o.isRetired = o.face != ""
		o.portraits = nil
	}
	for _, earlier := range filter(w.visitsOf(v), func(own *visit) bool { return own != v && own.hasBroughtPictures() }) {
		if !earlier.accepted.isReplaced && !same(earlier.look(), except) {
			earlier.accepted.isReplaced = true
			earlier.accepted.replacedIn = w.now
			earlier.accepted.isOutgrown = by.earlierHolder == state.EarlierSamePerson
		}
	}
}

func (o *owner) giveFace(v *visit) {
	o.face = v.face
	o.faceFrom = v.id
	o.isRetired = false
}

func (w *world) takeName(v *visit, by verdict, isKnownDocument bool) {
	o := w.ownerOf(v)
	others := filter(w.visitsOf(v), func(own *visit) bool { return own != v && own.wasAccepted() })
	if i := v.identity(); i.name != "" && !isKnownDocument {
		for _, earlier := range others {
			earlier.accepted.isRenamed = earlier.accepted.isRenamed || (o.hasOtherIdentity(i) && i.isStrangerTo(earlier.accepted.read))
		}
		if i.differsFrom(o.name) {
			o.nameFrom = v.id
		}
		o.name = i
	}
	if by.people > 0 && w.hasRevokedName(v) {
		o.nameFrom = v.id
	}
	// The manual does not say whether a document is still known after its holder was replaced, or two were joined.
	o.isNameOpen = w.isJustJoined(v) || some(others, func(own *visit) bool {
		return !own.accepted.read.differsFrom(v.read) && (own.accepted.hasEnded() || own.accepted.isRenamed || own.isInDispute())
	})

	if by.people > 1 || o.anchor.name == "" {
		o.anchor = o.name
	}
}

// award takes in that two people have given a document to another holder.
func (w *world) award(holders []*visit) {
	for _, holder := range holders {
		w.expect("I: the earlier holder of a document loses the approval", holder.state != state.Approved, "%s is approved", holder)
		w.revoke(holder)
	}
}

// nameFromFile takes in a row of the bank's file, which names only somebody whom no approval has named. One person
// sends a file, and two approve an import.
func (w *world) nameFromFile(v *visit, row identity, people int) {
	isNamed := some(w.visitsOf(v), func(o *visit) bool {
		return o.wasAccepted() && (o.accepted.read.name != "" || o.accepted.typed.name != "")
	})
	current := w.ownerOf(v)
	if current != nil && !some(w.visitsOf(v), func(o *visit) bool { return o.wasAccepted() && !o.accepted.hasLapsed }) {
		current.isNameOpen = true // a revoked approval keeps its place only if it has brought the name
	}
	isReplaceable := people > 1 && !v.customer // its monitoring has ended
	if isNamed || (current != nil && current.hasOtherIdentity(row) && !isReplaceable) {
		return
	}

	o := w.takeOver(v)
	if o.anchor.name == "" || isReplaceable {
		o.anchor = row
	}
	o.isNameOpen = o.name.name != ""
	o.name = row
}

// faceFromFile takes in that an import, which two people approve, has given v a face or taken it away.
func (m *model) faceFromFile(v *visit) {
	if v.state == state.Erased {
		return
	}

	o := m.takeOver(v)
	switch {
	case v.face != "":
		o.giveFace(v)
		v.accepted = acceptance{}
	case o.faceFrom == v.id && (!o.isRetired || !some(m.visitsOf(v), (*visit).wasAccepted)): // only the photograph was retired
		o.isRetired = false
		m.findFaceAgain(o, v)
	}
}
