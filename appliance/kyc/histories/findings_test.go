package histories

import (
	"fmt"
	"slices"

	"gatehouse/appliance/kyc/customers"
	"gatehouse/store/state"
)

// This file has rule 5, and what rules 4 and 6 say about whose a finding is.

// Kinds of finding.
const (
	alert     = "alert"
	blocked   = "blocklist entry"
	suspicion = "failed check"
	doubt     = "doubt"
	passedOn  = "doubt that a case has brought"
	fraud     = "fraud"
)

var fraudReasons = []string{"other_person", "document_forged", "not_live", "several_identities", "blocklisted", "listed"}

type finding struct {
	kind, source             string // source is the ID of a visit
	entry                    string // the party of an alert, or the ID of a blocklist entry
	face                     string // of a blocklist entry; other findings have that of their source
	stands                   truth
	isConfirmed, isEscalated bool
	hasFace                  truth // retention had left the selfie when it arose
	since                    int
	isOfOtherPerson          bool // staff may have rejected it as other_person
	isFromBefore             bool // it has come before the cluster was finalised
}

func (f *finding) isSanction() bool { return f.kind == alert && topics[f.entry] == "sanction" }

// isDismissible reports whether staff can call a finding an error. Alerts are judged, and blocklist entries removed.
func (f *finding) isDismissible() bool { return f.kind != alert && f.kind != blocked }

func (m *model) name(f *finding) string {
	return fmt.Sprintf("the %s of %s", f.kind, m.visit(f.source))
}

func (m *model) raise(v *visit, kind string, stands truth) *finding {
	f := &finding{kind: kind, source: v.id, stands: stands, isConfirmed: kind == fraud || kind == blocked, hasFace: m.hasPictures(v), since: m.now}
	if stands == no {
		return f
	}
	m.findings = append(m.findings, f)
	if kind != blocked {
		v.touched = m.now
		v.isDismissed = false
	}
	return f
}

func (m *model) end(ends func(*finding) bool) { m.findings = slices.DeleteFunc(m.findings, ends) }

// findingsOf returns the findings that have come up in a visit. A blocklist entry is a contact of its own.
func (m *model) findingsOf(v *visit) []*finding {
	return filter(m.findings, func(f *finding) bool { return f.source == v.id && f.kind != blocked })
}

func (m *model) dismissibleIn(v *visit) []*finding {
	return filter(m.findingsOf(v), (*finding).isDismissible)
}

func (m *model) find(v *visit, kind string) *finding {
	return first(m.findings, func(f *finding) bool { return f.source == v.id && f.kind == kind })
}

// marks says whether a finding marks a face.
func (m *model) marks(f *finding, face string) truth {
	source := m.visit(f.source)
	switch {
	case face == "":
		return no
	case f.kind == blocked:
		return between(f.face == face && !source.isMixed, f.face == face || (source.isMixed && source.hasShown(face)))
	case source.isMixed:
		return perhapsIf(source.hasShown(face))
	}
	return min(is(source.face == face), source.isSenders, f.hasFace, m.hasPictures(source))
}

// shares says whether v has the reference, the document or the face that a finding marks.
func (m *model) shares(v *visit, f *finding) truth {
	ways := anyOf(v.shown, func(face string) truth { return min(v.showsFace(face), m.marks(f, face), m.hasPictures(v)) })
	if source := m.visit(f.source); f.kind != blocked {
		ways = max(ways, is(source.person == v.person), v.sharesDocument(source))
	}
	return min(f.stands, ways)
}

// isOverruled says whether staff have approved v's face in view of a finding as it is now.
func (m *model) isOverruled(v *visit, f *finding) truth {
	if f.kind == blocked {
		return m.weighedSince(v, f.entry, f.since, f.since, false)
	}
	since := f.since
	for _, o := range m.findingsOf(m.visit(f.source)) {
		if o.entry == f.entry && o.isConfirmed == f.isConfirmed { // a further finding of the same strength changes nothing
			since = min(since, o.since)
		}
	}
	isOfEntry := anyOf(m.findings, func(o *finding) truth { // alerts on one entry are weighed as one
		isAlike := o.entry == f.entry && o.kind == alert && o.isConfirmed == f.isConfirmed && o.source != f.source
		return min(perhapsIf(isAlike), m.weighedSince(v, o.source, o.since, o.since, false))
	})
	return max(isOfEntry, m.weighedSince(v, f.source, since, m.visit(f.source).touched, false))
}

// belongs says whether a visit is the customer's own, and no stranger's under their reference.
func (m *model) belongs(v *visit) truth {
	if own := m.entriesOf(v); len(own) > 0 {
		return surelyIf(v.stands && !v.isMixed && only(own, func(e *entry) bool { return e.onFile == yes }))
	}
	record := m.recordOf(v)
	isNamed := v.identity().name == "" || some(record, func(e *entry) bool { return !v.identity().isStrangerTo(e.identity) })
	hasStandingFace := some(record, func(e *entry) bool { // an import lowers no risk, so it makes no stranger of anybody
		return m.hasOnFile(e, e.face) == yes && (!e.isRow || e.step < v.submitted)
	})
	switch {
	case v.isMixed, v.kind == kept:
		return maybe
	case v.isSenders == no && v.kind == state.KindReauthentication:
		return no
	case v.isSenders == no:
		return perhapsIf(isNamed || only(record, func(e *entry) bool { return e.isRow && e.step > v.submitted }))
	case !hasStandingFace, m.hasPictures(v) != yes:
		return maybe
	}
	return min(m.hasFace(record, v.look()), v.isSenders)
}

// isOwn says whether a finding is that of the customer who has v.
func (m *model) isOwn(v *visit, f *finding) truth {
	source, record := m.visit(f.source), m.recordOf(v)
	belongs := no
	if source.person == v.person && f.kind != blocked {
		belongs = m.belongs(source)
	}
	if !f.isConfirmed {
		return min(f.stands, belongs)
	}

	byFace := anyOf(record, func(e *entry) truth {
		return min(m.marks(f, e.face), max(m.hasOnFile(e, e.face), m.standsRetired(e)), surelyIf(e.isSelfie))
	})
	byDocument := anyOf(record, func(e *entry) truth {
		isMarked := min(m.visit(e.source).sharesDocument(source), is(f.kind != blocked), surelyIf(same(e.document, source.document)))
		return min(isMarked, max(e.onFile, m.standsRetired(e)))
	})
	mayShowThem := source.look() == "" || source.isMixed || !some(record, func(e *entry) bool { return m.hasOnFile(e, e.face) == yes })
	showsThem := min(max(m.hasFace(record, source.look()), perhapsIf(mayShowThem)), surelyIf(source.face == "" && source.isSenders != no && !f.isOfOtherPerson))
	cameFirst := !some(record, func(e *entry) bool { return m.visit(e.source).id < source.id && m.visit(e.source).stands })
	showsThem = max(showsThem, perhapsIf(cameFirst && (source.isSenders == no || f.isOfOtherPerson)))
	byDocument = min(byDocument, not(m.marks(f, source.face)), showsThem)
	switch {
	case f.kind == alert: // staff may have judged it for this customer too
		return min(f.stands, max(belongs, min(maybe, max(byFace, byDocument, m.sharesRecord(v, f)))))
	case len(m.entriesOf(source)) == 0:
		belongs = min(belongs, maybe)
	}
	return min(f.stands, max(belongs, byFace, byDocument))
}

// standsRetired says whether the face of an entry is that of an approval or a row that stands, although it may not be on file.
func (m *model) standsRetired(e *entry) truth {
	o := m.visit(e.source)
	if o.kind == imported {
		return perhapsIf(o.stands && !e.isWithdrawn)
	}
	return perhapsIf(o.stands && o.isReplaced != yes)
}

// sharesRecord says whether the customer who has v has a face or a document of another customer, whose alert marks their whole record.
func (m *model) sharesRecord(v *visit, f *finding) truth {
	source := m.visit(f.source)
	if source.person == v.person {
		return no
	}
	return min(m.belongs(source), anyOf(m.recordOf(source), func(marked *entry) truth {
		return perhapsIf(some(m.recordOf(v), func(e *entry) bool {
			return !e.isLost && !marked.isLost && (same(e.document, marked.document) || (marked.isSelfie && same(e.face, marked.face)))
		}))
	}))
}

// checkRisk checks the rating of the customer who has v.
func (w *world) checkRisk(v *visit, r *customers.Record) {
	own := w.visitsOf(v)
	if !some(own, func(o *visit) bool { return o.stands && o.kind != state.KindReauthentication }) {
		return
	}

	hasCause := some(w.judgements, func(j *judgement) bool { return j.isAccepted && w.visit(j.source).person == v.person })
	hasCause = hasCause || some(own, func(o *visit) bool {
		return (o.isReached && o.stands) || some(o.files, func(f *importFile) bool { return f.risk != "low" })
	})
	for _, f := range w.findings {
		isOwn := w.isOwn(v, f)
		hasCause = hasCause || isOwn != no
		if isOwn == yes && anyOf(own, func(o *visit) truth { return w.isOverruled(o, f) }) == no {
			isEnough := r.Risk == "high" || (r.Risk == "medium" && !f.isConfirmed && f.kind != alert)
			// The release before takes no note of another's finding in a case that is open already.
			isFromOutside := f.kind == blocked || w.visit(f.source).person != v.person
			isEnough = isEnough || (isFromOutside && (f.isFromBefore || !w.isFinalised()) && w.hasCase(v))
			w.expect("rule 5: a customer's own finding raises their risk", isEnough, "that of %s is %s in spite of %s", v, r.Risk, w.name(f))
		}
	}
	if !hasCause && w.isFinalised() {
		w.expect("rule 5: no other finding raises a customer's risk", r.Risk == "low", "that of %s is %s", v, r.Risk)
	}
}
