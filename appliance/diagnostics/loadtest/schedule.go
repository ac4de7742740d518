package loadtest

import (
	"errors"
	"fmt"
	"math"
	"time"
)

// Profile is the shape of the load over time.
type Profile string

// Load profiles.
const (
	Steady     Profile = "steady"
	Ramp       Profile = "ramp"
	Spike      Profile = "spike"
	Saturation Profile = "saturation"
	Hours      Profile = "hours"
)

// ErrSchedule reports an invalid profile, rate or length.
var ErrSchedule = errors.New("invalid schedule")

// phase is a part of a schedule in which the rate changes linearly.
type phase struct {
	name     string
	from, to float64 // verifications a second
	length   time.Duration
	overload bool // the load exceeds the cluster's capacity
}

// Length returns the profile's default duration.
func (p Profile) Length() time.Duration {
	switch p {
	case Hours:
		return 8 * time.Hour // a working day
	case Steady:
		return 2 * time.Minute
	}
	return 5 * time.Minute
}

// Rate returns the profile's rate for a cluster of the given capacity, both in verifications per minute.
func (p Profile) Rate(carries float64) float64 {
	switch p {
	case Ramp:
		return 1.5 * carries // 150 % shows the limit clearly
	case Spike:
		return carries / 7 // a fivefold spike fits, a tenfold one does not
	case Saturation:
		return 2 * carries
	}
	return 0.7 * carries // the planned utilisation
}

const (
	// MaxLength is a day, because a load test's data is deleted after that.
	MaxLength = 24 * time.Hour
	// maxRate is in verifications per minute: a tenant may send 800 requests a second.
	maxRate = 48_000
	// minLength leaves a few verifications in each phase.
	minLength = 10 * time.Second
)

// schedule returns the profile's phases. rate, in verifications per minute, is the peak, or the baseline for
// Spike.
func (p Profile) schedule(rate float64, length time.Duration) ([]phase, error) {
	if !(rate > 0 && rate <= maxRate) {
		return nil, fmt.Errorf("%w: the rate must be above 0 and at most %d verifications a minute, not %g", ErrSchedule, maxRate, rate)
	}
	if length < minLength || length > MaxLength {
		return nil, fmt.Errorf("%w: the duration must be %s to %s, not %s", ErrSchedule, minLength, MaxLength, length)
	}
	r := rate / 60
	part := func(share float64) time.Duration { return time.Duration(share * float64(length)) }
	switch p {
	case Steady, Hours:
		return []phase{{"steady", r, r, length, false}}, nil
	case Ramp:
		return []phase{{"rise", r / 10, r, length, false}}, nil
	case Spike:
		return []phase{
			{"normal", r, r, part(0.2), false}, {"five times", 5 * r, 5 * r, part(0.2), false},
			{"normal again", r, r, part(0.2), false}, {"ten times", 10 * r, 10 * r, part(0.2), true},
			{"after it", r, r, part(0.2), false},
		}, nil
	case Saturation:
		return []phase{{"before", r / 10, r / 10, part(0.15), false}, {"saturated", r, r, part(0.7), true}, {"after it", r / 10, r / 10, part(0.15), false}},
			nil
	}
	return nil, fmt.Errorf("%w: there is no profile %q; use steady, ramp, spike, saturation or hours", ErrSchedule, p)
}

// count returns the number of verifications due in the phase.
func (p *phase) count() float64 { return (p.from + p.to) / 2 * p.length.Seconds() }

// dueAt returns the time at which n verifications are due: the integral of the rate, solved for time.
func (p *phase) dueAt(n float64) time.Duration {
	slope := (p.to - p.from) / p.length.Seconds()
	return time.Duration(2 * n / (p.from + math.Sqrt(p.from*p.from+2*slope*n)) * float64(time.Second))
}
