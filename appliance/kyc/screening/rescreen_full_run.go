package screening

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"sync"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/base/task"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// fullRescreenings is what the leader keeps between two steps of the tenants' full rescreenings.
type fullRescreenings struct {
	mu     sync.Mutex                  // held during a step
	plans  map[string]*rescreeningPlan // keyed by tenant
	stalls rescreenFailures            // keyed by tenant
}

// fullRescreeningLoop runs RescreenFully until ctx is done. It is apart from rescreenLoop, so that a new list
// version never waits for it.
func (s *Service) fullRescreeningLoop(ctx context.Context) {
	task.Job{Every: checkpointEvery, Trouble: "the full rescreening is incomplete", Log: s.Log,
		Step: func(ctx context.Context) (bool, error) { return false, s.RescreenFully(ctx) }}.Run(ctx)
}

// RescreenFully advances every tenant's full rescreening as far as its pace allows. It acts only on an unsealed
// leader.
func (s *Service) RescreenFully(ctx context.Context) error {
	s.full.mu.Lock()
	defer s.full.mu.Unlock()
	if !s.Leading() || s.Keys.Sealed() {
		s.full.plans = nil
		s.full.stalls.store(nil)
		return nil
	}
	var errs []error
	plans, before, failing := map[string]*rescreeningPlan{}, s.full.stalls.load(), map[string]rescreenFailure{}
	err := s.eachPendingRescreening(func(t *command.Tenant, _ FullRescreening) {
		if s.Keys.TenantLocked(t.Id, t.Key) {
			return
		}
		r := &fullRun{s: s, caller: access.Caller{Tenant: t.Id}, plan: s.full.plans[t.Id]}
		err := r.advance(ctx)
		plans[t.Id] = r.plan
		if err == nil || isOvertaken(err) {
			return
		}
		st := rescreenFailure{since: cmp.Or(before[t.Id].since, s.Now()), err: err, skipped: errors.As(err, new(*skippedError))}
		if failing[t.Id] = st; !st.skipped || !before[t.Id].skipped { // each skipped customer is logged already
			errs = append(errs, fmt.Errorf("tenant %s: %w", t.Id, err))
		}
	})
	s.full.plans = plans
	s.full.stalls.store(failing)
	return errors.Join(append(errs, err)...)
}

// isOvertaken reports whether a step failed because a person, a list or the leader has changed something. The
// next step starts from the new state.
func isOvertaken(err error) bool {
	var r proposal.RefusalError
	return errors.Is(err, errNotLeading) ||
		errors.As(err, &r) && slices.Contains([]state.Refusal{state.RescreeningChanged, state.NoRescreening, state.ScreenAgain, state.NoList}, r.Refusal)
}

// fullRun is one turn of a tenant's full rescreening.
type fullRun struct {
	s      *Service
	caller access.Caller
	plan   *rescreeningPlan
}

// advance takes steps until the rescreening must wait or has finished. One that finds nothing new finishes
// without a start, because there is nothing to pace.
func (r *fullRun) advance(ctx context.Context) error {
	if err := r.preview(ctx); err != nil {
		return err
	}
	p := r.plan
	if len(p.queue) == 0 && !r.s.Now().Before(p.retryAt) {
		for _, session := range slices.Sorted(maps.Keys(p.skipped)) {
			p.queue = append(p.queue, plannedCustomer{sessions: []string{session}})
		}
	}
	for {
		f, err := r.s.loadFullRescreening(r.caller.Tenant)
		switch {
		case err != nil || !f.IsPending():
			return err
		case len(p.queue)+len(p.skipped) == 0:
			return r.finish(ctx, f)
		case f.Stage() == Due && r.s.Now().UnixNano() >= f.StartsNs:
			err = r.propose(ctx, &command.AdvanceRescreening{Start: true, Waiting: f.Waiting}, fullRescreeningEvent(r.caller, "started_automatically"))
		case f.Stage() == Running && len(p.queue) > 0 && f.OpenCases < int(f.MaxOpen):
			if err = r.raise(ctx, p.queue[0].sessions); err == nil {
				p.queue = p.queue[1:]
			}
		case len(p.skipped) > 0:
			first := slices.Min(slices.Collect(maps.Keys(p.skipped)))
			return &skippedError{len(p.skipped), first, p.skipped[first]}
		default:
			return nil
		}
		if err != nil {
			return err
		}
	}
}

// preview computes and records the plan, unless there is one for the tenant's current settings.
func (r *fullRun) preview(ctx context.Context) error {
	settings, err := r.s.settings(r.caller.Tenant)
	if err != nil {
		return err
	}
	if now := fmt.Sprint(settings); r.plan == nil || r.plan.settings != now {
		if r.plan, err = r.s.planRescreening(ctx, r.caller.Tenant); err != nil {
			return err
		}
		r.plan.settings = now
	}
	if r.plan.recorded {
		return nil
	}
	v, e := r.plan.preview, fullRescreeningEvent(r.caller, "previewed")
	e.Facts["compared"], e.Facts["cases"] = strconv.FormatUint(v.Compared, 10), strconv.FormatUint(v.Cases, 10)
	err = r.propose(ctx, &command.AdvanceRescreening{Preview: v, Waiting: v.Cases}, e)
	r.plan.recorded = err == nil
	return err
}

// raise screens one customer's sessions again and raises their alerts. Since the plan was made, the customer
// may have been erased, and the lists and judgements may have changed.
func (r *fullRun) raise(ctx context.Context, sessions []string) error {
	page, err := r.s.loadCustomers(r.caller.Tenant, sessions)
	if err != nil {
		return err
	}
	hits, with, err := r.s.unseenAlerts(ctx, r.caller.Tenant, page)
	if err != nil {
		return err
	}
	err = r.recordHits(ctx, hits, with)
	if err != nil && (isOvertaken(err) || !isRejected(err)) {
		return err
	}
	for _, session := range sessions {
		delete(r.plan.skipped, session)
	}
	for _, f := range page {
		if cause := cmp.Or(f.unreadable, err); cause != nil {
			r.s.skipInPlan(r.plan, f.session, cause)
		}
	}
	return nil
}

// loadCustomers returns those of the sessions that still exist.
func (s *Service) loadCustomers(tenant string, sessions []string) (page []customer, err error) {
	err = s.State.View(func(v *state.View) error {
		for _, id := range sessions {
			one, err := v.Session(tenant, id)
			if errors.Is(err, state.ErrNotFound) {
				continue
			}
			if err != nil {
				return err
			}
			f, err := loadCustomer(v, one)
			if err != nil {
				return err
			}
			page = append(page, f)
		}
		return nil
	})
	return page, err
}

func (r *fullRun) recordHits(ctx context.Context, hits []customerHit, with *command.Screened) error {
	triage, err := r.s.MonitoringTriage(r.caller.Tenant, HitReason)
	if err != nil {
		return err
	}
	continued := false
	for batch := range slices.Chunk(hits, maxBatch) {
		p := &command.AdvanceRescreening{Waiting: uint64(len(r.plan.queue) - 1), Continued: continued, Screened: with, Triage: triage, Reason: HitReason}
		var events []*command.Event
		for i := range batch {
			sealed, err1 := batch[i].seal()
			e, err2 := r.s.hitEvent(r.caller, &batch[i])
			if err := errors.Join(err1, err2); err != nil {
				return err
			}
			e.Reason = "new_matcher"
			p.Raised, events = append(p.Raised, sealed), append(events, e)
		}
		if err := r.propose(ctx, p, events...); err != nil {
			return err
		}
		continued = true
	}
	return nil
}

func (r *fullRun) finish(ctx context.Context, f FullRescreening) error {
	e := fullRescreeningEvent(r.caller, "finished")
	for name, n := range map[string]uint64{"compared": r.plan.preview.Compared, "unnamed": r.plan.preview.Unnamed, "hits": f.Alerts, "cases": f.Cases} {
		e.Facts[name] = strconv.FormatUint(n, 10)
	}
	return r.propose(ctx, &command.AdvanceRescreening{Finished: true}, e)
}

func (r *fullRun) propose(ctx context.Context, p *command.AdvanceRescreening, events ...*command.Event) error {
	p.Matcher = matcherVersion()
	_, err := r.s.Propose(ctx, r.caller, command.Type_ADVANCE_RESCREENING, p, nil, events...)
	return err
}
