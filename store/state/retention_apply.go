package state

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/command"
	"gatehouse/store/state/eventlog"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// sinceRetention is the version from which expired data is deleted. Nothing is deleted until a tenant sets
// periods, so an upgrade cannot delete data that a bank relies on.
const sinceRetention = 4

// Retention periods in months after the end of a relationship. They are product requirements.
const (
	DefaultMonths   = 5 * 12
	MinResultMonths = 5 * 12
	MaxMonths       = 10 * 12
)

// ShorteningDelay is the time between the approval of shorter periods and their activation. It is a product
// requirement.
const ShorteningDelay = 24 * time.Hour

// deadlineShorten is the kind of deadline at which a tenant's approved periods become active.
const deadlineShorten = "retention"

// areValidPeriods reports whether retention periods are within the limits. Pictures and templates cannot
// outlast the result, which records their purpose.
func areValidPeriods(p *command.Periods) bool {
	return p.GetResults() >= MinResultMonths && p.Results <= MaxMonths && p.Recordings <= p.Results &&
		p.Pictures > 0 && p.Pictures <= p.Results && p.Templates > 0 && p.Templates <= p.Results
}

// shortestPeriod returns the shortest of the periods, in months.
func shortestPeriod(p *command.Periods) uint32 {
	return min(p.Pictures, RecordingMonths(p), p.Templates)
}

// LoadRetention returns a tenant's retention settings. A tenant without periods keeps everything.
func LoadRetention(r db.Reader, tenant string) (*command.Retention, error) {
	is, err := db.Load[command.Retention](r, table.Retentions, table.Key(tenant))
	if errors.Is(err, ErrNotFound) {
		return &command.Retention{}, nil
	}
	return is, err
}

// setRetention proposes, approves or withdraws retention periods. Periods that delete nothing sooner apply at
// once.
func (a *applier) setRetention(p *command.SetRetention) error {
	r, err := a.loadOwnRetention()
	if err != nil {
		return err
	}
	open, err := a.findProposal(r, ProposedRetention, anyObject)
	if err != nil {
		return err
	}

	next := cmp.Or(open.GetPeriods(), r.Next)
	switch {
	case p.Withdraw:
		if next == nil {
			return rule.Refuse(NoProposal)
		}
		a.cancelNextPeriods(r)
	case !areValidPeriods(p.Periods):
		return rule.Refuse(Malformed)
	case p.Approve:
		switch {
		case next == nil && hasSafeDefaults(a) && proto.Equal(r.Periods, p.Periods): // they have needed no approval
			a.Events = nil
			return nil
		case !proto.Equal(next, p.Periods): // withdrawn or replaced in the meantime
			return rule.Refuse(NoProposal)
		case open == nil:
			return rule.Refuse(ProposalPending)
		}
		if err := a.requireFourEyes(ProposedRetention, proposalOf(open)); err != nil {
			return err
		}
		a.endProposal(r, ProposedRetention, anyObject)
		setNextPeriods(r, open)
		r.ApprovedBy, r.FromNs = a.Actor, a.MonotonicTime()+int64(ShorteningDelay)
		a.Put(table.Deadlines, periodsDeadlineKey(a.Tenant, r), nil)
	default:
		return a.proposePeriods(r, p.Periods, nil)
	}
	return a.Store(table.Retentions, table.Key(a.Tenant), r)
}

// loadOwnRetention returns the retention settings of the command's tenant.
func (a *applier) loadOwnRetention() (*command.Retention, error) {
	if _, err := a.LoadTenant(); err != nil {
		return nil, err
	}
	a.Answer.Id = a.Tenant
	return LoadRetention(a, a.Tenant)
}

// proposePeriods proposes periods, and activates them if they delete nothing sooner. undo is the request that has
// chosen them, if any.
func (a *applier) proposePeriods(r *command.Retention, p *command.Periods, undo *command.UndoRetention) error {
	other, err := a.findProposal(r, ProposedRetention, anyObject)
	was := r.Periods
	switch {
	case err != nil:
		return err
	case other != nil || r.Next != nil:
		return rule.Refuse(ProposalPending)
	case proto.Equal(was, p):
		a.Events = nil // no change, so no audit event
		return nil
	}

	open := a.newProposal(ProposedRetention, a.Tenant, "")
	open.Periods = p
	open.Undo = undo
	switch {
	case was != nil && !ExtendsAnyPeriod(was, p):
		setNextPeriods(r, open)
		a.Events = append(a.Events, a.activatePeriods(a.Tenant, a.DeriveEventID(0), r))
	case isFree(a, a.Tenant), was == nil && a.hasNobody():
		setNextPeriods(r, open)
		a.Events = append(a.Events, a.activatePeriods(a.Tenant, a.DeriveEventID(0), r))
		r.Looked = ""
	default:
		if err := a.propose(r, open); err != nil {
			return err
		}
	}
	return a.Store(table.Retentions, table.Key(a.Tenant), r)
}

// hasNobody reports whether a live tenant has no sessions yet, so that its first periods cannot delete anything.
func (a *applier) hasNobody() bool {
	return isLive(a, a.Tenant) && a.LastKey(table.Sessions, a.Tenant) == nil
}

func periodsDeadlineKey(tenant string, r *command.Retention) []byte {
	return rule.DeadlineKey(r.FromNs, deadlineShorten, &command.Session{Tenant: tenant})
}

// cancelNextPeriods drops the periods that are proposed, or approved and not yet in force.
func (a *applier) cancelNextPeriods(r *command.Retention) {
	a.Del(table.Deadlines, periodsDeadlineKey(a.Tenant, r))
	a.endProposal(r, ProposedRetention, anyObject)
	clearNextPeriods(r)
}

func setNextPeriods(r *command.Retention, open *command.OpenProposal) {
	r.Next = open.Periods
	r.Undo = open.Undo
	r.ProposedBy = open.By
	r.ProposedNs = open.AtNs
}

func clearNextPeriods(r *command.Retention) {
	r.Next, r.ProposedBy, r.ProposedNs, r.ApprovedBy, r.FromNs, r.Undo = nil, nil, 0, nil, 0, nil
}

// activateShorterPeriods activates a tenant's approved periods, and restarts the scan for expired subjects.
func (a *applier) activateShorterPeriods(tenant, event string) error {
	r, err := LoadRetention(a, tenant)
	if err != nil {
		return err
	}
	e := a.activatePeriods(tenant, event, r)
	r.Looked = ""
	if err := a.Store(table.Retentions, table.Key(tenant), r); err != nil {
		return err
	}
	_, err = eventlog.Append(&a.Context, tenant, e)
	return err
}

// PeriodFacts returns retention periods as the facts of an audit event.
func PeriodFacts(p *command.Periods) map[string]string {
	facts := map[string]string{"pictures": fmt.Sprint(p.Pictures), "templates": fmt.Sprint(p.Templates), "results": fmt.Sprint(p.Results)}
	if p.Recordings != 0 {
		facts["recordings"] = fmt.Sprint(p.Recordings)
	}
	return facts
}

// PeriodFlags returns retention periods as the flags of the commands that set and approve them.
func PeriodFlags(p *command.Periods) string {
	flags := fmt.Sprintf("--pictures %dm --templates %dm --results %dm", p.Pictures, p.Templates, p.Results)
	if p.Recordings != 0 {
		flags += fmt.Sprintf(" --recordings %dm", p.Recordings)
	}
	return flags
}

// longerPeriods returns the longer of each period. Either may be nil.
func longerPeriods(p, q *command.Periods) *command.Periods {
	longer := &command.Periods{
		Pictures:  max(p.GetPictures(), q.GetPictures()),
		Templates: max(p.GetTemplates(), q.GetTemplates()),
		Results:   max(p.GetResults(), q.GetResults()),
	}
	if p.GetRecordings() != 0 || q.GetRecordings() != 0 {
		longer.Recordings = max(RecordingMonths(p), RecordingMonths(q))
	}
	return longer
}

// Retention returns a tenant's retention settings. Periods is nil if nothing is deleted automatically.
func (v *View) Retention(tenant string) (*command.Retention, error) {
	return RetentionWithProposal(v, tenant)
}

// RetentionWithProposal is LoadRetention for reading only. Next also holds periods that are merely proposed.
func RetentionWithProposal(r db.Scanner, tenant string) (*command.Retention, error) {
	row, err := LoadRetention(r, tenant)
	if err != nil {
		return nil, err
	}
	return row, showProposals(r, row, tenant, anyObject, ProposedRetention)
}

func (c *checker) checkRetention(tenant string) error {
	return c.EachRow(table.Retentions, table.Key(tenant), func(k, b []byte) error {
		r := &command.Retention{}
		if string(k) != tenant { // another tenant whose id has this one as a prefix
			return nil
		}
		if ok, err := c.Decode(table.Retentions, k, b, r); !ok {
			return err
		}
		ok := (r.Periods == nil || areValidPeriods(r.Periods)) && (r.Next == nil || areValidPeriods(r.Next)) &&
			(r.FromNs != 0) == (c.Get(table.Deadlines, periodsDeadlineKey(tenant, r)) != nil)
		return c.Expect(ok, "retention", table.DescribeRow(table.Retentions, k),
			"the retention periods are invalid, or their activation deadline does not match")
	})
}
