package models

import (
	"fmt"
	"time"

	"gatehouse/appliance/kyc/packs"
)

const (
	// stallAfter allows for a peak of verifications, to which the recomputation yields.
	stallAfter = 15 * time.Minute
	// loadWithin allows for fetching a pack of several gigabytes from another node.
	loadWithin = 5 * time.Minute
)

// Alarms holds the details of a node's alarms about the model packs. An empty text means that all is well.
type Alarms struct{ RolledBack, Stalled, NotLoaded string }

// Watcher notices problems that last. Its zero value is ready for use. It is not safe for concurrent use.
type Watcher struct {
	waiting      uint64
	progressedAt time.Time
	loadedAt     time.Time // when this node last had all packs
}

// Check returns the current alarms. It must be called regularly.
func (w *Watcher) Check(s *Service) (a Alarms, err error) {
	now, err := s.read()
	if err != nil {
		return a, err
	}
	at := s.Store.Now()
	if w.loadedAt.IsZero() { // the first check
		w.progressedAt, w.loadedAt = at, at
	}
	if isRolledBackAutomatically(now.Models) {
		a.RolledBack = fmt.Sprintf("%s at %s: %s", now.Other.Name, time.Unix(0, now.Rollback.AtNs).UTC().Format(time.RFC3339), now.Rollback.Reason)
	}
	if now.total.Finished() || now.total.Waiting != w.waiting {
		w.waiting, w.progressedAt = now.total.Waiting, at
	}
	if at.Sub(w.progressedAt) > stallAfter {
		a.Stalled = fmt.Sprintf("%d faces have been waiting since %s", w.waiting, w.progressedAt.UTC().Format(time.RFC3339))
		if e := s.Estimate(); e.Problem != "" {
			a.Stalled += ": " + e.Problem
		}
	}
	missing := describeMissing(s.Packs.Status())
	if missing == "" {
		w.loadedAt = at
	}
	if at.Sub(w.loadedAt) > loadWithin {
		a.NotLoaded = missing
	}
	return a, nil
}

// describeMissing names the first pack that a node has not loaded, with the cause, or returns "".
func describeMissing(s packs.Status) string {
	for _, l := range []packs.LoadState{s.Active, s.Other} {
		if l.Name != "" && !l.Loaded {
			return l.Name + ": " + l.Detail
		}
	}
	return ""
}
