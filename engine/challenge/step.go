// Package challenge draws the random steps that a customer performs in front of a camera, measures the frames of each
// step, and judges whether a present person performed them. DESIGN.md describes the method.
//
// It has no clock and keeps no state: the caller binds frames to a nonce and to the server's time. What it cannot
// measure is asked for again, and must never count as passed or as evidence of an attack.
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

	colourCount = 8

	// movementMS allows 2 s to read a short instruction and react, which is twice the usual time, and 1.6 s to move. A client
	// that sees the movement may stop sooner.
	// A turn takes 400 ms or more, so the interval catches it on its way, which shows the order of the frames.
	movementMS, movementIntervalMS = 3600, 240
	// colourIntervalMS gives two frames or more to each colour, at a different phase each time, which reveals the lag.
	colourIntervalMS = 200
)

// Next draws the step that follows in a try which is not over. Outside tests, random must be unpredictable:
// rand.NewChaCha8 with a seed from crypto/rand. Movements are drawn independently, so that no recording is a better guess than another.
func Next(random *rand.Rand, v Verdict) Step {
	kinds := movements()
	switch {
	case v.needsColours:
		return drawColours(random)
	case v.needsTurn:
		kinds = []Kind{TurnLeft, TurnRight}
	}
	return Movement(kinds[random.IntN(len(kinds))])
}

// Movement returns the step that asks for a movement.
func Movement(k Kind) Step {
	return Step{Kind: k, DurationMS: movementMS, IntervalMS: movementIntervalMS}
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
