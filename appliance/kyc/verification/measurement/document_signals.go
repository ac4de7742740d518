package measurement

import (
	"fmt"
	"slices"
	"strings"

	"gatehouse/appliance/kyc/policy/ruleset"
	"gatehouse/engine/document"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/face"
	"gatehouse/engine/recapture"
)

// addDocumentSignals adds the document's signals. Signals that depend on hidden characters are unavailable.
func (w *verification) addDocumentSignals(l *signalList, spent map[string]float64) {
	took := spent["document"]
	reading := w.document.MRZ
	l.addFact(ruleset.MRZ, reading != nil, took)
	l.addFact(ruleset.DocumentSharp, !w.isBlurred(), 0)
	l.addFact(ruleset.Complete, !w.isCardSideMissing(), 0)
	if w.unproven != "" && w.several == "" {
		l.addMissing(ruleset.Single, w.unproven)
	} else {
		l.addFact(ruleset.Single, w.several == "", 0).Note = w.several
	}
	if reading == nil {
		w.addSignalsWithoutMRZ(l)
	} else {
		w.addMRZSignals(l, reading, took)
	}
	w.addRecaptureSignals(l)
	if w.notAccepted {
		l.addFact(ruleset.DocumentAccepted, false, 0)
	}
	for _, n := range []string{document.Resolution, document.Sharpness, document.Brightness} {
		if q, ok := w.document.Quality[n]; ok {
			l.addValue("document.quality."+n, q.Value, q.Unit, q.Passed)
		}
	}
}

// isCardSideMissing reports whether only one side of a card was sent: the front (even if sent twice) or the
// back.
func (w *verification) isCardSideMissing() bool {
	d := w.document
	if d.MRZ == nil {
		return mayHaveMRZOnBack(d) && w.portrait != nil && !w.back.shown
	}
	return d.Sides == 1 && hasMRZOnBack(d) && w.portrait == nil
}

// isBlurred reports whether the document's picture or its portrait is blurred, or a back that may have the MRZ.
func (w *verification) isBlurred() bool {
	return w.document.Quality.IsBlurred() || w.portrait != nil && w.portrait.defect == face.Blurred || w.back.blurred && mayHaveMRZOnBack(w.document)
}

func (w *verification) addMRZSignals(l *signalList, reading *mrz.Reading, took float64) {
	hidden := len(reading.Hidden)
	reflected := slices.ContainsFunc(reading.Hidden, func(h mrz.HiddenChar) bool { return h.By == mrz.Reflection })
	if s := l.addMeasured(ruleset.Visible, float64(hidden), 0, hidden == 0 && w.hidden == "", took); w.hidden != "" {
		s.Note = "glare, a cover or the picture's edge hides " + w.hidden
	}
	l.addFact(ruleset.Unreflected, !reflected, took)
	if hidden > 0 {
		l.addMissing(ruleset.MRZValid, "characters are hidden")
		l.addMissing(ruleset.MRZTrusted, "characters are hidden")
	} else {
		s := l.addFact(ruleset.MRZValid, reading.Valid, took)
		s.Note = fmt.Sprintf("%s, %d repairs", reading.Format, len(reading.Repairs))
		// A conflict is no reason to doubt the reading: another picture would show the same.
		s = l.addMeasured(ruleset.MRZTrusted, reading.Confidence, 0, w.document.Trusted || reading.Trusted && len(w.document.Conflicts) > 0, took)
		s.Threshold, s.Note = nil, fmt.Sprintf("grammar score %.3f nats a character, margin %.1f nats", reading.Score, reading.Margin)
		if w.document.Trusted && !reading.Trusted {
			s.Note += "; confirmed by the printed text"
		}
	}
	birth, expiry := &reading.Fields.Birth, &reading.Fields.Expiry
	if hidden > 0 && (birth.ISO == "" || expiry.ISO == "" && !expiry.Unlimited && !expiry.Absent) {
		l.addMissing(ruleset.Dates, "characters are hidden")
	} else {
		l.addFact(ruleset.Dates, birth.Possible && (expiry.Possible || expiry.Unlimited || expiry.Absent), took)
	}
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
		l.addFact(ruleset.Unexpired, !expiry.Before(w.v.now()), took)
	}
	w.addPrintSignals(l)
	w.addAuthenticitySignals(l)
}

// addPrintSignals adds the signals that compare the printed data with the MRZ.
func (w *verification) addPrintSignals(l *signalList) {
	p := w.document.Print
	if p == nil {
		l.addMissing(ruleset.Print, "the printed text was not compared")
		l.addMissing(ruleset.PrintConfirmed, "the printed text was not compared")
		return
	}
	var conflicting, missing []string
	for _, name := range document.PrintedFields() {
		switch f, ok := w.document.Fields[name]; {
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
}

// addAuthenticitySignals adds the signals on whether the document's data describes a real identity.
func (w *verification) addAuthenticitySignals(l *signalList) {
	w.addSpecimenSignals(l)
	if plausible, known := w.document.PlausibleValidity(w.v.now()); known {
		l.addFact(ruleset.Validity, plausible, 0)
	} else {
		l.addMissing(ruleset.Validity, "the date of birth or of expiry is not known")
	}
}

func (w *verification) addSpecimenSignals(l *signalList) {
	mark := w.document.SpecimenMark()
	l.addFact(ruleset.NotSpecimen, mark == "", 0).Note = mark
	l.addFact(ruleset.NotSampleName, !w.document.HasSampleName(), 0)
}

// addRecaptureSignals adds the signals on whether the picture shows the document itself, and not a copy or a
// screen.
func (w *verification) addRecaptureSignals(l *signalList) {
	r := w.recaptured
	if r == nil {
		l.addMissing(ruleset.NotPhotocopy, "the page is too small, or has no portrait")
		l.addMissing(ruleset.NotScreen, "the page is too small, or has no portrait")
		return
	}
	l.addMeasured(ruleset.NotPhotocopy, float64(r.NotPhotocopy), recapture.Threshold, !r.NotPhotocopy.IsSuspect(), 0)
	l.addFact(ruleset.Colour, r.Colour, 0)
	l.addMeasured(ruleset.NotScreen, float64(r.NotScreen), recapture.Threshold, !r.NotScreen.IsSuspect(), 0)
}
