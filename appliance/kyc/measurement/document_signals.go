package measurement

import (
	"fmt"
	"slices"
	"strings"

	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine"
	"gatehouse/engine/document"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/face"
	"gatehouse/engine/recapture"
)

// addDocumentSignals adds the document's signals. Signals that depend on hidden characters are unavailable.
func (v *verification) addDocumentSignals(l *signalList, spent map[string]float64) {
	took := spent["document"]
	reading := v.document.MRZ
	found := l.addFact(ruleset.MRZ, reading != nil, took)
	if reading == nil && v.document.InvalidMRZ != nil {
		found.Note = "the lines that were read are not a valid MRZ"
	}
	l.addFact(ruleset.DocumentSharp, !v.isBlurred(), 0)
	l.addFact(ruleset.Complete, !v.isCardSideMissing(), 0)
	if v.unproven != "" && v.several == "" {
		l.addMissing(ruleset.Single, v.unproven)
	} else {
		l.addFact(ruleset.Single, v.several == "", 0).Note = v.several
	}
	if reading == nil {
		v.addSignalsWithoutMRZ(l)
	} else {
		v.addMRZSignals(l, reading, took)
	}
	v.addRecaptureSignals(l)
	if v.notAccepted {
		l.addFact(ruleset.DocumentAccepted, false, 0)
	}
	for _, n := range []string{document.Resolution, document.Sharpness, document.Brightness} {
		if q, ok := v.document.Quality[n]; ok {
			l.addValue("document.quality."+n, q.Value, q.Unit, q.Passed)
		}
	}
	if v.document.Unfinished {
		l.withdrawReading()
	}
}

const unfinishedNote = "a picture has too much in it to be read completely"

// withdrawReading makes unavailable the passes that need the whole picture to have been read. Failures stay. No rule set
// can approve without the signal MRZ, and the default one asks for a retake.
func (l *signalList) withdrawReading() {
	needWhole := []string{ruleset.MRZ, ruleset.MRZTrusted, ruleset.Visible, ruleset.Single, ruleset.Print, ruleset.PrintConfirmed,
		ruleset.PrintLegible, ruleset.NotSpecimen, ruleset.NotSampleName}
	for i, s := range l.signals {
		if s.Status == engine.Passed && slices.Contains(needWhole, s.Name) {
			l.signals[i] = engine.Signal{Name: s.Name, Status: engine.Unavailable, Note: unfinishedNote}
		}
	}
}

// isCardSideMissing reports whether only one side of a card was sent: the front (even if sent twice) or the
// back.
func (v *verification) isCardSideMissing() bool {
	d := v.document
	if d.MRZ == nil {
		return mayHaveMRZOnBack(d) && v.portrait != nil && !v.back.shown
	}
	return d.Sides == 1 && hasMRZOnBack(d) && v.portrait == nil
}

// isBlurred reports whether the document's picture or its portrait is blurred, or a back that may have the MRZ.
func (v *verification) isBlurred() bool {
	return v.document.Quality.IsBlurred() || v.portrait != nil && v.portrait.defect == face.Blurred || v.back.blurred && mayHaveMRZOnBack(v.document)
}

func (v *verification) addMRZSignals(l *signalList, reading *mrz.Reading, took float64) {
	hidden := len(reading.Hidden)
	reflected := slices.ContainsFunc(reading.Hidden, func(h mrz.HiddenChar) bool { return h.By == mrz.Reflection })
	if s := l.addMeasured(ruleset.Visible, float64(hidden), 0, hidden == 0 && v.hidden == "", took); v.hidden != "" {
		s.Note = "glare, a cover or the picture's edge hides " + v.hidden
	}
	l.addFact(ruleset.Unreflected, !reflected, took)
	if hidden > 0 { // The other characters may be out of place too, so nothing is concluded from them.
		for _, name := range []string{ruleset.MRZValid, ruleset.MRZTrusted, ruleset.Dates, ruleset.Century, ruleset.ExpiryNamed, ruleset.Unexpired,
			ruleset.Print, ruleset.PrintConfirmed, ruleset.NotSpecimen, ruleset.NotSampleName, ruleset.Validity} {
			l.addMissing(name, "characters are hidden")
		}
		return
	}
	s := l.addFact(ruleset.MRZValid, reading.Valid, took)
	s.Note = fmt.Sprintf("%s, %d repairs", reading.Format, len(reading.Repairs))
	// A conflict is no reason to doubt the reading: another picture would show the same.
	s = l.addMeasured(ruleset.MRZTrusted, reading.Confidence, 0, v.document.Trusted || reading.Trusted && len(v.document.Conflicts) > 0, took)
	s.Threshold, s.Note = nil, fmt.Sprintf("grammar score %.3f nats a character, margin %.1f nats", reading.Score, reading.Margin)
	if v.document.Trusted && !reading.Trusted {
		s.Note += "; confirmed by the printed text"
	}
	if v.document.IsIrregular() {
		l.addFact(ruleset.MRZStandard, false, 0)
	}
	birth, expiry := &reading.Fields.Birth, &reading.Fields.Expiry
	l.addFact(ruleset.Dates, birth.Possible && (expiry.Possible || expiry.Unlimited || expiry.Absent), took)
	l.addFact(ruleset.Century, !birth.Uncertain, took)
	l.addFact(ruleset.ExpiryNamed, !expiry.Absent, took)
	switch {
	case expiry.Unlimited:
		l.addFact(ruleset.Unexpired, true, took).Note = "no expiry"
	case expiry.Absent:
		l.addMissing(ruleset.Unexpired, "the document names no expiry")
	case expiry.ISO == "":
		l.addMissing(ruleset.Unexpired, "no expiry date")
	default:
		l.addFact(ruleset.Unexpired, !expiry.Before(v.v.now()), took)
	}
	v.addPrintSignals(l)
	v.addAuthenticitySignals(l)
}

// addPrintSignals adds the signals that compare the printed data with the MRZ.
func (v *verification) addPrintSignals(l *signalList) {
	p := v.document.Print
	if p == nil {
		l.addMissing(ruleset.Print, "the printed text was not compared")
		l.addMissing(ruleset.PrintConfirmed, "the printed text was not compared")
		return
	}
	var conflicting, missing []string
	for _, name := range document.PrintedFields() {
		switch f, ok := v.document.Fields[name]; {
		case f.Agreement == document.Conflicts:
			conflicting = append(conflicting, name)
		case ok && f.Agreement == "":
			missing = append(missing, name)
		}
	}
	l.addFact(ruleset.Print, len(conflicting) == 0, 0).Note = strings.Join(conflicting, ", ")
	s := l.addMeasured(ruleset.PrintConfirmed, float64(p.Confirmed), 0, p.Sufficient, 0)
	if s.Threshold = nil; len(missing) > 0 {
		s.Note = "not found: " + strings.Join(missing, ", ")
	}
	l.addFact(ruleset.PrintLegible, p.Legible, 0)
	if p.UnsupportedScript {
		l.addFact(ruleset.Script, false, 0)
	}
}

// addAuthenticitySignals adds the signals on whether the document's data describes a real identity.
func (v *verification) addAuthenticitySignals(l *signalList) {
	v.addSpecimenSignals(l)
	if plausible, known := v.document.PlausibleValidity(v.v.now()); known {
		l.addFact(ruleset.Validity, plausible, 0)
	} else {
		l.addMissing(ruleset.Validity, "the date of birth or of expiry is not known")
	}
}

func (v *verification) addSpecimenSignals(l *signalList) {
	mark := v.document.SpecimenMark()
	l.addFact(ruleset.NotSpecimen, mark == "", 0).Note = mark
	l.addFact(ruleset.NotSampleName, !v.document.HasSampleName(), 0)
}

// addRecaptureSignals adds the signals on whether the picture shows the document itself, and not a copy or a
// screen.
func (v *verification) addRecaptureSignals(l *signalList) {
	r := v.recaptured
	if r == nil {
		l.addMissing(ruleset.NotPhotocopy, "the page is too small, or has no portrait")
		l.addMissing(ruleset.NotScreen, "the page is too small, or has no portrait")
		return
	}
	l.addMeasured(ruleset.NotPhotocopy, float64(r.NotPhotocopy), recapture.Threshold, !r.NotPhotocopy.IsSuspect(), 0)
	l.addFact(ruleset.Colour, r.Colour, 0)

	screen := l.addMeasured(ruleset.NotScreen, float64(r.NotScreen), recapture.Threshold, false, 0)
	switch {
	case r.HasBezel:
		screen.Note = "the frame of a monitor or a phone surrounds the document"
	case !r.NotScreen.IsSuspect(): // Most real screens leave no trace, so the check can fail but never pass.
		screen.Status = engine.Unavailable
		screen.Note = "no sign of a screen was found, which does not rule one out"
	}
}
