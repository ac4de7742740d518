package challenge

import (
	"cmp"
	"fmt"
	"slices"

	"gatehouse/engine/face"
)

// Finding names a reason why a step or a try does not count. Findings are for reviewers, never for the customer.
type Finding string

// These findings only have a step repeated.
const (
	FaceLost       Finding = "face_lost"       // too many frames show no usable face
	SeveralPeople  Finding = "several_people"  // a second face is about as near as the customer's
	FramesMistimed Finding = "frames_mistimed" // the frames' times do not cover the step evenly
	NoMovement     Finding = "no_movement"     // the head did not move far enough
	Unclear        Finding = "unclear"         // blur, tremor, poor light or a stalled camera
)

// These findings are evidence against a try.
const (
	WrongMovement  Finding = "wrong_movement"  // another movement came first
	Flat           Finding = "flat"            // the face turned without parallax
	PersonChanged  Finding = "person_changed"  // the frames show different people
	FramesRepeated Finding = "frames_repeated" // two movements begin with the same camera picture
	NotLive        Finding = "not_live"        // passive liveness indicates a print or a screen
)

// LivenessDoubtful takes the place of NotLive if passive liveness is inconclusive. It fails the try, but is no evidence.
const LivenessDoubtful Finding = "liveness_doubtful"

// IsEvidence reports whether a finding speaks against the customer.
func (f Finding) IsEvidence() bool {
	return slices.Contains([]Finding{WrongMovement, Flat, PersonChanged, FramesRepeated, NotLive}, f)
}

const (
	// shortPath and longPath are the numbers of movements with and without a confirmed colour response. A slip adds one
	// to the long path, so that a recording fits at most (1 + 5 × 3/16) / 4⁵ of the tries, which is one in 528.
	shortPath, longPath = 2, 5
	// maxSlips and maxRepeats are how many movements of a try may be wrong, and how many may not be measurable.
	maxSlips, maxRepeats = 1, 3
)

// Try holds what has happened in one try.
type Try struct {
	// Flash is false if the customer has declined flashing colours.
	Flash bool
	Done  []Observation
	// Person is the template that all steps must match. It is nil until a frame has shown a usable face.
	Person *face.Template
	// Match is the tenant's similarity from which two faces are the same person. 0 selects the pack's.
	Match float64
}

// Verdict is the state of a try.
type Verdict struct {
	// Over is true if no step follows. Findings then say why the try has not passed. Unless one of them is evidence, they
	// do not indicate an attack.
	Over, Passed bool
	Findings     []Finding
	// Counted is the number of movements that count, and Needed how many it takes, as far as that is known.
	Counted, Needed int
	// Last says why the last movement did not count.
	Last Finding
	// HasColours means that the face has reflected the colours, which no recording can have foreseen.
	HasColours bool

	needsColours, needsTurn bool
}

// Judge judges a try so far. It runs no model. Error: face.ErrModelMismatch, if a template does not come from faces' pack.
func Judge(faces *face.Analyser, t Try) (Verdict, error) {
	v := Verdict{Needed: longPath, needsColours: t.Flash}
	var slips, repeats, fatal []Finding
	var liveness []face.Liveness
	hasTurn := false
	for i, o := range t.Done {
		f, err := t.judgeStep(faces, i)
		if err != nil {
			return Verdict{}, fmt.Errorf("comparing the challenge's faces: %w", err)
		}
		switch v.Last = f; {
		case f == PersonChanged, f == FramesRepeated:
			fatal = append(fatal, f)
		case o.Step.Kind == Colours:
			v.HasColours, v.needsColours = f == "", false
			v.Last = ""
		case f.IsEvidence():
			slips = append(slips, f)
		case f != "":
			repeats = append(repeats, f)
		default:
			v.Counted, hasTurn = v.Counted+1, hasTurn || o.Step.Kind.isSideways()
		}
		if f == "" {
			liveness = append(liveness, o.Liveness)
		}
	}
	v.Needed += len(slips)
	if v.HasColours || v.needsColours {
		v.Needed = shortPath
	}
	// Only a turn shows depth. The long path adds it at its end, because an earlier step with two choices would be easier to guess.
	if !hasTurn {
		v.needsTurn, v.Needed = v.HasColours || v.Counted >= v.Needed, max(v.Needed, v.Counted+1)
	}
	recaptured := judgeLiveness(liveness)
	switch {
	case len(fatal) > 0:
		v.Findings = fatal
	case len(slips) > maxSlips:
		v.Findings = slips
	case len(repeats) > maxRepeats && len(liveness) >= shortPath && recaptured != "":
		v.Findings = []Finding{recaptured} // dimming the screen must not undo what the clear steps showed
	case len(repeats) > maxRepeats:
		v.Findings = repeats
	case v.Counted < v.Needed:
		return v, nil
	case recaptured != "":
		v.Findings = []Finding{recaptured}
	}
	v.Findings = slices.Compact(slices.Sorted(slices.Values(v.Findings)))
	v.Over, v.Passed = true, len(v.Findings) == 0
	return v, nil
}

// judgeStep returns why step i does not count, or "".
func (t Try) judgeStep(faces *face.Analyser, i int) (Finding, error) {
	o := &t.Done[i]
	isReplayed := func(earlier Observation) bool {
		return earlier.Step.Kind != Colours && isSamePicture(earlier.Opening, o.Opening) // the customer holds still for the colours
	}
	switch {
	case o.Finding != "":
		return o.Finding, nil
	case slices.ContainsFunc(t.Done[:i], isReplayed):
		return FramesRepeated, nil
	case t.Person == nil && len(o.Portraits) > 0:
		return Unclear, nil
	}
	var f Finding
	for _, p := range o.Portraits {
		switch c, err := faces.Compare(*t.Person, p.template()); {
		case err != nil:
			return "", err
		case !c.Match && !c.Review:
			return PersonChanged, nil
		case c.Similarity < cmp.Or(t.Match, c.Threshold):
			f = Unclear
		}
	}
	return f, nil
}

// judgeLiveness returns a finding if passive liveness sees a print or a screen in every step, or else "". A screen stays a screen,
// while a poor camera makes single frames look like one. Frames that cannot be assessed, such as dim ones, say nothing.
func judgeLiveness(steps []face.Liveness) Finding {
	var found Finding
	for _, step := range steps {
		switch {
		case step.Verdict == face.Attack:
			found = NotLive
		case step.ScoresAsAttack():
			found = cmp.Or(found, LivenessDoubtful)
		case step.Verdict == face.Live, step.Verdict == face.Unsure:
			return ""
		}
	}
	return found
}
