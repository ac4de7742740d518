package archiver

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"gatehouse/store/command"
	"gatehouse/store/state"
)

const (
	// maxLag is the recovery point objective: the most data that a restore may lose.
	maxLag = time.Minute
	// MaxPictureLag is how long a picture may be missing before the alarm is raised. A node waits a minute
	// for each node ranked before it, so even the last of seven has written the picture by then.
	MaxPictureLag = 10 * time.Minute
	// maxSamples is one hour of samples, at one a second.
	maxSamples = 3600
)

// Status describes one backup as this node sees it.
type Status struct {
	Target, Keys string        // empty: the backup is not enabled
	Index        uint64        // newest archived entry known to belong to this cluster's history
	Lag          time.Duration // age of the oldest entry that is not in the archive
	PicturesLag  time.Duration // how long the oldest missing picture has been missing
	Compared     bool          // all pictures have been compared, so that Missing is known
	Missing      int           // pictures that restored records would lack
	Copied       time.Time     // when the newest copy of the state was written
	Drilled      time.Time     // when a drill last succeeded
	Enabled      time.Time
	Running      bool   // a requested backup is being written
	Problem      string // why the backup is failing
	KeysProblem  string // why expired key copies still exist

	idle bool // no writer runs yet, so Drilled is not known
}

// Statuses describes the first and the second backup.
type Statuses [2]Status

// Status returns the state of both backups without waiting for a target.
func (a *Archiver) Status() (both Statuses) {
	for _, w := range a.writersToReport() {
		both[w.slot] = w.status()
	}
	return both
}

// LagProblem describes a backup that lags more than allowed, or returns "".
func (both Statuses) LagProblem() string {
	for _, s := range both {
		if s.Lag > maxLag || s.PicturesLag > MaxPictureLag {
			if s.Problem != "" && strings.Contains(s.Problem, s.Target) {
				return s.Problem
			}
			behind := fmt.Sprintf("its log is %v behind, its pictures %v", s.Lag.Round(time.Second), s.PicturesLag.Round(time.Second))
			return s.Target + ": " + cmp.Or(s.Problem, behind)
		}
	}
	return ""
}

// DrillOverdue reports whether a backup has had no successful drill for MaxDrillAge. For a new backup, the
// time starts when it was enabled.
func (both Statuses) DrillOverdue(now time.Time) bool {
	return slices.ContainsFunc(both[:], func(s Status) bool {
		return s.Target != "" && !s.idle && now.Sub(s.Enabled) > MaxDrillAge && now.Sub(s.Drilled) > MaxDrillAge
	})
}

// KeysProblem returns the reason why a backup keeps key copies for too long, or "".
func (both Statuses) KeysProblem() string { return cmp.Or(both[0].KeysProblem, both[1].KeysProblem) }

// Worst combines the enabled backups for monitoring: each figure is the worse of the two.
func (both Statuses) Worst() Status {
	a, b := both[0], both[1]
	if a.Target == "" {
		return b
	}
	if b.Target == "" {
		return a
	}
	earlier := func(p, q time.Time) time.Time { return slices.MinFunc([]time.Time{p, q}, time.Time.Compare) }
	a.Index, a.Lag, a.PicturesLag, a.Missing = min(a.Index, b.Index), max(a.Lag, b.Lag), max(a.PicturesLag, b.PicturesLag), max(a.Missing, b.Missing)
	a.Copied, a.Drilled, a.Problem = earlier(a.Copied, b.Copied), earlier(a.Drilled, b.Drilled), cmp.Or(a.Problem, b.Problem)
	return a
}

func (w *writer) status() Status {
	patience := w.takeoverDelay()
	w.mu.Lock()
	defer w.mu.Unlock()
	s := Status{Target: w.identity.Target, Keys: w.identity.Keys, Enabled: time.Unix(0, w.identity.EnabledNs), Index: w.matched, Lag: w.lag(),
		Compared: w.compared, Copied: w.copied, Drilled: w.drilled, Running: w.serving || w.request != nil,
		Problem: cmp.Or(w.problems[:]...), KeysProblem: w.keysProblem}
	s.idle = w.cancel == nil
	if !w.backlogSince.IsZero() {
		s.PicturesLag = time.Since(w.backlogSince)
	}
	for _, n := range w.backlog {
		s.Missing += n
	}
	for _, p := range w.pictures {
		if age := time.Since(p.since); age > patience { // until then, another node should write it
			s.PicturesLag = max(s.PicturesLag, age)
		}
		if p.failed && p.index <= w.matched {
			s.Missing++
		}
	}
	return s
}

// indexSample records when an entry was first seen in the state.
type indexSample struct {
	index uint64
	at    time.Time
}

// sampleIndex records the state's applied index. It never waits for the target.
func (w *writer) sampleIndex() {
	index, _ := w.State.Applied()
	w.mu.Lock()
	defer w.mu.Unlock()
	if n := len(w.seen); index > w.matched && (n == 0 || w.seen[n-1].index < index) {
		w.seen = append(w.seen, indexSample{index, time.Now()})
	}
	if len(w.seen) > maxSamples { // keep the oldest, which determines the lag
		w.seen = slices.Delete(w.seen, 1, 1+maxSamples/2)
	}
}

// lag returns the age of the oldest entry that is not in the archive. The caller holds w.mu.
func (w *writer) lag() time.Duration {
	if len(w.seen) == 0 {
		return 0
	}
	return time.Since(w.seen[0].at)
}

// correctLag backdates the lag of a failing backup to the time of the first entry that the backup lacks, or
// of its last progress. With samples alone, each restart of the node would reset the lag to zero.
func (w *writer) correctLag() {
	w.sampleIndex()
	applied, _ := w.State.Applied()
	w.mu.Lock()
	matched, since := w.matched, w.progressed
	w.mu.Unlock()
	if matched > 0 {
		_ = w.Raft.ForEachEntry(matched+1, applied, func(e state.Entry) error { // it fails if the log was compacted
			if c, _, err := command.Decode(e.Data); err == nil {
				since = time.Unix(0, c.ProposedAtNs)
			}
			return errFound
		})
	}
	at := time.Now().Add(-w.Now().Sub(since))
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.seen) > 0 && w.matched == matched && at.Before(w.seen[0].at) {
		w.seen[0].at = at
	}
}

// CopyReason is the reason recorded when the audit logs of a trial restore start their epoch.
const CopyReason = state.CopyReason
