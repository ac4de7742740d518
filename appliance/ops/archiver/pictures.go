package archiver

import (
	"context"
	"errors"
	"io/fs"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	"golang.org/x/sync/errgroup"

	"gatehouse/appliance/base/task"
	"gatehouse/store/backup"
	"gatehouse/store/blob"
	"gatehouse/store/state"
)

const (
	// maxPending is the most pictures that are tracked by name. Beyond that, a scan of all pictures finds
	// them.
	maxPending = 100_000
	// writeConcurrency is the number of pictures written in parallel, which hides the latency of a file
	// server.
	writeConcurrency = 8
	// flushTimeout is how long a log write waits for its pictures: half of maxLag.
	flushTimeout = maxLag / 2
)

// pendingPicture is a new picture that may not be in the archive yet.
type pendingPicture struct {
	since  time.Time
	index  uint64 // log index at or after the entry that references the picture
	failed bool   // this node has tried to write it
}

func (w *writer) addPictures(names []string) {
	index, _ := w.State.Applied()
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.pictures)+len(names) > maxPending {
		for name, p := range w.pictures {
			folder, _ := strconv.ParseUint(name[:2], 16, 8)
			w.backlog[folder]++
			if w.backlogSince.IsZero() || p.since.Before(w.backlogSince) {
				w.backlogSince = p.since
			}
		}
		clear(w.pictures)
	}
	for _, name := range names {
		w.pictures[name] = pendingPicture{since: time.Now(), index: index}
	}
}

// takeoverDelay returns how long this node waits for the nodes ranked before it to write a new picture.
func (w *writer) takeoverDelay() time.Duration {
	return time.Duration(w.writerRank()) * w.slowInterval()
}

// pendingNames returns the pending pictures that match.
func (w *writer) pendingNames(match func(pendingPicture) bool) (names []string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for name, p := range w.pictures {
		if match(p) {
			names = append(names, name)
		}
	}
	return names
}

// flushPictures writes the pending pictures before the entries that reference them, so that the archive is
// always complete. It stops waiting rather than delay the log for long, and leaves error reporting to
// writePictures.
func (w *writer) flushPictures(ctx context.Context, o *writableArchive) {
	begun := time.Now()
	w.uploads.flush(ctx, func() { w.putPendingPictures(ctx, o, begun) })
}

// putPendingPictures writes the pictures that were pending when a flush had begun.
func (w *writer) putPendingPictures(ctx context.Context, o *writableArchive, begun time.Time) {
	wanted := func(p pendingPicture) bool { return p.since.Before(begun) }
	// A follower can receive a picture shortly after the entry that references it.
	awaited := func(p pendingPicture) bool { return wanted(p) && time.Since(p.since) < 2*w.Every }
	for names := w.pendingNames(wanted); len(names) > 0; names = w.pendingNames(awaited) {
		absent, err := w.putPictures(ctx, o, names)
		if err != nil || absent == 0 {
			return
		}
		_ = task.Sleep(ctx, w.Every/20)
	}
}

// writePictures writes the pending pictures that were not flushed with the log.
func (w *writer) writePictures(ctx context.Context, o *writableArchive) error {
	patience := w.takeoverDelay()
	names := w.pendingNames(func(p pendingPicture) bool {
		return !w.diverged && (p.index <= w.matched || time.Since(p.since) >= patience)
	})
	_, err := w.putPictures(ctx, o, names)
	return err
}

// putPictures writes pictures, and returns how many of them neither this node nor the archive has.
func (w *writer) putPictures(ctx context.Context, o *writableArchive, names []string) (absent int, err error) {
	writes, ctx := errgroup.WithContext(ctx)
	writes.SetLimit(writeConcurrency)
	for _, name := range names {
		writes.Go(func() error {
			done, err := w.putPicture(ctx, o, name)
			w.mu.Lock()
			defer w.mu.Unlock()
			if done {
				delete(w.pictures, name)
				return nil
			}
			if p, ok := w.pictures[name]; ok {
				p.failed = true
				w.pictures[name] = p
			}
			absent++
			return err
		})
	}
	err = writes.Wait()
	return absent, err
}

// putPicture writes a picture, and reports whether the archive now has it or no longer needs it.
func (w *writer) putPicture(ctx context.Context, o *writableArchive, name string) (done bool, err error) {
	release, err := w.uploads.claim(ctx, name)
	if err != nil {
		return false, err
	}
	defer release()

	f, size, err := w.Blobs.OpenRaw(name)
	switch {
	case err == nil:
		defer f.Close()
		if err := o.PutPicture(ctx, name, backup.File{Reader: f, Size: size}); !errors.Is(err, backup.ErrChecksum) {
			return err == nil, err
		}
	case !errors.Is(err, blob.ErrNotFound) && !errors.Is(err, fs.ErrNotExist):
		return false, err
	}
	named := false
	if err := w.State.View(func(v *state.View) error { named = v.HasBlob(name); return nil }); err != nil || !named {
		return err == nil, err
	}
	return w.putTieredPicture(ctx, o, name)
}

// writeBacklog writes the older pictures that the archive lacks. It compares all pictures when the writer
// starts and every few hours. In between it checks a sample, to detect a target that was emptied.
func (w *writer) writeBacklog(ctx context.Context, o *writableArchive) error {
	w.backlogMu.Lock()
	defer w.backlogMu.Unlock()
	if _, err := w.checkHistory(ctx, o); err != nil && !errors.Is(err, errComparisonPending) {
		return err
	}
	if err := w.State.Commit(); err != nil { // ComparePictures sees only what is committed
		return err
	}
	w.mu.Lock()
	due, clean := time.Since(w.lastScan) >= stateEvery, w.backlogSince.IsZero()
	w.mu.Unlock()
	if !due && clean {
		var err error
		if due, err = w.hasMissingSample(ctx, o); err != nil {
			return err
		}
	}
	if due {
		if err := w.compareAllPictures(ctx, o); err != nil {
			return err
		}
	}
	first := w.writerRank() * backup.PictureFolders / 3 // concurrent nodes start at different folders
	for i := range backup.PictureFolders {
		if err := w.writeFolder(ctx, o, (first+i)%backup.PictureFolders); err != nil {
			return err
		}
	}
	return nil
}

// hasMissingSample reports whether the archive lacks pictures in the folder of a randomly chosen picture.
func (w *writer) hasMissingSample(ctx context.Context, o *writableArchive) (bool, error) {
	names, err := w.State.BlobNames(strconv.FormatUint(rand.Uint64()|1<<63, 16)[1:], 1)
	if err == nil && len(names) == 0 {
		names, err = w.State.BlobNames("", 1)
	}
	if err != nil || len(names) == 0 {
		return false, err
	}
	folder, _ := strconv.ParseUint(names[0][:2], 16, 8)
	missing, _, err := w.compareFolder(ctx, o, int(folder))
	return len(missing) > 0, err
}

// compareAllPictures counts the missing pictures. The first-ranked node also lists, for pruning, the pictures that
// the state no longer references.
func (w *writer) compareAllPictures(ctx context.Context, o *writableArchive) error {
	begun := time.Now()
	index, _ := w.State.Applied()
	var unnamed []string
	for folder := range backup.PictureFolders {
		_, some, err := w.compareFolder(ctx, o, folder)
		if err != nil {
			return err
		}
		unnamed = append(unnamed, some...)
	}
	if _, err := w.checkHistory(ctx, o); err == nil && w.writerRank() == 0 {
		if err := o.PutUnreferenced(ctx, o.branch, index, unnamed); err != nil {
			return err
		}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.lastScan, w.compared = begun, true
	return nil
}

// compareFolder updates the backlog of one folder. Pending pictures are not part of it.
func (w *writer) compareFolder(ctx context.Context, o *writableArchive, folder int) (missing, unnamed []string, err error) {
	if missing, unnamed, err = o.ComparePictures(ctx, w.State, folder); err != nil {
		return nil, nil, err
	}
	w.mu.Lock()
	missing = slices.DeleteFunc(missing, func(name string) bool { _, ok := w.pictures[name]; return ok })
	w.mu.Unlock()
	w.setBacklog(folder, len(missing))
	return missing, unnamed, nil
}

func (w *writer) writeFolder(ctx context.Context, o *writableArchive, folder int) error {
	w.mu.Lock()
	n := w.backlog[folder]
	w.mu.Unlock()
	if n == 0 {
		return nil
	}
	missing, _, err := w.compareFolder(ctx, o, folder)
	if err != nil {
		return err
	}
	absent, err := w.putPictures(ctx, o, missing)
	w.setBacklog(folder, absent)
	return err
}

func (w *writer) setBacklog(folder, n int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	switch w.backlog[folder] = n; {
	case w.backlog == [backup.PictureFolders]int{}:
		w.backlogSince = time.Time{}
	case w.backlogSince.IsZero():
		w.backlogSince = time.Now()
	}
}
