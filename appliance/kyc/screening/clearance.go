package screening

import (
	"context"
	"encoding/hex"
	"slices"
	"time"

	"gatehouse/appliance/kyc/screening/list"
	"gatehouse/appliance/kyc/screening/match"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// trueMatch is a true match with its entry as the list has it now.
type trueMatch struct {
	state.Judged
	stored  string      // the entry's name in the state
	names   *entryNames // of its person
	entry   *list.Entry // nil if the entry was removed or has expired, or its list does not apply
	version string
}

// trueMatches returns the true matches of the persons that the subjects belong to. A subject may be empty.
func (s *Service) trueMatches(ctx context.Context, tenant string, subjects ...string) (all []trueMatch, err error) {
	for _, subject := range subjects {
		if subject == "" {
			continue
		}
		judged, err := s.storedJudgements(tenant, subject)
		if err != nil {
			return nil, err
		}
		if len(judged.TrueMatches()) == 0 {
			continue
		}
		names, err := s.entryNames(tenant, subject)
		if err != nil {
			return nil, err
		}
		for _, j := range judged.TrueMatches() {
			all = append(all, trueMatch{Judged: names.open(j), stored: j.Entry, names: names})
		}
	}
	if len(all) == 0 {
		return nil, nil
	}
	lists, err := s.activeLists(tenant)
	if err != nil || len(lists) == 0 {
		return all, err
	}
	snap, err := s.cache.get(ctx, tenant, lists)
	if err != nil {
		return nil, err
	}
	for i, m := range all {
		at := slices.IndexFunc(lists, func(l *command.List) bool { return l.Name == m.List })
		if at < 0 {
			continue
		}
		e, err := m.names.find(snap, m.List, m.stored)
		if err != nil {
			return nil, err
		}
		all[i].Entry = m.names.id(m.stored)
		if e != nil && (e.Until == "" || e.Until >= s.Now().UTC().Format(time.DateOnly)) {
			all[i].entry, all[i].version = e, lists[at].Active.Id
		}
	}
	return all, nil
}

// Delisted returns the true matches of the subjects that no list in force has any more, and the accepted ones whose
// entries have changed. They do not forbid an approval, but it takes two people. Call it after screening, so that
// the state machine notices if a list has changed in between.
func (s *Service) Delisted(ctx context.Context, tenant string, subjects ...string) (gone []*command.EntryRef, err error) {
	all, err := s.trueMatches(ctx, tenant, subjects...)
	for _, m := range all {
		if m.entry == nil || m.hasChanged() && m.AcceptedIn != "" {
			gone = append(gone, &command.EntryRef{List: m.List, Entry: m.stored})
		}
	}
	return gone, err
}

// Clearance returns what stands against approving subject and linking it to sameAs, which may be empty. It also
// returns the result of Delisted, which the approval must present. Both name the entries as the state does.
func (s *Service) Clearance(ctx context.Context, tenant, subject, sameAs string) (c *state.Clearance, delisted []*command.EntryRef, err error) {
	if delisted, err = s.Delisted(ctx, tenant, subject, sameAs); err != nil {
		return nil, nil, err
	}
	aliases, err := s.Aliases(tenant, subject, sameAs)
	if err != nil {
		return nil, nil, err
	}
	c, err = state.Read(s.State, func(v *state.View) (*state.Clearance, error) {
		return v.Clearance(tenant, subject, sameAs, delisted, aliases...)
	})
	return c, delisted, err
}

// AddTrueMatches adds to r, which may be nil, the person's true matches that stand against an approval although
// the names of this case do not find them. Otherwise the case could neither show nor reverse them.
func (s *Service) AddTrueMatches(ctx context.Context, tenant, subject string, r *Result) (*Result, error) {
	if r == nil || r.Missing == Unloaded {
		return r, nil
	}
	all, err := s.trueMatches(ctx, tenant, subject)
	if err != nil || len(all) == 0 {
		return r, err
	}
	history, err := s.History(tenant, subject)
	if err != nil {
		return nil, err
	}
	for _, m := range all {
		if m.entry == nil || m.AcceptedIn != "" {
			continue
		}
		h := Hit{List: m.List, Version: m.version, Matcher: match.Version, Entry: m.Entry, Sum: hex.EncodeToString(m.entry.Sum[:]), Alert: true,
			Parts: []Part{}, EntrySummary: Summarise(m.entry)}
		for _, e := range history {
			if e.List == m.List && e.Entry == m.Entry && e.Score > 0 {
				h.Score = e.Score
			}
		}
		r = r.MergeLater(h)
	}
	return r, nil
}
