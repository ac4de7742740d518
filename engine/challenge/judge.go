package challenge

import (
	"cmp"
	"fmt"
	"slices"

	"gatehouse/engine/face"
)

// Finding names a reason why a challenge failed. Findings are for reviewers, never for the customer.
type Finding string

// Findings of Judge.
const (
	Incomplete     Finding = "incomplete"       // steps are missing
	FaceLost       Finding = "face_lost"        // too many frames show no usable face
	SeveralPeople  Finding = "several_people"   // a second face is about as near as the customer's
	PersonChanged  Finding = "person_changed"   // the frames show different people
	NotTheSelfie   Finding = "not_the_selfie"   // the person is not the one in the selfie
	WrongMovement  Finding = "wrong_movement"   // the movement is missing, or is another one
	Flat           Finding = "flat"             // no parallax: a picture, or a head that did not turn
	WrongColours   Finding = "wrong_colours"    // the face reflects other colours, or reflects them too late
	FramesRepeated Finding = "frames_repeated"  // a camera picture occurs twice
	FramesUnsorted Finding = "frames_reordered" // the frames do not show one continuous movement
	FramesMistimed Finding = "frames_mistimed"  // the frames' times do not cover the step evenly
	NotLive        Finding = "not_live"         // passive liveness indicates a print or a screen
)

// Thresholds are the tenant's limits. A zero value selects the pack's.
type Thresholds struct {
	// Match is the similarity from which two faces are the same person.
	Match float64
	// Attack is the fused probability of a live face below which the frames count as an attack.
	Attack float64
}

// Verdict is the result of a challenge.
type Verdict struct {
	Passed   bool      `json:"passed"`
	Findings []Finding `json:"findings,omitempty"`
	// Liveness is passive liveness, fused over the frontal frames.
	Liveness face.Liveness `json:"liveness"`
	// Person is the template of the challenge's person, for face.Analyser.Compare with a selfie that is submitted
	// later. It is empty if no face was seen.
	Person face.Template `json:"person,omitzero"`
}

// Judge judges a complete challenge. selfie may be nil, if the caller compares Verdict.Person itself. It runs no model.
// Error: face.ErrModelMismatch, if the templates do not all come from faces' pack.
func Judge(faces *face.Analyser, done []Observation, selfie *face.Template, limits Thresholds) (Verdict, error) {
	var v Verdict
	v.note(Incomplete, !isComplete(done))
	var portraits []Portrait
	var liveness []face.Liveness
	for i := range done {
		o := &done[i]
		v.judgeStep(o)
		v.note(FramesRepeated, slices.ContainsFunc(done[:i], func(earlier Observation) bool { return isSamePicture(earlier.Opening, o.Opening) }))
		if len(o.Portraits) > 0 {
			portraits, liveness = append(portraits, o.Portraits...), append(liveness, o.Liveness)
		}
	}
	v.note(Flat, len(portraits) > 0 && isFlat(done))
	// Frames that cannot be assessed do not fail: a face that fills a phone's frame is too near for the passive models.
	v.Liveness = faces.FuseLiveness(liveness)
	if limits.Attack == 0 {
		v.note(NotLive, v.Liveness.Verdict == face.Attack)
	} else {
		v.note(NotLive, v.Liveness.Verdict != face.NotAssessable && v.Liveness.Live < limits.Attack)
	}
	if err := v.judgePerson(faces, portraits, selfie, limits.Match); err != nil {
		return Verdict{}, fmt.Errorf("comparing the challenge's faces: %w", err)
	}
	v.Passed = len(v.Findings) == 0
	return v, nil
}

func (v *Verdict) note(f Finding, found bool) {
	if found && !slices.Contains(v.Findings, f) {
		v.Findings = append(v.Findings, f)
	}
}

func (v *Verdict) judgeStep(o *Observation) {
	// companionSize is the size of a face at 60 cm, when the customer's is at 35 cm. The next in a queue is further away.
	const companionSize = 0.6
	v.note(FramesMistimed, !o.isEvenlyTimed())
	v.note(FramesRepeated, o.Repeated)
	// The detector loses a face in profile, or one that overfills the frame, so a customer who overshoots may be missing
	// from more than half of a step. The start must be seen.
	if len(o.Portraits) == 0 || len(o.Track) < 3 || 4*len(o.Track) < len(o.TimesMS) || o.Track[0].AtMS > o.TimesMS[0]+latestStartMS {
		v.note(FaceLost, true)
		return
	}
	companions := 0
	for _, p := range o.Track {
		if p.Second >= companionSize {
			companions++
		}
	}
	v.note(SeveralPeople, companions > 1) // one sighting may be the detector's error
	v.note(WrongMovement, !showsOnly(o.Step.Kind, o.Track))
	v.note(FramesUnsorted, !isContinuous(o.Step.Kind, o.Track))
	v.note(FramesUnsorted, o.Order.isScrambled() && !o.Response.showsOrder())
	v.note(WrongColours, o.Response.isContradicted())
}

// isFlat reports whether most turns show no depth. A picture shows it in none, and blur may spoil one of a head's.
// Looking up does not count: it uncovers the nostrils, and lips move in the same direction.
func isFlat(done []Observation) bool {
	turns, deep := 0, 0
	for _, o := range done {
		if k := o.Step.Kind; k.isSideways() {
			turns++
			if o.Parallax.showsDepth(k) {
				deep++
			}
		}
	}
	return 2*deep < turns
}

// judgePerson takes the most frontal portrait as the challenge's person, and compares the others and the selfie with it.
func (v *Verdict) judgePerson(faces *face.Analyser, portraits []Portrait, selfie *face.Template, threshold float64) error {
	if len(portraits) == 0 {
		return nil
	}
	v.Person = slices.MinFunc(portraits, func(a, b Portrait) int { return cmp.Compare(a.Turn, b.Turn) }).template()
	compare := func(t face.Template, f Finding) error {
		c, err := faces.Compare(v.Person, t)
		v.note(f, c.Similarity < cmp.Or(threshold, c.Threshold))
		return err
	}
	for _, p := range portraits {
		if err := compare(p.template(), PersonChanged); err != nil {
			return err
		}
	}
	if selfie == nil {
		return nil
	}
	return compare(*selfie, NotTheSelfie)
}
