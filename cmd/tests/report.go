package main

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"
)

var errFailed = errors.New("tests failed")

// progressEvery is short enough that a first run, which compiles for minutes, does not seem to hang.
const progressEvery = 15 * time.Second

// event is a line of go test -json. Test is empty if it is about the package.
type event struct {
	Action, Package, Test, Output string
}

// isResult reports whether the event ends a test or a package.
func (e event) isResult() bool { return e.Action == "pass" || e.Action == "fail" || e.Action == "skip" }

// readEvents calls do for each event. A line that is not JSON arrives like the compiler's output.
func readEvents(r io.Reader, do func(event)) error {
	for lines := bufio.NewReader(r); ; {
		line, err := lines.ReadBytes('\n')
		var e event
		if json.Unmarshal(line, &e) != nil {
			e = event{Action: "build-output", Output: string(line)}
		}
		do(e)
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return fmt.Errorf("reading the output of go test: %w", err)
		}
	}
}

// packageRun is a package whose tests are running.
type packageRun struct {
	output    map[string]string // of the package, and of each test that has not ended, with its subtests
	ownOutput map[string]string // of each test or subtest alone, in case it is skipped
	hasFailed bool              // a test has
}

// reporter prints a line for each package, and the output of what fails.
type reporter struct {
	w         io.Writer
	running   map[string]*packageRun
	passed    int
	elsewhere int // tests that another run has
	failed    []string
	notRun    []string // the other skipped tests and subtests, each with its reason
}

// report shows a run of go test -json as it happens, and ends with a line that counts the tests. Subtests count with their
// test. A package that fails outside its tests, or never ends, counts as one failure.
// A skipped test or subtest is listed with its reason, unless another run has it. The release check reads those lines.
// On each tick, it says what the run is busy with.
func report(w io.Writer, output io.Reader, ticks <-chan time.Time) error {
	r := &reporter{w: w, running: map[string]*packageRun{}}
	if err := r.follow(output, ticks); err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(r.running)) {
		r.handle(event{Action: "fail", Package: name})
	}

	slices.Sort(r.notRun)
	r.notRun = slices.Compact(r.notRun) // The race detector repeats tests.
	for _, skip := range r.notRun {
		fmt.Fprintln(w, "NOT RUN:", skip)
	}
	for _, name := range r.failed {
		fmt.Fprintln(w, "FAILED", name)
	}
	fmt.Fprintf(w, "%d passed, %d failed, %d not run, %d left to other tiers\n", r.passed, len(r.failed), len(r.notRun), r.elsewhere)
	if len(r.failed) > 0 || r.passed+len(r.notRun) == 0 {
		return errFailed
	}
	return nil
}

// follow handles events and ticks until the output ends.
func (r *reporter) follow(output io.Reader, ticks <-chan time.Time) error {
	events, ended := make(chan event), make(chan error)
	go func() { ended <- readEvents(output, func(e event) { events <- e }) }()
	began := time.Now()
	for {
		select {
		case e := <-events:
			r.handle(e)
		case now := <-ticks:
			busy := cmp.Or(strings.Join(slices.Sorted(maps.Keys(r.running)), ", "), "the compiler")
			fmt.Fprintf(r.w, "...\t%v, %d tests so far; waiting for %s\n", now.Sub(began).Round(time.Second), r.passed+len(r.failed), busy)
		case err := <-ended:
			return err
		}
	}
}

func (r *reporter) handle(e event) {
	if e.Package == "" {
		fmt.Fprint(r.w, e.Output)
		return
	}
	p := r.running[e.Package]
	if p == nil {
		p = &packageRun{output: map[string]string{}, ownOutput: map[string]string{}}
		r.running[e.Package] = p
	}
	if e.Test != "" {
		r.noteSkip(p, e)
	}

	test, subtest, _ := strings.Cut(e.Test, "/")
	switch {
	case !e.isResult() || subtest != "":
		if !strings.HasPrefix(e.Output, "=== ") {
			p.output[test] += e.Output
		}
	case test != "":
		r.endTest(p, e)
	default:
		r.endPackage(p, e)
	}
}

func (r *reporter) endTest(p *packageRun, e event) {
	switch e.Action {
	case "pass":
		if !r.hasSkippedPart(e) {
			r.passed++
		}
	case "fail":
		p.hasFailed, r.failed = true, append(r.failed, e.Package+" "+e.Test)
		fmt.Fprint(r.w, p.output[e.Test])
	}
	delete(p.output, e.Test)
}

func (r *reporter) endPackage(p *packageRun, e event) {
	delete(r.running, e.Package)
	switch e.Action {
	case "pass":
		lines := strings.SplitAfter(strings.TrimSuffix(p.output[""], "\n"), "\n")
		fmt.Fprintln(r.w, lines[len(lines)-1]) // go test's own "ok"
	case "fail":
		// A panic or a timeout is in the output of a test that has not ended. The package's has the seed of -shuffle.
		for _, test := range slices.Backward(slices.Sorted(maps.Keys(p.output))) {
			fmt.Fprint(r.w, p.output[test])
		}
		if !p.hasFailed {
			r.failed = append(r.failed, e.Package)
		}
	}
}
