package histories

import "slices"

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
		isRenamed := (was.isRenamed && o.hasOtherIdentity(v.read)) || (was.typed.name != "" && was.typed.isStrangerTo(v.read))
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
