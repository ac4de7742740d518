package offline

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"gatehouse/appliance/base/task"
	"gatehouse/store/backup"
)

// writerWatch watches a backup for writes by a running cluster. It runs while the restore reads, so that the
// wait does not lengthen a long restore. A nil writerWatch does nothing.
type writerWatch struct {
	watcher  *backup.Watcher
	begun    time.Time
	period   time.Duration
	cancel   context.CancelCauseFunc
	finished atomic.Bool
}

// watchSteps is how often the backup is checked within the period.
const watchSteps = 60

// startWriterWatch starts watching, unless the restore takes nothing over or was told not to wait. As soon as a writer
// is detected, the returned context is cancelled with that error as its cause.
func (r *RestoreOptions) startWriterWatch(ctx context.Context, o *openedBackup) (context.Context, *writerWatch, error) {
	if r.Copy || r.ClusterIsGone {
		return ctx, nil, nil
	}
	watcher, err := backup.Watch(ctx, o.archive, o.keys)
	if err != nil {
		return nil, nil, fmt.Errorf("the backup cannot be watched for a running cluster (--cluster-is-gone skips that): %w", err)
	}
	w := &writerWatch{watcher: watcher, begun: time.Now(), period: cmp.Or(r.Watch, backup.WatchTime)}
	ctx, w.cancel = context.WithCancelCause(ctx)
	go func() {
		for w.waitInterval(ctx) {
			if err := w.check(ctx); errors.Is(err, backup.ErrActiveWriter) && !w.finished.Load() { // finish reports other errors if they persist
				w.cancel(err)
			}
		}
	}()
	return ctx, w, nil
}

func (w *writerWatch) waitInterval(ctx context.Context) bool {
	return task.Sleep(ctx, w.period/watchSteps) == nil
}

func (w *writerWatch) check(ctx context.Context) error {
	err := w.watcher.Check(ctx)
	if errors.Is(err, backup.ErrActiveWriter) {
		return fmt.Errorf(
			"%w, and a restore would lock that cluster out. To test the backup, restore it with --copy. To replace the cluster, stop all of its nodes first",
			err)
	}
	return err
}

// finish waits for the rest of the period, checks once more, and stops watching, because the restore is about
// to write to the backup itself.
func (w *writerWatch) finish(ctx context.Context, progress func(string, int, int)) error {
	if w == nil {
		return nil
	}
	const stage = "watching the backup for a running cluster (--cluster-is-gone skips this)"
	for time.Since(w.begun) < w.period {
		progress(stage, int(time.Since(w.begun)*watchSteps/w.period), watchSteps)
		if !w.waitInterval(ctx) {
			return ctx.Err()
		}
	}
	w.finished.Store(true)
	return w.check(ctx)
}

func (w *writerWatch) stop() {
	if w != nil {
		w.cancel(nil)
	}
}
