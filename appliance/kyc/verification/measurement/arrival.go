package measurement

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"gatehouse/appliance/kyc/policy/ruleset"
	"gatehouse/engine/document"
	"gatehouse/engine/picture"
)

// Arrival is the result of checking a document's picture as it arrives.
type Arrival struct {
	// Retake is the code of the reason to take the picture again, or "". It is only ever about the picture's quality.
	Retake string
	// OneSided is true if the document has no back that matters.
	OneSided bool
}

// CheckDocument checks the picture of one side, together with the other if in has it. It keeps the reading for a verification
// with the same DocumentID. Errors: *InputError, and those of ctx, the rules or the engine.
func (v *Verifier) CheckDocument(ctx context.Context, in Evidence, side Input) (Arrival, error) {
	w := &verification{v: v, clock: newStopwatch()}
	newRun(w, nil, nil) // creates w's channels
	ctx, end := v.engine.Begin(ctx)
	defer end()
	if err := w.measureDocument(ctx, in); err != nil {
		return Arrival{}, err
	}
	v.readings.keep(in.DocumentID, keptReading{v.repetition(w.reading), v.now()})

	l := &signalList{}
	w.addDocumentSignals(l, nil)
	w.addPortraitSignals(l, nil)
	decided, err := v.policy.Rules.Decide(ctx, l.signals) // its reasons about the selfie are ignored
	d, r := w.document, &Result{Reasons: decided.Reasons, sides: w.sides}
	a := Arrival{OneSided: w.portrait != nil && (d.MRZ != nil && (!hasMRZOnBack(d) || in.DocumentBack == nil && d.IsLinked()) || d.OneSided)}
	for _, reason := range r.Reasons {
		if reason.Class == ruleset.Retake && w.isOfQuality(reason.Code, in) && slices.Contains(r.Pictures(reason.Signal), side) {
			a.Retake = cmp.Or(a.Retake, reason.Code)
		}
	}
	// Without its back, a card passes for one that has no MRZ, so no rule asks for the back again.
	if back := w.reading.pages[len(w.reading.pages)-1]; side == DocumentBack && mayHaveMRZOnBack(d) && back.Outline == nil && len(back.Text) == 0 {
		a.Retake = "document.back_missing"
	}
	return a, err
}

// isOfQuality reports whether a reason says that a picture is poor, and not that it looks altered or that the other side is still to come.
func (v *verification) isOfQuality(code string, in Evidence) bool {
	d, isWhole := v.document, in.DocumentBack != nil
	switch code {
	case "document.blurred": // a little blur does no harm if the verification gets what it needs
		return !d.Trusted || v.portrait != nil && v.portrait.defect != ""
	case "document.hidden", "document.unsure":
		return d.MRZ != nil
	case "document.illegible", "document.no_portrait":
		return d.MRZ != nil && (isWhole || !hasMRZOnBack(d))
	case "document.unread":
		return isWhole || d.ShouldHaveMRZ() || v.portrait == nil && len(d.Fields) == 0
	}
	return false
}

// Rectify returns the document in a picture as if it had been scanned, or nil if no outline is found. Errors: those of package picture, ctx or the engine.
func (v *Verifier) Rectify(ctx context.Context, data []byte, width int) (*picture.Picture, error) {
	p, err := v.engine.Decode(ctx, data)
	if err != nil {
		return nil, err
	}
	d, err := v.engine.Documents.Read(ctx, p, document.Options{Today: v.now()})
	if err == nil && d.MRZ == nil { // only its print tells a card's front from other rectangles
		d, err = v.Read(ctx, p)
	}
	if err != nil {
		return nil, err
	}
	if o := cmp.Or(d.Outline, d.PortraitOutline()); o != nil {
		return o.Rectify(p, width).Picture, nil
	}
	return nil, nil
}

const (
	// readingLife lets a customer take the selfie and the challenge. A reading holds personal data, so it is in memory only, and not for long.
	readingLife = 10 * time.Minute
	maxReadings = 1000
)

// readings holds the documents that were read on arrival, until their verification.
type readings struct {
	mu   sync.Mutex
	byID map[string]keptReading
}

type keptReading struct {
	Repetition
	at time.Time
}

func (r *readings) keep(id string, k keptReading) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.byID) < maxReadings {
		r.byID[id] = k
		time.AfterFunc(readingLife, func() { r.take(id) })
	}
}

func (r *readings) take(id string) keptReading {
	r.mu.Lock()
	defer r.mu.Unlock()
	defer delete(r.byID, id)
	return r.byID[id]
}

// earlierReading returns the reading of the same pictures on arrival, or nil if there was none, or if reading them now could differ.
func (v *Verifier) earlierReading(in Evidence) *reading {
	k := v.readings.take(in.DocumentID)
	if in.DocumentID == "" || in.Chip != nil || !v.readsAs(k.Repetition) || k.at.YearDay() != v.now().YearDay() ||
		!slices.Equal(k.layouts, v.layouts) || !slices.Equal(k.trust.UIDAI, v.trust.UIDAI) {
		return nil
	}
	return k.reading
}
