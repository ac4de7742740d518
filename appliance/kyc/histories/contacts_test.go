package histories

import (
	"slices"

	"gatehouse/appliance/kyc/customerfile"
	"gatehouse/store/state"
)

// This file has rules 1 and 2: an application's contacts, and which of them are harmless or weighed.

// isContact says whether o shares the reference, the document or the face of v.
func (m *model) isContact(v, o *visit) truth {
	if o == v || o.state == state.Erased {
		return no
	}
	byFinding := anyOf(m.findingsOf(o), func(f *finding) truth { return m.shares(v, f) })
	byFace := anyOf(v.shown, func(face string) truth { return min(v.showsFace(face), m.isFoundBy(o, face)) })
	byDocument := min(v.sharesDocument(o), m.keepsDocument(o))
	// The rules may have joined it to a customer whose reference it has not given.
	byReference := min(is(o.person == v.person), surelyIf(v.reference != "" || o.subject == v.subject || len(m.entriesOf(o)) > 0))
	return max(byReference, byFinding, byFace, byDocument)
}

// isFoundBy says whether a later application finds o by a face. It cannot find a portrait.
func (m *model) isFoundBy(o *visit, face string) truth {
	if o.kind == state.KindDocument || passports[face].Face != face {
		return no
	}
	isCustomers := anyOf(m.entriesOf(o), func(e *entry) truth { return min(is(o.stands), m.hasOnFile(e, face)) })
	isRecent := surelyIf(m.days-o.day < applicantDays && o.kind == state.KindIdentity && o.state != state.Collecting && o.state != state.Expired)
	return min(o.showsFace(face), max(isCustomers, min(isRecent, max(o.isSenders, maybe))))
}

// keepsDocument says whether the bank has kept the number of o's document.
func (m *model) keepsDocument(o *visit) truth {
	return surelyIf(o.kind != kept && o.state != state.Collecting && o.state != state.Expired && m.days-o.day < retentionDays)
}

// isHarmless says whether the contact o is on the list of rule 2.
func (m *model) isHarmless(v, o *visit) truth {
	if o.kind == reported { // the page does not say
		return maybe
	}
	hasFinding := anyOf(m.findingsOf(o), func(f *finding) truth { return f.stands })
	isDismissed := min(is(o.isDismissed && !o.stands), surelyIf(!o.inCase || len(o.voters) == 0)) // a secret vote may be against it
	isPlain := min(is(!o.wasOverruled), max(m.isThisCustomer(v, o), m.isOwnAttempt(v, o)))
	return min(not(hasFinding), max(isDismissed, isPlain))
}

func (m *model) isThisCustomer(v, o *visit) truth {
	isSame := is(o.person == v.person)
	if v.reference == "" || o.reference == "" {
		isSame = max(isSame, anyOf(m.recordOf(o), func(e *entry) truth {
			isNamed := between(e.identity.is(v.identity()) && e.source == o.id, some(e.names, v.identity().is))
			return min(max(m.hasOnFile(e, v.look()), perhapsIf(e.face == "")), isNamed, surelyIf(e.isSelfie && v.face != ""))
		}))
	}
	hasOtherFace := o.look() != "" && o.showsFace(v.look()) != yes
	hasEnded := o.relationship == state.RelationshipEnded && o.endedIn >= o.submitted
	isUnmonitored := o.kind == imported && o.state == state.Unmonitored && len(m.standing(o)) > 0
	return min(isSame, between(o.stands, isUnmonitored), is(!hasEnded), surelyIf(!o.inCase && !hasOtherFace))
}

func (m *model) isOwnAttempt(v, o *visit) truth {
	if o.stands || o.kind == imported || (o.application != nil && o.application.status != customerfile.StatusApplicant) {
		return no
	}
	hasOtherFace := o.look() != "" && o.look() != v.look()
	showsOther := hasOtherFace || (o.read.name != "" && o.read.differsFrom(v.identity()))
	isLeft := o.decidedIn == "" && (o.state == state.Collecting || o.state == state.Expired)
	if isLeft || !o.isLegible() || !v.isLegible() || o.kind == kept { // nobody may have looked at its pictures
		return surelyIf(isLeft && !showsOther && same(o.carrier, v.carrier) && !o.isMixed)
	}

	isRefusedAsExpired := o.state == state.Rejected && o.hasFault("expired") && len(o.reasons) == 1 && o.typed.name == ""
	mayBeInnocent := o.hasFault("expired", "blurred", "dim", "doubtful", "signed", "registered") || m.days >= validDays ||
		o.has("screening.not_searched", "screening.awaits_list", "duplicate.face", "presence.not_vouched")
	return min(not(min(is(showsOther), m.hasPictures(o))), between(isRefusedAsExpired && m.days-o.day < applicantDays, mayBeInnocent))
}

// weighing is a contact or a blocklist entry that staff have had before them when they approved.
type weighing struct {
	in, of      string // the IDs of the approved visit, and of the contact
	step        int    // an earlier holder stays weighed, so theirs is never over
	wasSeen     truth
	hadDocument truth // the two have shared it
	isToldApart bool
}

// weigh notes what the approvers of v have seen. That includes v itself.
func (m *model) weigh(v *visit, by verdict) {
	isAboutFormer := v.relationship == state.RelationshipEnded && (v.stands || v.endedIn >= v.submitted) // and not about their return
	note := func(of string, wasSeen, hadDocument truth) {
		if wasSeen != no {
			wasSeen = min(wasSeen, m.hasPictures(v), surelyIf(v.isLegible() && v.isApplication()), surelyIf(!isAboutFormer))
			m.weighings = append(m.weighings, &weighing{v.id, of, m.now, wasSeen, hadDocument, by.gave(state.ReasonOtherOnFile) == yes})
		}
	}
	note(v.id, yes, yes)
	for _, o := range m.visits {
		note(o.id, min(m.isContact(v, o), surelyIf(o.submitted < v.submitted && (!v.stands || o.person == v.person))), v.sharesDocument(o))
	}
	for _, f := range m.findings {
		isShown := min(perhapsIf(v.stands && f.isConfirmed && by.suffice(twoOfficers)), m.isOwn(v, f)) // as the reason of the customer's case
		if f.kind == blocked {
			note(f.entry, max(m.shares(v, f), isShown), yes)
		} else {
			note(f.source, isShown, yes)
		}
	}
}

// weighedSince says whether staff have weighed something in a case of v's face, and not before one of two steps: the last that
// has surely changed it, and the last that may have. For another customer, they must have given an answer.
func (m *model) weighedSince(v *visit, of string, changed, touched int, needsAnswer bool) truth {
	return anyOf(m.weighings, func(w *weighing) truth {
		in := m.visit(w.in)
		isSamePerson := in.person == v.person
		mayBeSamePerson := isSamePerson || v.reference == "" || in.reference == ""
		if w.of != of || w.step < changed || (needsAnswer && w.in == of && !mayBeSamePerson) {
			return no
		}
		isSame := in == v || (isSamePerson && in.showsFace(v.look()) == yes && in.identity().is(v.identity()))
		mayBeSame := some(v.shown, in.hasShown) || (isSamePerson && (in.look() == "" || v.look() == ""))
		isUnchanged := min(surelyIf(w.step >= touched), not(min(m.sharesMarkedDocument(v, of), not(w.hadDocument))))
		return min(w.wasSeen, between(isSame, mayBeSame), isUnchanged, surelyIf(in.stands && (w.isToldApart || !needsAnswer)))
	})
}

// sharesMarkedDocument says whether v has the document of a visit that has a finding. One alert marks all that a person has.
func (m *model) sharesMarkedDocument(v *visit, id string) truth {
	return anyOf(m.findings, func(f *finding) truth {
		if f.source != id || f.kind == blocked {
			return no
		}
		return min(f.stands, v.sharesDocument(m.visit(id)), surelyIf(f.kind != alert))
	})
}

func (m *model) isWeighed(v, o *visit) truth {
	isOtherCustomer := o.person != v.person && len(m.entriesOf(o)) > 0
	weighed := m.weighedSince(v, o.id, o.changed, o.touched, isOtherCustomer)
	if m.areToldApart(v, o) {
		isMarked := anyOf(m.findingsOf(o), func(f *finding) truth { return m.shares(v, f) })
		weighed = max(weighed, min(maybe, not(v.sharesDocument(o)), not(isMarked), m.belongs(o)))
	}
	if isOtherCustomer { // an answer is about the customer, and not about one of their sessions
		weighed = max(weighed, anyOf(m.visitsOf(o), func(sibling *visit) truth {
			return min(maybe, m.weighedSince(v, sibling.id, 0, 0, true), max(is(o.changed == 0), not(v.sharesDocument(o))))
		}))
	}
	return weighed
}

// areToldApart reports whether staff may have said, in a case of either, that the people of two visits are not the same.
func (m *model) areToldApart(v, o *visit) bool {
	return v.person != o.person && some(m.weighings, func(w *weighing) bool {
		of := m.visit(w.of)
		if !w.isToldApart || of == nil {
			return false
		}
		both := []string{of.person, m.visit(w.in).person}
		return slices.Contains(both, v.person) && slices.Contains(both, o.person)
	})
}

// contactRows returns a row of rule 3's table for each contact that may be neither harmless nor weighed.
func (m *model) contactRows(v *visit) (rows []row) {
	for _, o := range m.visits {
		if applies := m.isContact(v, o); applies != no {
			applies = min(applies, not(m.isHarmless(v, o)), not(m.isWeighed(v, o)))
			rows = append(rows, row{"rule 2", "the contact " + o.name, applies, onePerson})
		}
	}
	return rows
}
