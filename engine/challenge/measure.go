package challenge

import (
	"context"

	"gatehouse/engine"
)

// Observation is what Measure saw in one step. It holds biometric data, so it must be stored encrypted.
type Observation struct {
	Step Step `json:"step"`
	// Frontal and Peak index the frames worth keeping as evidence: facing the camera, and furthest into the movement.
	Frontal  int      `json:"frontal"`
	Peak     int      `json:"peak"`
	Response Response `json:"response,omitzero"`
}

// Response is the face's response to the colours.
type Response struct{}

func (r *Response) isConfirmed() bool { return false }

// Measure measures the frames of a step.
func Measure(ctx context.Context, e *engine.Engine, step Step, frames []Frame) (Observation, error) {
	if err := step.check(); err != nil {
		return Observation{}, err
	}
	return Observation{Step: step}, checkFrames(frames)
}
