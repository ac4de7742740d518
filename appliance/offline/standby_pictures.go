package offline

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"

	"gatehouse/appliance/base/task"
	"gatehouse/store/backup"
	"gatehouse/store/blob"
	"gatehouse/store/state"
)

const (
	// pictureBatch is the number of pictures after which a scan turns to those that have just arrived.
	pictureBatch = 256
	// pictureFetches hides the latency of a file server.
	pictureFetches = 8
)

// standbyPictures tracks which pictures a standby has yet to fetch or delete. That work has its own
// goroutine, so that years of pictures do not hold up the log.
type standbyPictures struct {
	mu      sync.Mutex
	changed map[string]bool    // the state has begun or ceased to reference them
	absent  map[string]absence // the backup had no intact copy
	scan    bool               // all pictures are to be compared with the state
	backlog int                // pictures that the running scan has yet to fetch
	counted bool
	err     error
}

func (p *standbyPictures) init() {
	p.changed, p.absent, p.scan = map[string]bool{}, map[string]absence{}, true
}

func (p *standbyPictures) locked(do func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	do()
}

func (p *standbyPictures) update(names []string) {
	p.locked(func() {
		for _, name := range names {
			p.changed[name] = true
		}
	})
}

// rescan is for a new copy of the state, which may reference pictures that the last count has not seen.
func (p *standbyPictures) rescan() { p.locked(func() { p.scan, p.counted = true, false }) }

func (p *standbyPictures) status() (missing int, counted bool, err error) {
	p.locked(func() { missing, counted, err = p.backlog+len(p.changed)+len(p.absent), p.counted, p.err })
	return missing, counted, err
}

// runPictures keeps the standby's pictures and model packs equal to those that a node must keep.
func (s *Standby) runPictures(ctx context.Context) {
	p := &s.pictures
	for round := 1; ; round++ {
		var scan bool
		var retry []string
		p.locked(func() {
			if scan, p.scan = p.scan, false; round%slowRounds == 0 { // the cluster may have written them since
				retry = slices.Collect(maps.Keys(p.absent))
			}
		})
		err := s.syncChangedPictures(ctx)
		if err == nil {
			err = s.syncPictures(ctx, retry)
		}
		if err == nil && scan {
			err = s.scanPictures(ctx)
		}
		if err != nil {
			err = fmt.Errorf("the standby cannot fetch pictures: %w", err)
		}
		p.locked(func() { p.err, p.scan = err, p.scan || scan && err != nil })
		wait := s.Every
		if scan && err != nil {
			wait *= slowRounds
		}
		if task.Sleep(ctx, wait) != nil {
			return
		}
	}
}

func (s *Standby) syncChangedPictures(ctx context.Context) error {
	var names []string
	p := &s.pictures
	p.locked(func() {
		names = slices.Collect(maps.Keys(p.changed))
		clear(p.changed)
		p.backlog += len(names)
	})
	err := s.syncPictures(ctx, names)
	if err != nil {
		p.update(names)
	}
	p.locked(func() { p.backlog -= len(names) })
	return err
}

// scanPictures deletes the pictures that the state no longer references, counts those that the standby lacks,
// and fetches them.
func (s *Standby) scanPictures(ctx context.Context) error {
	p := &s.pictures
	err := s.blobs.Walk(ctx, func(name string, _ int64) error { _, err := s.dropUnlessWanted(name); return err })
	if err != nil {
		return err
	}
	lacking, err := s.countLacking(ctx)
	if err != nil {
		return err
	}
	p.locked(func() { p.backlog, p.counted = lacking, !p.scan })
	err = s.forEachLackingBatch(ctx, func(names []string) error {
		if err := s.syncPictures(ctx, names); err != nil {
			return err
		}
		p.locked(func() { p.backlog = max(0, p.backlog-len(names)) })
		return s.syncChangedPictures(ctx)
	})
	if err == nil {
		p.locked(func() { p.backlog = 0 })
	}
	return err
}

// countPictures reports the pictures that a promoted standby lacks. Without a backup they may be lost, so then
// it takes the time to look at each one.
func (s *Standby) countPictures(ctx context.Context, out *RestoreResult) error {
	p := &s.pictures
	p.locked(func() { out.Pictures, out.MissingPictures = p.backlog+len(p.changed), len(p.absent) })
	if out.ReadOnly != "" {
		lacking, err := s.countLacking(ctx)
		if err != nil {
			return err
		}
		out.MissingPictures = min(out.MissingPictures, lacking)
		out.Pictures = lacking - out.MissingPictures
	}
	return s.state.View(func(v *state.View) error { n, err := v.TieredPictures(); out.Tiered = int(n); return err })
}

func (s *Standby) countLacking(ctx context.Context) (n int, err error) {
	err = s.forEachLackingBatch(ctx, func(names []string) error { n += len(names); return nil })
	return n, err
}

func (s *Standby) forEachLackingBatch(ctx context.Context, do func(names []string) error) error {
	for after := ""; ctx.Err() == nil; {
		names, err := s.state.LocalBlobNames(after, pictureBatch)
		if err != nil || len(names) == 0 {
			return err
		}
		after = names[len(names)-1]
		var lacking []string
		for _, name := range names {
			if _, has, err := s.blobs.Exists(name); err != nil {
				return err
			} else if !has {
				lacking = append(lacking, name)
			}
		}
		if err := do(lacking); err != nil {
			return err
		}
	}
	return ctx.Err()
}

func (s *Standby) syncPictures(ctx context.Context, names []string) error {
	fetches, ctx := errgroup.WithContext(ctx)
	fetches.SetLimit(pictureFetches)
	for _, name := range names {
		fetches.Go(func() error {
			if err := ctx.Err(); err != nil {
				return err
			}
			fault, err := s.syncPicture(ctx, name)
			if err != nil {
				return err
			}
			return s.notePicture(name, fault)
		})
	}
	return fetches.Wait()
}

// syncPicture fetches or deletes one picture. If it is needed and the backup has no intact copy, fault says why.
func (s *Standby) syncPicture(ctx context.Context, name string) (fault, err error) {
	if wanted, err := s.dropUnlessWanted(name); err != nil || !wanted {
		return nil, err
	}
	if _, has, err := s.blobs.Exists(name); err != nil || has {
		return nil, err
	}
	err = s.backup.archive.ReadPicture(ctx, name, func(f backup.File) error { return s.blobs.Import(ctx, name, f, f.Size) })
	if backup.IsDataLoss(err) || errors.Is(err, blob.ErrMismatch) || errors.Is(err, blob.ErrEmpty) {
		return err, nil
	}
	return nil, err
}

func (s *Standby) dropUnlessWanted(name string) (wanted bool, err error) {
	if err := s.state.View(func(v *state.View) error { wanted = v.IsLocalBlob(name); return nil }); err != nil || wanted {
		return wanted, err
	}
	return false, ignoreError(s.blobs.Remove(name), blob.ErrNotFound)
}
