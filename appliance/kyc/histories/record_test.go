package histories

import (
	"math"
	"slices"
	"strings"

	"gatehouse/appliance/kyc/customers"
	"gatehouse/store/state"
)

// This file has a customer's record, and what rules 10 and 11 take from it.

// entry is what an approval or a row has brought to a record.
type entry struct {
	source            string // the ID of a visit
	step, day, people int
	isRow             bool
	identity          identity
	names             []identity // also the one that was read, if staff have typed another
	face, document    string
	isSelfie          bool  // or an imported picture, and no portrait
	onFile            truth // it is neither lost nor retired
	isLost            bool  // it was taken back as fraud or error
	isWithdrawn       bool  // two people have called this imported photograph wrong
}

func (m *model) entriesOf(v *visit) []*entry {
	return filter(m.entries, func(e *entry) bool { return e.source == v.id })
}

// recordOf returns all that the bank has ever accepted about v's person, and still keeps.
func (m *model) recordOf(v *visit) []*entry {
	return filter(m.entries, func(e *entry) bool {
		source := m.visit(e.source)
		return source.person == v.person && source.state != state.Erased
	})
}

// hasOnFile says whether an entry puts a face on file today.
func (m *model) hasOnFile(e *entry, face string) truth {
	days := pictureDays
	if e.isSelfie && m.visit(e.source).stands {
		days = retentionDays
	}
	return min(is(same(e.face, face)), e.onFile, surelyIf(m.days-e.day < days))
}

func (m *model) hasFace(record []*entry, face string) truth {
	return anyOf(record, func(e *entry) truth { return m.hasOnFile(e, face) })
}

// anchorsOf returns the entries from which changes count: under each reference the first, or the last that two people have accepted.
// Two people approve an import too, but it need not replace an identity.
func (m *model) anchorsOf(record []*entry) []*entry {
	named := filter(record, func(e *entry) bool { return e.identity.name != "" })
	return filter(named, func(e *entry) bool {
		own := filter(named, func(o *entry) bool { return m.visit(o.source).subject == m.visit(e.source).subject })
		isReplaced := some(own, func(o *entry) bool { return o.step > e.step && o.people > 1 && !o.isRow && !o.isLost })
		return (e == own[0] || e.people > 1) && !isReplaced
	})
}

// newestOf returns the entries that may give a record its present name: under each reference the last approval, and any rows after it.
func (m *model) newestOf(record []*entry) []*entry {
	return filter(record, func(e *entry) bool {
		return !some(record, func(o *entry) bool {
			isRepeated := some(record, func(old *entry) bool {
				return old.step < o.step && old.document == o.document && old.identity.differsFrom(e.identity)
			})
			return o.step > e.step && !o.isRow && m.visit(o.source).subject == m.visit(e.source).subject && !isRepeated
		})
	})
}

// isAcceptedAsItIs reports whether approving v again would bring nothing.
func (m *model) isAcceptedAsItIs(v *visit) bool {
	if v.kind == state.KindReauthentication {
		return v.stands
	}
	return some(m.entriesOf(v), func(e *entry) bool { return e.step >= v.submitted && e.identity == v.identity() && !e.isLost })
}

// accept puts an approved application on the record.
func (w *world) accept(v *visit, by verdict) {
	isAgain := w.isAcceptedAsItIs(v)
	if by.people > 1 {
		w.displace(v, by, isAgain)
	}
	if isAgain {
		for _, e := range filter(w.entriesOf(v), func(*entry) bool { return by.people > 1 }) { // they may have accepted it anew
			e.onFile = max(e.onFile, maybe)
			w.entries = append(w.entries, &entry{source: v.id, step: w.now, people: 2, isRow: true, identity: e.identity, names: e.names, onFile: yes})
		}
		return
	}

	w.entries = append(w.entries, &entry{
		source:   v.id,
		step:     w.now,
		day:      v.day,
		people:   by.people,
		identity: v.identity(),
		names:    []identity{v.read, v.identity()},
		face:     v.look(),
		document: v.document,
		isSelfie: v.face != "",
		onFile:   min(w.hasPictures(v), surelyIf(v.isLegible() && !v.hasFault("replayed"))),
	})
}

// displace applies rule 11 to those who have had v's reference or document with another face.
func (w *world) displace(v *visit, by verdict, isAgain bool) {
	displaced := make([]truth, len(w.entries))
	for i, e := range w.entries {
		displaced[i] = min(w.isDisplacedBy(v, e), surelyIf(!isAgain))
	}

	for i, e := range w.entries {
		o := w.visit(e.source)
		switch isOldPortrait := v.face == "" && by.earlierHolder == state.EarlierSamePerson; {
		case displaced[i] == no:
			continue
		case o.person == v.person:
			e.onFile = min(e.onFile, max(not(displaced[i]), perhapsIf(isOldPortrait)))
			o.isReplaced = max(o.isReplaced, min(displaced[i], is(by.earlierHolder != state.EarlierSamePerson)))
			for _, row := range w.entriesOf(o) {
				row.onFile = min(row.onFile, maybe)
			}
		case by.earlierHolder != state.EarlierSamePerson:
			w.loseDocument(o, displaced[i])
		}
		w.answered(v, o, by, displaced[i])
	}
}

// isDisplacedBy says whether approving v takes the reference or the document of an entry for another face.
func (m *model) isDisplacedBy(v *visit, e *entry) truth {
	o, record := m.visit(e.source), m.recordOf(v)
	isSure := v.isLegible() && o.isLegible() && m.hasPictures(v) == yes
	isOther := between(isSure && m.hasOnFile(e, e.face) == yes && e.face != v.look(), !isSure || m.hasOnFile(e, v.look()) != yes)
	switch {
	case o.state == state.Erased, e.isLost:
		return no
	case o.person == v.person:
		return min(isOther, is(e.face != ""), surelyIf(o.subject == v.subject && m.hasFace(record, v.look()) == no))
	}
	hasDocument := some(record, func(own *entry) bool { return same(own.document, v.document) && own.face == v.look() && !own.isLost })
	return min(isOther, v.sharesDocument(o), surelyIf(same(e.document, v.document) && !hasDocument))
}

func (m *model) loseDocument(o *visit, isSo truth) {
	o.lostDocument = max(o.lostDocument, min(isSo, surelyIf(o.stands)))
	for _, e := range m.recordOf(o) {
		e.onFile = min(e.onFile, maybe)
	}
	m.question(o)
}

// answered checks what the answer about the earlier holder has done to their approval o.
func (w *world) answered(v, o *visit, by verdict, isDisplaced truth) {
	if o == v {
		return
	}
	w.weighings = append(w.weighings, &weighing{in: v.id, of: o.id, step: math.MaxInt, wasSeen: isDisplaced, hadDocument: yes, isToldApart: true})
	w.displaced = addOnce(w.displaced, o)
	if by.rejectsEarlier() != "" && o.kind == imported {
		w.withdrewPhotograph(o)
		for _, e := range w.entriesOf(o) {
			e.isWithdrawn = e.isWithdrawn || (isDisplaced == yes && o.person == v.person && e.face != "")
		}
	}
	if isDisplaced == yes && o.stands && !o.before.inCase {
		isRepetition := o.person != v.person && some(w.recordOf(o), func(e *entry) bool { return e.document == o.document && e.step < o.submitted })
		isRejected := min(is(by.rejectsEarlier() != "" && o.kind != imported), surelyIf(!isRepetition))
		isRight := isRejected.allows(o.state == state.Rejected) && (isRejected == no || !o.isCleared())
		w.expect("rule 11: the answer decides an earlier holder's approvals", isRight, "%s is %s", o, o.state)
	}
}

// question allows the case of a customer to hold them, for as long as it is open.
func (m *model) question(v *visit) {
	for _, o := range m.visitsOf(v) {
		o.isQuestioned = max(o.isQuestioned, maybe)
	}
}

// questionIn is question for what staff do in the case of v, if that is an approval.
func (m *model) questionIn(v *visit) {
	if len(m.entriesOf(v)) > 0 {
		m.question(v)
	}
}

// takeBack takes from the record what v has brought. If that was the face, later approvals with it get a case.
func (w *world) takeBack(v *visit, isSo truth) {
	if isSo == no {
		return
	}
	for _, e := range filter(w.entriesOf(v), func(e *entry) bool { return !e.isLost }) {
		alike := filter(w.recordOf(v), func(o *entry) bool { return o.source != v.id && same(o.face, e.face) })
		hasBrought := e.isSelfie && !e.isRow && e.onFile == yes && !some(alike, func(o *entry) bool { return o.step < e.step })
		for _, later := range filter(alike, func(o *entry) bool { return o.step >= e.step || o.isRow || !o.isSelfie }) {
			o := w.visit(later.source)
			restsOnIt := hasBrought && isSo == yes && later.onFile == yes && later.isSelfie && later.people < 2 && o.subject == v.subject
			if restsOnIt && o.stands && o.isApplication() {
				w.expect("rule 10: approvals with a lost face get a case", !o.isCleared(), "%s is %s", o, o.state)
			}
			later.onFile = min(later.onFile, maybe)
		}
		e.onFile = min(e.onFile, not(isSo))
		e.isLost = isSo == yes
	}
	w.question(v)
}

// separated takes in that v has left its person, by a detachment or the end of a link.
func (w *world) separated(v *visit) {
	w.observe()
	together := filter(w.visits, func(o *visit) bool { return o.before.person == v.before.person || o.id == v.successor })
	w.separateAlerts(together)
	if v.detached {
		w.takeBack(v, yes)
	}

	for _, o := range filter(together, func(o *visit) bool { return o.state != state.Erased }) {
		w.question(o)
		o.touched = w.now
		if v.detached {
			continue
		}
		for _, e := range w.entriesOf(o) {
			earlier := filter(w.recordOf(o), func(old *entry) bool { return old.step < e.step && old.identity.birth != "" })
			restsOnLink := e.people < 2 && !e.isRow && only(earlier, func(old *entry) bool { return !some(old.names, e.identity.resembles) })
			if restsOnLink && o.stands && len(w.entriesOf(o)) == 1 {
				w.expect("rule 10: what has passed only because of a link gets a case", !o.isCleared(), "%s is %s", o, o.state)
			}
			e.onFile = min(e.onFile, maybe)
		}
	}
}

// checkName checks that a customer's profile has a name that the bank has accepted, and the newest if that is plain.
func (w *world) checkName(v *visit, r *customers.Record) {
	record := w.recordOf(v)
	isSure := func(e *entry) bool { return e.onFile == yes && e.identity.name != "" && w.visit(e.source).stands }
	if !some(record, isSure) || some(w.visitsOf(v), func(o *visit) bool { return o.isMixed }) {
		return
	}
	if newest := w.newestOf(record); only(newest, isSure) && !some(newest, func(e *entry) bool { return e.isRow }) {
		record = filter(record, func(e *entry) bool {
			return slices.Contains(newest, e) || some(newest, func(n *entry) bool { return some(e.names, n.identity.is) })
		})
	}
	isShown := func(i identity) bool { return strings.EqualFold(i.name, r.Name) }
	isAccepted := some(record, func(e *entry) bool { return some(e.names, isShown) })
	w.expect("rule 10: the profile has the name that was last accepted", isAccepted, "that of %s has %q", v, r.Name)
}
