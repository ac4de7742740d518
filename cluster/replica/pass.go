package replica

import (
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"
)

// After each scanBatch names, the count pauses for scanPauseFactor times as long as they took. There may be
// millions, and requests share the same disk and CPUs.
const (
	scanBatch       = 200
	scanPauseFactor = 3
	maxScanPause    = time.Second
)

// census is what a pass finds missing.
type census struct {
	missing int
	copies  map[int]bool  // the numbers of copies that the missing blobs have on the other nodes
	took    time.Duration // without pauses
}

// pullMissing makes one pass: it pulls every blob that the state references and this node lacks, and returns the time spent
// counting them. Blobs that are unavailable are left for the next pass.
func (r *Replica) pullMissing(ctx context.Context) (looked time.Duration, err error) {
	begun := time.Now()
	found, err := r.countMissing(ctx)
	if err != nil {
		return found.took, err
	}
	r.updateStats(func(s *Stats) {
		s.Missing = found.missing
		s.Counted = len(r.wake) == 0
	})

	if found.missing > 0 {
		err := r.config.RunCopy(ctx, found.missing, func(ctx context.Context, w Worker) error { return r.copyMissing(ctx, w, found) })
		if err != nil {
			return found.took, err
		}
	}
	r.damaged.prune(begun)
	r.updateStats(func(s *Stats) { s.LastPass = time.Now() })
	return found.took, nil
}

// countMissing counts the missing blobs, and asks the other nodes for their copies.
func (r *Replica) countMissing(ctx context.Context) (census, error) {
	found := census{copies: map[int]bool{}}
	var unreadable error
	var begun time.Time
	seen := 0
	isMissing := func(name string) (bool, error) {
		switch seen++; {
		case seen == 1:
			begun = time.Now()
		case seen%scanBatch == 0:
			some := time.Since(begun)
			found.took += some
			sleep(ctx, min(scanPauseFactor*some, maxScanPause))
			begun = time.Now()
		}
		_, here, err := r.config.Blobs.Exists(name)
		if err != nil && unreadable == nil {
			unreadable = fmt.Errorf("blob %q: %w", name, err)
		}
		return !here && err == nil, nil
	}

	err := r.forEachBatch(ctx, isMissing, func(names []string) error {
		asked := time.Now()
		holders, _ := r.findHolders(ctx, names)
		begun = begun.Add(time.Since(asked)) // waiting for the others needs no pause
		for _, name := range names {
			r.damaged.touch(name)
			found.copies[len(holders[name])] = true
		}
		found.missing += len(names)
		return ctx.Err()
	})
	if seen > 0 {
		found.took += time.Since(begun)
	}
	if unreadable != nil {
		r.config.Log.Error("cannot check whether a blob exists on disk", "error", unreadable)
	}
	return found, err
}

// copyMissing pulls the missing blobs, those with the fewest copies first. It walks the state once for each number of copies, so
// its memory does not grow with their number, and the files on the disk are all the progress that it needs.
func (r *Replica) copyMissing(ctx context.Context, w Worker, found census) error {
	limits := slices.Sorted(maps.Keys(found.copies))
	limits[len(limits)-1] = math.MaxInt // the other nodes may be copying too
	isMissing := func(name string) (bool, error) {
		_, here, err := r.config.Blobs.Exists(name)
		return !here && err == nil, nil
	}

	var done uint64
	left := 0
	pulled := func() {
		r.updateStats(func(s *Stats) {
			done++
			left--
			s.Missing = max(1, s.Missing-1) // only the end of the walk shows that none is left
			w.Report(done, done+uint64(s.Missing))
		})
	}
	w.Report(0, uint64(found.missing))
	for _, most := range limits {
		left = 0
		err := r.forEachBatch(ctx, isMissing, func(names []string) error {
			b := batch{worker: w, yields: true, pulled: pulled}
			b.holders, b.responses = r.findHolders(ctx, names)
			left += len(names)
			b.names = slices.DeleteFunc(names, func(name string) bool { return len(b.holders[name]) > most })
			return r.pullBatch(ctx, b)
		})
		if err != nil {
			return err
		}
	}

	r.updateStats(func(s *Stats) { s.Missing = left })
	return nil
}
