package tier

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"gatehouse/store/backup"
	"gatehouse/store/disk"
	"gatehouse/store/keys"
)

// maxFailedReads limits the failed reads that a node remembers for one target.
const maxFailedReads = 16

// findings is what this node has seen of a target. The leader's report cannot replace it, because that is up to a step
// old, and each node has its own mount.
type findings struct {
	mu          sync.Mutex
	unreachable error // the result of the last check
	free        int64 // negative if unknown
	failed      []failedRead
}

// failedRead is a picture that a target did not deliver.
type failedRead struct {
	name string
	err  error
}

// noteRead remembers that the read of a picture has failed, or forgets it if err is nil. It reports whether the failure is new.
func (f *findings) noteRead(name string, err error) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	before := len(f.failed)
	f.failed = slices.DeleteFunc(f.failed, func(r failedRead) bool { return r.name == name })
	if err != nil && len(f.failed) < maxFailedReads {
		f.failed = append(f.failed, failedRead{name, err})
	}
	return len(f.failed) > before
}

// noteCheck stores the result of a check, and reports whether the target has gone or come back.
func (f *findings) noteCheck(free int64, err error) (changed bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	changed = (err == nil) != (f.unreachable == nil)
	f.free, f.unreachable = free, err
	return changed
}

func (f *findings) failedReads() []failedRead {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.failed)
}

// describe returns the target's free space, and its problems.
func (f *findings) describe() (free int64, problems []string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.unreachable != nil {
		problems = append(problems, f.unreachable.Error())
	}
	if len(f.failed) == 0 {
		return f.free, problems
	}
	count := fmt.Sprint(len(f.failed))
	if len(f.failed) == maxFailedReads {
		count += " or more"
	}
	text := fmt.Sprintf("this node has failed to read pictures from the tier (%s)", count)
	if last := f.failed[len(f.failed)-1]; f.unreachable == nil {
		text += fmt.Sprintf(", such as %s in %v: run 'gatehouse tier enable' again to start a scrub", last.name, last.err)
	}
	return f.free, append(problems, text)
}

// Check is like Status, but first looks at the targets from this node. It waits for one that hangs until the timeout.
func (s *Service) Check(ctx context.Context) (Status, error) {
	s.checkTargets(ctx)
	return s.Status()
}

// checkTargets renews this node's findings.
func (s *Service) checkTargets(ctx context.Context) {
	t, _ := s.config() // the node reports an unreadable state elsewhere
	var checks sync.WaitGroup
	for _, row := range t.GetTargets() {
		if !s.isForgotten(row) {
			checks.Go(func() { s.checkTarget(ctx, s.target(row)) })
		}
	}
	checks.Wait()
}

func (s *Service) checkTarget(ctx context.Context, t *target) {
	free, err := s.probe(ctx, t)
	if ctx.Err() != nil || errors.Is(err, keys.ErrSealed) { // neither says anything about the target
		return
	}
	if t.seen.noteCheck(free, err) {
		s.Wake() // so that a leader's report follows at once
	}
	if err == nil {
		s.repeatFailedReads(ctx, t)
	}
}

// probe checks that a target is there and is this cluster's. It returns the free space of a folder, or else -1, because
// S3 has no way to ask for it.
func (s *Service) probe(ctx context.Context, t *target) (free int64, _ error) {
	own, err := s.ownClaim(t.Id)
	if err != nil {
		return -1, err
	}
	err = t.do(ctx, 0, func(ctx context.Context, in *backup.Tier) error {
		found, err := in.ReadClaim(ctx)
		if err != nil || t.Detached && found.ID == t.Id { // a trial copy reads the tier of another cluster
			return err
		}
		return checkClaim(found, own)
	})
	if err != nil || len(t.Access) > 0 { // an empty mount point would give the space of the wrong disk
		return -1, err
	}
	n, err := guarded(ctx, t.guard, 0, func(context.Context) (uint64, error) { n, _, err := disk.FreeSpace(t.Address); return n, err })
	if err != nil {
		return -1, nil // the target works without this figure
	}
	return int64(n), nil
}

// repeatFailedReads forgets the failed reads of pictures that the target now delivers or need no longer hold. It stops
// at the first that still fails, so that a check waits for at most one timeout.
func (s *Service) repeatFailedReads(ctx context.Context, t *target) {
	for _, r := range t.seen.failedReads() {
		mark, err := s.mark(r.name)
		if mark.GetTarget() == t.Number {
			_, err = s.withMemory(ctx, mark.Stored, func() (bool, error) { _, err := t.read(ctx, r.name, mark.Stored); return false, err })
		}
		if ctx.Err() != nil {
			return
		}
		if t.seen.noteRead(r.name, err); err != nil {
			return
		}
	}
}
