// Package challenge counts how often simulated customers and simulated attacks pass the liveness challenge. It must
// never count the people on whom the challenge was tuned, unless it is asked for them.
package challenge

import (
	"context"
	"fmt"
	"path/filepath"
	"runtime"

	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/perception"
	"gatehouse/engine"
)

// Options configure Run.
type Options struct {
	// Data is the directory with the evaluation data.
	Data string
	// Only is "tuning" for the people on whom the challenge may be tuned, or empty for the others.
	Only string
	// People limits the number of people, unless it is 0.
	People int
	// Seed varies heads, phones, movements and challenges.
	Seed uint64
	// Verbose prints each customer who fails and each attack that passes.
	Verbose bool
}

func figures() []figure.Figure {
	return []figure.Figure{
		figure.Goal("challenge_simulated_customers_passed", "%", 1, ">=", 95),
		figure.Goal("challenge_simulated_flat_passed", "attempts", 0, "<=", 0),
		figure.Goal("challenge_simulated_recording_passed", "%", 2, "<", 1),
		figure.Goal("challenge_simulated_reordered_passed", "%", 2, "<", 1),
		figure.Goal("challenge_simulated_late_passed", "%", 2, "<", 1),
		figure.Goal("challenge_simulated_repeated_passed", "%", 2, "<", 1),
		figure.Info("challenge_simulated_other_person_passed", "%", 2),
		figure.Goal("challenge_cpu_s", "s", 2, "<=", 1.5),
	}
}

// evaluation is one run.
type evaluation struct {
	Options
	report *figure.Report
	engine *engine.Engine
	people []person
	counts counts
}

// Run simulates customers and attacks, and prints a table of each and one of CPU time.
func Run(ctx context.Context, r *figure.Report, o Options) error {
	switch {
	case o.Only != "" && o.Only != "tuning":
		return fmt.Errorf("%w: --only takes tuning, not %q", figure.ErrUsage, o.Only)
	case o.People < 0:
		return fmt.Errorf("%w: --rows takes a positive number of people", figure.ErrUsage)
	}
	r.Declare(figures()...)
	people, err := listPeople(filepath.Join(o.Data, londonDir), o.Only == "tuning", o.People)
	if err != nil {
		return err
	}
	if len(people) == 0 {
		fmt.Fprintf(r.Out, "%s is not in %s, so the challenge was not measured; name the data's folder with --data.\n\n", londonDir, o.Data)
		r.Skip("no-data")
		return nil
	}
	e := &evaluation{Options: o, report: r, people: people}
	if e.engine, err = perception.Open(0); err != nil {
		return err
	}
	defer e.engine.Close()
	return e.measure(ctx)
}

func (e *evaluation) measure(ctx context.Context) error {
	tries := make([]*try, 2*len(e.people))
	err := figure.Each(ctx, e.report.Progress, "people", len(e.people), runtime.NumCPU(), func(ctx context.Context, i int) error {
		if err := e.simulate(ctx, i, tries[2*i:][:2]); err != nil {
			return fmt.Errorf("person %s: %w", e.people[i].number, err)
		}
		return nil
	})
	if err != nil {
		return err
	}
	if err := e.swapPeople(tries); err != nil {
		return err
	}
	recordings := chooseRecordings(tries)
	err = figure.Each(ctx, e.report.Progress, "recordings", len(recordings), runtime.NumCPU(), func(ctx context.Context, i int) error {
		return e.replay(ctx, recordings[i])
	})
	if err != nil {
		return err
	}
	e.reportCustomers(tries)
	e.reportAttacks()
	return e.reportCPU(ctx, recordings)
}
