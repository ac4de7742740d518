package session

import (
	"bytes"
	"image/png"
	"testing"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/records"
	"gatehouse/engine/document"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/picture"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/state"
	"gatehouse/store/state/eventlog"
)

// The rectified document is a view of the evidence: it is audited as the picture is, and gone when that is erased.
func TestRectified(t *testing.T) {
	cluster, reviewer := kyctest.New(t), kyctest.Caller(kyctest.Bank, "rita", access.Reviewer)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	s, session := New(Config{Store: cluster.Store, Engine: enginetest.Cached(t)}), cluster.Store.NewID(id.Session)
	key := cluster.CreateSession(cluster.Store.NewID(id.Subject), session)
	outline := &document.Outline{{60, 90}, {350, 60}, {370, 280}, {40, 250}}
	var file bytes.Buffer
	must(png.Encode(&file, picture.New(400, 400).Image()))
	for _, slot := range []string{state.SlotFront, state.SlotBack, state.SlotSelfie} {
		e := &command.Evidence{Id: cluster.Store.NewID(id.Evidence), Slot: slot, Class: "image/png"}
		ref, err := cluster.Store.Blobs.Put(t.Context(), key, records.BlobHeader(cluster.Session(session), e), bytes.NewReader(file.Bytes()), 1<<20)
		must(err)
		e.Blob, e.Stored, e.Size = ref.Name, ref.Stored, ref.Size
		cluster.Do(command.Type_ADD_EVIDENCE, kyctest.Bank, &command.AddEvidence{Session: session, Evidence: e})
	}
	cluster.Do(command.Type_SUBMIT, kyctest.Bank, &command.Submit{Session: session, Node: cluster.Store.Node})
	row := cluster.Session(session)
	detail, err := records.SealJSON(key, records.Place("results", "detail", session), records.Detail{Document: &document.Document{Type: document.Passport},
		Outlines: records.Outlines{state.EvidenceIn(row, state.SlotFront).Id: {outline}, "evd_replaced": {outline}}})
	must(err)
	cluster.Do(command.Type_COMPLETE, kyctest.Bank, &command.Complete{Session: session, Attempt: 1, Outcome: state.Approved,
		Result: &command.Result{Session: session, Summary: []byte("sealed"), Detail: detail}})
	events := func() (head eventlog.LogHead) {
		must(cluster.Store.State.View(func(v *state.View) (err error) { head, err = v.Head(kyctest.Bank); return err }))
		return head
	}

	before := events().Size
	p, err := s.Rectified(t.Context(), reviewer, session, state.SlotFront)
	must(err)
	if p.Width != 1568 || p.Width < p.Height || events().Size != before+1 {
		t.Errorf("%d × %d pixels, %d audit events", p.Width, p.Height, events().Size-before)
	}
	_, err = s.Rectified(t.Context(), reviewer, session, state.SlotBack)
	kyctest.WantProblem(t, err, problem.NotFound)
	_, err = s.Rectified(t.Context(), kyctest.Caller(kyctest.OtherBank, "olga", access.Reviewer), session, state.SlotFront)
	kyctest.WantProblem(t, err, problem.NotFound)

	cluster.Do(command.Type_ERASE_SUBJECT, kyctest.Bank, &command.EraseSubject{Subject: row.Subject, Reason: "withdrawn"})
	_, err = s.Rectified(t.Context(), reviewer, session, state.SlotFront)
	kyctest.WantProblem(t, err, problem.NotFound)
}
