package main

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// cost is what a test or a package took, in seconds.
type cost struct{ CPU, Wall float64 }

// packageCosts is a line of the file that meter writes. The test "" stands for the work before the first test.
type packageCosts struct {
	Dir   string
	Tests map[string]cost
}

// meter runs a test binary for go test -exec, and appends the cost of its tests to a file. Nodes and browsers that a test
// starts count with it. The binary must be verbose and run one test at a time.
func meter(file string, binary []string) error {
	// A browser leaves orphans, whose time would otherwise go to init.
	if err := unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0); err != nil {
		return fmt.Errorf("adopting the tests' orphans: %w", err)
	}
	dir, err := os.Getwd()
	if err != nil {
		return err
	}
	tests := exec.Command(binary[0], binary[1:]...)
	tests.Stderr = os.Stderr
	output, err := tests.StdoutPipe()
	if err != nil {
		return err
	}
	if err := tests.Start(); err != nil {
		return err
	}
	began := time.Now()
	costs := attribute(io.TeeReader(output, os.Stdout), func() cost { return cost{treeCPU("self"), time.Since(began).Seconds()} })
	result := tests.Wait()

	f, err := os.OpenFile(file, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o644)
	if err != nil {
		return err
	}
	return errors.Join(result, json.NewEncoder(f).Encode(packageCosts{dir, costs}), f.Close())
}

// attribute reads a test binary's verbose output, and charges what is spent to the test that last began or continued.
func attribute(output io.Reader, spent func() cost) map[string]cost {
	begins := regexp.MustCompile(`^\x16?=== (?:RUN|CONT) +([^/\s]+)`)
	costs := map[string]cost{}
	var running string
	var before cost
	charge := func() {
		now, sum := spent(), costs[running]
		costs[running] = cost{sum.CPU + now.CPU - before.CPU, sum.Wall + now.Wall - before.Wall}
		before = now
	}
	for lines := bufio.NewReader(output); ; {
		line, err := lines.ReadString('\n')
		if err != nil {
			charge()
			return costs
		}
		if m := begins.FindStringSubmatch(line); m != nil && m[1] != running {
			charge()
			running = m[1]
		}
	}
}

// ticksPerSecond is USER_HZ, the unit of the times in /proc.
const ticksPerSecond = 100

// treeCPU returns the CPU seconds of a process and its descendants, living or not.
func treeCPU(pid string) (seconds float64) {
	stat, err := os.ReadFile("/proc/" + pid + "/stat")
	if err != nil {
		return 0 // It has just ended, and counts with its parent from now on.
	}
	afterName := strings.Fields(string(stat[strings.LastIndexByte(string(stat), ')')+1:]))
	for _, field := range afterName[11:15] { // utime, stime, cutime and cstime in proc_pid_stat(5)
		ticks, _ := strconv.ParseFloat(field, 64)
		seconds += ticks / ticksPerSecond
	}
	threads, _ := filepath.Glob("/proc/" + pid + "/task/*/children")
	for _, thread := range threads {
		children, _ := os.ReadFile(thread)
		for child := range strings.FieldsSeq(string(children)) {
			seconds += treeCPU(child)
		}
	}
	return seconds
}

// costliest is how many packages and tests printTimes lists.
const costliest = 30

// printTimes prints the packages and the tests that took the most CPU time. It names packages by their folder below root.
func printTimes(w io.Writer, metered io.Reader, root string) error {
	packages, tests := map[string]cost{}, map[string]cost{}
	var total float64
	for lines := json.NewDecoder(metered); lines.More(); {
		var p packageCosts
		if err := lines.Decode(&p); err != nil {
			return fmt.Errorf("reading the tests' times: %w", err)
		}
		name := strings.TrimPrefix(p.Dir, root+"/")
		for test, c := range p.Tests {
			tests[name+" "+cmp.Or(test, "(before the first test)")] = c
			packages[name] = cost{packages[name].CPU + c.CPU, packages[name].Wall + c.Wall}
			total += c.CPU
		}
	}
	for _, costs := range []map[string]cost{packages, tests} {
		names := slices.SortedFunc(maps.Keys(costs), func(a, b string) int { return cmp.Compare(costs[b].CPU, costs[a].CPU) })
		fmt.Fprintf(w, "\n%8s %8s\n", "CPU", "elapsed")
		for _, name := range names[:min(costliest, len(names))] {
			fmt.Fprintf(w, "%6.1f s %6.1f s  %s\n", costs[name].CPU, costs[name].Wall, name)
		}
	}
	_, err := fmt.Fprintf(w, "\n%.0f s of CPU time in all, without compiling and linking\n", total)
	return err
}
