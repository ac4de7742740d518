package screening

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"gatehouse/appliance/base/walk"
	"gatehouse/appliance/kyc/screening/list"
	"gatehouse/appliance/kyc/screening/match"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// This file compares customers who are on file with a list's entries, and says which hits are new.

// customer is a session to rescreen.
type customer struct {
	session string
	through *command.Session // whose case gets the alerts
	subject *command.Subject
	sealed  []byte // encrypted identity; empty if an earlier release stored none
	// approved is set for a session that is approved or monitored. unaccepted then holds the
	// person's true matches that are not accepted, which are alerts whether or not the session's names find them.
	approved   bool
	unaccepted []state.Judged

	// These are set by the comparison.
	hits       []customerHit
	unreadable error
	unnamed    bool
}

// loadCustomer returns nil if a session is gone, or is not rescreened.
func loadCustomer(v *state.View, tenant, session string) (*customer, error) {
	s, err := v.Session(tenant, session)
	if errors.Is(err, state.ErrNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	f := &customer{session: s.Id, approved: state.IsCleared(s)}
	if f.through, err = v.ScreenedThrough(s); f.through == nil {
		return nil, err
	}
	if f.subject, err = v.Subject(tenant, s.Subject); err != nil {
		return nil, err
	}
	if f.approved {
		if f.unaccepted, err = unacceptedMatches(v, f.subject); err != nil {
			return nil, err
		}
	}

	kept, err := v.Identity(tenant, s.Id)
	if err != nil && !errors.Is(err, state.ErrNotFound) {
		return nil, err
	}
	f.sealed = kept.GetSealed()
	return f, nil
}

func unacceptedMatches(v *state.View, u *command.Subject) (all []state.Judged, err error) {
	if !v.MayHaveJudgements(u) {
		return nil, nil
	}
	alerts, err := v.Alerts(u.Tenant, u.Id)
	for _, a := range alerts.Standing {
		if a.Match.GetSame() && !a.OfStranger {
			all = append(all, a.Match)
		}
	}
	return all, err
}

// customerHit is a new hit for an existing customer.
type customerHit struct {
	key     *keys.Subject
	session string
	subject string
	hit     Hit
	triage  *command.Triage
	through string // the session whose case gets it, if that is another
	names   *entryNames
}

// partyHit is a hit with the dates of birth of the party that it was found for.
type partyHit struct {
	match.Hit
	births []list.Date
}

// searcher is a whole index or a part of one.
type searcher interface {
	Search(context.Context, match.Query) ([]match.Hit, error)
}

// comparison is what customers are compared with.
type comparison struct {
	tenant  string
	key     *keys.Tenant
	entries searcher
	bar     thresholds
}

func (s *Service) newComparison(tenant string, snap *snapshot, entries searcher) (*comparison, error) {
	key, err := s.tenantKey(tenant)
	if err != nil {
		return nil, err
	}
	settings, err := s.settings(tenant)
	if err != nil {
		return nil, err
	}
	return &comparison{tenant, key.ForBatch(), entries, settings.thresholds(snap.counts)}, nil
}

// screenSessions compares the customers of some sessions. It returns how many there were, and those about whom there is anything
// to say, in order. Names are in memory only during their search.
func (s *Service) screenSessions(ctx context.Context, w *walk.Worker, c *comparison, sessions []string) (compared uint64, noted []*customer, err error) {
	var count atomic.Uint64
	noted = make([]*customer, len(sessions))
	err = w.Each(ctx, len(sessions), func(i int) error {
		f, err := state.Read(s.State, func(v *state.View) (*customer, error) { return loadCustomer(v, c.tenant, sessions[i]) })
		if f == nil || err != nil {
			return err
		}

		count.Add(1)
		if f.hits, err = s.screenCustomer(ctx, c, f); len(f.hits) > 0 || f.unreadable != nil || f.unnamed {
			noted[i] = f
		}
		return err
	})
	return count.Load(), slices.DeleteFunc(noted, func(f *customer) bool { return f == nil }), err
}

func (s *Service) screenCustomer(ctx context.Context, c *comparison, f *customer) (all []customerHit, err error) {
	u, identities, err := s.loadIdentities(c.key, c.tenant, f)
	if u == nil {
		return nil, err
	}

	var hits []partyHit
	for _, q := range identities {
		q.Least = c.bar.minAlert()
		some, err := c.entries.Search(ctx, q)
		if err != nil {
			return nil, err
		}
		for _, h := range some {
			hits = append(hits, partyHit{h, q.Births})
		}
	}
	if len(hits)+len(f.unaccepted) == 0 {
		return nil, nil
	}
	return s.newAlerts(ctx, c.tenant, u, c.bar, f, hits)
}

// loadIdentities returns a customer's key and identities, or neither if the customer is erased. If they cannot be read, it notes that
// in f and returns neither, so that all other customers are still compared.
func (s *Service) loadIdentities(t *keys.Tenant, tenant string, f *customer) (u *keys.Subject, all []match.Query, err error) {
	u, err = t.Subject(f.subject.Id, f.subject.Key)
	if err == nil && len(f.sealed) > 0 {
		all, err = OpenIdentities(u, f.session, f.sealed)
	} else if err == nil {
		var q match.Query
		q, err = s.Results.Holder(tenant, f.session)
		all = AddQuery(nil, q)
	}

	switch {
	case errors.Is(err, keys.ErrErased):
		return nil, nil, nil
	case isKeyUnavailable(err):
		return nil, nil, err
	case err != nil:
		f.unreadable = fmt.Errorf("the name cannot be read: %w", err)
		return nil, nil, nil
	}
	f.unnamed = len(all) == 0 && f.through.Id == f.session && f.through.State != state.Rejected
	return u, all, nil
}

// newAlerts returns the hits that are neither false positives nor accepted. It leaves out those that were raised
// before, unless the session is approved in spite of them.
func (s *Service) newAlerts(ctx context.Context, tenant string, u *keys.Subject, bar thresholds, f *customer, hits []partyHit) (all []customerHit, err error) {
	snap, err := s.activeSnapshot(ctx, tenant)
	if err != nil {
		return nil, err
	}
	inForce := func(e *list.Entry) bool {
		return e != nil && (e.Until == "" || e.Until >= s.Now().UTC().Format(time.DateOnly))
	}
	names, err := s.entryNames(tenant, f.subject.Id)
	if err != nil {
		return nil, err
	}
	var shown []Hit
	for _, h := range hits {
		if e := snap.entry(h.List, h.Entry); inForce(e) && bar.isAlert(h.Hit, e) {
			shown = addHit(shown, newHit(h.Hit, e, true).of(h.births))
		}
	}
	for i, j := range f.unaccepted {
		e, err := names.find(snap, j.List, j.Entry)
		if err != nil {
			return nil, err
		}
		f.unaccepted[i] = names.open(j)
		for _, l := range snap.lists {
			if j.List == l.ID && inForce(e) {
				shown = addHit(shown, newHit(match.Hit{List: l.ID, Version: l.Version, Matcher: match.Version, Entry: names.id(j.Entry)}, e, true))
			}
		}
	}
	if err := s.applyJudgements(tenant, f.subject.Id, shown); err != nil {
		return nil, err
	}
	known, err := state.Read(s.State, func(v *state.View) ([]*command.Raised, error) { return v.RaisedHits(tenant, f.through.Id) })
	if err != nil {
		return nil, err
	}
	for _, h := range shown {
		raised, err := names.isRaised(known, &h)
		if err != nil {
			return nil, err
		}
		isSettled := h.Judged == Same && f.through.State == state.Rejected && !state.IsMonitoring(f.through)
		if h.IsOpenAlert() && !isSettled && (!raised || f.approved || h.Beyond) {
			triage, err := s.MonitoringTriage(tenant, h.Category.Reason())
			if err != nil {
				return nil, err
			}
			all = append(all, customerHit{u, f.session, f.subject.Id, h, triage, f.through.Id, names})
		}
	}
	return all, nil
}
