package appliance

import (
	"context"
	"runtime/debug"
	"runtime/metrics"
	"time"

	"golang.org/x/sys/unix"

	"gatehouse/appliance/base/task"
	"gatehouse/engine/cgroup"
)

// MaxProcs returns the GOMAXPROCS for a node, which exceeds the number of cores. A goroutine holds a
// scheduler P while it waits for the disk, and for a long time while it crops pictures, so with one P per
// core the log and the API wait for inference. At saturation on 2 cores, 8 Ps instead of 2 cut the p95 of an
// upload from 86 to 38 ms and of a commit from 24 to 15 ms, for 4 % more CPU (make bench).
func MaxProcs() int { return max(8, 4*cgroup.Cores()) }

// ballastSize is the size of the heap ballast in bytes. Go collects when the heap has doubled, and a node's live
// heap is small: at 5,000 writes a second it collected so often that three nodes used an eighth more CPU
// (0.26 s instead of 0.23 s per 1,000 writes, make bench-cluster). A ballast of 16 to 64 MiB removes that
// cost. From 128 MiB, writes slow down again, because new allocations miss the CPU caches.
const ballastSize = 32 << 20

// Ballast returns a heap allocation that makes garbage collection less frequent. It is never touched and so
// never resident, but up to as much additional garbage can be. The caller must keep it alive while the node
// runs.
func Ballast() []byte { return make([]byte, ballastSize) }

// cpuTime returns the CPU time that this process has used, or 0 if getrusage fails, which it does not on
// Linux.
func cpuTime() time.Duration {
	var u unix.Rusage
	if err := unix.Getrusage(unix.RUSAGE_SELF, &u); err != nil {
		return 0
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// minHeadroom is the garbage, in bytes, that a large heap may gather between collections.
const minHeadroom = 128 << 20

// PaceCollector limits the garbage of a large heap until ctx is done. Go lets the heap double between
// collections, which would waste as much memory as a long screening list takes.
func PaceCollector(ctx context.Context) {
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	was := 100
	for task.Sleep(ctx, time.Second) == nil {
		metrics.Read(live)
		if percent := gcPercent(live[0].Value.Uint64()); percent != was { // setting it stops the world
			debug.SetGCPercent(percent)
			was = percent
		}
	}
}

// gcPercent returns by how much a live heap may grow: by minHeadroom, but by at least 15 % and at most its
// own size.
func gcPercent(live uint64) int { return int(min(max(100*minHeadroom/max(live, 1), 15), 100)) }
