// Package testtier lets a test say which command runs it. A test without a mark belongs to 'make test'.
// A skip whose reason does not begin with "left to" is reported as a check that did not run.
//
// It is for tests only. It imports nothing from this module, so the tests of any package may use it.
package testtier

import (
	"os"
	"testing"
)

// Full leaves a test to 'make test-full'. It is for a test that computes for seconds, and adds breadth to what
// another test shows. The race detector runs it although it runs with -short, so that moving a test here loses nothing.
func Full(t testing.TB) {
	t.Helper()
	if isShortTier() {
		t.Skip("left to make test-full")
	}
}

// RequireFull fails a test that is not marked Full, for a fixture that needs what 'make test' does not install or build.
// Otherwise the test would pass on a developer's machine, and fail on a fresh one.
func RequireFull(t testing.TB, needs string) {
	t.Helper()
	if isShortTier() {
		t.Fatalf("the test needs %s: begin it with testtier.Full(t)", needs)
	}
}

func isShortTier() bool { return testing.Short() && !RaceDetector }

// Sequential skips a test under the race detector, which would slow it tenfold and find nothing that other tests do not.
func Sequential(t testing.TB) {
	t.Helper()
	if RaceDetector {
		t.Skip("left to the run without the race detector")
	}
}

// Chaos leaves a test to 'make chaos'. It is for a test that takes minutes, or needs an idle machine.
func Chaos(t testing.TB) {
	t.Helper()
	if !IsChaos() {
		t.Skip("left to make chaos")
	}
}

// IsChaos reports whether 'make chaos' runs the tests.
func IsChaos() bool { return os.Getenv("GATEHOUSE_TEST_TIER") == "chaos" }

// Sweep returns how many cases a test should run that repeats one check for statistical breadth: all in
// 'make chaos', and otherwise sample.
func Sweep(sample, all int) int {
	if IsChaos() {
		return all
	}
	return sample
}
