package decisions

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/rig"
	"gatehouse/engine"
	"gatehouse/engine/challenge"
	"gatehouse/engine/face"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen"
	"gatehouse/engine/specimen/head"
)

func challengeFigures() []figure.Figure {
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

// challengeRun is one run.
type challengeRun struct {
	rig.Options // Only is "tuning" for the people on whom the challenge may be tuned
	report      *figure.Report
	engine      *engine.Engine

	mu   sync.Mutex
	rows map[string]findingCounts
	// accused counts the honest steps that were taken as evidence of an attack.
	accused int
}

// Challenge prints a table of real people, one of attacks and one of CPU time.
func Challenge(ctx context.Context, r *figure.Report, o rig.Options) error {
	switch {
	case o.Only != "" && o.Only != "tuning":
		return fmt.Errorf("%w: --only takes tuning, not %q", figure.ErrUsage, o.Only)
	case o.Rows < 0:
		return fmt.Errorf("%w: --rows takes a positive number of people", figure.ErrUsage)
	}
	r.Declare(challengeFigures()...)
	people, err := listPeople(filepath.Join(o.Data, londonDir))
	if err != nil {
		return err
	}
	if len(people) == 0 {
		fmt.Fprintf(r.Out, "%s is not in %s, so the challenge was not measured; name the data's folder with --data.\n\n", londonDir, o.Data)
		r.Skip("no-data")
		return nil
	}
	e := &challengeRun{Options: o, report: r, rows: map[string]findingCounts{}}
	if e.engine, err = rig.OpenEngine(0); err != nil {
		return err
	}
	defer e.engine.Close()
	for _, part := range []func(context.Context, []sitter) error{e.turnHeads, e.playRecordings, e.holdUpPhotographs, e.measureCPU} {
		if err := part(ctx, people); err != nil {
			return err
		}
	}
	return nil
}

func (e *challengeRun) each(ctx context.Context, what string, n int, do func(ctx context.Context, i int) error) error {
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

func (e *challengeRun) answer(ctx context.Context, step challenge.Step, frames []challenge.Frame) (a answer, err error) {
	if a.Observation, err = challenge.Measure(ctx, e.engine, step, frames); err == nil && a.HasFrontal {
		a.person, err = challenge.EmbedFrame(ctx, e.engine, frames[a.Frontal].JPEG)
	}
	return a, err
}

// judge returns why a try would not pass whose movements all went like this one, or "".
func (e *challengeRun) judge(a answer) (challenge.Finding, error) {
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

// findingCounts counts steps by their finding.
type findingCounts map[challenge.Finding]int

// count judges an answer, and adds it to rows. what names it for Verbose.
func (e *challengeRun) count(what string, a answer, rows ...string) error {
	f, err := e.judge(a)
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, row := range rows {
		if e.rows[row] == nil {
			e.rows[row] = findingCounts{}
		}
		e.rows[row][f]++
	}
	if e.Verbose {
		fmt.Fprintf(e.report.Progress, "%s, %s: %q, depth %.3f, liveness %s %.2f\n", rows[0], what, f, a.Depth, a.Liveness.Verdict, a.Liveness.Live)
	}
	return err
}

func (t findingCounts) total() (n int) {
	for _, count := range t {
		n += count
	}
	return n
}

func (t findingCounts) percent() float64 { return 100 * float64(t[""]) / float64(t.total()) }

// accused returns the number of steps that were taken as evidence of an attack.
func (t findingCounts) accused() (n int) {
	for f, count := range t {
		if f.IsEvidence() {
			n += count
		}
	}
	return n
}

// table reports the rows that were counted, and forgets them.
func (e *challengeRun) table(title, note string) (rows map[string]findingCounts) {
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
	rows, e.rows = e.rows, map[string]findingCounts{}
	return rows
}

// measureCPU times the tries of simulated customers, one at a time, because CPU time is the whole process's.
func (e *challengeRun) measureCPU(ctx context.Context, people []sitter) error {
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
func (e *challengeRun) timeTry(ctx context.Context, c *head.Customer, flash bool) (total float64, err error) {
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
		ms, err := rig.Cost(func() (err error) {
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
