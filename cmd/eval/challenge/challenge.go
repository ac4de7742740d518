// Package challenge counts how often real people and simulated attacks pass the liveness challenge. It must never take the
// simulator as evidence about honest customers.
package challenge

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/perception"
	"gatehouse/engine"
	"gatehouse/engine/challenge"
	"gatehouse/engine/face"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen"
)

// Options configure Run.
type Options struct {
	// Data is the directory with the evaluation data.
	Data string
	// Only is "tuning" for the people on whom the challenge may be tuned, or empty for the published figures.
	Only string
	// People limits the number of people, unless it is 0.
	People int
	// Seed varies the attacks.
	Seed uint64
	// Verbose prints every step.
	Verbose bool
}

func figures() []figure.Figure {
	return []figure.Figure{
		figure.Goal("challenge_london_not_passed", "people", 0, "<=", 1),
		figure.Goal("challenge_london_smaller_groups_not_passed", "people", 0, "<=", 0),
		figure.Goal("challenge_recorded_passed", "%", 1, ">=", 95),
		figure.Goal("challenge_recorded_spoilt_passed", "%", 1, ">=", 85),
		figure.Goal("challenge_honest_accused", "steps", 0, "<=", 0),
		figure.Goal("challenge_simulated_flat_passed", "attempts", 0, "<=", 0),
		figure.Goal("challenge_simulated_recording_passed", "%", 2, "<", 1),
		figure.Info("challenge_other_person_passed", "%", 2),
		figure.Goal("challenge_cpu_s", "s", 2, "<=", 1),
	}
}

// evaluation is one run.
type evaluation struct {
	Options
	report *figure.Report
	engine *engine.Engine

	mu   sync.Mutex
	rows map[string]tally
	// accused counts the honest steps that were taken as evidence of an attack.
	accused int
}

// Run prints a table of real people, one of attacks and one of CPU time.
func Run(ctx context.Context, r *figure.Report, o Options) error {
	switch {
	case o.Only != "" && o.Only != "tuning":
		return fmt.Errorf("%w: --only takes tuning, not %q", figure.ErrUsage, o.Only)
	case o.People < 0:
		return fmt.Errorf("%w: --rows takes a positive number of people", figure.ErrUsage)
	}
	r.Declare(figures()...)
	people, err := listPeople(filepath.Join(o.Data, londonDir))
	if err != nil {
		return err
	}
	if len(people) == 0 {
		fmt.Fprintf(r.Out, "%s is not in %s, so the challenge was not measured; name the data's folder with --data.\n\n", londonDir, o.Data)
		r.Skip("no-data")
		return nil
	}
	e := &evaluation{Options: o, report: r, rows: map[string]tally{}}
	if e.engine, err = perception.Open(0); err != nil {
		return err
	}
	defer e.engine.Close()
	for _, part := range []func(context.Context, []person) error{e.turnHeads, e.playRecordings, e.holdUpPhotographs, e.measureCPU} {
		if err := part(ctx, people); err != nil {
			return err
		}
	}
	return nil
}

func (e *evaluation) each(ctx context.Context, what string, n int, do func(ctx context.Context, i int) error) error {
	return figure.Each(ctx, e.report.Progress, what, n, runtime.NumCPU(), do)
}

// film returns pictures as the frames of a step, one interval apart.
func film(pictures []*picture.Picture, interval time.Duration) (frames []challenge.Frame, err error) {
	for i, p := range pictures {
		var b bytes.Buffer
		if err := specimen.WriteJPEG(&b, p, 80); err != nil {
			return nil, err
		}
		frames = append(frames, challenge.Frame{JPEG: b.Bytes(), At: time.Duration(i) * interval})
	}
	return frames, nil
}

// answer is a measured step, and the person of its first frame as a node takes them.
type answer struct {
	challenge.Observation
	person *face.Template
}

func (e *evaluation) answer(ctx context.Context, step challenge.Step, frames []challenge.Frame) (a answer, err error) {
	if a.Observation, err = challenge.Measure(ctx, e.engine, step, frames); err == nil && a.HasFrontal {
		a.person, err = challenge.EmbedFrame(ctx, e.engine, frames[a.Frontal].JPEG)
	}
	return a, err
}

// judge returns why a try would not pass whose movements all went like this one, or "".
func (e *evaluation) judge(a answer) (challenge.Finding, error) {
	t := challenge.Try{Person: a.person}
	a.Step.Kind, a.Opening = challenge.TurnLeft, nil // Measure has compared it with what was asked for
	for {
		t.Done = append(t.Done, a.Observation)
		switch v, err := challenge.Judge(e.engine.Faces, t); {
		case err != nil, v.Passed:
			return "", err
		case v.Over:
			return v.Findings[0], nil
		}
	}
}

// tally counts steps by their finding.
type tally map[challenge.Finding]int

// count judges an answer, and adds it to rows. what names it for Verbose.
func (e *evaluation) count(what string, a answer, rows ...string) error {
	f, err := e.judge(a)
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, row := range rows {
		if e.rows[row] == nil {
			e.rows[row] = tally{}
		}
		e.rows[row][f]++
	}
	if e.Verbose {
		fmt.Fprintf(e.report.Progress, "%s, %s: %q, depth %.3f, liveness %s %.2f\n", rows[0], what, f, a.Depth, a.Liveness.Verdict, a.Liveness.Live)
	}
	return err
}

func (t tally) total() (n int) {
	for _, count := range t {
		n += count
	}
	return n
}

func (t tally) percent() float64 { return 100 * float64(t[""]) / float64(t.total()) }

// accused returns the number of steps that were taken as evidence of an attack.
func (t tally) accused() (n int) {
	for f, count := range t {
		if f.IsEvidence() {
			n += count
		}
	}
	return n
}

// table reports the rows that were counted, and forgets them.
func (e *evaluation) table(title, note string) (rows map[string]tally) {
	table := figure.Table{Title: title, Note: note, Head: []string{"steps", "count", "passed", "findings"}}
	for _, name := range slices.Sorted(maps.Keys(e.rows)) {
		t, findings := e.rows[name], []string(nil)
		for _, f := range slices.Sorted(maps.Keys(t)) {
			if f != "" {
				findings = append(findings, fmt.Sprintf("%s %d", f, t[f]))
			}
		}
		table.Add(name, strconv.Itoa(t.total()), strconv.Itoa(t[""]), strings.Join(findings, ", "))
	}
	e.report.Table(table)
	rows, e.rows = e.rows, map[string]tally{}
	return rows
}
