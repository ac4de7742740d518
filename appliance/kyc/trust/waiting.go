package trust

import (
	"context"
	"maps"
	"slices"
	"time"

	"gatehouse/engine/wallet"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// The missing status lists follow from the open cases, so nothing is stored about them, and nothing outlives an erasure.

// rescanAfter is how long the periodic tasks use what they have found in the queues, which may be long.
const rescanAfter = 10 * time.Second

// waitingCases holds the open cases of a tenant whose credentials were in no current status list. It is immutable.
type waitingCases struct {
	at       time.Time
	versions [2]string                 // of the trust store and of the status lists
	entries  map[string]*wallet.Result // by session, without the person
	// decidable holds the sessions whose status the stored lists tell.
	decidable map[string]bool
}

// findWaiting returns the waiting cases of a tenant, as they were at most maxAge ago.
func (s *Service) findWaiting(ctx context.Context, t *command.Tenant, maxAge time.Duration) (*waitingCases, error) {
	active, err := s.loadOrProbe(ctx, t, t.Trust, true)
	if err != nil || len(active.trust.Wallets.Issuers) == 0 {
		return &waitingCases{}, err
	}
	next := &waitingCases{
		at:        s.store.Now(),
		versions:  [2]string{t.Trust.GetId(), t.StatusLists.GetId()},
		entries:   map[string]*wallet.Result{},
		decidable: map[string]bool{},
	}
	s.mu.Lock()
	last := s.waiting[t.Id]
	s.mu.Unlock()
	if last == nil || last.versions[0] != next.versions[0] {
		last = &waitingCases{}
	}
	if last.versions == next.versions && next.at.Sub(last.at).Abs() < maxAge {
		return last, nil
	}

	sessions, err := s.sessionsWithoutStatus(t.Id)
	if err != nil {
		return nil, err
	}
	for _, session := range sessions {
		entry := last.entries[session]
		if entry != nil && last.versions == next.versions {
			next.entries[session] = entry
			next.decidable[session] = last.decidable[session]
			continue
		}
		if entry == nil {
			entry = s.readEntry(ctx, t.Id, session, active)
		}
		if entry == nil {
			continue
		}
		var unread error
		find := func(country, uri string) (token string, _ error) {
			token, unread = s.findStatusList(ctx, t.Id, country, uri)
			return token, unread
		}
		_, unknown := entry.CheckStatus(find, active.trust.Wallets.StatusSigners(), next.at)
		if unread == nil { // or else the next scan tries again
			next.entries[session] = entry
			next.decidable[session] = unknown == nil
		}
	}
	if err := ctx.Err(); err != nil {
		return nil, err
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	s.waiting[t.Id] = next
	return next, nil
}

// sessionsWithoutStatus returns the sessions of the open cases that have that reason.
func (s *Service) sessionsWithoutStatus(tenant string) (sessions []string, _ error) {
	const page = 1000 // a long transaction would keep the state's file from reusing its space
	for _, queue := range []string{state.QueueReview, state.QueueCompliance} {
		for after := ""; ; {
			cases, err := state.Read(s.store.State, func(v *state.View) ([]*command.Case, error) { return v.Cases(tenant, queue, after, page) })
			if err != nil {
				return nil, err
			}
			for _, c := range cases {
				if slices.Contains(c.Reasons, state.ReasonStatusUnknown) {
					sessions = append(sessions, c.Session)
				}
			}
			if len(cases) < page {
				break
			}
			after = state.CasePosition(cases[page-1])
		}
	}
	return sessions, nil
}

// readEntry returns where the status of a session's credential is. It returns nil if that cannot be read now, or is not trusted.
func (s *Service) readEntry(ctx context.Context, tenant, session string, active *Set) *wallet.Result {
	row, err := s.store.Session(tenant, session)
	if err != nil || state.EvidenceIn(row, state.SlotWallet) == nil {
		return nil
	}
	presentation, _, err := s.store.ReadWalletResponse(ctx, row, state.EvidenceIn(row, state.SlotWallet))
	if err != nil {
		return nil
	}
	checked := wallet.Verify(*presentation, active.trust.Wallets.Issuers)
	if checked.Fault != "" {
		return nil
	}
	return &wallet.Result{Anchor: checked.Anchor, Status: checked.Status}
}

// missingStatusLists returns the addresses of the lists that open cases wait for, and that are stale or not stored.
func (s *Service) missingStatusLists(ctx context.Context, t *command.Tenant, maxAge time.Duration) ([]string, error) {
	waiting, err := s.findWaiting(ctx, t, maxAge)
	if err != nil || len(waiting.entries) == 0 {
		return nil, err
	}
	index, err := s.loadOrProbe(ctx, t, t.StatusLists, true)
	if err != nil {
		return nil, err
	}

	missing := map[string]bool{}
	for _, entry := range waiting.entries {
		uri := entry.Status.URI
		if wallet.IsListAddress(uri) && !s.store.Now().Before(index.statusList(wallet.CountryOf(entry.Anchor), uri).Expires) {
			missing[uri] = true
		}
	}
	return slices.Sorted(maps.Keys(missing)), nil
}

// DecidableCases returns up to limit cases that have waited only for a status list, which has come, the oldest first.
func (s *Service) DecidableCases(ctx context.Context, t *command.Tenant, limit int) (all []*command.Case, _ error) {
	if t.StatusLists == nil {
		return nil, nil
	}
	waiting, err := s.findWaiting(ctx, t, rescanAfter)
	if err != nil {
		return nil, err
	}
	err = s.store.State.View(func(v *state.View) error {
		for _, session := range slices.Sorted(maps.Keys(waiting.decidable)) {
			if !waiting.decidable[session] || len(all) == limit {
				continue
			}
			c, err := v.Case(t.Id, session)
			if err != nil { // it was decided or erased meanwhile
				continue
			}
			awaits, err := v.AwaitsStatus(c)
			if err != nil {
				return err
			}
			if awaits {
				all = append(all, c)
			}
		}
		return nil
	})
	return all, err
}
