package measurement

import (
	"context"
	"slices"
	"time"

	"gatehouse/appliance/kyc/screening"
	"gatehouse/engine/document"
	"gatehouse/engine/document/layout"
	"gatehouse/engine/onnx"
)

// reading is the text read from a document's pages.
type reading struct {
	pages []*document.Document
	best  int // the page with the most reliable MRZ
	chip  document.ChipAgreement
}

// Repetition is the part of a verification that another pack can reuse. It holds no picture and no template.
type Repetition struct {
	readers  []*onnx.Network
	reading  *reading
	layouts  []*layout.Layout
	screened *screening.Result
	trust    Trust
}

// Repetition returns what is needed to repeat the measurements with another pack.
func (m *Measurements) Repetition() Repetition {
	w := m.work
	return Repetition{readers: w.v.engine.Documents.Networks(), reading: w.reading, layouts: w.v.layouts, screened: w.screened, trust: w.v.trust}
}

// readsAs reports whether v reads documents with the same models as an earlier verification.
func (v *Verifier) readsAs(of Repetition) bool {
	return slices.EqualFunc(of.readers, v.engine.Documents.Networks(), func(a, b *onnx.Network) bool { return a.Model.SHA256 == b.Model.SHA256 })
}

// Repeat measures the same evidence with v's pack. It keeps the screening result, and does not read the document
// again if both packs read with the same models. It takes no slot from real verifications, so the caller must limit
// its concurrency. A panic is returned as an error, because a pack on trial must not stop the node.
func (v *Verifier) Repeat(ctx context.Context, in Evidence, of Repetition) (_ *Measurements, err error) {
	defer recoverInto(&err)
	w := &verification{v: v.WithTrust(of.trust).WithLayouts(of.layouts), clock: newStopwatch(), expected: in.Expected, screened: of.screened}
	if v.readsAs(of) {
		w.reading = of.reading
	}
	newRun(w, nil, nil) // creates w's channels
	ctx, end := v.engine.Begin(ctx)
	defer end()
	for _, step := range []func(context.Context, Evidence) error{w.measureDocument, w.measureSelfie} {
		if err := step(ctx, in); err != nil {
			return nil, err
		}
	}
	if err := w.compare(ctx); err != nil {
		return nil, err
	}
	return w.buildResult(), nil
}

// FaceTime returns the time spent on faces, which a repetition spends again.
func (r *Result) FaceTime() time.Duration {
	t := r.TimingsMS
	return time.Duration((t["portrait"] + t["face"] + t["quality"] + t["liveness"]) * float64(time.Millisecond))
}
