package replica

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"time"

	"gatehouse/store/blob"
	"gatehouse/store/disk"
)

// saveScrubEvery is how much of a scrub is repeated after a crash, at most.
const saveScrubEvery = time.Minute

// scrubProgress is the content of Config.ScrubFile.
type scrubProgress struct {
	Began time.Time `json:"began"`           // of the latest scrub
	After string    `json:"after,omitempty"` // the last blob that it has checked; empty once it has ended
	Done  uint64    `json:"done,omitempty"`
}

// loadScrubProgress returns no progress if the file cannot be read, which only starts a scrub afresh.
func loadScrubProgress(path string) (p scrubProgress) {
	if b, err := os.ReadFile(path); err != nil || json.Unmarshal(b, &p) != nil {
		return scrubProgress{}
	}
	return p
}

func (r *Replica) saveScrubProgress(p scrubProgress) {
	r.mu.Lock()
	r.scrub = p
	r.mu.Unlock()
	if r.config.ScrubFile == "" {
		return
	}

	b, err := json.Marshal(p)
	if err == nil {
		err = disk.WriteFile(r.config.ScrubFile, b, 0o600)
	}
	if err != nil {
		r.config.Log.Warn("the scrub's progress cannot be saved, so a restart will repeat some of it", "error", err)
	}
}

// IsScrubDue reports whether a scrub is unfinished, or the last one began a day ago. None is due in the node's first minutes.
func (r *Replica) IsScrubDue() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if time.Since(r.started) < r.limits.scrubFirst {
		return false
	}
	return r.scrub.After != "" || time.Since(r.scrub.Began).Abs() >= r.limits.scrubEvery // the clock may have been set back
}

// Scrub rehashes every blob and replaces the damaged ones, or continues to. It reads slowly, but the faster the more data there
// is, so that it ends within three days. Only one call may run at a time.
func (r *Replica) Scrub(ctx context.Context, w Worker) error {
	r.mu.Lock()
	p := r.scrub
	r.mu.Unlock()
	if p.After == "" {
		p = scrubProgress{Began: time.Now()}
	}

	due, saved := time.Now(), time.Now()
	err := r.config.Blobs.WalkAfter(ctx, p.After, func(name string, stored int64) error {
		due = due.Add(r.limits.scrubTime(stored, blob.Position(name)-blob.Position(p.After)))
		if !sleep(ctx, time.Until(due)) {
			return ctx.Err()
		}
		if err := r.scrubOne(ctx, w, name); err != nil {
			return err
		}

		p.After = name
		p.Done++
		w.Report(p.Done, blob.EstimateTotal(p.Done, name))
		if time.Since(saved) >= saveScrubEvery {
			r.saveScrubProgress(p)
			saved = time.Now()
		}
		return nil
	})

	switch {
	case errors.Is(err, blob.ErrSync):
		r.stop(err)
	case err == nil:
		r.saveScrubProgress(scrubProgress{Began: p.Began})
	case p.After != "":
		r.saveScrubProgress(p)
	}
	return err
}

// scrubTime returns the time that the scrub allots to a blob, with which it passes a share of all possible names.
func (l limits) scrubTime(stored int64, share float64) time.Duration {
	seconds := min(float64(stored)/float64(l.scrubRate), share*l.scrubWithin.Seconds())
	return time.Duration(seconds * float64(time.Second))
}

// scrubOne rehashes one blob and repairs it if needed. An error ends the scrub.
func (r *Replica) scrubOne(ctx context.Context, w Worker, name string) error {
	err := w.Step(ctx, func() error { return r.config.Blobs.Check(ctx, name) })
	if errors.Is(err, blob.ErrCorrupt) {
		// If there is no copy, the next pass finds the blob missing, and knows whether the state references
		// it.
		err = r.healFrom(ctx, name, r.peersByHealth(), w)
	}
	switch {
	case errors.Is(err, blob.ErrSync), ctx.Err() != nil:
		return err
	case errors.Is(err, blob.ErrNotFound): // removed meanwhile
		return nil
	case err != nil:
		r.config.Log.Warn("a blob could not be repaired", "error", err)
	}
	r.updateStats(func(s *Stats) { s.Scrubbed++ })
	return nil
}
