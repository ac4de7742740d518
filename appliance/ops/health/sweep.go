package health

import (
	"context"
	"errors"
	"fmt"
	"time"

	"gatehouse/store/blob"
	"gatehouse/store/state"
)

const (
	// An unreferenced blob is deleted after this much Raft time. An upload takes a minute at most.
	orphanGrace = time.Hour
)

// Sweeper removes the blobs that no row of the state refers to, or that have moved to the storage tier. It is not
// safe for concurrent use.
type Sweeper struct {
	state   *state.State
	blobs   *blob.Store
	orphans map[string]int64 // when each orphan was first seen, in Raft time
}

// NewSweeper returns a Sweeper that has seen no orphan yet.
func NewSweeper(s *state.State, blobs *blob.Store) *Sweeper {
	return &Sweeper{state: s, blobs: blobs, orphans: map[string]int64{}}
}

// Sweep walks all blobs, and removes those that an earlier sweep found orphaned at least orphanGrace ago. While a
// tenant is being imported it removes none, because the import names its blobs only after it has received them all.
func (s *Sweeper) Sweep(ctx context.Context) error {
	seen := map[string]bool{}
	err := s.blobs.Walk(ctx, func(name string, _ int64) error {
		var named bool
		var now int64
		if err := s.state.View(func(v *state.View) error { named, now = v.IsLocalBlob(name) || v.HasImports(), v.Time(); return nil }); err != nil {
			return err
		}
		if named {
			return nil
		}
		seen[name] = true
		first, known := s.orphans[name]
		if !known {
			s.orphans[name] = now
			return nil
		}
		if now-first < int64(orphanGrace) {
			return nil
		}
		if err := s.blobs.Remove(name); err != nil && !errors.Is(err, blob.ErrNotFound) { // purgeErased may have deleted it already
			return fmt.Errorf("blob %s: %w", name, err)
		}
		delete(s.orphans, name)
		return nil
	})
	for name := range s.orphans {
		if err == nil && !seen[name] {
			delete(s.orphans, name)
		}
	}
	return err
}
