package tier

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"gatehouse/appliance/ops/archiver"
	"gatehouse/store/backup"
	"gatehouse/store/blob"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

const (
	// scrubSteps is the number of steps between two scrubs: a week.
	scrubSteps = 7 * 24 * 60
	// spreadSteps is the number of steps over which a scrub is spread at most: three days.
	spreadSteps = 3 * 24 * 60
	// scrubMarks is how often a scrub reports its place at most. Each report is an event in the audit log.
	scrubMarks = 32
	// listingAllowance gives a listing of one folder the time that this many bytes get: ten minutes.
	listingAllowance = 600 << 20
)

// scrub is the progress of reading the tier's pictures and their copies in the backups. It takes one batch a step, or
// more if it would not end in time, or while it finds damage.
type scrub struct {
	scan
	repaired, lost atomic.Int64

	firstFolder, folders int // of the search for orphans: where it began, and how many it has listed
	nextFolder           time.Time
}

// resume continues the former leader's scrub, or else its schedule. The search for orphans starts at a random place, so that all
// folders are covered even if the leader changes often.
func (c *scrub) resume(report *command.TierReport, every time.Duration) {
	c.firstFolder = rand.IntN(backup.PictureFolders)
	if c.after = report.ScrubAfter; c.after == "" {
		c.due = time.Unix(0, report.ScrubbedNs).Add(every)
	}
}

func (r *round) runScrub(ctx context.Context, t *target) error {
	c := &r.work.scrub
	r.noteProblem("orphaned pictures cannot be deleted", r.removeOrphans(ctx, t))
	repaired, from := c.repaired.Load(), c.after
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
	case ended && len(c.failed) > 0: // it is not complete, so it is repeated soon
		c.due = r.Now().Add(r.Every)
		c.lost.Store(0)
	case ended:
		r.report.ScrubbedNs, r.report.Repaired, r.report.Lost = r.Now().UnixNano(), c.repaired.Swap(0), c.lost.Swap(0)
	case more && c.repaired.Load() > repaired:
		r.more = true
	case more:
		r.paceScrub(blob.Position(c.after) - blob.Position(from))
	}
	if ended {
		r.report.ScrubAfter = ""
	} else if more && err == nil {
		r.markScrub()
	}
	return err
}

// paceScrub sets the time of the next batch, after one that has passed a share of all names.
func (r *round) paceScrub(share float64) {
	c, now := &r.work.scrub, r.Now()
	if share*spreadSteps >= 1 {
		c.due = now.Add(r.Every)
		return
	}
	if lastStep := now.Add(-r.Every); c.due.Before(lastStep) {
		c.due = lastStep
	}
	c.due = c.due.Add(time.Duration(share * spreadSteps * float64(r.Every)))
	r.more = r.more || !now.Before(c.due)
}

// markScrub reports the scrub's place from time to time. The mark never passes a lost or failed picture, which a new leader would
// then not count.
func (r *round) markScrub() {
	c := &r.work.scrub
	hasMoved := blob.Position(c.after)-blob.Position(r.report.ScrubAfter) >= 1.0/scrubMarks
	if hasMoved && c.lost.Load() == 0 && len(c.failed) == 0 {
		r.report.ScrubAfter = c.after
	}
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
