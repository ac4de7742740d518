package screening

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/screening/match"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// Stage says how far a full rescreening is.
type Stage string

// These are the stages of a full rescreening.
const (
	NotNeeded  Stage = "not_needed"
	Previewing Stage = "previewing" // the customers are being compared
	Due        Stage = "due"        // it waits for its start
	Running    Stage = "running"
	Paused     Stage = "paused"
	Finished   Stage = "finished"
)

// pausedAlarmAfter is how long a full rescreening may be paused before that raises an alarm. A shorter pause is
// part of a day's work.
const pausedAlarmAfter = 24 * time.Hour

// FullRescreening is the comparison of all of a tenant's customers with all its lists, which is due once after
// an upgrade to a new matcher.
type FullRescreening struct {
	*command.FullRescreening // nil if it is not needed
	OpenCases                int
}

// Stage returns the stage of the rescreening.
func (f FullRescreening) Stage() Stage {
	switch {
	case f.FullRescreening == nil:
		return NotNeeded
	case f.FinishedNs != 0:
		return Finished
	case f.PausedNs != 0:
		return Paused
	case f.Preview == nil:
		return Previewing
	case f.StartedNs == 0:
		return Due
	}
	return Running
}

// IsPending reports whether some customers may still lack alerts of the current matcher.
func (f FullRescreening) IsPending() bool { return f.Stage() != NotNeeded && f.Stage() != Finished }

// Summary returns a sentence about the stage.
func (f FullRescreening) Summary() string {
	const what = "The rescreening of all customers with the new name matcher "
	at := func(ns int64) string { return time.Unix(0, ns).UTC().Format("2006-01-02 15:04 UTC") }
	switch f.Stage() {
	case Previewing:
		return what + "is due. Its preview is being computed."
	case Due:
		return fmt.Sprintf("%sis due, and starts by itself at %s. Customers with new alerts: %d.", what, at(f.StartsNs), f.Waiting)
	case Running:
		return fmt.Sprintf("%sis running. Customers whose alerts are not raised yet: %d.", what, f.Waiting)
	case Paused:
		return fmt.Sprintf("%shas been paused since %s. Until it continues, listed customers may stay approved.", what, at(f.PausedNs))
	case Finished:
		return fmt.Sprintf("%sfinished at %s.", what, at(f.FinishedNs))
	}
	return "No rescreening of all customers is due."
}

const (
	// sinceCorrections is the command version from which every node has match.Version, and tells penalties from sanctions.
	sinceCorrections = 9
	// earlierMatcher is that of the nodes which may run until then.
	earlierMatcher = 2
)

// isCorrected reports whether the cluster has reached sinceCorrections.
func (s *Service) isCorrected() (bool, error) {
	return state.Read(s.State, func(v *state.View) (bool, error) { return v.Version() >= sinceCorrections, nil })
}

// matcherVersion returns the matcher that every node has, as the state records it. A comparison before an upgrade is finalised
// must not count for the new one, because earlier nodes take a share of it, and go on approving customers.
func (s *Service) matcherVersion() (uint32, error) {
	if corrected, err := s.isCorrected(); !corrected {
		return earlierMatcher, err
	}
	n, _ := strconv.ParseUint(match.Version, 10, 32) // the state refuses 0
	return uint32(n), nil
}

// FullRescreening returns the full rescreening of the caller's tenant.
func (s *Service) FullRescreening(ctx context.Context, c access.Caller) (FullRescreening, error) {
	if err := s.Cluster.Read(ctx); err != nil {
		return FullRescreening{}, err
	}
	return s.loadFullRescreening(c.Tenant)
}

// loadFullRescreening returns the tenant's rescreening with the current matcher, if it has one.
func (s *Service) loadFullRescreening(tenant string) (f FullRescreening, err error) {
	matcher, err := s.matcherVersion()
	if err != nil {
		return f, err
	}
	err = s.State.View(func(v *state.View) error {
		if f.FullRescreening, err = v.FullRescreening(tenant, matcher); f.FullRescreening == nil {
			return err
		}
		open, err := v.OpenRescreeningCases(tenant, f.FullRescreening)
		f.OpenCases = len(open)
		return err
	})
	return f, err
}

// RescreeningControl is a request to change a full rescreening. Empty fields change nothing.
type RescreeningControl struct {
	Action       string // state.StartRescreening or state.PauseRescreening
	MaxOpen      *int
	DeadlineDays *int
}

// ControlFullRescreening starts or pauses the full rescreening, and sets its pace.
func (s *Service) ControlFullRescreening(ctx context.Context, c access.Caller, in RescreeningControl, idem *proposal.Idempotency) (FullRescreening, error) {
	reason, known := map[string]string{state.StartRescreening: "started", state.PauseRescreening: "paused", "": "pace_changed"}[in.Action]
	if !known || in == (RescreeningControl{}) {
		return FullRescreening{}, problem.New(problem.BadValue, "action must be start or pause, unless only the pace changes").WithField("action")
	}
	matcher, err := s.matcherVersion()
	if err != nil {
		return FullRescreening{}, err
	}
	p := &command.ControlRescreening{Matcher: matcher, Action: in.Action}
	e := fullRescreeningEvent(c, matcher, reason)
	for _, pace := range []struct {
		name  string
		given *int
		limit int
		to    *uint32
	}{{"max_open", in.MaxOpen, state.MaxOpenCases, &p.MaxOpen}, {"deadline_days", in.DeadlineDays, state.MaxDeadlineDays, &p.DeadlineDays}} {
		if pace.given == nil {
			continue
		}
		if *pace.given < 1 || *pace.given > pace.limit {
			return FullRescreening{}, problem.New(problem.BadValue, "%s must be a number from 1 to %d", pace.name, pace.limit).WithField(pace.name)
		}
		*pace.to, e.Facts[pace.name] = uint32(*pace.given), strconv.Itoa(*pace.given)
	}
	if _, err := s.Propose(ctx, c, command.Type_CONTROL_RESCREENING, p, idem, e); err != nil {
		return FullRescreening{}, err
	}
	return s.FullRescreening(ctx, c)
}

func fullRescreeningEvent(c access.Caller, matcher uint32, reason string) *command.Event {
	e := proposal.Event(c, audit.ScreeningRepeat, "matcher", fmt.Sprint(matcher))
	e.Reason, e.Facts = reason, map[string]string{}
	return e
}

// FullRescreeningNotes returns a status note for each unfinished full rescreening of a tenant, or of all
// tenants if tenant is empty. It needs no quorum.
func (s *Service) FullRescreeningNotes(tenant string) (notes []string, err error) {
	err = s.eachPendingRescreening(func(t *command.Tenant, f FullRescreening) {
		switch tenant {
		case "":
			notes = append(notes, fmt.Sprintf("Tenant %s: %s Its compliance staff see it with 'gatehouse rescreening status'.", t.Id, f.Summary()))
		case t.Id:
			notes = append(notes, f.Summary()+" See 'gatehouse rescreening status'.")
		}
	})
	return notes, err
}

// DescribeLongPause names a tenant whose full rescreening has been paused for a day, or returns "". It ignores
// test tenants.
func (s *Service) DescribeLongPause() (detail string, err error) {
	err = s.eachPendingRescreening(func(t *command.Tenant, f FullRescreening) {
		if since := time.Unix(0, f.PausedNs); t.Test == "" && f.Stage() == Paused && s.Now().Sub(since) >= pausedAlarmAfter {
			detail = fmt.Sprintf("tenant %s, since %s", t.Id, since.UTC().Format(time.RFC3339))
		}
	})
	return detail, err
}

func (s *Service) eachPendingRescreening(do func(*command.Tenant, FullRescreening)) error {
	all, err := s.tenants()
	if err != nil {
		return err
	}
	for _, t := range all {
		f, err := s.loadFullRescreening(t.Id)
		if err != nil {
			return err
		}
		if f.IsPending() {
			do(t, f)
		}
	}
	return nil
}
