package screening

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/base/task"
	"gatehouse/appliance/kyc/policy/ruleset"
	"gatehouse/appliance/kyc/screening/list"
	"gatehouse/appliance/kyc/screening/match"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

const (
	// pageSize is the number of sessions read per view. An open view blocks writes to the state.
	pageSize = 512
	// maxBatch bounds the hits of one log entry: each is a few kilobytes.
	maxBatch = 16
	// sinceBatches is the command version from which one log entry can safely turn several
	// customers into applicants. Before it, their faces would get the same number.
	sinceBatches = 5
	// maxField is the most bytes that a keys.FieldLocation accepts as its field.
	maxField = 128
	// checkpointEvery is how often the progress is stored, which bounds the work repeated after a failure.
	checkpointEvery = 10 * time.Second
)

// HitReason is the reason code of cases opened for a screening hit, unless its category has one of its own.
const HitReason = ruleset.HitReason

// rescreenLoop runs Rescreen on the leader until ctx is done. A new leader resumes from the stored progress.
func (s *Service) rescreenLoop(ctx context.Context) {
	task.Job{When: task.UnsealedLeader(s.Leading, s.Keys), Every: checkpointEvery, Trouble: "rescreening of the customers is incomplete", Log: s.Log,
		Step: func(ctx context.Context) (bool, error) { return false, s.Rescreen(ctx) },
		Rest: func(context.Context) { s.stalls.store(nil) }}.Run(ctx)
}

// Rescreen compares all customers with the list entries that changed since their last screening.
func (s *Service) Rescreen(ctx context.Context) error {
	all, err := s.unlockedTenants()
	if err != nil {
		return err
	}
	var errs []error
	before, failing := s.stalls.load(), map[string]rescreenFailure{}
	for _, t := range all {
		lists, err := s.loadLists(t.Id)
		errs = append(errs, err)
		for _, l := range lists {
			if l.Repeat == nil || l.Repeat.FinishedNs != 0 {
				continue
			}
			name := l.Name + " of " + t.Id
			st, known := before[name]
			if !known || st.version != l.Repeat.Version {
				st = rescreenFailure{version: l.Repeat.Version}
			}
			if !st.isBackingOff(s.Now()) {
				st.err = s.rescreenList(ctx, t.Id, l)
				if st.err == nil || isListChanged(st.err) { // a changed list starts a new run
					continue
				}
				st.last, st.skipped = s.Now(), errors.As(st.err, new(*skippedError))
				st.since = cmp.Or(st.since, st.last)
				errs = append(errs, fmt.Errorf("the list %s: %w", name, st.err))
			}
			failing[name] = st
		}
	}
	s.stalls.store(failing)
	return errors.Join(errs...)
}

func isListChanged(err error) bool { return errors.Is(err, proposal.Refusal(state.ListChanged)) }

// rescreenList runs the rescreening for one list. A customer who cannot be read, or whose hit cannot be
// recorded, does not block the others: the run continues, and ends with a *skippedError. The stored cursor
// stays before that customer, so that the next run retries.
func (s *Service) rescreenList(ctx context.Context, tenant string, l *command.List) error {
	w, entries, err := s.indexChanges(ctx, tenant, l)
	if err != nil {
		return err
	}
	r := &rescreenRun{s: s, caller: access.Caller{Tenant: tenant}, list: l, batch: 1, after: l.Repeat.After,
		lastCheckpoint: s.Now(), skipped: map[string]error{}}
	if err := s.State.View(func(v *state.View) error {
		if v.Version() >= sinceBatches {
			r.batch = maxBatch
		}
		return nil
	}); err != nil {
		return err
	}
	for after := r.after; w != nil; {
		page, err := s.customerPage(tenant, after)
		if err != nil {
			return err
		}
		if len(page) == 0 {
			break
		}
		if err := r.screenPage(ctx, w, page); err != nil {
			return err
		}
		after = page[len(page)-1].session
	}
	if err := r.withdrawHits(ctx, entries); err != nil {
		return err
	}
	if len(r.skipped) > 0 {
		first := slices.Min(slices.Collect(maps.Keys(r.skipped)))
		return &skippedError{len(r.skipped), first, r.skipped[first]}
	}
	return r.finish(ctx)
}

// indexChanges returns a Subindex of the entries that customers were not yet screened against, or nil if
// there are none. It also returns all active entries.
func (s *Service) indexChanges(ctx context.Context, tenant string, l *command.List) (*match.Subindex, []list.Entry, error) {
	if !state.ListApplies(l) {
		return nil, nil, nil
	}
	snap, err := s.activeSnapshot(ctx, tenant)
	if err != nil {
		return nil, nil, err
	}
	i := slices.IndexFunc(snap.lists, func(m match.List) bool { return m.Version == l.Repeat.Version })
	if i < 0 {
		return nil, nil, proposal.Refusal(state.ListChanged)
	}
	in := snap.lists[i]
	var before []list.Entry
	if against := l.Repeat.Against; against != "" && l.Before.GetId() == against {
		v, err := s.openVersion(ctx, tenant, l.Before)
		if err != nil {
			return nil, nil, err
		}
		before = v.entries
	}
	changed := match.List{ID: in.ID, Version: in.Version, Entries: changedEntries(before, in.Entries)}
	if len(changed.Entries) == 0 {
		return nil, in.Entries, nil
	}
	w, err := snap.index.Subindex(ctx, []match.List{changed})
	return w, in.Entries, err
}

// activeSnapshot returns the snapshot of a tenant's active lists.
func (s *Service) activeSnapshot(ctx context.Context, tenant string) (*snapshot, error) {
	lists, err := s.activeLists(tenant)
	if err != nil {
		return nil, err
	}
	return s.cache.get(ctx, tenant, lists)
}

// customer is a session to rescreen.
type customer struct {
	session string
	through *command.Session // whose case gets the alerts
	subject *command.Subject
	sealed  []byte // encrypted identity; empty if an earlier release stored none
	// approved is set from command version 5 for a session that is approved or monitored. unaccepted then holds the
	// person's true matches that are not accepted, which are alerts whether or not the session's names find them.
	approved   bool
	unaccepted []state.Judged

	// Set by loadIdentities.
	unreadable error
	unnamed    bool
}

// customerPage returns the next page of sessions after the given ID. A customer's subject is nil unless the
// session is rescreened.
func (s *Service) customerPage(tenant, after string) (page []customer, err error) {
	err = s.State.View(func(v *state.View) error {
		sessions, err := v.Sessions(tenant, after, pageSize)
		if err != nil {
			return err
		}
		for _, one := range sessions {
			f, err := loadCustomer(v, one)
			if err != nil {
				return err
			}
			page = append(page, f)
		}
		return nil
	})
	return page, err
}

func loadCustomer(v *state.View, s *command.Session) (f customer, err error) {
	f.session = s.Id
	if f.through, err = v.ScreenedThrough(s); f.through == nil {
		return f, err
	}
	if f.subject, err = v.Subject(s.Tenant, s.Subject); err != nil {
		return f, err
	}
	if f.approved = state.IsCleared(s) && v.SupportsScreeningHistory(); f.approved {
		alerts, err := v.Alerts(s.Tenant, s.Subject)
		if err != nil {
			return f, err
		}
		for _, a := range alerts.Standing {
			if a.Match.GetSame() && !a.OfStranger {
				f.unaccepted = append(f.unaccepted, a.Match)
			}
		}
	}
	kept, err := v.Identity(s.Tenant, s.Id)
	if err != nil && !errors.Is(err, state.ErrNotFound) {
		return f, err
	}
	f.sealed = kept.GetSealed()
	return f, nil
}

// customerHit is a new hit for an existing customer.
type customerHit struct {
	key     *keys.Subject
	session string
	subject string
	hit     Hit
	triage  *command.Triage
	through string // the session whose case gets it, if that is another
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

// screenPage screens a page of customers. Names are in memory only during their search.
func (s *Service) screenPage(ctx context.Context, tenant string, w searcher, page []customer, workers int) ([]customerHit, error) {
	t, err := s.tenantKey(tenant)
	if err != nil {
		return nil, err
	}
	snap, err := s.activeSnapshot(ctx, tenant)
	if err != nil {
		return nil, err
	}
	settings, err := s.settings(tenant)
	if err != nil {
		return nil, err
	}
	bar := settings.thresholds(snap.counts)
	hits, errs := make([][]customerHit, len(page)), make([]error, workers)
	var group sync.WaitGroup
	for first := range workers {
		group.Go(func() {
			for i := first; i < len(page) && errs[first] == nil; i += workers {
				hits[i], errs[first] = s.screenCustomer(ctx, t, tenant, w, bar, &page[i])
			}
		})
	}
	group.Wait()
	return slices.Concat(hits...), errors.Join(errs...)
}

func (s *Service) screenCustomer(ctx context.Context, t *keys.Tenant, tenant string, w searcher, bar thresholds,
	f *customer) (all []customerHit, err error) {
	if f.subject == nil {
		return nil, ctx.Err()
	}
	identities, err := s.loadIdentities(t, tenant, f)
	if err != nil {
		return nil, err
	}
	var hits []partyHit
	for _, q := range identities {
		q.Least = bar.minScore()
		some, err := w.Search(ctx, q)
		if err != nil {
			return nil, err
		}
		for _, h := range some {
			hits = append(hits, partyHit{h, q.Births})
		}
	}
	if len(hits)+len(f.unaccepted) == 0 || f.unreadable != nil {
		return nil, nil
	}
	u, err := t.Subject(f.subject.Id, f.subject.Key)
	if errors.Is(err, keys.ErrErased) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return s.newAlerts(ctx, tenant, u, bar, f, hits)
}

// loadIdentities returns a customer's identities. If they cannot be read, it records that in f and returns
// none, so that all other customers are still compared.
func (s *Service) loadIdentities(t *keys.Tenant, tenant string, f *customer) (all []match.Query, err error) {
	u, err := t.Subject(f.subject.Id, f.subject.Key)
	switch {
	case errors.Is(err, keys.ErrErased):
		return nil, nil
	case err == nil && len(f.sealed) > 0:
		all, err = OpenIdentities(u, f.session, f.sealed)
	case err == nil:
		var q match.Query
		q, err = s.Results.Holder(tenant, f.session)
		all = AddQuery(nil, q)
	}
	if err != nil && !errors.Is(err, keys.ErrSealed) && !errors.Is(err, keys.ErrUnknownKey) {
		f.unreadable = fmt.Errorf("the name cannot be read: %w", err)
		return nil, nil
	}
	f.unnamed = len(all) == 0 && f.through.GetId() == f.session && f.through.State != state.Rejected
	return all, err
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
	var shown []Hit
	for _, h := range hits {
		if e := snap.entry(h.List, h.Entry); inForce(e) && bar.isAlert(h.Hit, e) {
			shown = addHit(shown, newHit(h.Hit, e, true).of(h.births))
		}
	}
	for _, l := range snap.lists {
		for _, j := range f.unaccepted {
			if e := snap.entry(j.List, j.Entry); j.List == l.ID && inForce(e) {
				shown = addHit(shown, newHit(match.Hit{List: l.ID, Version: l.Version, Matcher: match.Version, Entry: j.Entry}, e, true))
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
		raised := slices.ContainsFunc(known, func(k *command.Raised) bool {
			return k.List == h.List && k.Entry == h.Entry && hex.EncodeToString(k.Sum) == h.Sum
		})
		isSettled := h.Judged == Same && f.through.State == state.Rejected && !state.IsMonitoring(f.through)
		if h.IsOpenAlert() && !isSettled && (!raised || f.approved || h.Beyond) {
			triage, err := s.MonitoringTriage(tenant, h.Category.Reason())
			if err != nil {
				return nil, err
			}
			all = append(all, customerHit{u, f.session, f.subject.Id, h, triage, f.through.Id})
		}
	}
	return all, nil
}
