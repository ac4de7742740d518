package challenge

import (
	"context"
	"math/rand/v2"
	"slices"
	"time"

	"gatehouse/appliance/kyc/liveness"
	"gatehouse/engine/challenge"
	"gatehouse/engine/specimen/head"
)

// holdUpPhotographs attacks four times with a photograph of a person. Paper in dim light reflects the colours best,
// and so gets the shortest challenge.
func (e *evaluation) holdUpPhotographs(ctx context.Context, r *rand.Rand, h *head.Head, victim *try) error {
	lightings := head.Lightings()
	for _, a := range []struct {
		row      attack
		medium   head.Medium
		flash    bool
		lighting head.Lighting
	}{
		{paperWithColours, head.Paper, true, lightings[0]},
		{paperWithColours, head.Paper, true, lightings[r.IntN(len(lightings))]},
		{paperWithoutColours, head.Paper, false, lightings[r.IntN(len(lightings))]},
		{display, head.Display, r.IntN(2) == 0, lightings[r.IntN(len(lightings))]},
	} {
		var pose head.Pose
		if r.IntN(3) == 0 {
			pose.Yaw = 24 * (r.Float64() - 0.5)
		}
		attacker := head.NewCustomer(h.Photograph(pose, a.medium), a.lighting, r.Uint64())
		_, verdict, err := e.play(r, a.flash, true, victim.selfie, e.performedBy(ctx, attacker, new([][]challenge.Frame)))
		if err != nil {
			return err
		}
		e.count(a.row, victim, verdict)
	}
	return nil
}

// tamper changes one step of a passed try in each way, and leaves the others as they were. n numbers the tries.
func (e *evaluation) tamper(ctx context.Context, r *rand.Rand, t *try, n int) error {
	rows := []attack{shuffled, repeated}
	switch n / 2 % 4 {
	case 0:
		rows = append(rows, statedLate)
	case 1:
		rows = append(rows, reversed)
	}
	for _, row := range rows {
		step := r.IntN(len(t.frames))
		if err := e.substitute(ctx, row, t, step, alter(row, t.frames[step], r)); err != nil {
			return err
		}
	}
	// The sender of late frames states either their true times, or times that would explain the delay.
	frames := t.frames[r.IntN(len(t.frames))]
	span := frames[len(frames)-1].At
	sinceShown := span + time.Duration(45+r.IntN(75))*time.Second
	if r.IntN(2) == 0 {
		span = sinceShown
	}
	verdict := t.verdict
	if liveness.CheckTiming(span, sinceShown, r.IntN(2) == 0) != nil {
		verdict = challenge.Verdict{Findings: []challenge.Finding{"server's clock"}}
	}
	e.count(arrivedLate, t, verdict)
	return nil
}

// alter returns a tampered copy of a step's frames. Moved pictures get the times of their new places, because the
// sender writes the manifest.
func alter(how attack, original []challenge.Frame, r *rand.Rand) []challenge.Frame {
	frames := slices.Clone(original)
	switch how {
	case shuffled:
		r.Shuffle(len(frames), func(i, j int) { frames[i].JPEG, frames[j].JPEG = frames[j].JPEG, frames[i].JPEG })
	case reversed:
		for i := range frames {
			frames[i].JPEG = original[len(frames)-1-i].JPEG
		}
	case repeated:
		i := 1 + r.IntN(len(frames)-1)
		frames[i].JPEG = frames[i-1].JPEG
		if r.IntN(2) == 0 { // an empty comment changes the hash, but no pixel
			frames[i].JPEG = slices.Concat(frames[i].JPEG[:2], []byte{0xff, 0xfe, 0, 2}, frames[i].JPEG[2:])
		}
	case statedLate:
		delay := time.Duration(2000+r.IntN(4000)) * time.Millisecond
		for i := range frames {
			frames[i].At += delay
		}
	}
	return frames
}

// substitute judges a passed try with other frames for one step. If these leave the colours unconfirmed, the challenge
// would go on with movements that the customer can perform, so that counts as a pass.
func (e *evaluation) substitute(ctx context.Context, row attack, t *try, step int, frames []challenge.Frame) error {
	done := slices.Clone(t.done)
	var err error
	if done[step], err = challenge.Measure(ctx, e.engine, done[step].Step, frames); err != nil {
		return err
	}
	verdict, err := e.judge(done, t.selfie)
	if err != nil {
		return err
	}
	if slices.Equal(verdict.Findings, []challenge.Finding{challenge.Incomplete}) {
		verdict = challenge.Verdict{Passed: true}
	}
	e.count(row, t, verdict)
	return nil
}

// takeOver lets another person perform a step from its third frame on, with the same phone and in the same light.
func (e *evaluation) takeOver(ctx context.Context, r *rand.Rand, t *try, c *head.Customer, other person) error {
	var err error
	if c.Head, err = e.model(ctx, other.neutral, r.Uint64()); err != nil {
		return err
	}
	step := 1 + r.IntN(len(t.done)-1)
	frames, err := c.Perform(t.done[step].Step)
	if err != nil {
		return err
	}
	copy(frames, t.frames[step][:2])
	return e.substitute(ctx, otherInStep, t, step, frames)
}

// swapPeople gives each passed try the second step, and then the selfie, of every other person of the same group.
// Steps are measured one by one, so exchanging observations is exact.
func (e *evaluation) swapPeople(tries []*try) error {
	for _, t := range tries {
		for _, other := range tries {
			if !t.verdict.Passed || !other.verdict.Passed || other.person == t.person || other.person.group != t.person.group {
				continue
			}
			verdict, err := e.judge(t.done, other.selfie)
			if err != nil {
				return err
			}
			e.count(otherSelfie, t, verdict)
			i := slices.IndexFunc(other.done, func(o challenge.Observation) bool { return o.Step.Kind == t.done[1].Step.Kind })
			if i < 0 {
				continue
			}
			done := slices.Clone(t.done)
			done[1] = other.done[i]
			if verdict, err = e.judge(done, t.selfie); err != nil {
				return err
			}
			e.count(otherForStep, t, verdict)
		}
	}
	return nil
}
