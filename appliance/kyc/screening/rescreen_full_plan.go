package screening

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"gatehouse/appliance/base/walk"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// rescreeningPlan holds the customers for whom a full rescreening has found new alerts. It is only in the
// leader's memory, and has no names. A new leader computes it again, and does not find what was raised.
type rescreeningPlan struct {
	settings string            // the screening settings that it was computed with
	queue    []plannedCustomer // most urgent first
	preview  *command.RescreeningPreview
	recorded bool // the state has the preview

	skipped map[string]error // reasons for skipping, keyed by session
	retryAt time.Time        // when the skipped sessions are tried again
}

// plannedCustomer is a person with new alerts.
type plannedCustomer struct {
	sessions []string
	urgency  urgency // of the most urgent alert
}

// urgency orders alerts: by category, and then by score.
type urgency struct {
	category int
	score    float64
}

func urgencyOf(h *Hit) urgency {
	return urgency{slices.Index([]Category{AdverseMedia, PEP, Own, Sanctions}, cmp.Or(h.Category, Sanctions)), h.Score}
}

func (u urgency) compare(o urgency) int {
	return cmp.Or(cmp.Compare(u.category, o.category), cmp.Compare(u.score, o.score))
}

// planBuilder collects the new alerts of all customers.
type planBuilder struct {
	people map[string]*plannedCustomer // keyed by the person's first subject
	counts map[[2]string]*command.AlertCount
	seen   map[[3]string]bool // person, list and entry
	listed map[[3]string]bool // person, list and category
}

// add counts a hit. A person's sessions share one case, so an entry counts once per person.
func (b *planBuilder) add(person string, f *customerHit) {
	h := &f.hit
	c := b.people[person]
	if c == nil {
		c = &plannedCustomer{urgency: urgencyOf(h)}
		b.people[person] = c
	}
	if !slices.Contains(c.sessions, f.session) {
		c.sessions = append(c.sessions, f.session)
	}
	if urgencyOf(h).compare(c.urgency) > 0 {
		c.urgency = urgencyOf(h)
	}
	row := [2]string{h.List, string(h.Category)}
	if b.counts[row] == nil {
		b.counts[row] = &command.AlertCount{List: row[0], Category: row[1]}
	}
	if k := [3]string{person, h.List, h.Entry}; !b.seen[k] {
		b.seen[k] = true
		b.counts[row].Alerts++
	}
	if k := [3]string{person, row[0], row[1]}; !b.listed[k] {
		b.listed[k] = true
		b.counts[row].Customers++
	}
}

// planRescreening compares all customers with all lists, and raises nothing. Entries that change meanwhile are
// left to the rescreening for their list.
func (s *Service) planRescreening(ctx context.Context, w *walk.Worker, tenant string) (*rescreeningPlan, error) {
	p := &rescreeningPlan{preview: &command.RescreeningPreview{}, skipped: map[string]error{}}
	b := planBuilder{map[string]*plannedCustomer{}, map[[2]string]*command.AlertCount{}, map[[3]string]bool{}, map[[3]string]bool{}}
	total, err := s.countSessions(ctx, w, tenant)
	if err != nil {
		return nil, err
	}

	for after, passed := "", uint64(0); ; {
		w.Report(passed, total)
		page, err := s.sessionsAfter(tenant, after, pageSize)
		if err != nil {
			return nil, err
		}
		if len(page) == 0 {
			break
		}
		after, passed = page[len(page)-1], passed+uint64(len(page))

		found, err := s.unseenAlerts(ctx, w, tenant, page)
		if err != nil {
			return nil, err
		}
		p.preview.Compared += found.compared
		for _, f := range found.noted {
			if f.unreadable != nil {
				s.skipInPlan(p, f.session, f.unreadable)
			}
			if f.unnamed {
				p.preview.Unnamed++
				s.Log.Warn("a customer has no name on file, and cannot be rescreened", "session", f.session)
			}
			for i := range f.hits {
				b.add(cmp.Or(f.subject.Person, f.subject.Id), &f.hits[i])
			}
		}
	}

	for _, c := range b.people {
		p.queue = append(p.queue, *c)
	}
	slices.SortFunc(p.queue, func(a, b plannedCustomer) int {
		return cmp.Or(b.urgency.compare(a.urgency), cmp.Compare(a.sessions[0], b.sessions[0]))
	})
	p.preview.Cases = uint64(len(p.queue))
	p.preview.Counts = slices.SortedFunc(maps.Values(b.counts), func(a, b *command.AlertCount) int {
		return cmp.Or(cmp.Compare(a.List, b.List), cmp.Compare(a.Category, b.Category))
	})
	return p, nil
}

// retrySkippedAfter is the pause before skipped customers are tried again. Damaged data needs a person, so
// frequent attempts would only fill the log.
const retrySkippedAfter = 10 * time.Minute

func (s *Service) skipInPlan(p *rescreeningPlan, session string, cause error) {
	s.Log.Error("the full rescreening skips a customer, and will try again", "session", session, "error", cause)
	p.skipped[session], p.retryAt = cause, s.Now().Add(retrySkippedAfter)
}

// unseen is the result of unseenAlerts.
type unseen struct {
	compared uint64
	noted    []*customer
	with     *command.Screened // the versions of the lists
}

// unseenAlerts compares customers with all active lists. Their hits are the alerts that nobody has seen or judged, and the
// unaccepted true matches of approved sessions.
func (s *Service) unseenAlerts(ctx context.Context, w *walk.Worker, tenant string, sessions []string) (found unseen, err error) {
	snap, err := s.activeSnapshot(ctx, tenant)
	if err != nil || len(snap.lists) == 0 {
		return found, err
	}
	found.with = &command.Screened{}
	for _, l := range snap.lists {
		found.with.Versions = append(found.with.Versions, l.Version)
	}

	c, err := s.newComparison(tenant, snap, snap.index)
	if err != nil {
		return found, err
	}
	if found.compared, found.noted, err = s.screenSessions(ctx, w, c, sessions); err != nil {
		return found, err
	}

	for _, f := range found.noted {
		if len(f.hits) == 0 {
			continue
		}
		earlier, err := s.Results.Screened(f.hits[0].key, tenant, f.session)
		if errors.Is(err, keys.ErrSealed) {
			return found, err
		}
		if err != nil {
			f.hits, f.unreadable = nil, fmt.Errorf("the earlier hits cannot be read: %w", err)
		}
		f.hits = slices.DeleteFunc(f.hits, func(h customerHit) bool {
			stands := slices.ContainsFunc(f.unaccepted, func(j state.Judged) bool { return j.List == h.hit.List && j.Entry == h.hit.Entry })
			return !stands && (h.hit.Judged != "" || earlier.HasAlert(h.hit))
		})
	}
	return found, nil
}
