package replica

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"gatehouse/store/blob"
)

const (
	maxEvents = 10_000 // queued for the callbacks; further events are only logged
	maxWanted = 10_000 // queued for pulling; further names are found by the next pass
	maxPrompt = 32     // more new blobs at once are a backlog, which no verification waits for
)

// recountAfter is the pause after a pass that has failed to count, which outlasts an election.
const recountAfter = 5 * time.Second

type event struct {
	repaired bool // false means lost
	name     string
}

// Run copies the missing blobs until ctx is done.
func (r *Replica) Run(ctx context.Context) {
	var parts sync.WaitGroup
	parts.Go(func() { r.healLoop(ctx) })
	parts.Go(func() { r.pullArrivals(ctx) })
	parts.Go(func() {
		for {
			select {
			case <-ctx.Done():
				return
			case e := <-r.events:
				if tell := map[bool]func(string){true: r.config.Repaired, false: r.config.Lost}[e.repaired]; tell != nil {
					tell(e.name)
				}
			}
		}
	})
	parts.Wait()
}

// Wake makes Run pull the given newly referenced blobs. Without names it triggers a full pass, for example
// when a node is back.
func (r *Replica) Wake(names ...string) {
	needsPass := len(names) == 0
	for _, name := range names {
		select {
		case r.wanted <- name:
		default:
			needsPass = true
		}
	}
	if !needsPass {
		return
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	r.stats.Counted = false
	select {
	case r.wake <- struct{}{}:
	default:
	}
}

func (r *Replica) reportEvent(e event) {
	if e.repaired {
		r.config.Log.Info("a blob was repaired", "blob", e.name)
	} else {
		r.config.Log.Error("a blob is missing on all nodes: restore it from a backup", "blob", e.name)
	}
	select {
	case r.events <- e:
	default:
		r.config.Log.Error("too many blobs were lost or repaired at once: not all of them are logged", "blob", e.name)
	}
}

func (r *Replica) healLoop(ctx context.Context) {
	for ctx.Err() == nil {
		begun := time.Now()
		looked, err := r.pullMissing(ctx)
		switch {
		case ctx.Err() != nil:
			return
		case errors.Is(err, blob.ErrSync):
			r.stop(err)
			return
		case err != nil:
			r.config.Log.Warn("the search for missing blobs could not be completed", "error", err)
		}
		// Scanning takes at most half of the time if woken, and a twentieth otherwise. With many names, the
		// scan's own pauses reduce the half to a fifth.
		next := time.Now().Add(max(r.limits.passInterval-time.Since(begun), 19*looked))
		if !r.Stats().Counted { // the replacement of another node may be waiting for the count
			next = time.Now().Add(min(recountAfter, time.Until(next)))
		}
		sleep(ctx, max(r.limits.minPassInterval, looked))
		select {
		case <-ctx.Done():
		case <-r.wake:
		case <-time.After(time.Until(next)):
		}
	}
}

// pullArrivals pulls the newly referenced blobs until ctx is done. They do not wait for a pass, which may take days.
func (r *Replica) pullArrivals(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case name := <-r.wanted:
			if err := r.pullWanted(ctx, name); errors.Is(err, blob.ErrSync) {
				r.stop(err)
				return
			} else if err != nil && ctx.Err() == nil {
				r.config.Log.Warn("cannot pull all new blobs", "error", err)
			}
		}
	}
}

// pullWanted pulls a newly referenced blob, along with any others that are queued.
func (r *Replica) pullWanted(ctx context.Context, first string) error {
	names := []string{first}
	for range min(len(r.wanted), maxNames-1) {
		names = append(names, <-r.wanted)
	}
	slices.Sort(names)
	names = slices.DeleteFunc(slices.Compact(names), func(name string) bool {
		_, here, err := r.config.Blobs.Exists(name)
		return here || err != nil
	})
	if len(names) == 0 {
		return nil
	}

	r.updateStats(func(*Stats) { r.arriving = len(names) })
	b := batch{names: names, worker: unpaced{}, yields: len(names) > maxPrompt}
	b.holders, b.responses = r.findHolders(ctx, names)
	b.pulled = func() { r.updateStats(func(*Stats) { r.arriving-- }) }
	err := r.pullBatch(ctx, b)
	r.updateStats(func(s *Stats) {
		s.Missing += r.arriving
		r.arriving = 0
	})
	return err
}

// sleep waits for d. It returns false if ctx is done first.
func sleep(ctx context.Context, d time.Duration) bool {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-ctx.Done():
		return false
	case <-t.C:
		return true
	}
}
