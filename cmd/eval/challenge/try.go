package challenge

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"

	"gatehouse/engine/challenge"
	"gatehouse/engine/face"
	"gatehouse/engine/specimen/head"
)

// try is an honest customer's first try.
type try struct {
	person   person
	lighting string
	flash    bool
	seed     uint64
	selfie   *face.Template
	frames   [][]challenge.Frame // by step
	done     []challenge.Observation
	verdict  challenge.Verdict
}

func (t *try) String() string {
	return fmt.Sprintf("person %s, %s light, %s", t.person.number, t.lighting, pathName(t.flash))
}

func pathName(flash bool) string {
	if flash {
		return "with colours"
	}
	return "without colours"
}

// answer returns what the server observes when it asks for a step after n others.
type answer func(n int, step challenge.Step) (challenge.Observation, error)

// play draws a challenge and judges the answers. An attack ends at the first step that is sure to fail.
func (e *evaluation) play(r *rand.Rand, flash, attack bool, selfie *face.Template, respond answer) ([]challenge.Observation, challenge.Verdict, error) {
	var done []challenge.Observation
	var verdict challenge.Verdict
	for {
		step, more := challenge.Next(r, flash, done)
		if !more || attack && slices.ContainsFunc(verdict.Findings, isFinal) {
			return done, verdict, nil
		}
		o, err := respond(len(done), step)
		if err != nil {
			return nil, verdict, err
		}
		done = append(done, o)
		if verdict, err = e.judge(done, selfie); err != nil {
			return nil, verdict, err
		}
	}
}

// isFinal reports whether a finding stands, whatever the later steps show.
func isFinal(f challenge.Finding) bool {
	return f == challenge.WrongMovement || f == challenge.WrongColours
}

func (e *evaluation) judge(done []challenge.Observation, selfie *face.Template) (challenge.Verdict, error) {
	return challenge.Judge(e.engine.Faces, done, selfie, challenge.Thresholds{})
}

// performedBy answers with a customer's performance, and appends its frames to record.
func (e *evaluation) performedBy(ctx context.Context, c *head.Customer, record *[][]challenge.Frame) answer {
	return func(_ int, step challenge.Step) (challenge.Observation, error) {
		frames, err := c.Perform(step)
		if err != nil {
			return challenge.Observation{}, err
		}
		*record = append(*record, frames)
		return challenge.Measure(ctx, e.engine, step, frames)
	}
}

// simulate fills in the two tries of person i, with and without colours, and counts the attacks that use that person.
func (e *evaluation) simulate(ctx context.Context, i int, tries []*try) error {
	r := rand.New(rand.NewPCG(e.Seed, uint64(i)))
	p, shape, lightings := e.people[i], r.Uint64(), head.Lightings()
	neutral, err := e.model(ctx, p.neutral, shape)
	if err != nil {
		return err
	}
	smiling, err := e.model(ctx, p.smiling, shape)
	if err != nil {
		return err
	}
	for n := range tries {
		lighting := lightings[(i+n*len(lightings)/2)%len(lightings)]
		t := &try{person: p, lighting: lighting.Name, flash: n == 0, seed: r.Uint64()}
		c := head.NewCustomer(smiling, lighting, t.seed)
		if t.selfie, err = e.selfie(ctx, c); err != nil {
			return err
		}
		c.Head = neutral
		if t.done, t.verdict, err = e.play(r, t.flash, false, t.selfie, e.performedBy(ctx, c, &t.frames)); err != nil {
			return err
		}
		tries[n] = t
		if !t.verdict.Passed {
			e.trace("failed: %v: %v", t, t.verdict.Findings)
			continue
		}
		if err := e.tamper(ctx, r, t, 2*i+n); err != nil {
			return err
		}
		if other, ok := e.neighbour(i); ok && i%4 == 2*n {
			if err := e.takeOver(ctx, r, t, c, other); err != nil {
				return err
			}
		}
	}
	return e.holdUpPhotographs(ctx, r, neutral, tries[0])
}

func (e *evaluation) trace(format string, args ...any) {
	if e.Verbose {
		fmt.Fprintf(e.report.Progress, format+"\n", args...)
	}
}
