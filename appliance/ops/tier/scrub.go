package tier

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"gatehouse/appliance/ops/archiver"
	"gatehouse/store/backup"
	"gatehouse/store/blob"
	"gatehouse/store/state"
)

const (
	// scrubSteps is the number of steps between two scrubs: a week.
	scrubSteps = 7 * 24 * 60
	// listingAllowance gives a listing of one folder the time that this many bytes get: ten minutes.
	listingAllowance = 600 << 20
)

// scrub is the progress of reading the tier's pictures and their copies in the backups. It takes one batch a step, or
// more while it finds damage.
type scrub struct {
	scan
	partial        bool // the pass began in the middle
	repaired, lost atomic.Int64

	firstFolder, folders int // of the search for orphans: where it began, and how many it has listed
	nextFolder           time.Time
}

// resume starts at a random place, so that all pictures are covered even if the leader changes often.
func (c *scrub) resume(due time.Time) {
	c.firstFolder = rand.IntN(backup.PictureFolders)
	c.due, c.after, c.partial = due, fmt.Sprintf("%02x", c.firstFolder), true
}

func (r *round) runScrub(ctx context.Context, t *target) error {
	c := &r.work.scrub
	r.noteProblem("orphaned pictures cannot be deleted", r.removeOrphans(ctx, t))
	repaired := c.repaired.Load()
	more, ended, err := r.advance(ctx, &c.scan, job{
		rest: scrubSteps * r.Every,
		page: r.markedPage(func(target uint32) bool { return target == t.Number }),
		prepare: func(ctx context.Context) error {
			if err := r.openBackups(ctx); !errors.Is(err, archiver.ErrNoBackup) { // the status reports that
				return err
			}
			return nil
		},
		handle: func(ctx context.Context, name string) (bool, error) { return false, r.scrubPicture(ctx, t, name) },
	})
	r.noteProblem("the scrub waits", c.problem)
	r.report.Lost = max(r.report.Lost, c.lost.Load())
	switch {
	case ended && c.partial:
		c.partial, c.due, r.more = false, time.Time{}, true
		c.lost.Store(0)
	case ended && len(c.failed) > 0: // it is not complete, so it is repeated soon
		c.due = r.Now().Add(r.Every)
		c.lost.Store(0)
	case ended:
		r.report.ScrubbedNs, r.report.Repaired, r.report.Lost = r.Now().UnixNano(), c.repaired.Swap(0), c.lost.Swap(0)
	case more && c.repaired.Load() > repaired:
		r.more = true
	case more:
		c.due = r.Now().Add(r.Every)
	}
	return err
}

// scrubPicture repairs the tier's missing, damaged or unreadable copy of a picture from a backup, or the backups' copies from the tier.
func (r *round) scrubPicture(ctx context.Context, t *target, name string) error {
	c := &r.work.scrub
	mark, err := r.mark(name)
	if mark.GetTarget() != t.Number {
		return err
	}
	_, err = r.withMemory(ctx, mark.Stored, func() (bool, error) {
		data, err := t.read(ctx, name, mark.Stored)
		if inTier := err; inTier != nil && !errors.Is(inTier, errNoAnswer) && !errors.Is(inTier, backup.ErrNoTier) {
			if data, err = r.readBackup(ctx, name, mark.Stored); errors.Is(err, blob.ErrNotFound) {
				if !isBadCopy(inTier) { // an I/O error may pass
					return false, inTier
				}
				r.Log.Error("neither the storage tier nor a backup has an intact copy of a picture", "blob", name)
				c.lost.Add(1)
				return false, nil
			}
			if err == nil {
				err = t.store(ctx, name, data)
			}
			if err == nil {
				c.repaired.Add(1)
			}
		}
		if err != nil {
			return false, err
		}
		written, err := r.secureInBackups(ctx, name, data)
		c.repaired.Add(written)
		return false, err
	})
	return err
}

// removeOrphans deletes, from one folder a step, the pictures that nothing refers to. A leader leaves one behind if it dies
// between copying a picture and marking it, and the person is erased before the next leader gets there.
func (r *round) removeOrphans(ctx context.Context, t *target) error {
	c := &r.work.scrub
	if r.Now().Before(c.nextFolder) {
		return nil
	}
	folder := (c.firstFolder + c.folders) % backup.PictureFolders
	names, err := ask(ctx, t, listingAllowance, func(ctx context.Context, in *backup.Tier) ([]string, error) { return in.List(ctx, folder) })
	if err == nil && len(names) > 0 {
		err = r.CatchUp(ctx) // the state must be newer than the listing
	}
	if err == nil {
		names, err = r.filter(names, func(v *state.View, name string) (bool, error) { return !v.HasBlob(name), nil })
	}
	if err != nil {
		return err
	}
	if _, err := runBatch(ctx, job{handle: func(ctx context.Context, name string) (bool, error) { return false, t.remove(ctx, name) }}, names); err != nil {
		return err
	}
	c.nextFolder = r.Now().Add(r.Every)
	if c.folders++; c.folders%backup.PictureFolders == 0 {
		c.nextFolder = r.Now().Add(scrubSteps * r.Every)
	}
	return nil
}
