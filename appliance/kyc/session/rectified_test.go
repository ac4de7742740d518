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
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/picture"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/state"
)

// photograph returns a grey picture with a blue document, whose upper left quarter is red.
func photograph(o *document.Outline) *picture.Picture {
	p := picture.New(400, 400)
	toSquare, _ := o.Transform(p).Invert()
	for i := range p.Width * p.Height {
		colour := []byte{128, 128, 128}
		if x, y := toSquare.Apply(float64(i%p.Width), float64(i/p.Width)); min(x, y) >= 0 && max(x, y) <= 0.5 {
			colour = []byte{255, 0, 0}
		} else if min(x, y) >= 0 && max(x, y) <= 1 {
			colour = []byte{0, 0, 255}
		}
		copy(p.Pix[3*i:], colour)
	}
	return p
}

func TestRectify(t *testing.T) {
	for name, c := range map[string]struct {
		outline       document.Outline
		format        mrz.Format
		width, height int
	}{
		"a skewed card":             {document.Outline{{60, 90}, {350, 60}, {370, 280}, {40, 250}}, mrz.TD1, 1580, 1033},
		"a passport on its side":    {document.Outline{{300, 40}, {310, 350}, {90, 360}, {100, 50}}, mrz.TD3, 1580, 1142},
		"a mirrored card of ID-2":   {document.Outline{{350, 60}, {60, 90}, {40, 290}, {370, 280}}, mrz.TD2, 1580, 1142},
		"an upright card, no MRZ":   {document.Outline{{100, 40}, {300, 50}, {310, 360}, {90, 350}}, "", 1033, 1580},
		"a card without its corner": {document.Outline{{60, 90}, {350, 60}, {430, 280}, {40, 250}}, "", 1580, 1033},
	} {
		var places storedPlaces
		places.Document.MRZ.Format = c.format
		original := photograph(&c.outline)
		reduced := original.Resize(200, 200) // as the decoder leaves a large picture
		reduced.FullWidth, reduced.FullHeight = original.Width, original.Height
		for _, p := range []*picture.Picture{original, reduced} {
			got := rectify(p, &c.outline, places.aspectRatio())
			if got.Width != c.width || got.Height != c.height {
				t.Fatalf("%s: %d × %d pixels", name, got.Width, got.Height)
			}
			const out, in = rectifiedMargin - 30, rectifiedMargin + 30
			for at, want := range map[[2]int][]byte{
				{out, out}: {128, 128, 128}, {in, in}: {255, 0, 0}, {c.width - in, in}: {0, 0, 255}, {in, c.height - in}: {0, 0, 255},
				{c.width - out, out}: {128, 128, 128}, {out, c.height - out}: {128, 128, 128},
			} {
				if colour := got.Pix[3*(at[1]*got.Width+at[0]):][:3]; !bytes.Equal(colour, want) {
					t.Errorf("%s, reduced by %v: %v at %v, want %v", name, p.Reduction(), colour, at, want)
				}
			}
		}
	}
}

// The rectified document is a view of the evidence: it is audited as the picture is, and gone when that is erased.
func TestRectified(t *testing.T) {
	cluster, reviewer := kyctest.New(t), kyctest.Caller(kyctest.Bank, "rita", access.Reviewer)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	s, session := New(Config{Store: cluster.Store, Engine: enginetest.Shared(t)}), cluster.Store.NewID(id.Session)
	key := cluster.CreateSession(cluster.Store.NewID(id.Subject), session)
	outline := &document.Outline{{60, 90}, {350, 60}, {370, 280}, {40, 250}}
	var file bytes.Buffer
	must(png.Encode(&file, photograph(outline).Image()))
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
	events := func() (head state.LogHead) {
		must(cluster.Store.State.View(func(v *state.View) (err error) { head, err = v.Head(kyctest.Bank); return err }))
		return head
	}

	before := events().Size
	p, err := s.Rectified(t.Context(), reviewer, session, state.SlotFront)
	must(err)
	if p.Width != 1580 || p.Height != 1142 || events().Size != before+1 {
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
