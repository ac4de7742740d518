package screening

import (
	"slices"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/proposal"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// SealedAlert is an alert as the state stores it, with its audit event.
type SealedAlert struct {
	Raised *command.Raised
	Event  *command.Event
}

// SealNewAlerts returns the open alerts of r that were not raised for a monitoring record before.
func (s *Service) SealNewAlerts(c access.Caller, u *keys.Subject, subject, session string, r *Result) ([]SealedAlert, error) {
	return s.SealMovedAlerts(c, u, subject, subject, session, r)
}

// SealMovedAlerts is SealNewAlerts for a record that takes over the history of the subject from, and so its names for the entries.
func (s *Service) SealMovedAlerts(c access.Caller, u *keys.Subject, from, subject, session string, r *Result) (all []SealedAlert, err error) {
	alerts := r.OpenAlerts()
	if len(alerts) == 0 {
		return nil, nil
	}
	known, err := state.Read(s.State, func(v *state.View) ([]*command.Raised, error) { return v.RaisedHits(c.Tenant, session) })
	if err != nil {
		return nil, err
	}
	names, err := s.entryNames(c.Tenant, from)
	if err != nil {
		return nil, err
	}
	for _, h := range alerts {
		triage, err := s.MonitoringTriage(c.Tenant, h.Category.Reason())
		if err != nil {
			return nil, err
		}
		one, err := (&customerHit{key: u, session: session, subject: subject, hit: h, triage: triage, names: names}).seal()
		if err != nil {
			return nil, err
		}
		isRaised, err := names.isRaised(known, &h)
		if err != nil {
			return nil, err
		}
		if isRaised && !h.Beyond {
			continue
		}
		e := proposal.Event(c, audit.ScreeningPerform, "session", session)
		e.Subject, e.Facts = subject, map[string]string{}
		entries := s.AddToEvent(e, &Result{Lists: []Source{{List: h.List, Version: h.Version}}, Hits: []Hit{h}})
		if err := s.AddCommitments(e, u, c.Tenant, entries); err != nil {
			return nil, err
		}
		all = append(all, SealedAlert{one, e})
	}
	return all, nil
}

// OpenAlerts returns the hits that Alerts counts.
func (r *Result) OpenAlerts() []Hit {
	return slices.DeleteFunc(slices.Clone(r.Hits), func(h Hit) bool { return !h.IsOpenAlert() })
}
