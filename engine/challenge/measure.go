package challenge

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"

	"gatehouse/engine"
	"gatehouse/engine/face"
)

// Observation is what Measure saw in one step. It holds biometric data, so it must be stored encrypted.
type Observation struct {
	Step Step `json:"step"`
	// Finding says why the step does not count, whoever performed it. It is empty if it does.
	Finding Finding `json:"finding,omitempty"`
	// Frontal and Peak index the frames worth keeping as evidence: the first with a face, and one well into the movement.
	// HasFrontal is true if the former faces the camera.
	HasFrontal bool `json:"has_frontal"`
	Frontal    int  `json:"frontal"`
	Peak       int  `json:"peak"`

	// The rest is measured only as long as there is no finding. Opening identifies the first picture in other steps.
	Depth     Depth         `json:"-"`
	Response  Response      `json:"response,omitzero"`
	Opening   []byte        `json:"opening,omitempty"`
	Portraits []Portrait    `json:"portraits,omitempty"`
	Liveness  face.Liveness `json:"liveness,omitzero"`
}

// Measure measures the frames of a step. Whatever they show is no error. Error: ErrFrames.
func Measure(ctx context.Context, e *engine.Engine, step Step, frames []Frame) (Observation, error) {
	if err := step.check(); err != nil {
		return Observation{}, err
	}
	pictures, err := decodeFrames(ctx, frames)
	if err != nil {
		return Observation{}, err
	}
	var timesMS []int64
	for _, f := range frames {
		timesMS = append(timesMS, f.At.Milliseconds())
	}
	seen, err := track(ctx, e.Faces, step.Kind, pictures, timesMS)
	if err != nil || len(seen) == 0 {
		return Observation{Step: step, Finding: FaceLost}, err
	}
	var poses []pose
	for _, s := range seen {
		poses = append(poses, s.pose)
	}
	peaks := choosePeaks(step.Kind, poses)
	frontal, peak := &seen[0], &seen[len(seen)/2]
	if len(peaks) > 0 {
		peak = &seen[peaks[0]]
	}
	o := Observation{Step: step, HasFrontal: math.Abs(frontal.pose.yaw) <= maxStartYaw, Frontal: frontal.index, Peak: peak.index}
	// A wrong movement comes first, so that what a recording shows later cannot turn it into a free repeat.
	o.Finding = cmp.Or(checkMovement(step.Kind, poses), checkRecording(step, timesMS, seen))
	repeated, opening := findRepeats(pictures)
	switch {
	case o.Finding != "":
	case repeated:
		o.Finding = Unclear
	case step.Kind == Colours:
		onFace, behind := measureTints(pictures, seen)
		if o.Response = measureResponse(step.Colours, timesMS, onFace, behind); !o.Response.isConfirmed() {
			o.Finding = Unclear
		}
	case step.Kind.isSideways():
		o.Depth = measureDepth(step.Kind, seen, peaks)
		o.Finding = o.Depth.finding()
	}
	if o.Finding != "" {
		return o, nil
	}
	o.Opening = opening
	if o.Liveness, err = e.Faces.AssessLiveness(ctx, frontal.picture, &frontal.face); err != nil {
		return Observation{}, fmt.Errorf("assessing liveness: %w", err)
	}
	if isDim(frontal) {
		o.Liveness, o.Finding = inDimLight(o.Liveness)
	}
	if o.Finding != "" {
		return o, nil
	}
	if o.Portraits, err = takePortraits(ctx, e.Faces, seen, peak); err != nil {
		return Observation{}, fmt.Errorf("computing templates: %w", err)
	}
	return o, nil
}

// checkMovement returns why a track does not show the movement that was asked for, or "".
func checkMovement(asked Kind, track []pose) Finding {
	switch first := firstMovement(track); {
	case math.Abs(track[0].yaw) > maxStartYaw:
		return Unclear
	case asked == Colours:
	case first == "":
		return NoMovement
	case first != asked:
		return WrongMovement
	case !isContinuous(asked, track):
		return Unclear
	}
	return ""
}

// checkRecording returns why the frames do not show one face throughout a step, or "".
func checkRecording(step Step, timesMS []int64, seen []sighting) Finding {
	companions := 0
	for _, s := range seen {
		if s.hasCompany {
			companions++
		}
	}
	switch {
	case !isEvenlyTimed(step, timesMS):
		return FramesMistimed
	// The detector loses a face in profile, or one that overfills the frame, so a customer who overshoots may be missing
	// from more than half of a step. The start must be seen.
	case len(seen) < 3 || 4*len(seen) < len(timesMS) || seen[0].pose.atMS > timesMS[0]+latestStartMS:
		return FaceLost
	case companions > 1: // one sighting may be the detector's error
		return SeveralPeople
	}
	return ""
}

// Limits of the frames' times, in milliseconds.
const (
	// latestStartMS is about the time to read an instruction and begin to move. A later frame may miss the start.
	latestStartMS = 700
	// longestGapMS lets a slow phone stall for a second. A whole turn and return could hide in a longer gap.
	longestGapMS = 1300
	// shortestMovementMS is a quick reaction and turn, and longestStepMS lets a page wait for a customer who is slow.
	shortestMovementMS, longestStepMS = 600, 8000
	// shortestShare is the part of the colours that remains if a slow phone stalls for their last second.
	shortestShare = 0.7
)

// isEvenlyTimed reports whether the frames' times rise and cover the step.
func isEvenlyTimed(step Step, t []int64) bool {
	if t[0] < 0 || t[0] > latestStartMS || !slices.IsSorted(t) {
		return false
	}
	for i := 1; i < len(t); i++ {
		if gap := t[i] - t[i-1]; gap == 0 || gap > longestGapMS {
			return false
		}
	}
	last, least := t[len(t)-1], int64(shortestMovementMS)
	if step.Kind == Colours {
		least = int64(shortestShare * float64(step.DurationMS))
	}
	return least <= last && last <= longestStepMS
}
