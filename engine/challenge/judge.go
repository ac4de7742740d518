package challenge

import "gatehouse/engine/face"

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
	Flat           Finding = "flat"             // the face turned without parallax, as a picture does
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
	return Verdict{Findings: []Finding{Incomplete}}, nil
}
