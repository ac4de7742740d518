package auditlog

import (
	"context"
	"errors"
	"math"
	"slices"
	"sort"
	"strconv"
	"strings"
	"time"

	"golang.org/x/mod/sumdb/tlog"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/base/subjectref"
	"gatehouse/store/audit"
	"gatehouse/store/audit/index"
	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/state/eventlog"
)

// Query selects events. An event must match every field that is set.
type Query struct {
	Session, Subject, Actor, Action, Object string
	Reference                               string // the bank's own reference for a subject
	After, Before                           time.Time
	Below                                   int64 // exclusive upper sequence number; 0 starts at the end
	Limit                                   int
}

// SearchResult is a page of events, newest first. Each was verified against the tree of Size leaves under
// Root.
type SearchResult struct {
	Origin string
	Size   int64
	Root   tlog.Hash
	Total  int64 // number of matches below Query.Below
	Leaves [][]byte
	Next   int64 // Query.Below for the next page; 0 on the last page
}

// Search finds events. It records the search in the audit log before it returns.
func (s *Service) Search(ctx context.Context, c access.Caller, name string, q Query, idem *proposal.Idempotency) (*SearchResult, error) {
	if err := s.Cluster.Read(ctx); err != nil {
		return nil, err
	}
	log := s.State.Log(name)
	h, err := log.Head()
	if err != nil {
		return nil, err
	}
	out := &SearchResult{Origin: h.Origin, Size: h.Size}
	if out.Root, err = audit.Root(h.Size, log); err != nil {
		return nil, damagedError(err, h.Origin)
	}
	known := true
	if q.Reference != "" {
		subjects, err := s.findSubjects(c.Tenant, q.Reference)
		if err != nil {
			return nil, err
		}
		if len(subjects) > 1 && q.Subject == "" {
			p := problem.New(problem.BadValue, "two persons have this reference, written in two ways: %s",
				strings.Join(subjects, " and ")).WithField("reference")
			p.Next = "search for one of these subjects"
			return nil, p
		}
		if known = len(subjects) > 0 && (q.Subject == "" || slices.Contains(subjects, q.Subject)); known && q.Subject == "" {
			q.Subject = subjects[0]
		}
	}
	if known {
		if err := s.fillPage(ctx, log, name, h, &q, out); err != nil {
			return nil, err
		}
	}
	e := proposal.Event(c, audit.AccessAudit, "log", name)
	e.Facts = q.auditFacts(out)
	return out, s.RecordIdempotent(ctx, c, idem, e)
}

// Newest returns the newest events of a log's current epoch that match q. Unlike Search, it neither waits for the cluster nor
// records the access, so the caller must show nobody more than a summary.
func (s *Service) Newest(ctx context.Context, name string, q Query) (all []*audit.Leaf, err error) {
	log := s.State.Log(name)
	h, err := log.Head()
	if err != nil || h.Size == 0 {
		return nil, err
	}
	found := &SearchResult{Origin: h.Origin, Size: h.Size}
	if found.Root, err = audit.Root(h.Size, log); err != nil {
		return nil, damagedError(err, h.Origin)
	}
	if err := s.fillPage(ctx, log, name, h, &q, found); err != nil {
		return nil, err
	}

	for _, b := range found.Leaves {
		leaf, err := audit.DecodeLeaf(b)
		if err != nil {
			return nil, err
		}
		all = append(all, leaf)
	}
	return all, nil
}

// fillPage runs the query and adds the matching events to out.
func (s *Service) fillPage(ctx context.Context, log *eventlog.Log, name string, h eventlog.LogHead, q *Query, out *SearchResult) error {
	terms := q.terms()
	below := h.Size
	if q.Below > 0 {
		below = min(below, q.Below)
	}
	err := s.finder.walkSegments(ctx, name, h, func(p *indexedSegment) error {
		from, to, past, err := q.bounds(log, p, below)
		if err != nil {
			return err
		}
		found := max(0, to-from)
		next := func(yield func(int64) bool) { // without terms, iterate over the range instead of listing it
			for seq := to - 1; seq >= from && yield(seq); seq-- {
			}
		}
		if len(terms) > 0 {
			all, err := p.find(ctx, terms, from, to)
			if err != nil {
				return err
			}
			found = int64(len(all))
			next = func(yield func(int64) bool) {
				for _, seq := range slices.Backward(all) {
					if !yield(seq) {
						return
					}
				}
			}
		}
		out.Total += found
		for seq := range next {
			if len(out.Leaves) == q.Limit {
				if out.Next == 0 {
					out.Next = seq + 1
				}
				break
			}
			leaf, matches, err := s.readVerifiedEvent(log, h.Size, out.Root, seq, q)
			if err != nil {
				return err
			}
			if !matches {
				out.Total--
				continue
			}
			out.Leaves = append(out.Leaves, leaf)
		}
		if past {
			return errStop
		}
		return nil
	})
	if err != nil && !errors.Is(err, errStop) {
		return damagedError(err, h.Origin)
	}
	return nil
}

// readVerifiedEvent reads an event and verifies its inclusion in the tree. It returns false if the event is a
// false positive of the index.
func (s *Service) readVerifiedEvent(log *eventlog.Log, size int64, root tlog.Hash, seq int64, q *Query) ([]byte, bool, error) {
	b, err := log.Leaf(seq)
	if err != nil {
		return nil, false, err
	}
	leaf, err := audit.DecodeLeaf(b)
	if err != nil || !q.matches(leaf) {
		return nil, false, err
	}
	proof, err := audit.InclusionProof(size, seq, log)
	if err != nil {
		return nil, false, err
	}
	return b, true, audit.VerifyInclusion(b, seq, size, proof, root)
}

// findSubjects returns the IDs of the subjects with this reference. There is rarely more than one.
func (s *Service) findSubjects(tenant, text string) (ids []string, err error) {
	row, err := state.Read(s.State, func(v *state.View) (*command.Tenant, error) { return v.Tenant(tenant) })
	if err != nil {
		return nil, err
	}
	t, err := s.Keys.Tenant(tenant, row.Key)
	if err != nil {
		return nil, err
	}
	err = s.State.View(func(v *state.View) error {
		index, err := subjectref.BlindIndexes(v, t, text)
		if err != nil {
			return err
		}
		all, err := subjectref.Find(v, tenant, index)
		for _, u := range all {
			ids = append(ids, u.Id)
		}
		return err
	})
	return ids, err
}

func (q *Query) terms() []index.Term {
	var terms []index.Term
	for _, t := range []struct {
		field index.Field
		value string
	}{{index.Session, q.Session}, {index.Subject, q.Subject}, {index.Actor, q.Actor}, {index.Action, q.Action}, {index.Object, q.Object}} {
		if t.value != "" {
			terms = append(terms, index.NewTerm(t.field, t.value))
		}
	}
	return terms
}

// bounds narrows a segment to the query's time range and to sequence numbers less than below. If past is
// true, all older segments are before the time range.
func (q *Query) bounds(log *eventlog.Log, p *indexedSegment, below int64) (from, to int64, past bool, err error) {
	sizeAt := func(t time.Time) (int64, error) {
		at := audit.Time(t.UnixNano())
		reset, err := log.FirstAfterReset(at)
		if err != nil {
			return 0, err
		}
		return p.sizeAt(log, at, reset)
	}
	from, to = p.from, p.to
	if !q.After.IsZero() {
		if from, err = sizeAt(q.After); err != nil {
			return 0, 0, false, err
		}
	}
	if !q.Before.IsZero() {
		if to, err = sizeAt(q.Before); err != nil {
			return 0, 0, false, err
		}
	}
	return from, min(to, below), from > p.from, nil
}

// sizeAt returns the size of the log just before a time, clamped to the segment. reset is the log's FirstAfterReset.
func (p *indexedSegment) sizeAt(log *eventlog.Log, at audit.Time, reset int64) (int64, error) {
	if from, to := p.index.Bounds(at, math.MaxInt64); from == to || reset >= p.to { // all events are earlier
		return p.to, nil
	}
	// The index narrows the search to the events around that time, and to none if all are later.
	from, to := p.index.Bounds(at, at)
	if reset > p.from { // the index knows only the latest time so far
		from, to = reset, p.to
	}
	var failed error
	n := sort.Search(int(min(to, p.to)-from), func(i int) bool {
		b, err := log.Leaf(from + int64(i))
		if err == nil {
			var leaf *audit.Leaf
			if leaf, err = audit.DecodeLeaf(b); err == nil {
				return leaf.TSMono >= at
			}
		}
		failed = errors.Join(failed, err)
		return true
	})
	return from + int64(n), failed
}

// matches reports whether an event has the query's terms.
func (q *Query) matches(l *audit.Leaf) bool {
	is := func(want, have string) bool { return want == "" || want == have }
	return is(q.Actor, l.Actor.ID) && is(q.Action, string(l.Action)) && is(q.Object, l.Object.ID) && is(q.Subject, l.SubjectRef) &&
		is(q.Session, index.SessionOf(l))
}

// auditFacts returns the audit facts of a search. Search values are logged in clear only if an event contains
// them, because any other value is arbitrary user input.
func (q *Query) auditFacts(out *SearchResult) map[string]string {
	facts := map[string]string{"matched": strconv.FormatInt(out.Total, 10), "shown": strconv.Itoa(len(out.Leaves))}
	var by []string
	for _, f := range []struct{ name, value string }{
		{"session", q.Session}, {"subject", q.Subject}, {"actor", q.Actor}, {"action", q.Action}, {"object", q.Object},
	} {
		if f.value == "" {
			continue
		}
		by = append(by, f.name)
		if len(out.Leaves) > 0 {
			facts[f.name] = f.value
		}
	}
	if q.Reference != "" {
		by = append(by, "reference")
	}
	for _, f := range []struct {
		name string
		at   time.Time
	}{{"after", q.After}, {"before", q.Before}} {
		if !f.at.IsZero() {
			by, facts[f.name] = append(by, f.name), f.at.UTC().Format(time.RFC3339Nano)
		}
	}
	facts["by"] = strings.Join(by, ",")
	if facts["by"] == "" {
		facts["by"] = "all"
	}
	return facts
}
