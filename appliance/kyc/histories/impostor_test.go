package histories

import (
	"cmp"

	"gatehouse/store/command"
	"gatehouse/store/state"
)

// This file has rule 12. A confirmed impostor's record only repeats a finding until the victim is erased, and becomes a visit then.

// followImpostor reports whether a row is an impostor's record that is no visit. The session that it repeats must have been observed.
func (w *world) followImpostor(row *command.Session) (isHidden bool) {
	original := w.visit(cmp.Or(w.impostors[row.Id], row.AlertsOf))
	if original == nil || w.visit(row.Id) != nil || (original.detached && w.impostors[row.Id] == "") {
		return false
	}
	w.impostors[row.Id] = original.id
	if row.State == state.Erased || original.state != state.Erased || original.detached {
		return true
	}

	v := &visit{name: original.name + "-kept", id: row.Id, kind: kept, day: original.day, isTainted: true, wasOverruled: true}
	v.face, v.selfie = original.face, original.selfie
	v.isSenders, v.isMixed = original.isSenders, original.isMixed
	v.shown = filter(original.shown, func(one string) bool { return passports[one].Face != "" })
	w.visits = append(w.visits, v)

	confirmed := filter(w.findingsOf(original), func(f *finding) bool { return f.kind == fraud })
	for _, f := range cloneAll(confirmed) {
		f.source = v.id
		w.findings = append(w.findings, f)
	}
	w.inherit(v, original)
	w.expect("rule 12: only a confirmed impostor outlasts an erasure", len(confirmed) > 0 || w.wasRestored, "%s has a record", original)
	return false
}

// inherit allows for a record to be weighed because the session was whose finding it keeps.
func (m *model) inherit(v, original *visit) {
	for _, w := range cloneAll(filter(m.weighings, func(w *weighing) bool { return w.of == original.id })) {
		w.of = v.id
		w.wasSeen = maybe
		m.weighings = append(m.weighings, w)
	}
}

// outlasts says whether a session must leave a record when the customer is erased whose reference it has.
func (m *model) outlasts(v *visit) truth {
	record := m.recordOf(v)
	isFraud := anyOf(m.findingsOf(v), func(f *finding) truth { return min(is(f.kind == fraud), f.stands, m.marks(f, v.face)) })
	hasOtherFace := some(record, func(e *entry) bool { return e.isSelfie && m.hasOnFile(e, e.face) == yes && m.visit(e.source).stands })
	isCustomers := !v.isMixed && only(record, func(e *entry) bool {
		isNamed := v.face == v.portrait && !v.read.isStrangerTo(e.identity)
		return !m.visit(e.source).isMixed && (same(e.face, v.face) || (e.face == "" && isNamed))
	})
	return between(isFraud == yes && hasOtherFace && m.hasFace(record, v.face) == no && v.kind != imported, !isCustomers)
}

func (m *model) isKept(v *visit) bool {
	return some(m.visits, func(o *visit) bool { return m.impostors[o.id] == v.id && o.state != state.Erased })
}
