//go:build race

package testtier

// RaceDetector reports whether this is a race build, in which loops over pixels take ten times as long.
const RaceDetector = true
