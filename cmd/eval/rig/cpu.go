package rig

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/cpu"
	"golang.org/x/sys/unix"

	"gatehouse/cmd/internal/process"
)

// CPUTime returns this process's user and system CPU time.
func CPUTime() time.Duration { return usedBy(unix.RUSAGE_SELF) }

func usedBy(who int) time.Duration {
	var u unix.Rusage
	_ = unix.Getrusage(who, &u) // it fails only for a wrong argument
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// busyTime returns the CPU time of all processes.
func busyTime() (time.Duration, error) {
	b, err := os.ReadFile("/proc/stat")
	if err != nil {
		return 0, err
	}
	var user, nice, system, idle, wait, irq, softIRQ, steal int64 // in hundredths of a second
	if _, err := fmt.Sscanf(string(b), "cpu %d %d %d %d %d %d %d %d", &user, &nice, &system, &idle, &wait, &irq, &softIRQ, &steal); err != nil {
		return 0, fmt.Errorf("/proc/stat: %w", err)
	}
	return time.Duration(user+nice+system+irq+softIRQ+steal) * 10 * time.Millisecond, nil
}

// Cost returns the CPU time of one call in milliseconds, with that of the processes that it has run, such as decoders.
func Cost(f func() error) (float64, error) {
	start := CPUTime() + usedBy(unix.RUSAGE_CHILDREN)
	err := f()
	return Milliseconds(CPUTime() + usedBy(unix.RUSAGE_CHILDREN) - start), err
}

// Milliseconds converts a duration to milliseconds.
func Milliseconds(d time.Duration) float64 { return float64(d) / float64(time.Millisecond) }

// Confine runs f on n cores: GOMAXPROCS alone does not bound the threads that
// are inside a model or the JPEG decoder.
func Confine(n int, f func() error) error {
	var before, cores unix.CPUSet
	if err := unix.SchedGetaffinity(0, &before); err != nil {
		return fmt.Errorf("sched_getaffinity: %w", err)
	}
	for core := 0; cores.Count() < n; core++ {
		if core == 64*len(before) {
			return fmt.Errorf("%d cores are asked for, %d are there", n, before.Count())
		}
		if before.IsSet(core) {
			cores.Set(core)
		}
	}
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(n))
	if err := pin(&cores); err != nil {
		return err
	}
	return errors.Join(f(), pin(&before))
}

// pin sets the affinity of all the process's threads. A new thread inherits its creator's affinity, so pin
// repeats until it finds no new thread.
func pin(cores *unix.CPUSet) error {
	seen := map[int]bool{}
	for {
		threads, err := os.ReadDir("/proc/self/task")
		if err != nil {
			return err
		}
		fresh := false
		for _, t := range threads {
			id, err := strconv.Atoi(t.Name())
			if err != nil || seen[id] {
				continue
			}
			seen[id], fresh = true, true
			if err := unix.SchedSetaffinity(id, cores); err != nil && err != unix.ESRCH { // it may have ended
				return fmt.Errorf("sched_setaffinity: %w", err)
			}
		}
		if !fresh {
			return nil
		}
	}
}

// CPUModel returns the name of the CPU that the figures were measured on, with its vector extension. Virtual machines
// give one name to CPUs that run the models at very different speeds.
func CPUModel() string {
	switch {
	case cpu.X86.HasAVX512:
		return cpuName() + " (AVX-512)"
	case cpu.X86.HasAVX2:
		return cpuName() + " (AVX2)"
	}
	return cpuName()
}

func cpuName() string {
	b, err := os.ReadFile("/proc/cpuinfo")
	if err != nil {
		return "Unknown CPU"
	}
	for line := range strings.Lines(string(b)) {
		if key, name, ok := strings.Cut(line, ":"); ok && strings.TrimSpace(key) == "model name" {
			return strings.TrimSpace(name)
		}
	}
	return "Unknown CPU"
}

// Wall returns the wall time of a call, in milliseconds.
func Wall(f func() error) (float64, error) {
	start := time.Now()
	err := f()
	return Milliseconds(time.Since(start)), err
}

// WatchOthers starts measuring other programs' CPU use. The returned function reports their share of all
// cores since then. This process's children must have exited before it is called.
func WatchOthers() (func() (float64, error), error) {
	look := func() (time.Duration, error) {
		all, err := busyTime()
		return all - CPUTime() - usedBy(unix.RUSAGE_CHILDREN), err
	}
	begin := time.Now()
	from, err := look()
	return func() (float64, error) {
		to, err := look()
		return (to - from).Seconds() / time.Since(begin).Seconds() / float64(runtime.NumCPU()), err
	}, err
}

// Usage is what a program has cost from exec to exit.
type Usage struct {
	Wall, CPU float64 // in milliseconds
	Peak      float64 // resident megabytes, if they were watched
}

// Run runs a program, which must succeed. Watching its memory takes CPU time, but the system's figure for an exited
// child is no use, because it includes the parent's memory at the fork.
func Run(ctx context.Context, watchMemory bool, program string, args ...string) (u Usage, err error) {
	c, begin := exec.CommandContext(ctx, program, args...), time.Now()
	p, err := process.Start(c, "")
	if err != nil {
		return u, err
	}
	for watchMemory && p.Runs() {
		if m, err := p.Memory(); err == nil { // the peak only rises, and is gone once the process has exited
			u.Peak = m.Peak / 1e6
		}
		time.Sleep(2 * time.Millisecond)
	}
	if err := p.Err(); err != nil {
		return u, fmt.Errorf("%s %s: %w; try it by hand", program, args[0], err)
	}
	u.Wall, u.CPU = Milliseconds(time.Since(begin)), Milliseconds(c.ProcessState.UserTime()+c.ProcessState.SystemTime())
	return u, nil
}
