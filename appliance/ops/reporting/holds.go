package reporting

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/customers"
	"gatehouse/appliance/ops/auditlog"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/state"
)

// The ways in which a hold ends.
const (
	HoldLifted   = "lifted"
	HoldExpired  = "expired"
	HoldReplaced = "replaced" // by another hold on the same person or session
)

// Hold is a legal hold, in force or ended. Only compliance learns its reason and who has placed or lifted it.
type Hold struct {
	Session  string    `json:"session,omitempty"` // empty if it covers the person
	PlacedAt time.Time `json:"placed_at"`
	PlacedBy Actor     `json:"placed_by,omitzero"`
	Reason   string    `json:"reason,omitempty"`
	Until    time.Time `json:"until,omitzero"`
	End      string    `json:"end,omitempty"` // empty while it is in force
	EndedAt  time.Time `json:"ended_at,omitzero"`
	EndedBy  Actor     `json:"ended_by,omitzero"`
}

// Holds returns all legal holds that a person has had, oldest first. The caller records the access.
func (s *Service) Holds(ctx context.Context, c access.Caller, subject string) ([]Hold, error) {
	var subjects []string
	var active []*command.Hold
	err := s.Store.State.View(func(v *state.View) error {
		row, err := v.Subject(c.Tenant, subject)
		if err == nil {
			subjects = append(v.LinkedSubjects(c.Tenant, subject), subject)
			active, err = v.PersonHolds(row)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	all, err := s.endedHolds(ctx, c, subjects)
	if err != nil {
		return nil, err
	}
	for _, row := range active {
		h := Hold{Session: heldSession(row.Object), PlacedAt: timeFromNs(row.CreatedNs), Until: timeFromNs(row.UntilNs)}
		if c.HasRole(access.Compliance) {
			h.PlacedBy = s.actor(c, row.By.GetId())
			if h.Reason, err = customers.OpenReason(s.Store, row); err != nil && !errors.Is(err, problem.New(problem.Damaged, "")) {
				return nil, err
			}
		}
		all = append(all, h)
	}
	slices.SortStableFunc(all, func(a, b Hold) int { return a.PlacedAt.Compare(b.PlacedAt) })
	return nonNil(all), nil
}

func heldSession(object string) string {
	if id.Check(id.Session, object) != nil {
		return ""
	}
	return object
}

// endedHolds reads from the audit log the holds that the state has forgotten.
func (s *Service) endedHolds(ctx context.Context, c access.Caller, subjects []string) (ended []Hold, err error) {
	var queries []auditlog.Query
	for _, one := range subjects {
		queries = append(queries, auditlog.Query{Subject: one, Action: string(audit.RetentionHoldSet)},
			auditlog.Query{Subject: one, Action: string(audit.RetentionHoldClear)})
	}
	trails, err := s.AuditLog.Trails(ctx, c.Tenant, queries...)
	if err != nil {
		return nil, err
	}
	placed := map[string]Hold{} // by session
	for _, t := range trails {
		for _, e := range t.Events {
			if e.Result != audit.OK {
				continue
			}
			session, at, by := heldSession(e.Object.ID), timeFromNs(int64(e.TS)), Actor{}
			if c.HasRole(access.Compliance) && e.Actor.Type != "node" {
				by = s.actor(c, e.Actor.ID)
			}
			if h, found := placed[session]; found {
				h.End, h.EndedAt, h.EndedBy = holdEnd(e.Leaf), at, by
				ended = append(ended, h)
				delete(placed, session)
			}
			if e.Action != audit.RetentionHoldSet {
				continue
			}
			h := Hold{Session: session, PlacedAt: at, PlacedBy: by}
			until, _ := e.Data["until"].(string)
			h.Until, _ = time.Parse(time.RFC3339, until) // a hold without an end has none
			if c.HasRole(access.Compliance) {
				if h.Reason, err = s.AuditLog.Disclose(c.Tenant, t, e, "reason"); err != nil {
					return nil, err
				}
			}
			placed[session] = h
		}
	}
	return ended, nil
}

func holdEnd(l *audit.Leaf) string {
	if l.Action == audit.RetentionHoldSet {
		return HoldReplaced
	}
	return cmp.Or(map[string]string{"time_over": HoldExpired}[l.Reason], HoldLifted)
}
