package histories

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/customers"
	"gatehouse/appliance/kyc/imports"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/store/state"
)

// This file plays the imports of existing customers, and checks what they may change.

// importFile is an approved import of one row.
type importFile struct {
	name, id, reference, risk string
	status                    string // as in banktest.Row
	row                       identity
	photograph, scan          string // names of passports; may be empty
	carrier                   string // as in visit
	plan                      *imports.Plan
	created                   int // the step in which it has created its customer, or 0
	undone, erased            bool
}

func (f *importFile) face() string { return passports[cmp.Or(f.photograph, f.scan)].Face }

// isMixedUp reports whether the scan contradicts the photograph or the row.
func (f *importFile) isMixedUp() bool {
	return f.scan != "" && (passports[f.scan].Face != f.face() || f.row.isStrangerTo(identityOf(f.scan)))
}

func (v *visit) isVerified() bool { return v.owns && v.kind == state.KindIdentity }

// vouchesFor reports whether the imported face of v must re-authenticate.
func (m *model) vouchesFor(v *visit) bool {
	mayBeCorrected := some(v.laterFiles(), func(f *importFile) bool { return f.face() != "" })
	return m.mayVouchFor(v) && !v.accepted.hasEnded() && !v.isInDispute() && !mayBeCorrected
}

func (v *visit) laterFiles() []*importFile {
	return filter(v.files[slices.Index(v.files, v.faceFrom)+1:], func(f *importFile) bool { return !f.undone })
}

// mayVouchFor is like vouchesFor, but allows for a later file that has only repeated the face.
func (m *model) mayVouchFor(v *visit) bool {
	if some(v.laterFiles(), func(f *importFile) bool { return f.face() != "" && f.face() != v.face }) {
		return false
	}
	isCustomer := v.isImportedFace() && v.files[len(v.files)-1].status == ""
	return m.allowsImportedFaces && isCustomer && !some(m.visitsOf(v), func(o *visit) bool { return o.isVerified() || o.withdrawn })
}

func (w *world) bring(s step) error {
	f := &importFile{name: s.words["NEW"], reference: referenceOf(s), risk: s.words["RISK"], row: identityOf(s.words["IDENTITY"])}
	f.status, f.risk = s.words["STATUS"], cmp.Or(f.risk, "low")
	if f.reference == "" || (f.isApplication() && w.hasApplied(f.reference)) {
		return errImpossible
	}
	age, err := strconv.Atoi(cmp.Or(s.words["AGE"], "0"))
	require.NoError(w.t, err, "the number of days")
	row := passports[s.words["IDENTITY"]].Row(f.reference).As(f.status)
	row.Risk, row.LastReview = f.risk, w.bank.Cluster.Now().AddDate(0, 0, -age).Format(time.DateOnly)
	for picture := range strings.SplitSeq(s.words["PICTURES"], "+") {
		switch kind, name, _ := strings.Cut(picture, ":"); kind {
		case "photo":
			f.photograph, row.Pictures = name, append(row.Pictures, passports[name].Selfie())
		case "scan":
			f.scan, row.Pictures = name, append(row.Pictures, passports[name].Passport())
		}
	}
	if who := carrierOf(s.words["IDENTITY"], f.photograph); f.scan == "" || carrierOf(f.scan, "") == who {
		f.carrier = who
	}
	f.plan = w.bank.Plan(row)
	f.id = w.bank.ApproveImport(f.plan)
	w.files = append(w.files, f)
	return w.send(f)
}

func (w *world) fileOf(s step) *importFile {
	return first(w.files, func(f *importFile) bool { return f.name == s.words["FILE"] && !f.undone })
}

func (w *world) resume(s step) error {
	if f := w.fileOf(s); f != nil {
		return w.send(f)
	}
	return errImpossible
}

func (w *world) send(f *importFile) error {
	isUnder := func(v *visit) bool { return v.reference == f.reference && v.state != state.Erased }
	var before *customers.Record
	if v := first(w.visits, isUnder); v != nil {
		before = w.record(v)
	}
	got, err := w.bank.SendRow(f.plan, f.id, 0)
	if err != nil {
		return err
	}
	w.observe()
	if f.isApplication() {
		w.applied(f, got)
		return nil
	}
	v := first(w.visits, func(v *visit) bool { return v.kind == imported && isUnder(v) })
	isStored := got.Result == imports.Created || got.Result == imports.Updated
	switch {
	case f.erased && !w.wasRestored:
		w.expect("G: a resumed import skips the erased", !isStored, "%s is %s", f.reference, got.Result)
	case v != nil && slices.Contains(v.files, f):
		w.expect("H: a row is imported once", got.Result == imports.Repeated, "%s is %s", v, got.Result)
	case before == nil && len(w.gone) == 0:
		w.expect("H: a new customer is imported", isStored, "%s is %s", f.reference, got.Result)
	}
	if !isStored {
		return nil
	}
	require.NotNil(w.t, v, "the monitoring record")
	if got.Result == imports.Created {
		f.created = w.now
	}
	v.name, v.files = cmp.Or(v.name, f.name), append(slices.Clip(v.files), f)
	v.cameFrom(f.carrier)
	w.checkPictures(v, f, got.Face != nil)
	if got.Face != nil {
		w.pictured(v, f)
	}
	people := 1
	if f.photograph != "" || f.scan != "" {
		people = 2
	}
	w.importedRow(v, f.row, people)
	if got.Face != nil && f.scan != "" {
		w.named(v, identityOf(f.scan))
	}
	w.settle()
	w.checkImportedRecord(v, f, before)
	w.checkRelationship(v, f)
	w.checkImportedFindings(v, got.Face != nil || !v.before.isCleared() || v.before.state == state.Unmonitored)
	return nil
}

func (w *world) checkPictures(v *visit, f *importFile, areStored bool) {
	isTaken := some(w.visits, func(o *visit) bool {
		return o.mayOwn() && o.hasShown(passports[f.scan].Number) && (o.look() != f.face() || o.wasRetaken)
	})
	switch own := w.visitsOf(v); {
	case f.face() == "":
	case some(own, (*visit).isVerified):
		w.expect("H: an import replaces no verified face", !areStored, "%s has got one", v)
	case some(own, func(o *visit) bool { return o.withdrawn }):
		w.expect("H: an import undoes no withdrawal", !areStored, "%s has got a face", v)
	case f.isMixedUp():
		w.expect("H: contradicting pictures are left out", !areStored, "%s has got them", v)
	case f.created == w.now && !isTaken:
		w.expect("H: a photograph or a scan is enough", areStored, "%s has no face", v)
	}
}

// checkImportedRecord compares a customer's record with that before the import, which is nil for a new one.
func (w *world) checkImportedRecord(v *visit, f *importFile, before *customers.Record) {
	r := w.record(v)
	if before == nil {
		w.expect("H: a new customer has the file's risk", ruleset.CompareRatings(r.Risk, f.risk) >= 0 || len(w.lowered) > 0, "that of %s is %s", v, r.Risk)
		return
	}
	// The imported face may show that a finding under the reference is a stranger's.
	exposes := v.faceFrom == f && some(w.findings, func(o *finding) bool { return w.isOwn(v, o) && w.mayBeVictim(v, o) })
	w.expect("H: an import lowers no risk", ruleset.CompareRatings(r.Risk, before.Risk) >= 0 || exposes, "that of %s was %s, and is %s", v, before.Risk, r.Risk)
	isCorrection := len(v.files) == 1 && some(w.files, func(o *importFile) bool { return o.undone && o.reference == f.reference }) // the undo has left no date
	isApproved := some(w.visitsOf(v), func(o *visit) bool { return o.isVerified() && o.state == state.Approved })
	mayMove := before.NextReview.IsZero() || r.NextReview.IsZero() || (isCorrection && !isApproved)
	mayMove = mayMove || (exposes && ruleset.CompareRatings(r.Risk, before.Risk) < 0)
	w.expect("H: an import postpones no review", mayMove || !r.NextReview.After(before.NextReview),
		"that of %s was on %v, and is on %v", v, before.NextReview, r.NextReview)
	w.expect("H: an import undoes no withdrawal", r.ConsentWithdrawn.Equal(before.ConsentWithdrawn), "that of %s has changed", v)
	isNamed := some(w.visitsOf(v), func(o *visit) bool { return o.isVerified() && o.hasName() && !o.accepted.hasLapsed })
	if isNamed && before.Source != v.id && before.Name != "" {
		w.expect("H: an import replaces no verified identity", r.Identity == before.Identity, "%s is now %s", before.Name, r.Name)
	}
}

// checkImportedFindings checks that a row has a case for the findings that it shares, and for nothing else. isNew means that the
// customer or the face was not monitored before.
func (w *world) checkImportedFindings(v *visit, isNew bool) {
	for _, f := range w.against(v) {
		if isNew && f.confirmed && !w.mayBeVictim(v, f) {
			w.expect("A: an imported row meets the findings", w.hasCase(v) || !v.isCleared(), "%s shares %s", v, w.name(f))
		}
	}
	if v.inCase && !v.before.inCase {
		w.expect("H: a duplicate is no finding", some(w.findings, func(f *finding) bool { return w.mayHold(v, f) }), "%s is held", v)
		w.corrected = v.person
	}
}

// pictured gives a record the pictures of an import, or none if f is nil. Its findings follow them.
func (w *world) pictured(v *visit, f *importFile) {
	if v.faceFrom != nil {
		w.withdrewPhotograph(v)
	}
	v.faceFrom, v.face, v.document = f, "", ""
	if f != nil {
		v.face, v.document, v.day, v.wasPictured, v.faceless = f.face(), passports[f.scan].Number, w.days, true, false
	}
	v.shown = []string{v.face, v.document}
	w.faceFromFile(v)
	for _, own := range filter(w.findings, func(o *finding) bool { return o.source == v.id && o.kind != blocked }) {
		own.face, own.document = v.face, v.document
	}
	for _, o := range w.visits { // they were compared with other pictures
		o.victims = filter(o.victims, func(id string) bool { return id != v.id })
	}
}

func (w *world) undo(s step) error {
	f := w.fileOf(s)
	if f == nil {
		return errImpossible
	}
	if f.isApplication() {
		w.undoApplication(f)
		return nil
	}
	v := first(w.visits, func(v *visit) bool { return slices.Contains(v.files, f) && v.state != state.Erased })
	wasCreated := some(w.files, func(o *importFile) bool { return o.created != 0 && (o == f || o.undone && o.reference == f.reference) })
	mustStay := v != nil && (!wasCreated || len(w.visitsOf(v)) > 1 || len(v.files) > 1 || v.withdrawn || v.state == state.Rejected)
	w.bank.UndoImport(f.id)
	f.undone = true
	w.observe()
	switch {
	case v == nil:
	case mustStay:
		w.expect("H: an undo erases nobody who was touched", v.state != state.Erased, "%s is erased", v)
	case v.state == state.Erased, f.created == w.now-1:
		w.expect("H: an undo erases whom the import has created", v.state == state.Erased, "%s is %s", v, v.state)
		w.gone[v.id] = true
	}
	w.forgetUndone()
	return nil
}

// forgetUndone takes from each record what undone imports have given it.
func (w *world) forgetUndone() {
	for _, v := range w.visits {
		v.files = filter(v.files, func(f *importFile) bool { return !f.undone })
		if v.faceFrom != nil && v.faceFrom.undone {
			w.pictured(v, nil)
		}
		if v.application != nil && v.application.undone && v.state != state.Rejected {
			w.endImportedFraud(v)
		}
	}
}

func (w *world) allowImportedFaces(step) error {
	if w.allowsImportedFaces {
		return errImpossible
	}
	w.bank.AgreeSettings(legacySettings + "reauthentication: {imported_faces: true}\n")
	w.allowsImportedFaces = true
	return nil
}
