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
	v.document = f.row.number
	v.shown = []string{passports[f.photograph].Face, v.document, passports[f.scan].Number}
	if got.Result == imports.Created {
		f.created = w.now
	}
	isActive := func(o *visit) bool { return o.before.relationship == state.RelationshipActive }
	w.expect("imports: only a customer is active", v.relationship != state.RelationshipActive || some(w.visitsOf(v), isActive), "%s is", v)
	if f.status != customerfile.StatusFraud && f.status != banktest.Perpetrator {
		return
	}

	mayLackPictures := w.lastWithdrawal(v) > 0 || w.wasRestored
	w.expect("imports: a finding has the selfie, and never the portrait", (got.Face != nil) == (f.photograph != "") || (mayLackPictures && got.Face == nil),
		"that of %s has the face: %v", v, got.Face != nil)
	if got.Face != nil {
		v.face = passports[f.photograph].Face
	}
	if f.scan == "" || passports[f.scan].Number != v.document { // a number holds later sessions, but no earlier one is found by it
		v.document = ""
	}
	w.raise(v, map[string]string{customerfile.StatusFraud: suspicion, banktest.Perpetrator: fraud}[f.status], yes)
}

// checkRelationship checks what the row of a customer or a former one has done to the relationship.
func (w *world) checkRelationship(v *visit, f *importFile) {
	own := w.visitsOf(v)
	wasEnded := some(own, func(o *visit) bool { return o.before.relationship == state.RelationshipEnded })
	switch {
	case f.status == "":
	case some(own, w.isVerified):
		isAsBefore := wasEnded || v.relationship != state.RelationshipEnded
		w.expect("imports: an import ends no verified customer's relationship", isAsBefore, "that of %s has ended", v)
	case f.created == w.now:
		w.expect("imports: only a customer is active", v.relationship == state.RelationshipEnded, "%s is %q", v, v.relationship)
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
		w.expect("imports: an undo erases nobody who was touched", isAlone, "%s is erased", v)
		w.gone[v.id] = true
	}
	if v.state == state.Rejected { // staff may have made the finding their own
		for _, own := range w.dismissibleIn(v) {
			own.stands = maybe
		}
		return
	}
	w.endImportedFraud(v)
}

// endImportedFraud ends the finding of an application whose import is undone.
func (w *world) endImportedFraud(v *visit) {
	w.end(func(f *finding) bool { return f.source == v.id && f.isDismissible() })
	v.isDismissed = true
	v.isSenders = min(v.isSenders, maybe) // its picture stays only as evidence
}

// withdrewPhotograph takes in that the imported face of a record is going. An open finding against somebody who was compared with it may
// have had no other cause.
func (m *model) withdrewPhotograph(record *visit) {
	for _, v := range filter(m.visits, func(v *visit) bool { return m.isContact(v, record) != no && v.application == nil }) {
		for _, f := range filter(m.dismissibleIn(v), func(f *finding) bool { return !f.isConfirmed }) {
			f.stands = maybe
		}
	}
}
