package challenge

import (
	"context"
	"math/rand/v2"
	"slices"

	"gatehouse/engine/challenge"
)

// Each recording meets this many new challenges. Those with colours are fewer, because new colours must be measured anew.
const drawsWithColours, drawsWithoutColours = 200, 1000

// chooseRecordings returns the first passed try of each light, with and without colours.
func chooseRecordings(tries []*try) []*try {
	var chosen []*try
	for _, t := range tries {
		if t.verdict.Passed && !slices.ContainsFunc(chosen, func(c *try) bool { return c.lighting == t.lighting && c.flash == t.flash }) {
			chosen = append(chosen, t)
		}
	}
	return chosen
}

// replay answers new challenges with the frames of a passed one, step by step. A recording that is too short begins again.
func (e *evaluation) replay(ctx context.Context, t *try) error {
	type question struct {
		recorded int
		asked    challenge.Kind
	}
	measured := map[question]challenge.Observation{}
	for n, o := range t.done {
		measured[question{n, o.Step.Kind}] = o
	}
	respond := func(n int, step challenge.Step) (challenge.Observation, error) {
		q := question{n % len(t.frames), step.Kind}
		if o, ok := measured[q]; ok && step.Kind != challenge.Colours {
			return o, nil
		}
		o, err := challenge.Measure(ctx, e.engine, step, t.frames[q.recorded])
		measured[q] = o
		return o, err
	}
	row, draws := recordingWithoutColours, drawsWithoutColours
	if t.flash {
		row, draws = recordingWithColours, drawsWithColours
	}
	r := rand.New(rand.NewPCG(t.seed, 3))
	for range draws {
		_, verdict, err := e.play(r, t.flash, true, t.selfie, respond)
		if err != nil {
			return err
		}
		e.count(row, t, verdict)
	}
	return nil
}
