package screening

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/proposal"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// This file stores the hits that rescreening raises, and reads them again.

// maxField is the most bytes that a keys.FieldLocation accepts as its field.
const maxField = 128

// hitEvent returns the audit event of a hit that rescreening raises.
func (s *Service) hitEvent(c access.Caller, f *customerHit) (*command.Event, error) {
	e := proposal.Event(c, audit.ScreeningPerform, "session", f.session)
	e.Subject, e.Facts = f.subject, map[string]string{}
	entries := s.AddToEvent(e, &Result{Lists: []Source{{List: f.hit.List, Version: f.hit.Version}}, Hits: []Hit{f.hit}})
	return e, s.AddCommitments(e, f.key, c.Tenant, entries)
}

// seal returns the hit as the state stores it.
func (f *customerHit) seal() (*command.Raised, error) {
	name, sum, err := f.names.store(&f.hit)
	if err != nil {
		return nil, err
	}
	b, err := json.Marshal(f.hit)
	if err != nil {
		return nil, err
	}
	one := &command.Raised{
		Session: cmp.Or(f.through, f.session),
		List:    f.hit.List,
		Entry:   name,
		Sum:     sum,
		Beyond:  f.hit.Beyond,
		Reason:  f.hit.Category.Reason(),
		Triage:  f.triage,
	}
	one.Sealed, err = f.key.Seal(raisedPlace(one), b)
	return one, err
}

func raisedPlace(h *command.Raised) keys.FieldLocation {
	field := h.List + " " + h.Entry
	if len(field) > maxField {
		field = fmt.Sprintf("%x", sha256.Sum256([]byte(field)))
	}
	return keys.FieldLocation{Table: "raised", Field: field, Row: h.Session, Version: 1}
}

// AddRescreeningHits adds the hits found after a session's decision to r, which may be nil.
func (s *Service) AddRescreeningHits(tenant, session string, u *keys.Subject, r *Result) (*Result, error) {
	later, err := state.Read(s.State, func(v *state.View) ([]*command.Raised, error) { return v.RaisedHits(tenant, session) })
	if err != nil {
		return nil, err
	}
	for _, one := range later {
		b, err := u.Open(raisedPlace(one), one.Sealed)
		if err != nil {
			return nil, err
		}
		var h Hit
		if err := json.Unmarshal(b, &h); err != nil {
			return nil, err
		}
		h.MonitoredAt = time.Unix(0, one.AtNs).UTC()
		r = r.MergeLater(h)
	}
	return r, nil
}
