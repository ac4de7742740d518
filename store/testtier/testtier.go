// Package testtier lets a test say which command runs it. A test without a mark belongs to 'make test'.
//
// It is for tests only. It imports nothing from this module, so the tests of any package may use it.
package testtier

import (
	"os"
	"testing"
)

// Full leaves a test to 'make test-full'. It is for a test that computes for seconds, and adds breadth to what
// another test shows.
func Full(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Skip("left to make test-full")
	}
}

// Sequential skips a test under the race detector, which would slow it tenfold and find nothing.
func Sequential(t testing.TB) {
	t.Helper()
	if RaceDetector {
		t.Skip("nothing here is concurrent")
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
