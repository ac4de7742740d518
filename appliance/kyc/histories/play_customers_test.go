package histories

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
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
	v.isInScreenedFile = max(v.isInScreenedFile, surelyIf(w.isFinalised() || v.before.state == "")) // the release before keeps no note of it
	w.importedRow(v, row, 1)
	return nil
}

// asOfficers lets an officer act, and a second one do the same if that takes two. It does in a tenant that has been upgraded.
func (w *world) asOfficers(act func(by access.Caller) error) error {
	err := act(w.bank.Officer)
	if p, ok := errors.AsType[*problem.Problem](err); ok && p.Kind == problem.AwaitsApproval {
		return act(w.bank.SecondOfficer)
	}
	return err
}

func (w *world) endMonitoring(s step) error {
	err := w.asOfficers(func(by access.Caller) error { return errorOf(w.bank.Batch.End(w.ctx, by, s.visit.subject)) })
	if err == nil {
		s.visit.stands = false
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
	err := w.asOfficers(func(by access.Caller) error { return w.bank.Subjects.Unlink(w.ctx, by, s.visit.subject, nil) })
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
		f := w.raise(s.visit, blocked, yes)
		f.entry, f.face = entry.Id, s.visit.face
	}
	return err
}

func (w *world) unblock(s step) error {
	f := w.find(s.visit, blocked)
	if f == nil {
		return errImpossible
	}
	err := w.asOfficers(func(by access.Caller) error {
		return errorOf(w.bank.Faces.Unblock(w.ctx, by, f.entry, "subject_request"))
	})
	if err == nil {
		w.gone[f.entry] = true
	}
	return err
}

func (w *world) rate(s step) error {
	return errorOf(w.bank.Subjects.Rate(w.ctx, w.bank.Officer, s.visit.subject, "low", confidential, time.Time{}, nil))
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
		w.withdrawn[s.visit.subject] = w.now
	}
	return err
}

func (w *world) setRelationship(s step) error {
	_, err := w.bank.Retention.SetRelationship(w.ctx, w.bank.Officer, s.visit.subject, s.words["RELATIONSHIP"], w.bank.Cluster.Now())
	isNews := err == nil && s.words["RELATIONSHIP"] == state.RelationshipActive && s.visit.relationship != state.RelationshipActive
	if isNews && w.isFinalised() && s.visit.status == "" {
		w.observe()
		w.expect("rule 6: an applicant's account opens a case", w.hasCase(s.visit), "%s has none", s.visit)
	}
	return err
}

func (w *world) hold(s step) error {
	_, err := w.bank.Retention.PlaceHold(w.ctx, w.bank.Officer, s.visit.subject, confidential, time.Time{})
	if err == nil {
		w.held[s.visit.subject] = true
	}
	return err
}

func (w *world) liftHold(s step) error {
	err := w.asOfficers(func(by access.Caller) error { return errorOf(w.bank.Retention.LiftHold(w.ctx, by, s.visit.subject)) })
	if err == nil {
		for _, v := range w.visitsOf(s.visit) {
			w.held[v.subject] = false
		}
	}
	return err
}

func (w *world) erase(s step) error {
	own := w.visitsOf(s.visit)
	outlasts := map[*visit]truth{}
	for _, v := range own {
		outlasts[v] = w.outlasts(v)
	}
	if some(own, func(v *visit) bool {
		return some(w.findingsOf(v), func(f *finding) bool { return f.stands == yes && f.isConfirmed })
	}) {
		isConfirmed := func(f *standing.Finding) bool { return f.Confirmed }
		isTold := some(w.record(s.visit).Standing.Findings, isConfirmed)
		w.expect("erasure: whoever erases a confirmed finding is told", isTold, "the record of %s has none", s.visit)
	}
	err := w.asOfficers(func(by access.Caller) error {
		_, _, err := w.bank.Subjects.Erase(w.ctx, by, s.visit.subject, "subject_request")
		return err
	})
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
	for _, v := range own {
		w.expect("rule 12: erasure removes a person, but not their impostor", outlasts[v].allows(w.isKept(v)), "%s is kept: %t", v, w.isKept(v))
	}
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
