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

// isVerified reports whether v is a verification whose approval is on the record.
func (m *model) isVerified(v *visit) bool {
	return v.kind == state.KindIdentity && some(m.entriesOf(v), func(e *entry) bool { return e.onFile == yes })
}

// importedRow puts a row on the record, unless it would replace a whole identity. One person sends a file, and two approve an import.
func (w *world) importedRow(v *visit, row identity, people int) {
	record := w.recordOf(v)
	isStranger := only(record, func(e *entry) bool { return !e.isLost && row.isStrangerTo(e.identity) })
	mayCorrect := people > 1 && !v.stands // after the monitoring has ended
	if isStranger && !mayCorrect && len(w.standing(v)) > 0 {
		w.expect("imports: a file replaces no identity", w.record(v).Name != row.name, "%s is now %s", v.reference, row.name)
	}

	e := &entry{source: v.id, step: w.now, people: people, isRow: true, identity: row, names: []identity{row}, document: row.number}
	e.onFile = surelyIf(!some(record, func(o *entry) bool { return o.identity.differsFrom(row) }))
	w.entries = append(w.entries, e)
	if mayCorrect || v.read.name == "" || !row.isStrangerTo(v.read) {
		v.read = row
	}
	v.stands = !v.isRejected
	v.touched = w.now
	w.named(v, row)
	if v.isReached {
		w.question(v)
	}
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
		w.expect("erasure: a resumed import skips the erased", !isStored, "%s is %s", f.reference, got.Result)
	case v != nil && slices.Contains(v.files, f):
		w.expect("imports: a row is imported once", got.Result == imports.Repeated, "%s is %s", v, got.Result)
	case before == nil && len(w.gone) == 0:
		w.expect("imports: a new customer is imported", isStored, "%s is %s", f.reference, got.Result)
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
	people := 1
	if f.face() != "" {
		people = 2
	}
	w.importedRow(v, f.row, people)
	if f.face() != "" {
		for _, e := range filter(w.entriesOf(v), func(e *entry) bool { return e.face != "" }) { // the row may have been meant to correct it
			e.onFile = min(e.onFile, maybe)
		}
	}
	if got.Face != nil {
		w.pictured(v, f)
	}
	if got.Face != nil && f.scan != "" {
		w.named(v, identityOf(f.scan))
	}
	w.settle()
	w.checkImportedRecord(v, f, before)
	w.checkRelationship(v, f)
	if v.inCase && !v.before.inCase { // import.md gives a row a case for any finding that it shares
		mayShare := func(f *finding) bool { return w.shares(v, f) != no || w.isOwn(v, f) != no }
		w.expect("imports: a duplicate is no finding", some(w.findings, mayShare) || len(filter(w.visitsOf(v), func(o *visit) bool { return o.inCase })) > 1,
			"%s has a case", v)
		w.question(v)
	}
	return nil
}

func (w *world) checkPictures(v *visit, f *importFile, areStored bool) {
	isTaken := some(w.visits, func(o *visit) bool {
		return len(w.entriesOf(o)) > 0 && o.hasShown(passports[f.scan].Number) && o.showsFace(f.face()) != yes && o != v
	})
	switch own := w.visitsOf(v); {
	case f.face() == "":
	case some(own, w.isVerified):
		w.expect("imports: an import replaces no verified face", !areStored, "%s has got one", v)
	case w.lastWithdrawal(v) > 0:
		w.expect("imports: an import undoes no withdrawal", !areStored, "%s has got a face", v)
	case f.isMixedUp():
		w.expect("imports: contradicting pictures are left out", !areStored, "%s has got them", v)
	case f.created == w.now && !isTaken:
		w.expect("imports: a photograph or a scan is enough", areStored, "%s has no face", v)
	}
}

// checkImportedRecord compares a customer's record with that before the import, which is nil for a new one.
func (w *world) checkImportedRecord(v *visit, f *importFile, before *customers.Record) {
	r := w.record(v)
	if before == nil {
		w.expect("imports: a new customer has the file's risk", ruleset.CompareRatings(r.Risk, f.risk) >= 0, "that of %s is %s", v, r.Risk)
		return
	}
	// The imported face may show that a finding under the reference is a stranger's.
	exposes := v.faceFrom == f && some(w.findings, func(o *finding) bool { return w.visit(o.source).person == v.person && w.isOwn(v, o) != yes })
	// The case of a finding that staff have weighed elsewhere may close at any time.
	exposes = exposes || some(w.visitsOf(v), func(o *visit) bool { return o.before.isReached && !o.inCase })
	isLowered := ruleset.CompareRatings(r.Risk, before.Risk) < 0
	w.expect("imports: an import lowers no risk", !isLowered || exposes, "that of %s was %s, and is %s", v, before.Risk, r.Risk)
	isCorrection := len(v.files) == 1 && some(w.files, func(o *importFile) bool { return o.undone && o.reference == f.reference }) // the undo has left no date
	isApproved := some(w.visitsOf(v), func(o *visit) bool { return o.kind == state.KindIdentity && o.state == state.Approved })
	mayMove := before.NextReview.IsZero() || r.NextReview.IsZero() || (isCorrection && !isApproved)
	mayMove = mayMove || (exposes && isLowered)
	w.expect("imports: an import postpones no review", mayMove || !r.NextReview.After(before.NextReview),
		"that of %s was on %v, and is on %v", v, before.NextReview, r.NextReview)
	w.expect("imports: an import undoes no withdrawal", r.ConsentWithdrawn.Equal(before.ConsentWithdrawn), "that of %s has changed", v)
	isNamed := some(w.visitsOf(v), func(o *visit) bool { return w.isVerified(o) && o.hasName() })
	if isNamed && before.Source != v.id && before.Name != "" {
		w.expect("imports: an import replaces no verified identity", r.Identity == before.Identity, "%s is now %s", before.Name, r.Name)
	}
}

// pictured gives a record the pictures of an import, or none if f is nil. Its findings follow them.
func (w *world) pictured(v *visit, f *importFile) {
	if v.faceFrom != nil {
		w.withdrewPhotograph(v)
	}
	w.entries = filter(w.entries, func(e *entry) bool { return e.source != v.id || e.face == "" })
	v.faceFrom = f
	v.face = ""
	v.document = ""
	v.isReplaced = min(v.isReplaced, maybe)
	v.touched = w.now
	if f == nil {
		return
	}

	v.face = f.face()
	v.document = passports[f.scan].Number
	v.day = w.days
	v.shown = append(slices.Clip(v.shown), v.face)
	e := &entry{source: v.id, step: w.now, day: w.days, people: 2, isRow: true, identity: f.row, face: v.face, document: v.document, isSelfie: true}
	e.names = []identity{f.row, identityOf(f.scan)}
	e.onFile = surelyIf(!some(w.recordOf(v), func(o *entry) bool { return o.face != "" && o.face != v.face }))
	w.entries = append(w.entries, e)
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
	mustStay := v != nil && (!wasCreated || len(w.visitsOf(v)) > 1 || len(v.files) > 1 || w.lastWithdrawal(v) > 0 || v.state == state.Rejected)
	w.bank.UndoImport(f.id)
	f.undone = true
	w.observe()
	switch {
	case v == nil:
	case mustStay:
		w.expect("imports: an undo erases nobody who was touched", v.state != state.Erased, "%s is erased", v)
	case v.state == state.Erased, f.created == w.now-1:
		w.expect("imports: an undo erases whom the import has created", v.state == state.Erased, "%s is %s", v, v.state)
		w.gone[v.id] = true
	}
	w.forgetUndone()
	return nil
}

// forgetUndone takes from each record what undone imports have given it.
func (w *world) forgetUndone() {
	for _, v := range w.visits {
		if some(v.files, func(f *importFile) bool { return f.undone }) { // the customer stays monitored under the file's name
			v.files = filter(v.files, func(f *importFile) bool { return !f.undone })
			v.touched = w.now
			w.question(v) // a photograph stays for as long as a case needs it
			for _, e := range filter(w.entriesOf(v), func(e *entry) bool { return e.face == "" }) {
				e.onFile = maybe
				e.isLost = false
			}
		}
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
	text := "format: 1\n" + legacySettings + proofSettings + "reauthentication: {imported_faces: true}\n"
	w.requireNoFault(errorOf(w.bank.Policies.Change(w.ctx, w.bank.Officer, state.Settings, []byte(text), nil, nil))) // it may await approval
	settings, err := w.bank.Policies.Get(w.ctx, w.bank.Officer, state.Settings, nil)
	require.NoError(w.t, err, "reading the settings")
	if waiting := settings.Standing.Waiting; waiting != nil {
		require.NoError(w.t, errorOf(w.bank.Policies.ResolveChange(w.ctx, w.bank.SecondOfficer, state.Settings, waiting.Change, true, nil)), "approving them")
	}
	w.allowsImportedFaces = true
	return nil
}
