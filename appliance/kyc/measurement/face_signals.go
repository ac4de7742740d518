package measurement

import (
	"cmp"
	"fmt"

	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine/face"
	"gatehouse/engine/pack"
)

func (v *verification) addSelfieSignals(l *signalList, spent map[string]float64) {
	l.addSelfie(v.faces, v.selfie, spent["face"])
	for _, n := range face.QualityNames() {
		if q, ok := v.quality[n]; ok {
			l.addValue("selfie.quality."+n, q.Value, q.Unit, q.Passed)
		}
	}
	v.addLivenessSignals(l, spent["liveness"])
	if v.frames > 0 {
		l.addMeasured(ruleset.SamePerson, float64(v.otherPersonFrames), 0, v.otherPersonFrames == 0, 0)
	}
}

// selfieOnlySignals returns the names of the signals that need only the selfie.
func selfieOnlySignals() []string {
	return append(ruleset.VisibilitySignals(), ruleset.SelfieFace, ruleset.SingleFace, ruleset.EyeDistance, ruleset.SelfieSharp, ruleset.Exposed)
}

// addSelfie adds the selfie-only signals. who is the largest face, or nil if there is none.
func (l *signalList) addSelfie(faces int, who *alignedFace, took float64) {
	l.addFact(ruleset.SelfieFace, who != nil, took)
	if faces > 0 {
		l.addMeasured(ruleset.SingleFace, float64(faces), 1, faces == 1, took)
	} else {
		l.addMissing(ruleset.SingleFace, "no face")
	}
	if who != nil {
		d, o := who.face.EyeDistance(), who.defect
		l.addMeasured(ruleset.EyeDistance, d, face.MinEyeDistance, d >= face.MinEyeDistance, took)
		l.addFact(ruleset.SelfieSharp, o != face.Blurred, 0)
		l.addFact(ruleset.Exposed, o != face.Dark && o != face.Bright, 0)
		l.addVisibility(who.visibility)
	} else {
		for _, n := range []string{ruleset.EyeDistance, ruleset.SelfieSharp, ruleset.Exposed} {
			l.addMissing(n, "no face")
		}
	}
}

// addVisibility adds a signal for each check. The others say nothing about a face that is not a person's.
func (l *signalList) addVisibility(v face.Visibility) {
	for _, c := range v {
		if v.Defect() != face.NotHuman || c.Defect == face.NotHuman {
			l.addMeasured("selfie."+c.Name, c.Value, c.Threshold, c.Passed, 0)
		}
	}
}

func (v *verification) addLivenessSignals(l *signalList, took float64) {
	cal := &v.v.engine.Pack().Calibration.Liveness
	if why := v.whyNotAssessed(cal.MinContext); why != "" {
		l.addMissing(ruleset.NoAttack, why)
		l.addMissing(ruleset.Liveness, why)
		return
	}
	for _, t := range []struct {
		name      string
		threshold float64
		passed    bool
	}{{ruleset.NoAttack, cal.Attack, v.liveness.Verdict != face.Attack}, {ruleset.Liveness, cal.Live, v.liveness.Verdict == face.Live}} {
		if t.name == ruleset.NoAttack && v.liveness.Verdict == face.Unsure && v.v.engine.Pack().IsStarter() {
			l.addMissing(t.name, ruleset.AttackUnknown)
			continue
		}
		s := l.addMeasured(t.name, v.liveness.Live, t.threshold, t.passed, took)
		if t.name == ruleset.Liveness {
			s.Note = cal.Note
			if v.liveness.Framed {
				s.Note = "the border of a screen or a print seems to surround the person"
			}
		}
		s.Model = v.v.engine.Pack().Find(pack.FaceLiveness)[0].Name // the score is the mean of all models; name the first
	}
}

// whyNotAssessed returns why liveness was not assessed, or "" if it was.
func (v *verification) whyNotAssessed(context float64) string {
	switch {
	case v.liveness == nil:
		return "no face"
	case v.liveness.Verdict != face.NotAssessable:
		return ""
	case v.liveness.Defect != "":
		return "the face is " + string(v.liveness.Defect)
	}
	return fmt.Sprintf("too little space around the face: %.2f times its box, at least %.2f needed", v.liveness.ContextRatio, context)
}

// addMatchSignals adds the face comparison's signals. A face of poor quality proves neither a match nor a
// mismatch.
func (v *verification) addMatchSignals(l *signalList, spent map[string]float64) {
	if v.copied == nil {
		l.addMissing(ruleset.NotDocument, "the faces were not compared")
	} else {
		s := l.addFact(ruleset.NotDocument, !v.copied.isCopy, spent["copy"])
		switch {
		case v.copied.hasMRZ:
			s.Note = "it shows a machine-readable zone"
		case v.copied.overlay != nil:
			s.Note = fmt.Sprintf("laid on each other, the faces correlate to %.2f and their parts move by %.2f px; a copy has at least %g and at most %g px",
				v.copied.overlay.Correlation, v.copied.overlay.Motion, face.CopyCorrelation, face.CopyMotion)
		}
	}
	m := &cmp.Or(v.matcher, v.v.engine).Pack().Calibration.Match
	for _, t := range []struct {
		name      string
		threshold float64
	}{{ruleset.PossibleFace, m.Review}, {ruleset.Match, m.Match}} {
		if why := v.whyNotCompared(); why != "" {
			l.addMissing(t.name, why)
			continue
		}
		s := l.addMeasured(t.name, v.comparison.Similarity, t.threshold, v.comparison.Similarity >= t.threshold, 0)
		s.FMR, s.Model = &v.comparison.FMR, v.comparison.Model
		s.Note = fmt.Sprintf("FMR %.1e at the threshold, measured on %s", m.FalseMatchRate(t.threshold), m.DataSet)
		if m.SafetyFactor > 1 {
			s.Note += fmt.Sprintf(", with a safety factor of %g", m.SafetyFactor)
		}
	}
	if v.minorsPortrait && v.comparison != nil && !v.comparison.Match {
		l.addFact(ruleset.AdultPortrait, false, 0)
	}
}

// whyNotCompared returns why the comparison is unusable, or "" if it is usable. A poor portrait is usable if
// it matches anyway.
func (v *verification) whyNotCompared() string {
	switch {
	case v.comparison == nil:
		return "no two faces to compare"
	case v.selfie.defect != "":
		return "the selfie's face is " + string(v.selfie.defect)
	case v.v.scope.hasDocument() && v.matchedPortrait().defect != "" && !v.comparison.Match:
		return "the portrait is " + string(v.matchedPortrait().defect)
	}
	return ""
}
