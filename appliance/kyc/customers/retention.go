package customers

import (
	"context"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/records"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/state"
)

// Retention manages how long a bank keeps personal data: a tenant's retention periods, a preview of what they would
// delete, and legal holds. It is safe for concurrent use.
//
// The state machine does the deleting, by the time in its commands. Retention must never delete anything, nor show
// personal data before the access is in the audit log.
type Retention struct{ store *records.Store }

// NewRetention returns a Retention.
func NewRetention(store *records.Store) *Retention { return &Retention{store} }

// DefaultPeriods returns the periods that the console suggests.
func DefaultPeriods() *command.Periods {
	return &command.Periods{Pictures: state.DefaultMonths, Templates: state.DefaultMonths, Results: state.DefaultMonths}
}

// Retention returns the retention settings of the caller's tenant. They have no periods if nothing is deleted
// automatically.
func (s *Retention) Retention(ctx context.Context, c access.Caller) (r *command.Retention, err error) {
	if err := s.store.Cluster.Read(ctx); err != nil {
		return nil, err
	}
	return s.LocalRetention(c)
}

// LocalRetention is like Retention, but reads this node's state and so works without a quorum.
func (s *Retention) LocalRetention(c access.Caller) (*command.Retention, error) {
	return state.Read(s.store.State, func(v *state.View) (*command.Retention, error) { return v.Retention(c.Tenant) })
}

// validatePeriods returns a problem if the periods are invalid.
func validatePeriods(p *command.Periods) error {
	for _, one := range []struct {
		name          string
		months, least uint32
	}{{"results", p.Results, state.MinResultMonths}, {"pictures", p.Pictures, 1}, {"templates", p.Templates, 1}, {"recordings", state.RecordingMonths(p), 1}} {
		switch {
		case one.months < one.least || one.months > state.MaxMonths:
			return problem.New(problem.BadValue, "%s must be kept for %d to %d months", one.name, one.least, state.MaxMonths).WithField(one.name)
		case one.months > p.Results:
			return problem.New(problem.BadValue, "%s cannot be kept longer than results", one.name).WithField(one.name)
		}
	}
	return nil
}

// Propose proposes new periods. They apply at once if nothing would be deleted sooner. Otherwise they need
// four-eyes approval and a day's wait.
func (s *Retention) Propose(ctx context.Context, c access.Caller, p *command.Periods) (*command.Retention, error) {
	return s.proposeChange(ctx, c, audit.ConfigPropose, &command.SetRetention{Periods: p}, nil)
}

// Approve approves another person's proposal, which must have exactly these periods.
func (s *Retention) Approve(ctx context.Context, c access.Caller, p *command.Periods, idem *proposal.Idempotency) (*command.Retention, error) {
	return s.proposeChange(ctx, c, audit.ConfigApprove, &command.SetRetention{Periods: p, Approve: true}, idem)
}

// Withdraw withdraws a proposal, even an approved one, that has not taken effect yet.
func (s *Retention) Withdraw(ctx context.Context, c access.Caller, idem *proposal.Idempotency) (*command.Retention, error) {
	return s.proposeChange(ctx, c, audit.ConfigReject, &command.SetRetention{Withdraw: true}, idem)
}

// Undo asks for the periods of an earlier version or, if version is 0, of the one before the active version. Like any
// others, they apply at once only if nothing would be deleted sooner.
func (s *Retention) Undo(ctx context.Context, c access.Caller, version uint64, idem *proposal.Idempotency) (*command.Retention, error) {
	e := proposal.Event(c, audit.ConfigPropose, "retention", c.Tenant)
	a, err := s.store.Propose(ctx, c, command.Type_UNDO_RETENTION, &command.UndoRetention{Version: version}, idem, e)
	if state.Refusal(a.GetRefusal()) == state.NoPolicy && version == 0 {
		return nil, problem.New(problem.NotFound, "there are no earlier retention periods").WithAdvice("set the periods that you want")
	}
	if err != nil {
		return nil, err
	}
	return s.Retention(ctx, c)
}

func (s *Retention) proposeChange(ctx context.Context, c access.Caller, what audit.Action, p *command.SetRetention,
	idem *proposal.Idempotency) (*command.Retention, error) {
	e := proposal.Event(c, what, "retention", c.Tenant)
	if p.Periods != nil {
		if c.Test == state.LoadTestTenant {
			return nil, problem.New(problem.Forbidden, "a load-test tenant cannot have retention periods: its sessions are deleted automatically").
				WithAdvice("set the periods in a real tenant, or try them in a tenant for specimens")
		}
		if err := validatePeriods(p.Periods); err != nil {
			return nil, err
		}
		e.Facts = state.PeriodFacts(p.Periods)
	}
	a, err := s.store.Propose(ctx, c, command.Type_SET_RETENTION, p, idem, e)
	if state.Refusal(a.GetRefusal()) == state.SamePerson {
		return nil, problem.New(problem.SecondPerson, "you have proposed these periods yourself").WithAdvice("have another person approve them")
	}
	if err != nil {
		return nil, err
	}
	return s.Retention(ctx, c)
}

// RetentionQuery holds the parameters of a deletion preview.
type RetentionQuery struct {
	Periods *command.Periods // nil means the active periods, or else the defaults
	Until   time.Time        // zero means now
	After   string           // Next of the previous page
}

// RetentionPreview is one page of the data that would be deleted.
type RetentionPreview struct {
	Periods  *command.Periods
	Until    time.Time
	Subjects []state.ExpiringSubject
	Next     string // empty on the last page
}

// Preview returns what would be deleted by q.Until, and deletes nothing. A page may be short or empty,
// because each scans a bounded number of subjects.
func (s *Retention) Preview(ctx context.Context, c access.Caller, q RetentionQuery) (*RetentionPreview, error) {
	if q.Periods != nil {
		if err := validatePeriods(q.Periods); err != nil {
			return nil, err
		}
	}
	r, err := s.Retention(ctx, c)
	if err != nil {
		return nil, err
	}
	p := &RetentionPreview{Periods: q.Periods, Until: q.Until}
	if p.Periods == nil {
		p.Periods = r.Periods
	}
	if p.Periods == nil {
		p.Periods = DefaultPeriods()
	}
	if p.Until.IsZero() {
		p.Until = s.store.Now()
	}
	err = s.store.State.View(func(v *state.View) (err error) {
		p.Subjects, p.Next, err = v.ExpiringSubjects(c.Tenant, p.Periods, p.Until.UnixNano(), q.After)
		return err
	})
	return p, err
}

// SetRelationship records whether a person is a current or former customer, and returns the effective time.
// Only compliance may set since, because backdating can make data due for deletion at once.
func (s *Retention) SetRelationship(ctx context.Context, c access.Caller, subject, is string, since time.Time) (time.Time, error) {
	now := s.store.Now()
	switch {
	case is != state.RelationshipActive && is != state.RelationshipEnded:
		return since, problem.New(problem.BadValue, "state must be %s or %s", state.RelationshipActive, state.RelationshipEnded).WithField("state")
	case since.IsZero():
		since = now
	case since.After(now) || since.Year() < 1970:
		return since, problem.New(problem.BadValue, "since must not be in the future, nor before 1970").WithField("since")
	case !c.HasRole(access.Compliance):
		return since, problem.New(problem.Forbidden,
			"setting since requires the role compliance").WithField("since").WithAdvice("leave it out to use the current time")
	}
	e := proposal.Event(c, audit.SubjectRelationship, "subject", subject)
	e.Subject, e.Reason = subject, is
	e.Facts = map[string]string{"since": since.UTC().Format(time.DateOnly)}
	p := &command.SetRelationship{Subject: subject, Relationship: is, SinceNs: since.UnixNano()}
	if is == state.RelationshipActive {
		p.Report = s.store.NewID(id.Session)
	}
	_, err := s.store.Propose(ctx, c, command.Type_SET_RELATIONSHIP, p, nil, e)
	return since, err
}
