package records

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/engine"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// Hits returns all stored screening hits of a session. A session in review is also screened again, because
// the lists may have changed while it was rejected or waiting for a picture, and because a result stores only
// a limited number of alerts.
func (s *Store) Hits(ctx context.Context, lists *screening.Service, row *command.Session, u *keys.Subject) (*screening.Result, error) {
	h, err := s.History(u, row.Tenant, row.Id)
	if err != nil {
		return nil, err
	}
	all, err := lists.AddRescreeningHits(row.Tenant, row.Id, u, h.Screening)
	if err != nil {
		return nil, DamagedError(err, "the hits of session "+row.Id)
	}
	if all != nil && all.Missing == screening.NoName && len(h.Queries) > 0 {
		all.Missing = ""
	}
	if row.State == state.InReview && !state.IsReauthentication(row) {
		now, err := lists.Search(ctx, row.Tenant, row.Subject, WithSetAside(h.Queries, h.SetAside)...)
		if err != nil {
			return nil, err
		}
		if now != nil {
			if len(h.Queries) == 0 && len(h.SetAside) > 0 {
				now.Missing = screening.NoName
			}
			all = cmp.Or(all, &screening.Result{Names: now.Names, Lists: now.Lists}).MergeLater(now.Hits...)
			if all.Missing = now.Missing; len(now.Names) > 0 {
				all.Current = now.Versions()
			}
		} else if all != nil {
			all.Missing = "" // no list is active any more
		}
		if all, err = lists.AddTrueMatches(ctx, row.Tenant, row.Subject, all); err != nil {
			return nil, err
		}
	}
	if all, err = s.addAbandonedAlerts(lists, row, all); err != nil {
		return nil, err
	}
	if all, err = s.addFollowersHits(ctx, lists, row, all); err != nil {
		return nil, err
	}
	return all, lists.ApplyJudgements(row.Tenant, row.Subject, all)
}

// Screened implements screening.Results.
func (s *Store) Screened(u *keys.Subject, tenant, session string) (*screening.Result, error) {
	h, err := s.History(u, tenant, session)
	if err != nil {
		return nil, err
	}
	return h.Screening, nil
}

// addFollowersHits adds the alerts of the person's other sessions that the case of a session in review decides.
func (s *Store) addFollowersHits(ctx context.Context, lists *screening.Service, row *command.Session, all *screening.Result) (*screening.Result, error) {
	if row.State != state.InReview {
		return all, nil
	}
	followers, err := s.Followers(row.Tenant, row.Id)
	if err != nil {
		return nil, err
	}
	for _, id := range followers {
		other, err := s.Session(row.Tenant, id)
		if err != nil {
			return nil, err
		}
		u, _, err := s.Subject(row.Tenant, other.Subject)
		if err != nil {
			return nil, err
		}
		r, err := s.Hits(ctx, lists, other, u)
		if err != nil {
			return nil, err
		}
		if r != nil {
			all = all.MergeEarlier(r.Hits...)
		}
	}
	return all, nil
}

// addAbandonedAlerts adds to the hits of a session in review the person's alerts that were rejected without a judgement, and
// what their other sessions know about the same entries. A judgement in this case settles those too.
func (s *Store) addAbandonedAlerts(lists *screening.Service, row *command.Session, all *screening.Result) (*screening.Result, error) {
	if row.State != state.InReview {
		return all, nil
	}
	alerts, err := state.Read(s.State, func(v *state.View) (state.Alerts, error) { return v.Alerts(row.Tenant, row.Subject) })
	if err != nil {
		return nil, err
	}
	for _, a := range alerts.Standing {
		entry, err := lists.EntryID(row.Tenant, row.Subject, a.Entry)
		if err != nil {
			return nil, err
		}
		isIt := func(h screening.Hit) bool { return h.Alert && h.List == a.List && h.Entry == entry }
		for _, id := range a.OpenIn {
			other, err := s.Session(row.Tenant, id)
			if err != nil {
				return nil, err
			}
			if id == row.Id || other.State != state.Rejected && (all == nil || !slices.ContainsFunc(all.Hits, isIt)) {
				continue
			}
			stored, err := s.StoredHits(lists, other)
			if err != nil {
				return nil, err
			}
			if i := slices.IndexFunc(stored.Hits, isIt); i >= 0 {
				all = all.MergeEarlier(stored.Hits[i])
			}
		}
	}
	return all, nil
}

// StoredHits returns the hits that were stored for a session, with the judgements of that time.
func (s *Store) StoredHits(lists *screening.Service, row *command.Session) (*screening.Result, error) {
	u, err := s.SubjectKey(row.Tenant, row.Subject)
	if err != nil {
		return nil, err
	}
	stored, err := s.Screened(u, row.Tenant, row.Id)
	if err != nil {
		return nil, err
	}
	return lists.AddRescreeningHits(row.Tenant, row.Id, u, cmp.Or(stored, &screening.Result{}))
}

// Followers returns the other sessions of a person that a session's case decides, or has decided.
func (s *Store) Followers(tenant, session string) (ids []string, err error) {
	return state.Read(s.State, func(v *state.View) ([]string, error) { return v.Followers(tenant, session) })
}

// IsListsChanged reports whether a command was refused because a list was activated after the customer's name
// was screened. The caller screens the name again and retries.
func IsListsChanged(err error) bool {
	var r proposal.RefusalError
	return errors.As(err, &r) && r.Refusal == state.ScreenAgain
}

// HeldRule is the rule of the reason with which a customer's screening history holds back an approval.
const HeldRule = "screening.history"

// StandingRule is the rule of the reasons with which another finding, or a conflict with what is on file, holds back an approval.
const StandingRule = "standing"

// ListedFaceText is the text of the reason state.ReasonSameFace.
const ListedFaceText = "somebody with this face is a true match of a screening list"

// NotScreened returns why the customer counted as not screened at the decision, or "". It goes by the signals, so
// it holds for decisions of earlier releases too, and reveals nothing that was redacted from them.
func (d *Decision) NotScreened() string {
	if d.Assurance.Document == measurement.NotChecked { // rescreening covers a customer who re-authenticates
		return ""
	}
	if !slices.ContainsFunc(d.Signals, func(s engine.Signal) bool { return s.Name == ruleset.Lists }) {
		return screening.NoList
	}
	for _, s := range d.Signals {
		if s.Name == ruleset.NoHit && s.Status != engine.Passed && s.Status != engine.Failed {
			return cmp.Or(s.Note, "the name was not compared with all lists")
		}
	}
	return ""
}
