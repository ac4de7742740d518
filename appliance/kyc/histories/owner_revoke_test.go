package histories

import (
	"slices"

	"gatehouse/store/state"
)

// This file follows what revocations, restores and separations take from an owner.

// revoke retires what a visit has brought.
func (w *world) revoke(v *visit) {
	if !v.wasAccepted() && v.kind != imported {
		return
	}

	v.accepted.hasLapsed = true
	for _, o := range filter(w.visitsOf(v), func(o *visit) bool { return o.id > v.id && o.wasAccepted() && same(o.face, v.face) }) {
		o.accepted.isDisputed = o.accepted.isDisputed || (o.inCase && !o.before.inCase) // it may have been compared with that selfie
	}
	mayName := func(o *visit) bool { // a file's newer name has only waited
		return o.read.differsFrom(v.accepted.read) && o.kind == imported
	}
	if o := w.ownerOf(v); o != nil && some(w.visitsOf(v), mayName) {
		o.isNameOpen = true
	}
	for _, o := range w.established {
		if o.faceFrom != v.id || o.isRetired {
			continue
		}
		mayStay := v.kind == imported // a verification does not rest on a file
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
			w.expect("I: an approval that rests on a link ends with it", v.state != state.Approved, "%s is approved", v)
			v.accepted.hasLapsed = true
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
// no picture of their own, or one that still stands.
func (m *model) returnBorrowedFace(o *owner, v *visit) {
	if !some(m.visitsOf(v), (*visit).hasBroughtPictures) || m.sourceOfFace(o, v) != nil {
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
