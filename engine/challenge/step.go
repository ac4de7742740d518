// Package challenge draws the random steps that a customer performs in front of a camera, measures the frames of each
// step, and judges whether a present person performed them. DESIGN.md describes the method.
//
// It has no clock and keeps no state: the caller binds frames to a nonce and to the server's time. It must never
// decide about a person, because no real person has tried it.
package challenge

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"
)

// Kind names what a step asks for.
type Kind string

// Kinds of step. Left and right are the customer's own. Frames are not mirrored, so in TurnLeft the nose moves to the
// picture's right.
const (
	TurnLeft   Kind = "turn_left"
	TurnRight  Kind = "turn_right"
	LookUp     Kind = "look_up"
	ComeCloser Kind = "come_closer"
	Colours    Kind = "colours"
)

func (k Kind) isSideways() bool { return k == TurnLeft || k == TurnRight }

func movements() []Kind { return []Kind{TurnLeft, TurnRight, LookUp, ComeCloser} }

// Colour is an sRGB colour that fills the screen. It is [r, g, b] in JSON.
type Colour [3]uint8

// Step is one instruction, with the timing of its frames.
type Step struct {
	Kind Kind `json:"kind"`
	// Colours are shown for ColourTime each, from time 0. Only a step of kind Colours has them.
	Colours []Colour `json:"colours,omitempty"`
	// A frame is due at time 0 and then every IntervalMS, up to and including DurationMS.
	DurationMS int `json:"duration_ms"`
	IntervalMS int `json:"interval_ms"`
}

const (
	// ColourTime is how long each colour is shown. A flash is two changes, so this makes 1.1 flashes a second; WCAG
	// 2.3.1 allows three.
	ColourTime = 450 * time.Millisecond
	// MaxSteps is the length of the longest challenge.
	MaxSteps = longPath + 1

	colourCount = 8
	// shortPath and longPath are the numbers of movements with and without a confirmed colour response.
	shortPath, longPath = 2, 5

	// movementMS allows 2 s to read a short instruction and react, which is twice the usual time, and 1.6 s to move.
	// A turn takes 400 ms or more, so the interval catches it on its way, which shows the order of the frames.
	movementMS, movementIntervalMS = 3600, 240
	// colourIntervalMS gives two frames or more to each colour, at a different phase each time, which reveals the lag.
	colourIntervalMS = 200
)

// Next draws the step that follows the observed ones, or returns false if the challenge is complete. flash is false if
// the customer declined flashing colours. Outside tests, random must be unpredictable: rand.NewChaCha8 with a seed
// from crypto/rand.
//
// Next never ends a challenge early, so that the customer cannot tell which step failed.
func Next(random *rand.Rand, flash bool, done []Observation) (Step, bool) {
	moves, colours := progress(done)
	switch {
	case isComplete(done):
		return Step{}, false
	case flash && colours == nil && len(moves) == shortPath:
		return drawColours(random), true
	}
	return Movement(drawMovement(random, moves)), true
}

// Movement returns the step that asks for a movement.
func Movement(k Kind) Step {
	return Step{Kind: k, DurationMS: movementMS, IntervalMS: movementIntervalMS}
}

// progress returns the movements asked for so far, and the response to the colours if they were shown.
func progress(done []Observation) (moves []Kind, colours *Response) {
	for _, o := range done {
		if o.Step.Kind == Colours {
			colours = &o.Response
		} else {
			moves = append(moves, o.Step.Kind)
		}
	}
	return moves, colours
}

func isComplete(done []Observation) bool {
	moves, colours := progress(done)
	return len(moves) >= longPath || len(moves) >= shortPath && colours != nil && colours.isConfirmed()
}

// drawMovement draws whole paths until one is allowed. That makes all allowed paths equally likely, so that no recording
// is a better guess than another.
func drawMovement(random *rand.Rand, moves []Kind) Kind {
	kinds := movements()
	for {
		path := slices.Clone(moves)
		for len(path) < longPath {
			path = append(path, kinds[random.IntN(len(kinds))])
		}
		if isAllowed(path, len(moves)) {
			return path[len(moves)]
		}
	}
}

// isAllowed checks the movements from index from on. Even the short path has a turn to one side, which shows depth best.
// ComeCloser occurs at most once, and no movement three times in a row, which would look like a fault.
func isAllowed(path []Kind, from int) bool {
	for i := from; i < len(path); i++ {
		if path[i] == ComeCloser && slices.Contains(path[:i], ComeCloser) || i >= 2 && path[i] == path[i-1] && path[i] == path[i-2] {
			return false
		}
	}
	return from >= shortPath || slices.ContainsFunc(path[:shortPath], Kind.isSideways)
}

// drawColours draws a sequence in which every colour differs from the two before it. The colours are the six hues of
// the screen's primaries. Brightness alone is not used, because auto exposure and movement change it too.
func drawColours(random *rand.Rand) Step {
	const on, off = 255, 100 // red is then less than 0.8 of the linear light, where WCAG's saturated red begins
	palette := [...]Colour{{on, off, off}, {off, on, off}, {off, off, on}, {off, on, on}, {on, off, on}, {on, on, off}}
	s := Step{Kind: Colours, DurationMS: colourCount * int(ColourTime.Milliseconds()), IntervalMS: colourIntervalMS}
	for len(s.Colours) < colourCount {
		if c := palette[random.IntN(len(palette))]; !slices.Contains(s.Colours[max(0, len(s.Colours)-2):], c) {
			s.Colours = append(s.Colours, c)
		}
	}
	return s
}

// check rejects a step that Next cannot have drawn.
func (s Step) check() error {
	switch s.Kind {
	case TurnLeft, TurnRight, LookUp, ComeCloser:
		return nil
	case Colours:
		if len(s.Colours) == colourCount {
			return nil
		}
	}
	return fmt.Errorf("unknown challenge step %q with %d colours", s.Kind, len(s.Colours))
}
