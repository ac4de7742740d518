package challenge

import (
	"context"
	"fmt"
	"math/rand/v2"

	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/machine"
	"gatehouse/engine/challenge"
	"gatehouse/engine/specimen/head"
)

// measureCPU times the tries of simulated customers, one at a time, because CPU time is the whole process's.
func (e *evaluation) measureCPU(ctx context.Context, people []person) error {
	table := figure.Table{Title: "Server CPU time of a challenge", Head: []string{"try", "median of five, s"},
		Note: "Decoding, measuring and judging simulated frames of 640 × 480 pixels, without HTTP, encryption and the commit."}
	for _, name := range []string{"with colours", "without colours"} {
		var seconds []float64
		for i := range min(5, len(people)) {
			h, err := e.model(ctx, people[i], e.Seed)
			if err != nil {
				return err
			}
			ms, err := e.timeTry(ctx, head.NewCustomer(h, head.Lightings()[0], e.Seed+uint64(i)), len(table.Rows) == 0)
			if err != nil {
				return err
			}
			seconds = append(seconds, ms/1000)
		}
		if table.Add(name, fmt.Sprintf("%.2f", figure.Median(seconds))); len(table.Rows) == 1 {
			e.report.Measure("challenge_cpu_s", figure.Median(seconds))
		}
	}
	e.report.Table(table)
	return nil
}

// timeTry returns the milliseconds of a try in which each movement ends soon after its peak, as on the capture page.
func (e *evaluation) timeTry(ctx context.Context, c *head.Customer, flash bool) (total float64, err error) {
	r := rand.New(rand.NewPCG(e.Seed, 2))
	for t := (challenge.Try{Flash: flash}); ; {
		v, err := challenge.Judge(e.engine.Faces, t)
		if err != nil || v.Over {
			return total, err
		}
		step := challenge.Next(r, v)
		frames, err := c.Perform(step)
		if err != nil {
			return 0, err
		}
		o, err := challenge.Measure(ctx, e.engine, step, frames)
		if err != nil {
			return 0, err
		}
		if step.Kind != challenge.Colours {
			frames = frames[:min(len(frames), max(challenge.MinFrames, min(o.Peak+2, 10)))]
		}
		ms, err := machine.Cost(func() (err error) {
			if o, err = challenge.Measure(ctx, e.engine, step, frames); err == nil && t.Person == nil {
				t.Person, err = challenge.EmbedFrame(ctx, e.engine, frames[o.Frontal].JPEG)
			}
			return err
		})
		if err != nil {
			return 0, err
		}
		t.Done, total = append(t.Done, o), total+ms
	}
}
