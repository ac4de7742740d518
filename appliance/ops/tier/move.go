package tier

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"gatehouse/store/audit"
	"gatehouse/store/backup"
	"gatehouse/store/blob"
	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/state/tiered"
)

// passSteps is the number of steps between two searches for pictures that have become old: an hour.
const passSteps = 60

// moveJob copies old pictures from this node to the tier.
func (r *round) moveJob(to *target) job {
	endedBy := r.Now().Add(-time.Duration(r.tier.AfterNs))
	return job{
		rest: passSteps * r.Every,
		page: func(after string) ([]string, string, error) {
			names, next, err := r.State.OldLocalBlobs(after, tiered.MaxTierBatch, endedBy)
			if err != nil {
				return nil, "", err
			}
			names, err = r.filter(names, func(v *state.View, name string) (bool, error) {
				e, err := v.ColdEvidence(name, endedBy)
				return e != nil, err
			})
			return names, next, err
		},
		prepare: r.openBackups,
		handle: func(ctx context.Context, name string) (bool, error) {
			f, size, err := r.Blobs.OpenRaw(name)
			if errors.Is(err, blob.ErrNotFound) { // it was erased, or replication has yet to bring it
				return false, nil
			}
			if err != nil {
				return false, err
			}
			defer f.Close()
			return r.withMemory(ctx, size, func() (bool, error) {
				var data []byte
				err := r.inTurn(ctx, func() (err error) { data, err = backup.ReadVerified(f, name, size); return err })
				if errors.Is(err, backup.ErrChecksum) { // the node's own scrub replaces it
					return false, nil
				}
				if err != nil {
					return false, err
				}
				return true, r.secure(ctx, to, name, data)
			})
		},
		commit: r.committer(command.Type_MOVE_PICTURES, audit.TierMove, to.Number),
	}
}

// transferJob copies the pictures of former targets to the current one.
func (r *round) transferJob(to *target) job {
	j := r.drainJob(func(ctx context.Context, name string, data []byte) error { return r.secure(ctx, to, name, data) })
	j.prepare = r.openBackups
	return j
}

// recallJob brings the pictures of a disabled tier back to this node, from which the others then fetch them.
func (r *round) recallJob() job {
	return r.drainJob(func(ctx context.Context, name string, data []byte) error {
		err := r.Blobs.Import(ctx, name, bytes.NewReader(data), int64(len(data)))
		if errors.Is(err, blob.ErrSync) {
			r.Stop(err)
		}
		return err
	})
}

// drainJob passes the pictures of former targets to keep, and then records that they have moved. A picture that is
// lost moves as well, so that the target can be given up: the scrub of its new place reports it.
func (r *round) drainJob(keep func(ctx context.Context, name string, data []byte) error) job {
	return job{
		rest: r.Every,
		page: r.markedPage(func(target uint32) bool { return target != r.tier.Current }),
		handle: func(ctx context.Context, name string) (bool, error) {
			mark, err := r.mark(name)
			if mark == nil {
				return false, err
			}
			return r.withMemory(ctx, mark.Stored, func() (bool, error) {
				data, err := r.Fetch(ctx, name)
				if errors.Is(err, blob.ErrNotFound) {
					return true, nil
				}
				if data == nil {
					return false, err
				}
				return true, keep(ctx, name, data)
			})
		},
		commit: r.committer(command.Type_MOVE_PICTURES, audit.TierMove, r.tier.Current),
	}
}

// deleteJob works off a target's queue of deletions. It only empties the queue of a detached target.
func (r *round) deleteJob(from *target) job {
	return job{
		page: func(after string) (names []string, next string, err error) {
			names, err = state.Read(r.State, func(v *state.View) ([]string, error) {
				return v.TierDeletions(from.Number, after, tiered.MaxTierBatch), nil
			})
			return names, nextCursor(names), err
		},
		handle: func(ctx context.Context, name string) (bool, error) {
			if from.Detached {
				return true, nil
			}
			// A retry may come after another leader has settled the deletion and stored the picture again.
			if mark, err := r.mark(name); err != nil || mark.GetTarget() == from.Number {
				return false, err
			}
			return true, from.remove(ctx, name)
		},
		commit: r.committer(command.Type_SETTLE_TIER, audit.TierDelete, from.Number),
	}
}

// markedPage returns a job's page for the pictures in some targets.
func (r *round) markedPage(wanted func(target uint32) bool) func(string) ([]string, string, error) {
	return func(after string) ([]string, string, error) {
		names, err := r.State.TieredBlobNames(after, tiered.MaxTierBatch)
		if err != nil {
			return nil, "", err
		}
		next := nextCursor(names)
		names, err = r.filter(names, func(v *state.View, name string) (bool, error) {
			mark, err := v.TieredBlob(name)
			return mark != nil && wanted(mark.Target), err
		})
		return names, next, err
	}
}

// filter returns the names that keep selects. It holds the state's lock for a few names at a time.
func (s *Service) filter(names []string, keep func(v *state.View, name string) (bool, error)) (kept []string, _ error) {
	for some := range slices.Chunk(names, 32) {
		err := s.State.View(func(v *state.View) error {
			for _, name := range some {
				ok, err := keep(v, name)
				if err != nil {
					return err
				}
				if ok {
					kept = append(kept, name)
				}
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	return kept, nil
}

func (s *Service) withMemory(ctx context.Context, size int64, do func() (bool, error)) (bool, error) {
	size = min(size, memoryBudget)
	if err := s.memory.Acquire(ctx, size); err != nil {
		return false, err
	}
	defer s.memory.Release(size)
	return do()
}

func (r *round) openBackups(ctx context.Context) (err error) {
	if r.archives == nil {
		if r.archives, err = guarded(ctx, r.backups, 0, r.Backups.OwnArchives); err != nil {
			return fmt.Errorf("the backup cannot be used: %w", err)
		}
	}
	return nil
}

// secure returns nil once a target and every enabled backup have returned an intact copy of a picture. The backups come
// first, so that nothing piles up in the tier while they fail.
func (r *round) secure(ctx context.Context, to *target, name string, data []byte) error {
	if _, err := r.secureInBackups(ctx, name, data); err != nil {
		return err
	}
	return to.store(ctx, name, data)
}

// secureInBackups verifies the backups' copies of a picture, and returns how many of them it had to write.
func (r *round) secureInBackups(ctx context.Context, name string, data []byte) (written int64, _ error) {
	for _, a := range r.archives {
		wrote, err := guarded(ctx, r.backups, 3*int64(len(data)), func(ctx context.Context) (bool, error) { return a.SecurePicture(ctx, name, data) })
		if err != nil {
			return written, fmt.Errorf("the backup has no verified copy: %w", err)
		}
		if wrote {
			written++
		}
	}
	return written, nil
}
