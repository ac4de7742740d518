package histories

import (
	"gatehouse/appliance/api"
	"gatehouse/appliance/kyc/customerfile"
	"gatehouse/appliance/kyc/imports"
	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/store/state"
)

// This file plays the imports of people who are no customers, and the withdrawal of an archive's photograph.

func (f *importFile) isApplication() bool {
	return f.status != "" && f.status != customerfile.StatusFormer
}

// hasApplied reports whether a reference has had an application. The model follows only one for each.
func (m *model) hasApplied(reference string) bool {
	return some(m.files, func(f *importFile) bool { return f.reference == reference && f.isApplication() })
}

// applied takes in a row of somebody whom the bank has not accepted.
func (w *world) applied(f *importFile, got *api.ImportedCustomer) {
	if got.Result != imports.Created && got.Result != imports.Updated {
		return
	}
	v := first(w.visits, func(v *visit) bool { return v.kind == kept && v.name == "" })
	v.name, v.application = f.name, f
	v.day = w.days
	v.read, v.isTainted = f.row, true
	if got.Result == imports.Created {
		f.created = w.now
	}
	isActive := func(o *visit) bool { return o.before.relationship == state.RelationshipActive }
	w.expect("H: only a customer is active", v.relationship != state.RelationshipActive || some(w.visitsOf(v), isActive), "%s is", v)
	if f.status != customerfile.StatusFraud && f.status != banktest.Perpetrator {
		return
	}

	mayLackPictures := some(w.visits, func(o *visit) bool { return o.withdrawn && (o.person == v.person || o.subject == v.subject) }) || w.wasRestored
	w.expect("H: a finding has the selfie, and never the portrait", (got.Face != nil) == (f.photograph != "") || (mayLackPictures && got.Face == nil),
		"that of %s has the face: %v", v, got.Face != nil)
	if got.Face != nil {
		v.face = passports[f.photograph].Face
	}
	v.document = f.row.number
	v.shown, v.disputed = []string{v.face, v.document, passports[f.scan].Number}, f.scan != "" && passports[f.scan].Number != v.document
	w.compareWithFile(v)

	kind := map[string]string{customerfile.StatusFraud: suspicion, banktest.Perpetrator: fraud}[f.status]
	if f.scan == "" || v.disputed { // a number holds later sessions, but no earlier one is found by it
		v.document, v.disputed = "", true
	}
	w.raise(v, kind, certain)
}

// checkRelationship checks what the row of a customer or a former one has done to the relationship.
func (w *world) checkRelationship(v *visit, f *importFile) {
	own := w.visitsOf(v)
	wasEnded := some(own, func(o *visit) bool { return o.before.relationship == state.RelationshipEnded })
	switch {
	case f.status == "":
	case some(own, (*visit).isVerified):
		w.expect("H: an import ends no verified customer's relationship", wasEnded || v.relationship != state.RelationshipEnded, "that of %s has ended", v)
	case f.created == w.now:
		w.expect("H: only a customer is active", v.relationship == state.RelationshipEnded, "%s is %q", v, v.relationship)
	}
}

func (w *world) undoApplication(f *importFile) {
	v := first(w.visits, func(v *visit) bool { return v.application == f && v.state != state.Erased })
	isAlone := v != nil && len(w.visitsOf(v)) == 1
	w.bank.UndoImport(f.id)
	f.undone = true
	w.settle()
	if v == nil {
		return
	}
	if v.state == state.Erased {
		w.expect("H: an undo erases nobody who was touched", isAlone, "%s is erased", v)
		w.gone[v.id] = true
	}
	if v.state == state.Rejected { // staff may have made the finding their own
		for _, own := range w.dismissibleIn(v) {
			own.certain = false
		}
		return
	}
	w.endImportedFraud(v)
}

// endImportedFraud ends the finding of an application whose import is undone, and the doubts of those whom that has approved again.
func (w *world) endImportedFraud(v *visit) {
	w.end(func(f *finding) bool { return f.source == v.id && f.isDismissible() })
	for _, o := range filter(w.visits, func(o *visit) bool { return o.isCleared() && o.before.inCase }) {
		w.end(func(f *finding) bool { return f.source == o.id && f.kind == reached })
	}
}

// withdrewPhotograph takes in that the imported face of a record is going. An open suspicion against somebody who has shown a matching
// document may have had no other cause.
func (m *model) withdrewPhotograph(record *visit) {
	for _, f := range filter(m.findings, func(f *finding) bool { return f.kind == suspicion || f.kind == similar || f.kind == doubt }) {
		v := m.visit(f.source)
		isCompared := v.person == record.person || record.hasShown(v.look()) || record.hasShown(v.document) || v.wasRetaken || v.reference == ""
		isCompared = isCompared && (f.kind != doubt || m.find(v, suspicion) != nil) // a session has one finding
		if isCompared && v.application == nil && v.live && (v.face == v.portrait || v.face == "") {
			f.certain = false
		}
	}
}
