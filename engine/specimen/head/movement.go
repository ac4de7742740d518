package head

import (
	"math"
	"math/rand/v2"

	"gatehouse/engine/challenge"
)

// movement is one performance of a step. Its times are seconds since the instruction appeared.
type movement struct {
	from, change             Pose
	reaction, duration, hold float64
	sway                     [8]wave // in the order of Pose's fields
}

// wave is an involuntary movement: a slow drift and a faster tremor.
type wave struct{ amplitude, frequency, phase float64 }

func (w wave) at(t float64) float64 {
	angle := 2*math.Pi*w.frequency*t + w.phase
	return w.amplitude * (math.Sin(angle) + 0.25*math.Sin(7.3*angle))
}

// plan draws the customer's answer to an instruction.
func (c *Customer) plan(kind challenge.Kind) *movement {
	r := c.random
	m := &movement{from: c.rest, reaction: between(r, 0.35, 1.4), duration: between(r, 0.5, 1.4), hold: between(r, 0.5, 3)}
	m.from.Yaw += between(r, -3, 3)
	m.from.Pitch += between(r, -2, 2)
	for i, most := range [...]float64{1.2, 1, 0.8, 4, 3, 6, 0.7, 0.7} {
		m.sway[i] = wave{between(r, 0.3, 1) * most, between(r, 0.1, 0.45), between(r, 0, 2*math.Pi)}
	}
	if c.Head.flat {
		m.change = imitate(kind, c.rest, r)
	} else {
		m.change = follow(kind, c.rest, r)
	}
	return m
}

// follow returns an honest change of pose. Nobody moves about one axis only.
func follow(kind challenge.Kind, rest Pose, r *rand.Rand) Pose {
	change := Pose{Yaw: between(r, -4, 4), Pitch: between(r, -4, 4), Roll: between(r, -4, 4), X: between(r, -12, 12), Y: between(r, -8, 8),
		Distance: between(r, -15, 15)}
	switch kind {
	case challenge.TurnLeft:
		change.Yaw = between(r, 20, 40)
	case challenge.TurnRight:
		change.Yaw = -between(r, 20, 40)
	case challenge.LookUp:
		change.Pitch = between(r, 15, 28)
	case challenge.ComeCloser:
		change.Distance = rest.Distance * (1/between(r, 1.22, 1.55) - 1)
	default:
		return Pose{}
	}
	return change
}

// imitate returns an attacker's change of pose. He shifts the photograph, tilts it, or does both; a quarter of the
// tilts go against the instruction, in case a pose model reads foreshortening the other way round.
func imitate(kind challenge.Kind, rest Pose, r *rand.Rand) Pose {
	shift, tilt := between(r, 30, 90), between(r, 20, 60)
	switch r.IntN(5) {
	case 0:
		tilt = 0
	case 1, 2:
		shift = 0
	}
	if r.IntN(4) == 0 {
		tilt = -tilt
	}
	change := Pose{Roll: between(r, -8, 8), Distance: rest.Distance * between(r, -0.12, 0.03)}
	switch kind {
	case challenge.TurnLeft:
		change.Yaw, change.X = tilt, shift
	case challenge.TurnRight:
		change.Yaw, change.X = -tilt, -shift
	case challenge.LookUp:
		change.Pitch, change.Y = tilt, -0.6*shift
	default:
		return follow(kind, rest, r)
	}
	return change
}

// poseAt moves to the new pose, holds it, and returns if there is time.
func (m *movement) poseAt(t float64) Pose {
	arrival := m.reaction + m.duration
	done := smoothstep(m.reaction, arrival, t) * smoothstep(arrival+m.hold+m.duration, arrival+m.hold, t)
	pose, change := m.from, m.change.fields()
	for i, field := range pose.fields() {
		*field += done**change[i] + m.sway[i].at(t)
	}
	return pose
}

func (p *Pose) fields() [8]*float64 {
	return [...]*float64{&p.Yaw, &p.Pitch, &p.Roll, &p.X, &p.Y, &p.Distance, &p.Pan, &p.Tilt}
}
