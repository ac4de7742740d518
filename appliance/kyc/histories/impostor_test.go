package histories

import (
	"cmp"

	"gatehouse/store/command"
	"gatehouse/store/state"
)

// This file knows the records that confirmed impostors get. Such a record only repeats a finding until the victim is erased, and
// becomes a visit then.

// followImpostor reports whether a row is an impostor's record that is no visit. The session that it repeats must have been observed.
func (w *world) followImpostor(row *command.Session) (isHidden bool) {
	original := w.visit(cmp.Or(w.impostors[row.Id], row.AlertsOf))
	if original == nil || w.visit(row.Id) != nil || (original.detached && w.impostors[row.Id] == "") {
		return false
	}
	w.impostors[row.Id] = original.id

	switch {
	case row.State == state.Erased:
		if w.days > retentionDays { // its own retention may have ended
			w.loseImpostorsFace(original)
		}
		return true
	case original.state != state.Erased || original.detached:
		return true
	}
	w.keepImpostor(original, row.Id)
	return false
}

func (m *model) loseImpostorsFace(v *visit) {
	for _, f := range filter(m.findings, func(f *finding) bool { return f.source == v.id && f.isDismissible() }) {
		f.face = ""
		v.disputed = true
	}
}

// keepImpostor adds the visit that has the face and the confirmed finding of an erased session, and nothing else of it.
func (w *world) keepImpostor(original *visit, id string) {
	v := &visit{name: original.name + "-kept", id: id, kind: kept, day: original.day}
	v.face, v.selfie = original.face, original.selfie
	v.live, v.unproven = original.live, original.unproven
	v.shown = filter(original.shown, func(one string) bool { return passports[one].Face != "" })
	v.wasRetaken, v.disputed = original.wasRetaken, original.disputed
	v.isTainted = true
	w.visits = append(w.visits, v)

	confirmed := filter(w.findings, func(f *finding) bool { return f.source == original.id && f.kind == fraud })
	for _, f := range confirmed {
		own := *f
		own.source, own.document = id, ""
		own.certain = f.certain && f.face != ""
		w.findings = append(w.findings, &own)
	}
	w.expect("G: only a confirmed impostor outlasts an erasure", len(confirmed) > 0 || w.wasRestored, "%s has a record", original)
}

// impostorsOf returns the sessions under the references of v's person that staff have rejected for fraud, and whose face is not the
// owner's.
func (m *model) impostorsOf(v *visit) []*visit {
	owner := m.ownerOf(v)
	if !owner.hasStandingFace() || m.days >= pictureDays {
		return nil
	}

	return filter(m.visitsOf(v), func(o *visit) bool {
		return some(m.findings, func(f *finding) bool {
			return f.source == o.id && f.kind == fraud && f.certain && f.face != "" && f.face != owner.face && o.kind != imported
		})
	})
}

// ownSessions returns the sessions under the references of v's person that have the only face which the bank has ever accepted for
// them. Without such a face, it returns those that show the person who has the name in the bank's file.
func (m *model) ownSessions(v *visit) []*visit {
	all := m.visitsOf(v)
	onFile := filter(all, func(o *visit) bool { return o.wasAccepted() || o.kind == imported })
	return filter(all, func(own *visit) bool {
		return own.face != "" && only(onFile, func(o *visit) bool {
			if o.wasAccepted() || o.wasPictured {
				return o.look() == own.face && !o.wasRetaken
			}
			return own.face == own.portrait && !some(o.names, own.read.isStrangerTo) && !own.wasRetaken
		})
	})
}

// checkOwnFaceErased checks, after a customer's erasure, that none of their own sessions is left as an impostor's.
func (w *world) checkOwnFaceErased(own []*visit) {
	for _, v := range own {
		w.expect("G: a customer's own face does not outlast their erasure", !w.isKept(v), "that of %s is kept", v)
	}
}

func (m *model) isKept(v *visit) bool {
	return some(m.visits, func(o *visit) bool { return m.impostors[o.id] == v.id && o.state != state.Erased })
}

// checkImpostorsKept checks, after the erasure of their victim, that some impostors are still known.
func (w *world) checkImpostorsKept(impostors []*visit) {
	for _, v := range impostors {
		w.expect("A: erasing the victim keeps the impostor's finding", w.isKept(v), "that of %s is gone", v)
	}
}
