package liveness

import (
	"errors"
	"time"
)

// These errors say how a step missed its time by the server's clock.
var (
	ErrEarly = errors.New("the frames arrived before they can have been recorded")
	ErrLate  = errors.New("the frames arrived too late")
)

const (
	// MaxDelay is the time that a step may take beyond its recording. It lets the customer face the camera again, and
	// sends 600 KB at 256 kbit/s.
	MaxDelay = 30 * time.Second
	// maxSpan is the longest recording that is credited, so that a client cannot buy time by claiming late frames.
	maxSpan = 10 * time.Second
	// timerSlack covers browsers that coarsen their timers to 100 ms.
	timerSlack = 100 * time.Millisecond
	// maxSkew is the difference between two nodes' clocks from which the cluster raises an alarm.
	maxSkew = 2 * time.Second
)

// CheckTiming checks a step by the server's clock. span is the time of its last frame as the client states it, and
// sinceShown the time from revealing the step to receiving the frames. sameClock is false if these happened on two nodes.
func CheckTiming(span, sinceShown time.Duration, sameClock bool) error {
	slack := timerSlack
	if !sameClock {
		slack += maxSkew
	}
	switch {
	case sinceShown < span-slack:
		return ErrEarly
	case sinceShown > min(span, maxSpan)+MaxDelay+slack:
		return ErrLate
	}
	return nil
}
