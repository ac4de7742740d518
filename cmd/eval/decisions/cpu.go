package decisions

import (
	"context"
	"fmt"
	"maps"
	"path/filepath"

	"gatehouse/cmd/eval/rig"
)

// timedCases is the number of verifications whose CPU time is taken: each format
// four times, twice with a ghost portrait.
const timedCases = 12

// cpu measures the CPU time of a verification in the built program and in an
// earlier release. Both run as nodes, because a command's time is mostly that of
// loading the models.
func (e *evaluation) cpu(ctx context.Context, people cast) error {
	if !exists(e.Program) {
		fmt.Fprintf(e.report.Out, "%s is not there, so CPU time was not measured: build it with make, or name it with --binary.\n\n", e.Program)
		e.report.SkipFigure("verification_cpu_ms", "no-binary")
		e.report.SkipFigure("verification_cpu_over_release", "no-binary")
		return nil
	}
	next := e.samples(people, (*customer).photographed)
	samples := make([]sample, e.atMost(timedCases))
	for i := range samples {
		var err error
		if samples[i], err = next(ctx, e.Seed+uint64(i)); err != nil {
			return err
		}
	}
	own, err := e.costs(ctx, e.Program, samples)
	if err != nil {
		return fmt.Errorf("CPU time of %s: %w", e.Program, err)
	}
	var earlier map[int]float64
	if e.Release != "" {
		if earlier, err = e.costs(ctx, e.Release, samples); err != nil {
			return fmt.Errorf("CPU time of %s: %w", e.Release, err)
		}
		maps.DeleteFunc(own, func(i int, _ float64) bool { _, both := earlier[i]; return !both })
	}
	if len(own) == 0 {
		e.report.SkipFigure("verification_cpu_ms", "none-decided")
		e.report.SkipFigure("verification_cpu_over_release", "none-decided")
		return nil
	}
	mean := func(ms map[int]float64) (mean float64) {
		for i := range own {
			mean += ms[i] / float64(len(own))
		}
		return mean
	}
	e.addFinding("CPU time of a verification", len(own), fmt.Sprintf("mean: %.0f ms", mean(own)))
	e.report.Measure("verification_cpu_ms", mean(own))
	if e.Release == "" {
		e.report.SkipFigure("verification_cpu_over_release", "needs-the-flag-release")
		return nil
	}
	e.addFinding("CPU time in the earlier release", len(own), fmt.Sprintf("mean: %.0f ms", mean(earlier)))
	e.report.Measure("verification_cpu_over_release", mean(own)/mean(earlier))
	return nil
}

// costs starts a program as a new node and returns its CPU time in milliseconds
// for each sample, by index. It leaves out the samples that get no decision: a node
// that asks for another selfie may not have looked at the document.
func (e *evaluation) costs(ctx context.Context, program string, samples []sample) (ms map[int]float64, err error) {
	if program, err = filepath.Abs(program); err != nil { // a bare name would be looked up in PATH
		return nil, err
	}
	err = rig.WithNewNode(ctx, e.report, program, func(n *rig.Node) (err error) {
		ms, err = costsAt(ctx, n, samples)
		return err
	}, "--workers", "1")
	return ms, err
}

func costsAt(ctx context.Context, n *rig.Node, samples []sample) (map[int]float64, error) {
	const person = "specimen"
	if _, err := n.Verify(ctx, person, samples[0].Evidence); err != nil { // loads the models
		return nil, err
	}
	ms := map[int]float64{}
	for i, s := range samples {
		before, err := n.CPU()
		if err != nil {
			return nil, err
		}
		session, err := n.Verify(ctx, person, s.Evidence)
		if err != nil {
			return nil, err
		}
		after, err := n.CPU()
		if err != nil {
			return nil, err
		}
		if session.Decision != nil {
			ms[i] = rig.Milliseconds(after - before)
		}
	}
	return ms, nil
}
