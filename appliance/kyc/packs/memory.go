package packs

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"path"
	"strconv"
	"strings"

	"gatehouse/engine/cgroup"
)

// errMemory means that a pack does not fit into this node's memory.
var errMemory = errors.New("too large for this node's memory")

// faceOverhead is a gallery's memory per face besides the template, which takes one byte per number.
const faceOverhead = 100

// checkMemory returns errMemory unless need bytes are available for what.
func (r *Registry) checkMemory(need uint64, what string) error {
	if free := r.Memory(); need > free {
		return fmt.Errorf("%w: %s need %d MiB, and %d MiB are available", errMemory, what, need>>20, free>>20)
	}
	return nil
}

// checkFileFits refuses a file that cannot fit, before it is read: the runtime copies the weights, and the file
// stays in memory too.
func (r *Registry) checkFileFits(size int64) error {
	return r.checkMemory(2*uint64(size), "its file and weights")
}

// checkPackFits checks the memory for a pack's models and, unless it shares the active pack's templates, for a
// second gallery.
func (r *Registry) checkPackFits(models uint64, model string, dimension int) error {
	row, err := r.readRow()
	if err != nil {
		return err
	}
	if model == row.Active.Model {
		return r.checkMemory(models, "its models")
	}
	faces := r.Faces()
	return r.checkMemory(models+uint64(faces*(dimension+faceOverhead)), fmt.Sprintf("its models and a second gallery of %d faces", faces))
}

// runTrial tries a pack file in a child process, and checks that it would fit into this one.
func (r *Registry) runTrial(ctx context.Context, size int64, write func(io.Writer) error) (*TrialResult, error) {
	if err := r.checkFileFits(size); err != nil {
		return nil, err
	}
	free := r.Memory()
	result, err := RunTrial(ctx, TrialJob{Assets: r.Assets, Size: size, Write: write, Memory: free, Dir: r.Dir})
	if errors.Is(err, ErrMemory) {
		return nil, fmt.Errorf("%w: its models need more than the %d MiB that are available", errMemory, free>>20)
	}
	if err != nil {
		return nil, err
	}
	// The garbage collector lets the heap grow by as much again as the file takes.
	return result, r.checkPackFits(result.Memory+uint64(size), result.Model, result.Dimension)
}

// AvailableMemory returns the bytes that this process can still allocate: what the host has available, or less if
// a cgroup limits it.
func AvailableMemory() uint64 {
	free, _ := readMemory(os.DirFS("/"))
	return free
}

// TotalMemory returns the bytes that the host has, or less if a cgroup limits this process.
func TotalMemory() uint64 {
	_, total := readMemory(os.DirFS("/"))
	return total
}

func readMemory(root fs.FS) (free, total uint64) {
	const smallestServer = 2 << 30 // assumed if /proc is hidden
	free, total = math.MaxUint64, smallestServer
	if kib, ok := readNumber(root, "proc/meminfo", "MemTotal:"); ok {
		total = kib << 10
	}
	if kib, ok := readNumber(root, "proc/meminfo", "MemAvailable:"); ok {
		free = kib << 10
	}
	for _, group := range cgroup.Groups(root, "memory") {
		// The page cache counts as usage, but the kernel gives it up on demand.
		limitFile, usageFile := "memory.max", "memory.current"
		cache := []string{"active_file", "inactive_file"}
		if group.IsV1 {
			limitFile, usageFile = "memory.limit_in_bytes", "memory.usage_in_bytes"
			cache = []string{"total_active_file", "total_inactive_file"}
		}
		limit, limited := readNumber(root, path.Join(group.Dir, limitFile), "")
		if !limited {
			continue
		}

		used, _ := readNumber(root, path.Join(group.Dir, usageFile), "")
		for _, name := range cache {
			n, _ := readNumber(root, path.Join(group.Dir, "memory.stat"), name+" ")
			used -= min(used, n)
		}
		free = min(free, limit-min(limit, used))
		total = min(total, limit)
	}
	return free, total
}

// readNumber returns the number after the prefix, in the first line of a file that starts with it.
func readNumber(root fs.FS, file, prefix string) (uint64, bool) {
	b, _ := fs.ReadFile(root, file) // an absent file has no number
	for line := range strings.Lines(string(b)) {
		if rest, ok := strings.CutPrefix(line, prefix); ok {
			n, err := strconv.ParseUint(strings.TrimSuffix(strings.TrimSpace(rest), " kB"), 10, 64)
			return n, err == nil
		}
	}
	return 0, false
}
