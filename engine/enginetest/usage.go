package enginetest

import (
	"os"
	"runtime"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"gatehouse/store/testtier"
)

// Usage is a snapshot of the resources that the process holds.
type Usage struct {
	goroutines, descriptors int
	live                    int64 // allocated bytes
}

// Measure collects garbage and returns the current usage.
func Measure(t testing.TB) Usage {
	t.Helper()
	live := liveBytes()
	files, err := os.ReadDir("/proc/self/fd")
	require.NoError(t, err)
	return Usage{runtime.NumGoroutine(), len(files), live}
}

// CheckNoLeak fails the test if the process holds more than before, allowing slack bytes of memory. It waits
// for goroutines that are exiting.
func (before Usage) CheckNoLeak(t testing.TB, slack int64) {
	t.Helper()
	after := Measure(t)
	for range 50 {
		if after.goroutines <= before.goroutines && after.descriptors <= before.descriptors {
			break
		}
		time.Sleep(100 * time.Millisecond)
		after = Measure(t)
	}
	t.Logf("goroutines %d, then %d; descriptors %d, then %d; allocated %.1f MB, then %.1f MB",
		before.goroutines, after.goroutines, before.descriptors, after.descriptors, float64(before.live)/1e6, float64(after.live)/1e6)
	if after.goroutines > before.goroutines {
		t.Errorf("%d goroutines, %d before", after.goroutines, before.goroutines)
	}
	if after.descriptors > before.descriptors {
		t.Errorf("%d open files, %d before", after.descriptors, before.descriptors)
	}
	// The race detector's own memory hides the engine's.
	if grew := after.live - before.live; grew > slack && !testtier.RaceDetector {
		t.Errorf("memory grew by %d bytes, at most %d are allowed", grew, slack)
	}
}
