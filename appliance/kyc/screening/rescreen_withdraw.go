package screening

import (
	"context"
	"errors"
	"math"
	"slices"

	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/screening/list"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// withdrawHits withdraws the hits whose entries were removed or changed. Customers who match a changed entry
// already have a new hit. Each withdrawal has its own log entry, because it may enrol a customer, and a log
// entry can enrol only one customer.
func (r *rescreenRun) withdrawHits(ctx context.Context) error {
	l, _, err := r.s.loadRun(r.runPart)
	if err != nil {
		return err
	}
	var entries []list.Entry
	if state.ListApplies(l) {
		active, err := r.s.cache.version(ctx, r.Tenant, l.Active)
		if err != nil {
			return err
		}
		entries = active.Entries
	}

	for after := (*command.Raised)(nil); ; {
		page, err := state.Read(r.s.State, func(v *state.View) ([]*command.Raised, error) { return v.AllRaisedHits(r.Tenant, after, pageSize) })
		if err != nil || len(page) == 0 {
			return err
		}
		after = page[len(page)-1]

		for _, h := range page {
			if h.List != r.List {
				continue
			}
			opened, err := r.s.openRaised(r.Tenant, h)
			if isKeyUnavailable(err) {
				return err
			}
			// A hit that cannot be read is being erased, or is left to people.
			if err != nil || staysRaised(opened, findSuccessor(entries, opened.Entry)) {
				continue
			}
			if err := r.withdrawHit(ctx, l, h); err != nil {
				return err
			}
		}
	}
}

func (r *rescreenRun) withdrawHit(ctx context.Context, l *command.List, h *command.Raised) error {
	if err := r.catchUp(ctx, l, h.Session); err != nil {
		return err
	}
	current, err := state.Read(r.s.State, func(v *state.View) ([]*command.Raised, error) { return v.RaisedHits(r.Tenant, h.Session) })
	isLeft := slices.ContainsFunc(current, func(c *command.Raised) bool {
		return c.List == h.List && c.Entry == h.Entry && string(c.Sum) == string(h.Sum)
	})
	// A skipped customer may match the changed entry, and must not be approved again.
	if err != nil || !isLeft || r.skipped[h.Session] != nil {
		return err
	}

	e := proposal.Event(r.caller, audit.ScreeningRepeat, "session", h.Session)
	e.Reason, e.Facts = "withdrawn", map[string]string{"list": h.List}
	p := &command.RepeatScreening{Withdrawn: []*command.Raised{{Session: h.Session, Entry: h.Entry}}}
	switch err := r.propose(ctx, p, progress{place: r.stored}, e); {
	case err == nil:
		r.withdrawn++
	case isRejected(err):
		r.skip(h.Session, err)
	default:
		return err
	}
	return nil
}

// catchUp compares the customer of a session with the entries of the list's other runs. A withdrawal may approve them again, which
// it must not if the party is still listed, in an entry that has yet to reach them.
func (r *rescreenRun) catchUp(ctx context.Context, l *command.List, session string) error {
	sessions, err := state.Read(r.s.State, func(v *state.View) ([]string, error) {
		s, err := v.Session(r.Tenant, session)
		if errors.Is(err, state.ErrNotFound) {
			return nil, nil
		}
		return v.SubjectSessionIDs(r.Tenant, s.GetSubject(), math.MaxInt), err
	})
	if err != nil {
		return err
	}

	for _, other := range state.PendingRuns(l) {
		if other.StartedNs == r.StartedNs {
			continue
		}
		noted, err := r.screenWhole(ctx, other.StartedNs, sessions)
		if err != nil {
			return err
		}
		if err := r.recordHits(ctx, r.takeNote(noted), nil); err != nil {
			return err
		}
	}
	return nil
}
