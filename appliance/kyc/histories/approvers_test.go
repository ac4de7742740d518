package histories

import (
	"fmt"
	"math"
	"slices"

	"gatehouse/store/state"
)

// This file has the table of rule 3.

// approvers counts people, and the members of compliance among them.
type approvers struct{ people, officers int }

var (
	onePerson   = approvers{1, 0}
	oneOfficer  = approvers{1, 1}
	twoPeople   = approvers{2, 0}
	twoOfficers = approvers{2, 2}
	nobody      = approvers{math.MaxInt, 0}
)

func (a approvers) suffice(needed approvers) bool {
	return a.people >= needed.people && a.officers >= needed.officers
}

// row is something that an approval would accept.
type row struct {
	rule, what string
	applies    truth
	needs      approvers
}

func (r row) String() string { return fmt.Sprintf("%s (%v)", r.what, r.applies) }

// table returns the rows that may apply to the approval of v. by is empty for the rules.
func (m *model) table(v *visit, by verdict) []row {
	rows := []row{
		{"rule 3", "an appeal", is(v.isRejected), twoPeople},
		{"rule 3", "an alert that was judged", perhapsIf(v.hadAlert), oneOfficer},
		{"rule 11", "a customer who has lost a document", min(v.lostDocument, surelyIf(v.kind != imported)), twoPeople},
	}
	rows = append(rows, m.findingRows(v)...)

	own, joined := m.recordsBefore(v)
	if v.isApplication() {
		rows = append(rows, m.recordRows(v, joined)...)
	}
	switch {
	case m.isAcceptedAsItIs(v), !v.isSession():
	case v.kind == state.KindReauthentication:
		rows = append(rows, row{"rule 3", "another face", not(m.hasFace(own, v.face)), twoPeople})
	default:
		rows = slices.Concat(rows, m.recordRows(v, own), m.rivalRows(v, by), m.contactRows(v))
	}
	return filter(rows, func(r row) bool { return r.applies != no })
}

// recordsBefore returns the record that v's person had at the start of the step, and that of anybody whom the step has joined to them.
func (m *model) recordsBefore(v *visit) (own, joined []*entry) {
	for _, e := range m.recordOf(v) {
		if v.before.person == "" || m.visit(e.source).before.person == v.before.person {
			own = append(own, e)
		} else {
			joined = append(joined, e)
		}
	}
	return own, joined
}

func (m *model) findingRows(v *visit) (rows []row) {
	for _, f := range m.findings {
		source, applies := m.visit(f.source), min(m.shares(v, f), not(m.isOverruled(v, f)))
		if !v.isApplication() || m.isAcceptedAsItIs(v) { // nobody applies, so a stranger's finding is beside the point
			applies = min(applies, max(m.isOwn(v, f), is(source == v), maybe))
		}
		add := func(applies truth, needs approvers) { rows = append(rows, row{"rule 3", m.name(f), applies, needs}) }

		switch {
		case f.kind == alert && source == v && (!f.isConfirmed || f.isSanction()):
			add(f.stands, nobody)
		case f.isConfirmed && f.isSanction():
			isSamePerson := min(is(source.person == v.person), m.marks(f, v.look()), surelyIf(source.identity().is(v.identity())))
			add(min(f.stands, isSamePerson), nobody)
			add(applies, twoOfficers)
		case f.isConfirmed:
			add(applies, twoOfficers)
		case f.kind == alert, f.isEscalated:
			add(applies, oneOfficer)
		}
	}
	return rows
}

// recordRows compares an application with a customer's record.
func (m *model) recordRows(v *visit, record []*entry) []row {
	if len(record) == 0 {
		return nil
	}
	i, anchors := v.identity(), m.anchorsOf(record)
	pictures := filter(record, func(e *entry) bool { return e.face != "" })
	isUnsure := !v.isLegible() || some(record, func(e *entry) bool { return m.visit(e.source).isMixed })
	bound := func(t truth) truth { return min(max(t, perhapsIf(isUnsure)), surelyIf(!isUnsure)) }

	mayHaveOther := some(pictures, func(e *entry) bool { return e.face != v.look() && e.onFile != no }) || m.hasPictures(v) != yes
	otherFace := min(is(len(pictures) > 0), max(not(m.hasFace(record, v.look())), perhapsIf(mayHaveOther)))
	if selfies := filter(record, func(e *entry) bool { return e.isSelfie }); v.face != "" && len(selfies) > 0 { // no portrait makes up for one
		isVerified := surelyIf(some(selfies, func(e *entry) bool { return !e.isRow }))
		otherFace = max(otherFace, min(not(m.hasFace(selfies, v.face)), isVerified))
	}
	otherFace = min(otherFace, max(is(v.face != ""), m.hasPictures(v))) // a portrait that is deleted is no face

	isKnown := func(e *entry) bool { return !e.isLost && some(e.names, i.is) }
	isCurrent := only(m.newestOf(record), func(e *entry) bool { return e.identity.is(i) && e.onFile == yes })
	otherName := between(i.name != "" && !some(record, isKnown) && len(anchors) > 0, !isCurrent)

	isFar := func(e *entry) bool { return e.identity.name != i.name && e.identity.hasOtherBirth(i) }
	isKnownSince := some(record, func(e *entry) bool {
		return isKnown(e) && some(anchors, func(a *entry) bool { return a.step <= e.step })
	})
	isFarFromAll := func(e *entry) bool { // a typed identity is accepted beside the one that was read
		isNear := func(known identity) bool { return known.name != "" && known.resembles(i) }
		return isFar(e) && !some(record, func(o *entry) bool { return o.identity.is(e.identity) && some(o.names, isNear) })
	}
	otherIdentity := between(only(anchors, isFarFromAll) && !isKnownSince, !isCurrent && some(record, isFar))

	isRenamed := func(e *entry) bool { return e.identity.differsFrom(i) }
	firstFace := min(is(len(pictures) == 0), between(i.name != "" && only(anchors, isRenamed), some(record, isRenamed)))
	return []row{
		{"rule 3", "another name or date of birth", bound(otherName), onePerson},
		{"rule 3", "another name and date of birth", bound(otherIdentity), twoPeople},
		{"rule 3", "another face", bound(otherFace), twoPeople},
		{"rule 3", "a first face with another name or date of birth", bound(firstFace), twoPeople},
	}
}

// rivalRows compares an application with other applicants for its reference, and with other customers.
func (m *model) rivalRows(v *visit, by verdict) (rows []row) {
	record := m.recordOf(v)
	add := func(what string, o *visit, applies truth) {
		rows = append(rows, row{"rule 3", what + o.name, min(applies, surelyIf(v.isLegible() && o.isLegible())), twoPeople})
	}

	isFaceless := !some(record, func(e *entry) bool { return e.face != "" })
	for _, o := range m.visits {
		switch {
		case o == v || o.person != v.person:
		case o.detached:
			add("a face after the detachment of ", o, perhapsIf(len(m.entriesOf(o)) > 0))
		case isFaceless && o.isApplication() && o.showsFace(v.look()) != yes:
			waits := between(o.before.state == state.InReview && o.inCase && m.lastWithdrawal(o) == 0, o.decidedIn != "")
			add("a reference that is also claimed by ", o, min(waits, m.hasPictures(o), m.hasPictures(v)))
		}
	}

	hasDocument := some(record, func(e *entry) bool { return same(e.document, v.document) && !e.isLost })
	isAnswered := max(by.gave(state.ReasonOtherOnFile), by.gave(state.ReasonSameOnFile))
	for _, e := range m.entries {
		if o := m.visit(e.source); o.person != v.person && o.state != state.Erased {
			isSame := min(max(m.hasFace(m.recordOf(o), v.look()), perhapsIf(m.hasPictures(v) != yes)), is(some(e.names, v.identity().is)))
			isTheirs := min(v.sharesDocument(o), surelyIf(e.onFile == yes && o.stands && e.document == v.document && !hasDocument))
			add("the document of ", o, min(isTheirs, not(isSame), is(!e.isLost)))

			if e.isRow && same(e.document, v.document) {
				isInRow := e.onFile == yes && same(o.read.number, e.document) // a later file may have another
				isNews := surelyIf(isInRow && o.stands && !hasDocument && v.isLegible() && v.typed.name == "")
				rows = append(rows, row{"rule 3", "the number of the imported " + o.name, isNews, onePerson})
			}

			isNew := between(!some(m.recordOf(o), func(e *entry) bool { return e.step <= v.submitted }), e.step > v.submitted)
			isOther := only(m.recordOf(o), func(e *entry) bool { return e.identity.differsFrom(v.identity()) })
			isUnasked := between(isOther && len(record) == 0 && !v.has("duplicate.face"), !v.has("duplicate.face"))
			isFound := min(is(e.isSelfie), m.hasOnFile(e, v.look()), surelyIf(o.stands && v.face != ""), m.hasPictures(v))
			add("a face that has become that of ", o, min(isNew, isFound, not(isAnswered), isUnasked))
		}
	}
	return rows
}

// checkApprovers checks an approval against the table, before the model takes it in.
func (w *world) checkApprovers(v *visit, by verdict) {
	who := "the rules"
	if by.people > 0 {
		who = "staff"
	}
	for _, r := range filter(w.table(v, by), func(r row) bool { return r.applies == yes }) {
		w.expect(r.rule+": "+who+" approve only what they may", by.suffice(r.needs), "%s is approved by %+v in spite of %s", v, by.approvers, r.what)
	}
}
