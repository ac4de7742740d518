package challenge

import (
	"context"
	"fmt"
	"slices"

	"gatehouse/engine"
	"gatehouse/engine/face"
)

// Observation is what Measure saw in one step. It holds biometric data, so it must be stored encrypted.
type Observation struct {
	Step Step `json:"step"`
	// Frontal and Peak index the frames worth keeping as evidence: facing the camera, and well into the movement.
	Frontal int `json:"frontal"`
	Peak    int `json:"peak"`
	// TimesMS holds the time of every frame.
	TimesMS []int64 `json:"times_ms"`
	// Track has an entry for each frame that shows a face.
	Track []Pose `json:"track,omitempty"`
	// Repeated is true if the step repeats a camera picture. Opening identifies its first picture in other steps.
	Repeated bool   `json:"repeated,omitempty"`
	Opening  []byte `json:"opening,omitempty"`
	Order    Order  `json:"order,omitzero"`

	Portraits []Portrait    `json:"portraits,omitempty"`
	Liveness  face.Liveness `json:"liveness,omitzero"`
	Parallax  Parallax      `json:"parallax,omitzero"`
	Response  Response      `json:"response,omitzero"`
}

// The detector takes most of the time, so it searches only this many frames of a step. Nothing moves in the colour step.
const searchedInMovement, searchedInColours = 8, 5

// Measure measures the frames of a step. Whatever they show is no error, so that the sender learns nothing from one.
// Error: ErrFrames.
func Measure(ctx context.Context, e *engine.Engine, step Step, frames []Frame) (Observation, error) {
	if err := step.check(); err != nil {
		return Observation{}, err
	}
	pictures, err := decodeFrames(ctx, frames)
	if err != nil {
		return Observation{}, err
	}
	o := Observation{Step: step}
	searched := min(len(frames), searchedInMovement)
	if step.Kind == Colours {
		searched = searchedInColours
	}
	for _, f := range frames {
		o.TimesMS = append(o.TimesMS, f.At.Milliseconds())
	}
	o.Repeated, o.Opening = findRepeats(pictures)
	o.Order = measureOrder(pictures)
	t := tracker{faces: e.Faces, pictures: pictures, timesMS: o.TimesMS}
	seen, err := t.track(ctx, searched)
	if err != nil {
		return Observation{}, err
	}
	if len(seen) == 0 {
		return o, nil
	}
	for _, s := range seen {
		o.Track = append(o.Track, s.pose)
	}
	frontal, peak := &seen[0], &seen[choosePeak(step.Kind, o.Track)]
	o.Frontal, o.Peak = frontal.index, peak.index
	switch step.Kind {
	case Colours:
		onFace, behind := measureTints(pictures, seen)
		o.Response = measureResponse(step.Colours, o.TimesMS, onFace, behind)
	case TurnLeft, TurnRight:
		o.Parallax = measureParallax(frontal, peak)
	}
	if o.Liveness, err = e.Faces.AssessLiveness(ctx, frontal.picture, &frontal.face); err != nil {
		return Observation{}, fmt.Errorf("assessing liveness: %w", err)
	}
	if o.Portraits, err = takePortraits(ctx, e.Faces, seen, peak); err != nil {
		return Observation{}, fmt.Errorf("computing templates: %w", err)
	}
	return o, nil
}

// Limits of the frames' times, in milliseconds.
const (
	// latestStartMS is about the time to read an instruction and begin to move. A later frame may miss the start.
	latestStartMS = 700
	// longestGapMS lets a slow phone stall for a second. A whole turn and return could hide in a longer gap.
	longestGapMS = 1300
	// longestStepMS lets a page wait for a customer who is slow.
	longestStepMS = 8000
	// shortestShare is the part of a step that remains if a slow phone stalls for its last second.
	shortestShare = 0.7
)

// isEvenlyTimed reports whether the frames' times rise and cover the step.
func (o *Observation) isEvenlyTimed() bool {
	t := o.TimesMS
	if len(t) == 0 || t[0] < 0 || t[0] > latestStartMS || !slices.IsSorted(t) {
		return false
	}
	for i := 1; i < len(t); i++ {
		if gap := t[i] - t[i-1]; gap == 0 || gap > longestGapMS {
			return false
		}
	}
	last := t[len(t)-1]
	return float64(last) >= shortestShare*float64(o.Step.DurationMS) && last <= longestStepMS
}
