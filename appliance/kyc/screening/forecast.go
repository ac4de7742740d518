package screening

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"hash/maphash"
	"sync"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/screening/list"
	"gatehouse/appliance/kyc/screening/match"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/state"
)

// Forecast says what the activation of a pending version would mean for the existing customers.
type Forecast struct {
	Compared int  // customers
	Complete bool // all customers were compared, rather than a sample
	Alerts   int  // customers who would get an alert from the new entries
	Cases    int  // those of them who have no open case that the alert would join
}

// PreviewTimeout is how long a request may wait for a pending version's changes and forecast. A busy node needs
// minutes to parse and index a million entries.
const PreviewTimeout = 15 * time.Minute

// sampledPages returns the number of customer pages that are compared with a version at once. If there are more,
// they are a sample, evenly spaced in time. Twenty are enough to see one alert in a thousand. A search takes longer
// the more entries are new, so the sample shrinks to keep the wait at seconds.
func sampledPages(v *command.ListVersion) int {
	const least, most, quick = 2, 20, 100_000
	return int(max(least, most*quick/max(quick, v.Added+v.Changed)))
}

// tally is the outcome of comparing customers with a pending version.
type tally struct {
	compared int
	complete bool
	matched  map[string][]string // the sessions that would get an alert, by subject
}

// forecastCache caches tallies by tenant and list, so that reloading a page is fast.
type forecastCache struct {
	mu  sync.Mutex
	all map[[2]string]cachedTally
	// counted holds the key for which each list's background job has ended.
	counted sync.Map
}

// cachedTally is a tally with the key that it is valid for.
type cachedTally struct {
	key string
	*tally
}

// forecastKey identifies the versions, the settings and, if there are few, the customers of a tally.
func forecastKey(l *command.List, s *Settings, few []customer) string {
	h := sha256.New()
	fmt.Fprintln(h, l.Active.GetId(), l.Waiting.GetId(), *s)
	for i := range few {
		fmt.Fprintln(h, few[i].session, few[i].subject != nil, len(few[i].sealed))
	}
	return string(h.Sum(nil))
}

// get returns the cached tally, or nil if there is none or it is stale.
func (f *forecastCache) get(l *command.List, key string) *tally {
	f.mu.Lock()
	defer f.mu.Unlock()
	if was := f.all[[2]string{l.Tenant, l.Name}]; was.key == key {
		return was.tally
	}
	return nil
}

func (f *forecastCache) put(l *command.List, key string, is *tally) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.all == nil {
		f.all = map[[2]string]cachedTally{}
	}
	f.all[[2]string{l.Tenant, l.Name}] = cachedTally{key, is}
}

// Forecast compares the customers with the pending version. No name is stored or leaves the node.
func (s *Service) Forecast(ctx context.Context, c access.Caller, name string) (*Forecast, error) {
	l, err := s.List(ctx, c, name)
	if err != nil {
		return nil, err
	}
	if l.Waiting == nil {
		return nil, proposal.Refusal(state.ListChanged)
	}
	settings, err := s.settings(c.Tenant)
	if err != nil {
		return nil, err
	}
	s.sampling.Lock()
	defer s.sampling.Unlock()
	few, all, err := s.fewCustomers(c.Tenant, sampledPages(l.Waiting))
	if err != nil {
		return nil, err
	}
	if all && len(few) == 0 {
		return &Forecast{Complete: true}, nil
	}
	key := forecastKey(l, &settings, few)
	if found := s.forecasts.get(l, key); found != nil {
		return s.countCases(l, found)
	}
	found := &tally{complete: all}
	compare, err := s.newComparer(ctx, l, &settings, found)
	if err != nil {
		return nil, err
	}
	if all {
		err = compare(few)
	} else {
		err = s.sampleCustomers(c.Tenant, sampledPages(l.Waiting), compare)
	}
	if err != nil {
		return nil, err
	}
	s.forecasts.put(l, key, found)
	return s.countCases(l, found)
}

// fewCustomers returns all of a tenant's customers and true, unless they fill more than that many pages.
func (s *Service) fewCustomers(tenant string, pages int) (all []customer, few bool, err error) {
	for after := ""; len(all) <= pages*pageSize; after = all[len(all)-1].session {
		page, err := s.customerPage(tenant, after)
		if err != nil || len(page) == 0 {
			return all, true, err
		}
		all = append(all, page...)
	}
	return nil, false, nil
}

// countCases turns a tally into a Forecast. It is not cached, because cases are opened and decided meanwhile.
func (s *Service) countCases(l *command.List, found *tally) (*Forecast, error) {
	f := &Forecast{Compared: found.compared, Complete: found.complete, Alerts: len(found.matched)}
	if !state.ListApplies(&command.List{Active: l.Waiting, Without: l.Without}) {
		return f, nil
	}
	for _, sessions := range found.matched {
		var cleared, inReview bool
		err := s.State.View(func(v *state.View) error {
			for _, one := range sessions {
				row, err := v.Session(l.Tenant, one)
				if errors.Is(err, state.ErrNotFound) {
					continue
				}
				if err != nil {
					return err
				}
				cleared, inReview = cleared || state.IsCleared(row), inReview || row.State == state.InReview
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
		if cleared && !inReview {
			f.Cases++
		}
	}
	return f, nil
}

// newComparer returns a function that compares a page of customers with the new entries of the pending version, and
// adds them to found. A customer with several sessions counts once.
func (s *Service) newComparer(ctx context.Context, l *command.List, settings *Settings, found *tally) (func([]customer) error, error) {
	t, err := s.tenantKey(l.Tenant)
	if err != nil {
		return nil, err
	}
	w, lists, err := s.indexPending(ctx, l.Tenant, l)
	if err != nil {
		return nil, err
	}
	bar := settings.thresholds(countPersons(lists))
	seed, seen := maphash.MakeSeed(), map[uint64]struct{}{} // hashes, because there may be millions of subjects
	found.matched = map[string][]string{}
	return func(page []customer) error {
		for i := range page {
			c := &page[i]
			if c.subject == nil {
				continue
			}
			_, identities, err := s.loadIdentities(t, l.Tenant, c)
			if err != nil {
				return err
			}
			if len(identities) == 0 {
				continue
			}
			seen[maphash.String(seed, c.subject.Id)] = struct{}{}
			if w == nil {
				continue
			}
			if alert, err := s.wouldAlert(ctx, w, lists[0].Entries, bar, c.subject, identities); err != nil {
				return err
			} else if alert {
				found.matched[c.subject.Id] = append(found.matched[c.subject.Id], c.session)
			}
		}
		found.compared = len(seen)
		return ctx.Err()
	}, nil
}

// wouldAlert reports whether a subject matches an unexpired entry of w that was not cleared for them.
func (s *Service) wouldAlert(ctx context.Context, w *match.Subindex, entries []list.Entry, bar thresholds, u *command.Subject,
	identities []match.Query) (bool, error) {
	var r Result
	for _, q := range identities {
		q.Least = bar.minAlert()
		hits, err := w.Search(ctx, q)
		if err != nil {
			return false, err
		}
		for _, h := range hits {
			if e := findEntry(entries, h.Entry); bar.isAlert(h, e) && (e.Until == "" || e.Until >= s.Now().UTC().Format(time.DateOnly)) {
				r.Hits = addHit(r.Hits, newHit(h, e, true))
			}
		}
	}
	if len(r.Hits) == 0 {
		return false, nil
	}
	err := s.applyJudgements(u.Tenant, u.Id, r.Hits)
	return r.Alerts() > 0, err
}

// indexPending returns a Subindex of the pending version's new entries, and the lists as if that version were
// active. The pending version comes first.
func (s *Service) indexPending(ctx context.Context, tenant string, l *command.List) (*match.Subindex, []match.List, error) {
	waiting, err := s.openVersion(ctx, tenant, l.Waiting)
	if err != nil {
		return nil, nil, err
	}
	before, err := s.activeVersion(ctx, tenant, l.Name)
	if err != nil {
		return nil, nil, err
	}
	in := match.List{ID: l.Name, Version: l.Waiting.Id, Entries: waiting.entries}
	changed := match.List{ID: in.ID, Version: in.Version, Entries: changedEntries(before.allEntries(), in.Entries)}
	if len(changed.Entries) == 0 {
		return nil, nil, nil
	}
	snap, err := s.pendingSnapshot(ctx, l)
	if err != nil {
		return nil, nil, err
	}
	lists := []match.List{in}
	for _, other := range snap.lists {
		if other.ID != in.ID {
			lists = append(lists, other)
		}
	}
	w, err := snap.index.Subindex(ctx, []match.List{changed})
	return w, lists, err
}

// sampleCustomers calls do for pages of customers that are evenly spaced between the first session and now.
func (s *Service) sampleCustomers(tenant string, pages int, do func([]customer) error) error {
	page, err := s.customerPage(tenant, "")
	if err != nil || len(page) == 0 {
		return err
	}
	first, err := id.Time(page[0].session)
	if err != nil {
		return err
	}
	step, last := s.Now().Sub(first)/time.Duration(pages), ""
	for n := range time.Duration(pages) {
		if page, err = s.customerPage(tenant, max(last, id.LowerBound(id.Session, first.Add(n*step)))); err != nil {
			return err
		}
		if len(page) == 0 {
			break
		}
		last = page[len(page)-1].session
		if err := do(page); err != nil {
			return err
		}
	}
	return nil
}

// customerPage returns the sessions after one. The subject of those that are not rescreened is nil.
func (s *Service) customerPage(tenant, after string) ([]customer, error) {
	return state.Read(s.State, func(v *state.View) (page []customer, err error) {
		for _, session := range v.SessionIDs(tenant, after, pageSize) {
			f, err := loadCustomer(v, tenant, session)
			if err != nil {
				return nil, err
			}
			page = append(page, *cmp.Or(f, &customer{session: session}))
		}
		return page, nil
	})
}
