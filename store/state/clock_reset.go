package state

import (
	"cmp"
	"errors"
	"math"
	"time"

	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state/eventlog"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// TimeResetID is the id in the response to a RESET_TIME that has set the time.
const TimeResetID = "time"

// resetTime stores a proposal to set the cluster's time, or carries out another person's. Four eyes are required
// whatever any tenant's settings say.
func (a *applier) resetTime(p *command.ResetTime) error {
	if p.ToNs <= 0 || !rule.IsValidName(p.Home) {
		return rule.Refuse(Malformed)
	}
	c, err := loadClock(a)
	if err != nil {
		return err
	}
	from := a.MonotonicTime()
	reached := max(c.ReachedNs, a.ProposedAtNs)
	e := a.Events[0]
	rule.AddFact(e, "from", audit.Time(from).String())
	rule.AddFact(e, "to", audit.Time(p.ToNs).String())

	own := a.newProposal(ProposedTimeReset, p.Home, "")
	own.Reset_ = &command.ResetTime{ToNs: p.ToNs}
	open, err := a.findProposal(c, ProposedTimeReset, anyObject)
	if err != nil {
		return err
	}
	if isFree(a, p.Home) {
		open = own
	} else if approves, err := a.approvesReset(open, p); err != nil || !approves {
		e.Action = string(audit.ConfigPropose)
		a.endProposal(c, ProposedTimeReset, anyObject)
		return cmp.Or(err, a.propose(c, own), a.Store(table.Meta, table.MetaClock, c))
	}

	a.endProposal(c, ProposedTimeReset, anyObject)
	e.Action = string(audit.TimeReset)
	rule.AddFact(e, "proposed_by", open.By.GetId())
	a.Answer.Id = TimeResetID
	a.setTime(p.ToNs)
	a.storeTicks(p.ToNs)
	c.Unconfirmed = nil
	c.ReachedNs = 0
	if p.ToNs < from {
		c.ResetFromNs, c.ResetToNs = from, p.ToNs
	}
	if err := errors.Join(a.Store(table.Meta, table.MetaClock, c), a.logReset(e)); err != nil || p.ToNs >= from {
		return err
	}
	if err := (redater{a, from, p.ToNs, reached}).run(); err != nil {
		return err
	}
	return a.dropLapsedProposals()
}

func (a *applier) setTime(ns int64) {
	a.ProposedAtNs = ns
	a.Put(table.Meta, table.MetaTime, []byte(table.Uint64Key(uint64(ns))))
}

// approvesReset reports whether another person's proposal waits, and is about the same clocks. Its age is measured by
// those clocks, because the state's time stands still while it is ahead.
func (a *applier) approvesReset(open *command.OpenProposal, p *command.ResetTime) (bool, error) {
	age := time.Duration(p.ToNs - open.GetReset_().GetToNs())
	if open == nil || open.By.GetId() == a.Actor.GetId() || age < -time.Minute || age >= ProposedTimeReset.Spec().TTL {
		return false, nil
	}
	why, err := lapseOf(a, ProposedTimeReset, p.Home, proposalOf(open), a.MonotonicTime())
	if err != nil || why != "" {
		return false, err
	}
	undo, proposed := a.savepoint(), a.ProposedAtNs
	a.setTime(min(a.MonotonicTime(), p.ToNs)) // neither a wrong time nor the reset may end a cooling-off period
	a.Tenant = p.Home
	err = a.requireSecondPerson(ProposedTimeReset, proposalOf(open))
	a.Tenant, a.ProposedAtNs = "", proposed
	if errors.As(err, &rule.RefusalError{}) { // a proposal that nobody may approve must not block the reset
		undo()
		return false, nil
	}
	return err == nil, err
}

// isResetMoot reports whether a proposed reset has expired by the servers' clocks, or these agree with the cluster's time again.
func (v *View) isResetMoot(open *command.OpenProposal, nowNs int64) (bool, error) {
	if nowNs < open.AtNs { // the state's time stands still, so lapseOf sees no age
		return nowNs-open.Reset_.GetToNs() >= int64(ProposedTimeReset.Spec().TTL), nil
	}
	clock, err := loadClock(v)
	lastTick, _ := loadTicks(v)
	return clock.GetUnconfirmed() == nil && lastTick > open.AtNs, err
}

// logReset writes the event to every audit log, before anything else has the new time. Each log is verified by itself.
func (a *applier) logReset(e *command.Event) error {
	if err := a.recordEvents(a.Events); err != nil {
		return err
	}
	a.Events = nil
	all, _ := a.keySuffixes(table.Tenants, nil, "", math.MaxInt)
	for _, tenant := range all {
		if a.Get(table.Heads, table.Key(eventlog.ResolveLogRow(a, tenant))) == nil {
			continue
		}
		e.Id = a.DeriveEventID(0)
		if _, err := eventlog.Append(&a.Context, tenant, e); err != nil {
			return err
		}
	}
	return nil
}

// redateStraggler gives the new time to a command that was on its way during a reset. It would move the time ahead again.
func (a *applier) redateStraggler() error {
	const within = int64(time.Minute) // twice what a proposer waits for a commit
	now := int64(db.MetaUint64(a, table.MetaTime))
	if a.ProposedAtNs <= now+within {
		return nil
	}
	c, err := loadClock(a)
	if now < c.ResetToNs+within && a.ProposedAtNs < c.ResetFromNs+within && a.ProposedAtNs > c.ResetFromNs-within {
		a.ProposedAtNs = now
	}
	return err
}
