// Package index finds the leaves of an audit log by session, subject, actor, action, object and time. Each
// segment has one inverted index, kept in memory while it grows (Builder) and in a small file afterwards.
//
// An index is derived only from the leaves, can be rebuilt at any time, and is never trusted. Callers must
// verify each leaf found against the log and compare the searched field, because a Term is only a digest of
// its value. A damaged file must cause an error, never an incomplete result.
package index

import (
	"errors"
	"sort"

	"gatehouse/store/audit"
)

// Index is an index of consecutive leaves of a log. It is safe for concurrent use.
type Index struct{ source }

// source is the storage behind an Index: a Builder or an indexFile.
type source interface {
	span() span
	open() (postingsReader, error)
}

// postingsReader looks up a term's postings: positions relative to the first leaf, in ascending order.
type postingsReader interface {
	find(Term) ([]uint16, error)
	close()
}

// span describes the leaves that an index covers, and their times.
type span struct {
	first int64
	count int
	times []audit.Time // time of each stride's first leaf
	last  audit.Time   // time of the last leaf
}

// Range returns the range [from, to) of leaves that the index covers.
func (x *Index) Range() (from, to int64) {
	s := x.span()
	return s.first, s.first + int64(s.count)
}

// Find returns the leaves in [from, to) that match all terms, in ascending order. Without terms, it returns
// every indexed leaf in that range.
func (x *Index) Find(terms []Term, from, to int64) ([]int64, error) {
	s := x.span()
	from, to = max(from, s.first), min(to, s.first+int64(s.count))
	if from >= to {
		return nil, nil
	}
	if len(terms) == 0 {
		all := make([]int64, to-from)
		for i := range all {
			all[i] = from + int64(i)
		}
		return all, nil
	}
	l, err := x.open()
	if err != nil {
		return nil, err
	}
	defer l.close()
	var common []uint16
	for i, t := range terms {
		places, err := l.find(t)
		if err != nil {
			return nil, err
		}
		if i == 0 {
			common = sliceRange(places, int(from-s.first), int(to-s.first))
		} else {
			common = intersect(common, places)
		}
		if len(common) == 0 {
			return nil, nil
		}
	}
	seqs := make([]int64, len(common))
	for i, p := range common {
		seqs[i] = s.first + int64(p)
	}
	return seqs, nil
}

// sliceRange returns the postings in [from, to).
func sliceRange(places []uint16, from, to int) []uint16 {
	at := func(end int) int { return sort.Search(len(places), func(i int) bool { return int(places[i]) >= end }) }
	return places[at(from):at(to)]
}

// intersect returns the common elements of a and b in a new slice.
func intersect(a, b []uint16) []uint16 {
	var both []uint16
	for len(a) > 0 && len(b) > 0 {
		switch x, y := a[0], b[0]; {
		case x < y:
			a = a[1:]
		case x > y:
			b = b[1:]
		default:
			both = append(both, x)
			a, b = a[1:], b[1:]
		}
	}
	return both
}

// Bounds returns a range [from, to) that contains every leaf whose ts_mono is in [fromTS, toTS]. It may
// include fewer than 256 other leaves at each end, so the caller must check each leaf's time. It relies on
// ts_mono never decreasing.
func (x *Index) Bounds(fromTS, toTS audit.Time) (from, to int64) {
	s := x.span()
	end := s.first + int64(s.count)
	if s.count == 0 || fromTS > toTS || s.last < fromTS || s.times[0] > toTS {
		return s.first, s.first
	}
	from, to = s.first, end
	// Start in the stride before the first that is late enough, but skip its first leaf, which is known to be
	// too early.
	if i := s.searchStrides(func(t audit.Time) bool { return t >= fromTS }); i > 0 {
		from = s.first + int64(i-1)*stride + 1
	}
	if i := s.searchStrides(func(t audit.Time) bool { return t > toTS }); i < len(s.times) {
		to = s.first + int64(i)*stride
	}
	return from, to
}

// searchStrides returns the index of the first stride whose start time satisfies late.
func (s *span) searchStrides(late func(audit.Time) bool) int {
	return sort.Search(len(s.times), func(i int) bool { return late(s.times[i]) })
}

var (
	// ErrDamaged is wrapped with the file name and offset.
	ErrDamaged = errors.New("an index of an audit log is damaged: it can be rebuilt from the log")
	// ErrOrder means that a leaf is out of sequence, belongs to another log, or exceeds MaxLeaves.
	ErrOrder = errors.New("the leaf is out of sequence for the index")
)
