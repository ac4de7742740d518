package main

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
)

var errFailed = errors.New("tests failed")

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
	hasFailed bool              // a test has
}

// reporter prints a line for each package, and the output of what fails.
type reporter struct {
	w               io.Writer
	running         map[string]*packageRun
	passed, skipped int
	failed          []string
}

// report shows a run of go test -json as it happens, and ends with a line that counts the tests. Subtests count with their
// test. A package that fails outside its tests, or never ends, counts as one failure.
func report(w io.Writer, events io.Reader) error {
	r := &reporter{w: w, running: map[string]*packageRun{}}
	if err := readEvents(events, r.handle); err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(r.running)) {
		r.handle(event{Action: "fail", Package: name})
	}
	for _, name := range r.failed {
		fmt.Fprintln(w, "FAILED", name)
	}
	fmt.Fprintf(w, "%d passed, %d failed, %d skipped\n", r.passed, len(r.failed), r.skipped)
	if len(r.failed) > 0 || r.passed == 0 {
		return errFailed
	}
	return nil
}

func (r *reporter) handle(e event) {
	if e.Package == "" {
		fmt.Fprint(r.w, e.Output)
		return
	}
	p := r.running[e.Package]
	if p == nil {
		p = &packageRun{output: map[string]string{}}
		r.running[e.Package] = p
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
		r.passed++
	case "skip":
		r.skipped++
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
