package histories

import (
	"cmp"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/customers"
	"gatehouse/appliance/kyc/faces"
	"gatehouse/appliance/kyc/imports/batch"
	"gatehouse/appliance/kyc/standing"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// This file plays what compliance does with a customer's record.

func (w *world) importRow(s step) error {
	row, reference := identityOf(s.words["ROW"]), referenceOf(s)
	if reference == "" {
		return errImpossible
	}
	file := fmt.Sprintf("reference,name,birth_date,documents\n%s,%s,%s,%s\n", reference, row.name, row.birth, row.number)
	run, err := w.bank.Batch.Read(w.ctx, w.bank.Officer, "customers.csv", strings.NewReader(file))
	require.NoError(w.t, err, "reading the customer file")
	defer run.Close()
	require.NoError(w.t, run.Parse(w.ctx, batch.Options{Monitor: true}), "parsing the customer file")
	require.NoError(w.t, run.Start(w.ctx), "starting the import")
	require.NoError(w.t, run.Write(w.ctx, io.Discard), "importing")
	w.observe()
	v := first(w.visits, func(v *visit) bool { return v.kind == imported && v.reference == reference && v.state != state.Erased })
	require.NotNil(w.t, v, "the monitoring record")
	if len(v.names) == 0 {
		v.name = s.words["NEW"]
	}
	document, _, _ := strings.Cut(s.words["ROW"], "/")
	v.cameFrom(carrierOf(document, ""))
	w.importedRow(v, row, 1)
	return nil
}

func (w *world) endMonitoring(s step) error {
	_, err := w.bank.Batch.End(w.ctx, w.bank.Officer, s.visit.subject)
	if err == nil {
		s.visit.owns, s.visit.customer = false, false
	}
	return err
}

func (w *world) detach(s step) error {
	if _, err := w.bank.Subjects.Detach(w.ctx, w.bank.Reviewer, s.visit.id, state.StepPropose, nil); err != nil {
		return err
	}
	if _, err := w.bank.Subjects.Detach(w.ctx, w.bank.Officer, s.visit.id, state.StepApprove, nil); err != nil {
		return err
	}
	w.separated(s.visit)
	return nil
}

func (w *world) unlink(s step) error {
	err := w.bank.Subjects.Unlink(w.ctx, w.bank.Officer, s.visit.subject, nil)
	if err == nil {
		w.separated(s.visit)
	}
	return err
}

func (w *world) block(s step) error {
	if w.find(s.visit, blocked) != nil || s.visit.state == state.Collecting {
		return errImpossible
	}
	entry, err := w.bank.Faces.Block(w.ctx, w.bank.Officer, faces.Sample{Session: s.visit.id}, confidential, nil)
	if err == nil {
		w.add(&finding{kind: blocked, source: s.visit.id, entry: entry.Id, key: entry.Id, face: s.visit.face, certain: !s.visit.wasRetaken, confirmed: true})
	}
	return err
}

func (w *world) unblock(s step) error {
	f := w.find(s.visit, blocked)
	if f == nil {
		return errImpossible
	}
	_, err := w.bank.Faces.Unblock(w.ctx, w.bank.Officer, f.entry, "subject_request")
	if err == nil {
		w.gone[f.entry] = true
	}
	return err
}

func (w *world) rate(s step) error {
	_, err := w.bank.Subjects.Rate(w.ctx, w.bank.Officer, s.visit.subject, "low", confidential, time.Time{}, nil)
	if err == nil {
		w.lowered[s.visit.subject] = w.now
	}
	return err
}

func (w *world) reviewCustomer(s step) error {
	return errorOf(w.bank.Subjects.RecordReview(w.ctx, w.bank.Officer, s.visit.subject, confidential, time.Time{}, nil))
}

func (w *world) unlock(s step) error {
	return w.bank.Sessions.Unlock(w.ctx, w.bank.Officer, s.visit.subject)
}

func (w *world) withdrawConsent(s step) error {
	err := w.bank.Subjects.WithdrawConsent(w.ctx, w.bank.Officer, s.visit.subject, nil)
	if err == nil {
		s.visit.withdrawn = true
	}
	return err
}

func (w *world) setRelationship(s step) error {
	return errorOf(w.bank.Retention.SetRelationship(w.ctx, w.bank.Officer, s.visit.subject, s.words["RELATIONSHIP"], w.bank.Cluster.Now()))
}

func (w *world) hold(s step) error {
	_, err := w.bank.Retention.PlaceHold(w.ctx, w.bank.Officer, s.visit.subject, confidential, time.Time{})
	if err == nil {
		w.held[s.visit.subject] = true
	}
	return err
}

func (w *world) liftHold(s step) error {
	_, err := w.bank.Retention.LiftHold(w.ctx, w.bank.Officer, s.visit.subject)
	if err == nil {
		for _, v := range w.visitsOf(s.visit) {
			w.held[v.subject] = false
		}
	}
	return err
}

func (w *world) erase(s step) error {
	impostors, own := w.impostorsOf(s.visit), w.ownSessions(s.visit)
	if some(w.findings, func(f *finding) bool { return f.certain && f.confirmed && w.isOwn(s.visit, f) }) {
		isConfirmed := func(f *standing.Finding) bool { return f.Confirmed }
		w.expect("G: whoever erases a confirmed finding is told", some(w.record(s.visit).Standing.Findings, isConfirmed), "the record of %s has none", s.visit)
	}
	_, _, err := w.bank.Subjects.Erase(w.ctx, w.bank.Officer, s.visit.subject, "subject_request")
	if err != nil {
		return err
	}
	for _, v := range w.visitsOf(s.visit) {
		w.gone[v.id] = true
		for _, f := range w.files {
			f.erased = f.erased || f.reference == v.reference
		}
	}
	w.observe()
	w.checkImpostorsKept(impostors)
	w.checkOwnFaceErased(own)
	return nil
}

func (w *world) copyData(s step) error {
	for _, v := range w.visitsOf(s.visit) {
		row := w.bank.Cluster.Session(v.id)
		isGone := func(e *command.Evidence) bool {
			return errorOf(w.bank.Cluster.Store.ReadEvidence(w.ctx, row, e)) != nil
		}
		if w.wasRestored && some(row.Evidence, isGone) { // these backups have no pictures
			return errImpossible
		}
	}
	for name, content := range w.bank.DataCopy(s.visit.session()) {
		w.checkDiscreet("the data copy's "+name, content)
	}
	return nil
}

func (w *world) copyWithAttachment(s step) error {
	if !s.visit.hasAlertCase {
		return errImpossible
	}
	content := strings.NewReader("%PDF-1.7\n" + confidential)
	file, err := w.bank.Subjects.Attach(w.ctx, w.bank.Officer, s.visit.id, customers.AttachmentInfo{Name: "report.pdf"}, content)
	if err != nil {
		return err
	}
	return cmp.Or(w.copyData(s), errorOf(w.bank.Subjects.RemoveAttachment(w.ctx, w.bank.Officer, s.visit.id, file.Id)))
}
