package state

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// sinceFullRescreening is the command version from which a list records its matcher.
const sinceFullRescreening = 5

// These are the actions of a CONTROL_RESCREENING.
const (
	StartRescreening = "start"
	PauseRescreening = "pause"
)

const (
	// RescreeningGrace is the time between the preview of a full rescreening and its automatic start. It spans
	// a weekend, so that compliance can see the preview first.
	RescreeningGrace = 72 * time.Hour
	// We chose the default pace as about one day's work for one officer, with time to spare over a weekend.
	defaultMaxOpen      = 25
	defaultDeadlineDays = 5
	// MaxOpenCases bounds FullRescreening.open, which every step rewrites.
	MaxOpenCases = 1000
	// MaxDeadlineDays bounds the deadline of the cases, during which their customers are not approved.
	MaxDeadlineDays = 90
	// fullRescreeningPriority is the most urgent priority of the cases. It leaves room for a hit on a new list
	// entry to overtake them, and to shorten their deadlines.
	fullRescreeningPriority = 2
)

// isWholeListPending reports whether the rescreening for a list is about to compare the first customer with
// all of its entries.
func isWholeListPending(l *command.List) bool {
	return slices.ContainsFunc(PendingRuns(l), beginsWholeList)
}

func beginsWholeList(r *command.Repeat) bool { return r.Against == "" && r.After == "" && !r.Milder }

// FullRescreening returns a tenant's full rescreening with a matcher, or nil if it never needed one. One that
// is due has the default pace until its first command is applied.
func (v *View) FullRescreening(tenant string, matcher uint32) (*command.FullRescreening, error) {
	all, err := v.Lists(tenant)
	if err != nil {
		return nil, err
	}
	return loadFullRescreening(v, tenant, matcher, all)
}

func loadFullRescreening(r db.Reader, tenant string, matcher uint32, all []*command.List) (*command.FullRescreening, error) {
	stored, err := db.LoadOptional[command.FullRescreening](r, table.Meta, table.FullRescreeningKey(tenant))
	if err != nil || stored != nil && (stored.Matcher > matcher || stored.Matcher == matcher && stored.FinishedNs == 0) {
		return stored, err
	}
	if slices.ContainsFunc(all, func(l *command.List) bool { return ListApplies(l) && l.Matcher < matcher && !isWholeListPending(l) }) {
		return &command.FullRescreening{Matcher: matcher, MaxOpen: defaultMaxOpen, DeadlineDays: defaultDeadlineDays}, nil
	}
	if stored.GetMatcher() != matcher {
		return nil, nil
	}
	return stored, nil
}

// OpenRescreeningCases returns one session for each case of a full rescreening that is still in review.
func (v *View) OpenRescreeningCases(tenant string, f *command.FullRescreening) ([]string, error) {
	return sessionsInReview(v, tenant, f.Open)
}

func sessionsInReview(r db.Reader, tenant string, ids []string) (open []string, err error) {
	for _, id := range ids {
		s, err := db.LoadOptional[command.Session](r, table.Sessions, table.Key(tenant, id))
		if err != nil {
			return nil, err
		}
		if s.GetState() == InReview {
			open = append(open, id)
		}
	}
	return open, nil
}

// dueRescreening returns the unfinished full rescreening with a matcher, and the tenant's lists.
func (a *applier) dueRescreening(matcher uint32) (f *command.FullRescreening, all []*command.List, err error) {
	if matcher == 0 {
		return nil, nil, rule.Refuse(Malformed)
	}
	a.Scan(table.Lists, table.TenantPrefix(a.Tenant), nil, func(k, _ []byte) bool {
		var l *command.List
		l, err = db.Load[command.List](a, table.Lists, k)
		all = append(all, l)
		return err == nil
	})
	if err != nil {
		return nil, nil, err
	}
	if f, err = loadFullRescreening(a, a.Tenant, matcher, all); err == nil && (f.GetMatcher() != matcher || f.FinishedNs != 0) {
		err = rule.Refuse(NoRescreening)
	}
	return f, all, err
}

// controlRescreening starts or pauses the full rescreening, and sets its pace. A pause also holds back the
// automatic start.
func (a *applier) controlRescreening(p *command.ControlRescreening) error {
	if !slices.Contains([]string{"", StartRescreening, PauseRescreening}, p.Action) || p.MaxOpen > MaxOpenCases || p.DeadlineDays > MaxDeadlineDays {
		return rule.Refuse(Malformed)
	}
	f, _, err := a.dueRescreening(p.Matcher)
	if err != nil {
		return err
	}
	switch p.Action {
	case StartRescreening:
		f.StartedNs, f.PausedNs = cmp.Or(f.StartedNs, a.ProposedAtNs), 0
	case PauseRescreening:
		f.PausedNs = cmp.Or(f.PausedNs, a.ProposedAtNs)
	}
	f.MaxOpen, f.DeadlineDays = cmp.Or(p.MaxOpen, f.MaxOpen), cmp.Or(p.DeadlineDays, f.DeadlineDays)
	return a.Store(table.Meta, table.FullRescreeningKey(a.Tenant), f)
}

// advanceRescreening records a step of the full rescreening. It refuses a step that a person's pause or start
// has overtaken.
func (a *applier) advanceRescreening(p *command.AdvanceRescreening) error {
	f, all, err := a.dueRescreening(p.Matcher)
	if err != nil {
		return err
	}
	switch {
	case p.Preview != nil:
		if f.Preview == nil || f.Alerts == 0 { // a later preview would lack the alerts that were raised
			f.Preview, p.Preview.AtNs = p.Preview, a.ProposedAtNs
		}
		f.StartsNs = cmp.Or(f.StartsNs, a.ProposedAtNs+int64(RescreeningGrace))
	case f.Preview == nil:
		return rule.Refuse(RescreeningChanged)
	case p.Finished:
		f.FinishedNs, f.PausedNs, f.Open = a.ProposedAtNs, 0, nil
		for _, l := range all {
			l.Matcher = max(l.Matcher, f.Matcher)
			err = errors.Join(err, a.SaveList(l))
		}
	case f.PausedNs != 0, p.Start && (f.StartedNs != 0 || a.ProposedAtNs < f.StartsNs), !p.Start && f.StartedNs == 0:
		return rule.Refuse(RescreeningChanged)
	case p.Start:
		f.StartedNs = a.ProposedAtNs
	default:
		err = a.raisePacedHits(f, p)
	}
	if err != nil {
		return err
	}
	f.Waiting = p.Waiting
	return a.Store(table.Meta, table.FullRescreeningKey(a.Tenant), f)
}

// raisePacedHits raises the hits of one customer, with the deadline of the full rescreening.
func (a *applier) raisePacedHits(f *command.FullRescreening, p *command.AdvanceRescreening) (err error) {
	if len(p.Raised) == 0 || len(p.Raised) > len(a.Events) || p.Screened == nil || p.Triage == nil {
		return rule.Refuse(Malformed)
	}
	if err := a.checkScreenedVersions(p.Screened); err != nil {
		return err
	}
	if f.Open, err = sessionsInReview(a, a.Tenant, f.Open); err != nil {
		return err
	}
	counted := p.Continued
	for i, h := range p.Raised {
		if !rule.IsValidName(h.Session) || !rule.IsValidName(h.Entry) || !rule.IsHashOrEmpty(h.Sum) || len(h.Sum) == 0 {
			return rule.Refuse(Malformed)
		}
		l, err := a.loadList(h.List)
		if err != nil {
			return err
		}
		if !ListApplies(l) {
			return rule.Refuse(ScreenAgain)
		}
		t := proto.CloneOf(cmp.Or(h.Triage, p.Triage))
		t.Priority, t.WithinNs = max(t.Priority, fullRescreeningPriority), max(t.WithinNs, int64(f.DeadlineDays)*int64(24*time.Hour))
		h.Triage = t
		if err := a.resetDecidedUrgency(h.Session, t); err != nil {
			return err
		}
		raised, err := a.raiseHit(h, &command.RepeatScreening{Triage: t, Reason: p.Reason}, a.DeriveEventID(uint64(i)+1))
		if err != nil {
			return err
		}
		if !raised {
			continue
		}
		f.Alerts++
		if !counted && !slices.Contains(f.Open, h.Session) {
			f.Cases, f.Open = f.Cases+1, append(f.Open, h.Session)
		}
		counted = true
	}
	return nil
}

// resetDecidedUrgency gives a session's decided case the priority and deadline of t. A case that is opened
// again keeps a higher priority, with a deadline of minutes that belonged to the earlier review.
func (a *applier) resetDecidedUrgency(session string, t *command.Triage) error {
	c, err := db.LoadOptional[command.Case](a, table.Cases, table.Key(a.Tenant, session))
	if err != nil || c.GetState() != CaseDecided || c.Triage.Priority >= t.Priority || t.Priority > lowestPriority {
		return err
	}
	c.Triage.Priority, c.Triage.WithinNs = t.Priority, t.WithinNs
	return a.saveCase(c)
}
