package customers

import (
	"hash/maphash"
	"maps"
	"sync"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/kyc/records"
)

const (
	// shownFor is how long a list may go without a refresh before its names count as new. A page stops refreshing
	// after five minutes without use.
	shownFor = 5 * time.Minute
	// maxShown limits what is remembered for one reader: twenty full pages.
	maxShown = 1000
)

// shownLabels remembers the labels for which this node has just recorded an access, as hashes. Forgetting one only
// causes another audit event.
type shownLabels struct {
	seed maphash.Seed

	mu    sync.Mutex
	lists map[shownKey]*shownList
}

type shownKey struct{ tenant, reader, list string }

type shownList struct {
	used   time.Time
	labels map[uint64]bool
}

func newShownLabels() *shownLabels {
	return &shownLabels{seed: maphash.MakeSeed(), lists: map[shownKey]*shownList{}}
}

// hasAll reports whether the caller has been shown all these labels in a list.
func (s *shownLabels) hasAll(c access.Caller, list string, all map[string]records.Label, now time.Time) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	l := s.open(c, list, now)
	for _, label := range all {
		if !l.labels[maphash.Comparable(s.seed, label)] {
			return false
		}
	}
	return true
}

// add remembers labels whose access is in the audit log.
func (s *shownLabels) add(c access.Caller, list string, all map[string]records.Label, now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	l := s.open(c, list, now)
	if len(l.labels) > maxShown {
		clear(l.labels)
	}
	for _, label := range all {
		l.labels[maphash.Comparable(s.seed, label)] = true
	}
}

// open returns what a caller was shown in a list, and forgets the lists that nobody looks at any more.
func (s *shownLabels) open(c access.Caller, list string, now time.Time) *shownList {
	maps.DeleteFunc(s.lists, func(_ shownKey, l *shownList) bool { return now.Sub(l.used) > shownFor })
	k := shownKey{c.Tenant, c.Client, list}
	if s.lists[k] == nil {
		s.lists[k] = &shownList{labels: map[uint64]bool{}}
	}
	s.lists[k].used = now
	return s.lists[k]
}
