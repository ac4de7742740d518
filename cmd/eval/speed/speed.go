// Package speed measures what the engine and the built program cost in time and
// memory.
package speed

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/machine"
	"gatehouse/cmd/eval/perception"
	"gatehouse/engine"
)

// benchmark is one measurement of time and memory.
type benchmark struct {
	*figure.Report
	one     *engine.Engine // with one worker
	in      *perception.Inputs
	program string // the built gatehouse
	dir     string // for files that other programs read
}

// part is one part of the measurement. If it is confined, it runs on one core.
type part struct {
	name     string
	figures  []figure.Figure
	confined bool
	run      func(context.Context) error
}

// Run measures what the engine and the built program cost on this machine. only names one part, or is "" for all.
func Run(ctx context.Context, r *figure.Report, program, only string) error {
	s := &benchmark{Report: r, program: program}
	parts := slices.DeleteFunc([]part{
		{"stages", stageFigures(), true, s.stages},
		{"peer", peerFigures(), true, s.peer},
		{"throughput", throughputFigures(), false, s.throughput},
		{"overhead", overheadFigures(), true, s.overhead},
		{"decoding", decodeFigures(), true, s.decode},
		{"program", binaryFigures(), false, s.binary},
	}, func(p part) bool { return only != "" && p.name != only })
	if len(parts) == 0 {
		return fmt.Errorf("--only %q: choose stages, peer, throughput, overhead, decoding or program", only)
	}
	if filepath.Base(s.program) == s.program {
		s.program = "./" + s.program // a local file, not a command on PATH
	}
	var err error
	if s.dir, err = os.MkdirTemp("", "gatehouse-eval-"); err != nil {
		return err
	}
	defer os.RemoveAll(s.dir)
	if s.one, err = perception.Open(1); err != nil {
		return err
	}
	defer s.one.Close()
	fmt.Fprintln(r.Progress, "making the pictures")
	if s.in, err = perception.MakeInputs(ctx, s.one); err != nil {
		return err
	}
	fmt.Fprintf(r.Out, "%s. A selfie of %.1f MB and a passport of %.1f MB, both JPEG of %d×%d pixels.\n\n", machine.CPUModel(),
		float64(len(s.in.Evidence.Selfie))/1e6, float64(len(s.in.Evidence.Document))/1e6, perception.LongSide, perception.ShortSide)
	for _, part := range parts {
		r.Declare(part.figures...)
		fmt.Fprintf(r.Progress, "measuring: %s\n", part.name)
		run := func() error { return part.run(ctx) }
		if part.confined {
			err = machine.Confine(1, run)
		} else {
			err = run()
		}
		if err != nil {
			return fmt.Errorf("%s: %w", part.name, err)
		}
	}
	return nil
}
