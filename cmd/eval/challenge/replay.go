package challenge

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"gatehouse/engine/challenge"
	"gatehouse/store/state"
)

// replay answers steps with recorded frames that were meant for another step, or were tampered with. Its rows join the attacks.
func (e *evaluation) replay(ctx context.Context, recorded [][]challenge.Frame) error {
	kinds := []challenge.Kind{challenge.TurnLeft, challenge.TurnRight, challenge.LookUp, challenge.ComeCloser}
	answers := make([]map[challenge.Kind]answer, len(recorded))
	err := e.each(ctx, "replays", len(recorded), func(ctx context.Context, i int) error {
		c, r := cuts()[i], rand.New(rand.NewPCG(e.Seed, uint64(i)))
		if answers[i] = map[challenge.Kind]answer{}; c.kind == "" {
			return nil
		}
		for _, k := range kinds {
			a, err := e.answer(ctx, challenge.Movement(k), recorded[i])
			if answers[i][k] = a; k != c.kind {
				err = cmp.Or(err, e.count(fmt.Sprint(c), a, "a recording of another movement"))
			}
			if err != nil {
				return err
			}
		}
		for _, how := range []string{shuffled, shuffled, shuffled, shuffled, repeated, late} {
			a, err := e.answer(ctx, challenge.Movement(c.kind), alter(how, recorded[i], r))
			if err := cmp.Or(err, e.count(fmt.Sprint(c), a, how)); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	return e.cycle(answers[:len(kinds)]) // one person's four movements
}

// cycle plays a loop of all movements through whole sessions, without colours. The attacker gets every try that can be drawn,
// and the frames count as new each time.
func (e *evaluation) cycle(loop []map[challenge.Kind]answer) error {
	const sessions = 200_000
	r, passed := rand.New(rand.NewPCG(e.Seed, 1)), 0
	for range sessions {
		var v challenge.Verdict
		for draw, at := 0, r.IntN(len(loop)); draw < state.MaxChallengeDraws && !v.Passed; draw++ {
			for t := (challenge.Try{}); ; at++ {
				var err error
				if v, err = challenge.Judge(e.engine.Faces, t); err != nil {
					return err
				} else if v.Over {
					break
				}
				o := loop[at%len(loop)][challenge.Next(r, v).Kind].Observation
				t.Done = append(t.Done, challenge.Observation{Step: o.Step, Finding: o.Finding})
			}
		}
		if v.Passed {
			passed++
		}
	}
	e.report.Measure("challenge_simulated_recording_passed", 100*float64(passed)/sessions)
	return nil
}

// These are the ways to tamper with a recording of the right movement.
const (
	shuffled = "the right movement, shuffled"
	repeated = "the right movement, with a frame repeated"
	late     = "the right movement, taken 2 to 6 s late"
)

// alter returns a tampered copy of a step's frames. Moved pictures get the times of their new places, because the
// sender writes the manifest.
func alter(how string, original []challenge.Frame, r *rand.Rand) []challenge.Frame {
	frames := slices.Clone(original)
	switch how {
	case shuffled:
		r.Shuffle(len(frames), func(i, j int) { frames[i].JPEG, frames[j].JPEG = frames[j].JPEG, frames[i].JPEG })
	case repeated:
		i := 1 + r.IntN(len(frames)-1)
		frames[i].JPEG = frames[i-1].JPEG
		if r.IntN(2) == 0 { // an empty comment changes the hash, but no pixel
			frames[i].JPEG = slices.Concat(frames[i].JPEG[:2], []byte{0xff, 0xfe, 0, 2}, frames[i].JPEG[2:])
		}
	case late:
		delay := time.Duration(2000+r.IntN(4000)) * time.Millisecond
		for i := range frames {
			frames[i].At += delay
		}
	}
	return frames
}
