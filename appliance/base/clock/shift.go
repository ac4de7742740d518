package clock

import (
	"time"
	"unsafe"
)

// Shift returns t as a system clock that was stepped by d would give it: the date moves, and the monotonic reading
// stays. Time.Add moves both, so that after a correction by a year, every pause in the process would last a year.
func Shift(t time.Time, d time.Duration) time.Time {
	shifted := t.Add(d)
	if hasMonotonic := shifted != shifted.Round(0); hasMonotonic {
		// Package time has no function for this. TestShift fails if a release of Go changes the layout.
		(*struct{ wall, monotonic int64 })(unsafe.Pointer(&shifted)).monotonic -= int64(d)
	}
	return shifted
}
