package histories

import (
	"slices"

	"gatehouse/store/state"
)

// This file knows whom the bank has established for each reference. It follows the table of changes in
// docs/compliance/findings.md, and learns from the product only which sessions were decided, and which references are linked.

// owner is the person whom the bank has last established for a reference.
type owner struct {
	subject string
	since   int // orders the owners of linked references

	name     identity
	nameFrom string   // the ID of the approval that has brought it, or empty
	anchor   identity // the identity that was first established, or last accepted by two people
	// isNameOpen lets the profile choose among the accepted names once, after a change for which the manual names none.
	isNameOpen bool

	face      string   // from a selfie or an import
	faceFrom  string   // the ID of the visit that has brought it
	portraits []string // of the owner's document checks
	isRetired bool     // the face was revoked or replaced, and two people have accepted none since
}

// evidence is what a session puts before those who decide it.
type evidence struct {
	submission  int
	read, typed identity
}

// acceptance is a visit's last approval.
type acceptance struct {
	evidence
	look       string
	person     string // to whom its subject belonged then
	hasLapsed  bool   // it was revoked, or has contradicted the owner, so that approving it again is a change
	isReplaced bool   // two people have put another face on file since
	replacedIn int    // that step
	isMistaken bool   // and have called it a mistake or an impostor's while it had a case
	isOutgrown bool   // or have recorded that it shows the same person
	isRenamed  bool   // two people have put another identity on file since
	isDisputed bool   // it has got a case because it contradicts another approval, and may be off the record until that is approved
	isBorrowed bool   // only the owner of a linked reference has that identity or face
}

func (v *visit) currentEvidence() evidence { return evidence{v.submissions, v.read, v.typed} }

func (v *visit) wasAccepted() bool { return v.accepted.submission > 0 }

// isOnRecord reports whether a visit was accepted as it is now, so that approving it again changes nothing.
func (v *visit) isOnRecord() bool {
	return v.accepted.evidence == v.currentEvidence() && !v.accepted.hasLapsed
}

func (v *visit) hasBroughtPictures() bool { return v.wasAccepted() || v.faceFrom != nil }

// isInDispute reports whether what a visit has brought may be off the record. One person can close the case of an import, and its
// face then stays retired.
func (v *visit) isInDispute() bool {
	return v.accepted.isDisputed && (v.kind == imported || !v.isCleared())
}

// hasEnded reports whether what an approval has brought is no longer on the record.
func (a acceptance) hasEnded() bool { return a.hasLapsed || a.isReplaced }

// hasLostAnything reports whether a face or an identity was taken off the record of v's person, or of one whom v may be taken for.
func (m *model) hasLostAnything(v *visit) bool {
	return some(m.recognisedAs(v), func(own *visit) bool {
		isLost := func(o *visit) bool {
			return o.subject == own.subject && (o.accepted.hasEnded() || o.accepted.isDisputed)
		}
		return some(m.visits, isLost) || some(m.ownersOf(own), func(o *owner) bool { return o.isRetired })
	})
}

// hasOnlyDisputedFaces reports whether each face of v's person is in dispute.
func (m *model) hasOnlyDisputedFaces(v *visit) bool {
	faces := filter(m.visitsOf(v), func(o *visit) bool { return o.face != "" && o.hasBroughtPictures() && !o.accepted.hasEnded() })
	return only(faces, (*visit).isInDispute)
}

// hasRevokedName reports whether the approval that has named v's person was revoked, so that the name takes one person again.
func (m *model) hasRevokedName(v *visit) bool {
	return some(m.ownersOf(v), func(o *owner) bool {
		source := m.visit(o.nameFrom)
		return source != nil && source.accepted.hasLapsed
	})
}

// ownerOf returns the owner of v's person, or nil.
func (m *model) ownerOf(v *visit) (newest *owner) {
	for _, o := range m.ownersOf(v) {
		if newest == nil || o.since > newest.since {
			newest = o
		}
	}
	return newest
}

// ownersOf returns the owners of v's reference and of those that are linked to it.
func (m *model) ownersOf(v *visit) []*owner {
	visits := m.visitsOf(v)
	return filter(m.established, func(o *owner) bool {
		return some(visits, func(own *visit) bool { return own.subject == o.subject })
	})
}

// takeOver makes the owner of v's person that of v's own reference, and returns it for a change.
func (m *model) takeOver(v *visit) *owner {
	o := &owner{}
	if current := m.ownerOf(v); current != nil {
		o = new(*current)
	}
	o.subject = v.subject
	for _, other := range m.established {
		o.since = max(o.since, other.since+1)
	}

	m.established = append(filter(m.established, func(other *owner) bool { return other.subject != v.subject }), o)
	return o
}

// hasOtherFace reports whether approving v would change the owner's face.
func (o *owner) hasOtherFace(v *visit) bool {
	switch {
	case v.face == "" && slices.Contains(o.portraits, v.portrait):
		return false
	case o.isRetired:
		return v.face != "" || v.portrait != o.face
	case o.face != "":
		return v.look() != o.face
	}
	return len(o.portraits) > 0 && !slices.Contains(o.portraits, v.look())
}

func (o *owner) hasStandingFace() bool { return o != nil && o.face != "" && !o.isRetired }

func (o *owner) hasOtherIdentity(i identity) bool {
	if i.name == "" || o.name.name == "" || !i.differsFrom(o.name) {
		return false
	}
	return i.isStrangerTo(o.name) || (o.anchor.name != "" && i.isStrangerTo(o.anchor))
}

// hasAcceptedDocument reports whether v shows a document that was accepted in one of some visits, or a renewal of the one whose name
// was corrected to the owner's. That renames nobody. o may be nil.
func (o *owner) hasAcceptedDocument(v *visit, among []*visit) bool {
	return o != nil && v.typed.name == "" && some(among, func(own *visit) bool {
		was := own.accepted
		isRenamed := was.isRenamed || (was.typed.name != "" && was.typed.isStrangerTo(v.read))
		isKnown := was.read.number == v.read.number || was.typed == o.name
		return own.wasAccepted() && isKnown && !was.read.differsFrom(v.read) && !was.hasLapsed && !isRenamed
	})
}

// peopleFor returns how many people it takes to approve v, if o is the owner of some visits. o may be nil.
func (o *owner) peopleFor(v *visit, own []*visit) int {
	switch i := v.identity(); {
	case o == nil:
		return 0
	case o.hasOtherFace(v):
		return 2
	case o.hasAcceptedDocument(v, own):
		return 0
	case o.hasOtherIdentity(i):
		return 2
	case i.name != "" && o.name.name != "" && i.differsFrom(o.name):
		return 1
	}
	return 0
}

func (m *model) peopleFor(v *visit) int { return m.ownerOf(v).peopleFor(v, m.visitsOf(v)) }

// wouldReplace reports whether v has another identity or face than the owner, or a first face with another name.
func (m *model) wouldReplace(v *visit) bool {
	needed := m.peopleFor(v)
	return needed > 1 || (needed == 1 && v.face != "" && m.ownerOf(v).face == "")
}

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

	if w.old {
		w.startOver(v)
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

// startOver takes in that the old version has approved v while no other approval stands. It lets one person type over the identity,
// and anybody follow a revoked face. The upgrade sees no contradiction in either.
func (m *model) startOver(v *visit) {
	if m.ownerOf(v) == nil || some(m.visitsOf(v), func(o *visit) bool { return o != v && o.mayOwn() }) {
		return
	}

	o := m.takeOver(v)
	if o.isRetired {
		o.face, o.faceFrom = "", ""
		o.isRetired = false
	}
	if v.wasAccepted() && v.typed.name != "" {
		o.name, o.anchor = v.typed, v.typed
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

// disputeContradictions takes in the cases that the upgrade has opened for approvals that contradict each other.
func (m *model) disputeContradictions() {
	for _, v := range filter(m.visits, func(v *visit) bool { return v.state != state.Erased && v.hasBroughtPictures() }) {
		contradicts := func(o *visit) bool {
			if o.person == v.person {
				isRetyped := o.id < v.id && o.accepted.typed.name != "" && o.accepted.typed.isStrangerTo(v.identity())
				isJoined := o.subject != v.subject && o.wasAccepted() && o.identity().isStrangerTo(v.identity())
				isSeparated := o.accepted.isBorrowed && o.wasSeparated
				isAppealed := o.id < v.id && o.wasRejected && v.accepted.isReplaced // the upgrade takes that for the earlier approval
				return o.accepted.hasLapsed || isRetyped || isJoined || isSeparated || isAppealed
			}
			return o.hasBroughtPictures() && o.look() != v.look() && some(m.visitsOf(v), func(own *visit) bool { return o.hasShown(own.document) })
		}
		if v.inCase && some(m.visits, contradicts) {
			v.accepted.isDisputed = true
			m.ownerOf(v).isNameOpen = true
		}
	}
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
		return stands && o.person != v.person && same(o.accepted.read.number, v.document) && o.accepted.look != v.look() && !m.isFaded(o)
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
			earlier.accepted.isOutgrown = by.earlierHolder == state.EarlierSamePerson && w.hasRecords()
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

	// Without records, the newest session gives the name, whenever it was approved and whichever document it has.
	if !w.hasRecords() && (isKnownDocument || some(others, func(own *visit) bool { return own.id > v.id })) {
		o.isNameOpen = true
	}

	if by.people > 1 || o.anchor.name == "" {
		o.anchor = o.name
	}
}

// award takes in that two people have given a document to another holder.
func (w *world) award(holders []*visit) {
	for _, holder := range holders {
		w.expectOfRecord("I: the earlier holder of a document loses the approval", holder.state != state.Approved, "%s is approved", holder)
		if w.hasRecords() {
			w.revoke(holder)
		}
	}
}

// revoke retires what a visit has brought.
func (w *world) revoke(v *visit) {
	if !v.wasAccepted() && v.kind != imported {
		return
	}

	v.accepted.hasLapsed = true
	mayName := func(o *visit) bool { // a file's newer name has only waited, and without records a joined customer's returns
		return o.read.differsFrom(v.accepted.read) && (o.kind == imported || (!w.hasRecords() && o.subject != v.subject))
	}
	if o := w.ownerOf(v); o != nil && some(w.visitsOf(v), mayName) {
		o.isNameOpen = true
	}
	for _, o := range w.established {
		if o.faceFrom != v.id || o.isRetired {
			continue
		}
		mayStay := !w.hasRecords() || v.kind == imported // a verification does not rest on a file, nor in the previous release on another
		source := w.sourceOfFace(o, v)
		isIndependent := source != nil && source.wasAccepted() && source.subject != v.subject && source.accepted.person != v.accepted.person
		if isIndependent || (mayStay && source != nil) {
			w.findFaceAgain(o, v)
			continue
		}
		o.isRetired = true
		for _, resting := range filter(w.visitsOf(v), func(own *visit) bool { return own.wasAccepted() && own.face == o.face }) {
			resting.accepted.hasLapsed = resting.accepted.hasLapsed || !resting.accepted.isReplaced
		}
	}
}

// keepRetired takes in that a restore brings back no face that was revoked later, or replaced by that of another person.
func (w *world) keepRetired(newest memory) {
	for _, later := range newest.visits {
		v := w.visit(later.id)
		if v == nil || v.state == state.Erased || !v.hasBroughtPictures() || v.accepted.hasEnded() {
			continue
		}

		v.accepted.isDisputed = v.accepted.isDisputed || later.accepted.isDisputed
		isDisowned := later.accepted.isReplaced && !later.accepted.isOutgrown
		if isDisowned || later.accepted.hasLapsed {
			w.revoke(v)
		}
	}
}

// restoreImportedFace takes in that two people have overturned the rejection of an imported customer.
func (m *model) restoreImportedFace(v *visit, by verdict) {
	if o := m.ownerOf(v); o != nil && o.faceFrom == v.id && by.people > 1 && v.accepted.hasLapsed {
		o.isRetired = false
		v.accepted.hasLapsed = false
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
	isReplaceable := w.old || (people > 1 && !v.customer) // its monitoring has ended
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
	case o.faceFrom == v.id && !o.isRetired:
		m.findFaceAgain(o, v)
	}
}

// sourceOfFace returns the first standing approval or import of v's person that has the owner's face, or nil.
func (m *model) sourceOfFace(o *owner, v *visit) *visit {
	return first(m.visitsOf(v), func(own *visit) bool {
		return own.face == o.face && own.hasBroughtPictures() && !own.accepted.hasEnded()
	})
}

// findFaceAgain gives the owner's face another source. Without one, there is no face.
func (m *model) findFaceAgain(o *owner, v *visit) {
	source := m.sourceOfFace(o, v)
	if source == nil {
		o.face, o.faceFrom = "", ""
		return
	}
	o.faceFrom = source.id
}

// separateOwners takes in that visits which were one person's have been detached or unlinked.
func (w *world) separateOwners(together []*visit) {
	for _, v := range together {
		if v.detached {
			w.revokeDetached(v, together)
		}
	}

	for _, v := range filter(together, func(v *visit) bool { return v.state != state.Erased }) {
		v.wasSeparated = true
		isAlone := !some(w.visitsOf(v), func(o *visit) bool { return o.subject != v.subject })
		if v.accepted.isBorrowed && isAlone && !v.accepted.hasLapsed {
			w.expectOfRecord("I: an approval that rests on a link ends with it", v.state != state.Approved, "%s is approved", v)
			v.accepted.hasLapsed = w.hasRecords()
		}
		hasOtherName := func(o *visit) bool { return o.mayOwn() && some(o.names, v.identity().differsFrom) }
		if v.wasAccepted() && v.inCase && !v.accepted.isReplaced && some(w.visitsOf(v), hasOtherName) { // its name may have passed only because of the link
			v.accepted.isDisputed = true
		}
		for _, o := range w.ownersOf(v) {
			o.isNameOpen = true
			if !some(w.visitsOf(v), func(own *visit) bool { return slices.Contains(own.names, o.anchor) }) {
				o.anchor = identity{}
			}
			if source := w.visit(o.faceFrom); source != nil && source.person != v.person {
				w.returnBorrowedFace(o, v)
			}
		}
	}
}

// returnBorrowedFace takes in that the source of the owner's face has left v's person. A retired face stays so, unless they have
// no picture of their own.
func (m *model) returnBorrowedFace(o *owner, v *visit) {
	if !some(m.visitsOf(v), (*visit).hasBroughtPictures) {
		o.isRetired = false
	}
	if !o.isRetired {
		m.findFaceAgain(o, v)
	}
}

// revokeDetached takes in that two people have found v to be of another customer. A reference that has had no other is free again.
func (w *world) revokeDetached(v *visit, together []*visit) {
	if !v.wasAccepted() {
		return
	}
	w.revoke(v)

	remaining := filter(together, func(o *visit) bool { return o.state != state.Erased && (o.wasAccepted() || o.kind == imported) })
	w.established = filter(w.established, func(o *owner) bool {
		if !some(together, func(own *visit) bool { return own.subject == o.subject }) {
			return true
		}
		o.anchor = identity{}
		if o.faceFrom == v.id && !some(remaining, func(own *visit) bool { return own.face != "" }) {
			o.face, o.faceFrom = "", ""
			o.isRetired = false
		}
		o.portraits = filter(o.portraits, func(p string) bool { return some(remaining, func(own *visit) bool { return own.accepted.look == p }) })
		return some(remaining, func(own *visit) bool { return own.subject == o.subject })
	})
}
