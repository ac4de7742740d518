package screening

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/base/walk"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// fullRescreeningKind is the kind of the full rescreening's job.
const fullRescreeningKind = "full_rescreening"

// fullRescreeningJobs returns the full rescreenings that have work to do. They have no deadline, because people set their pace.
func (s *Service) fullRescreeningJobs() (jobs []walk.Job, err error) {
	active := map[string]bool{}
	err = s.eachPendingRescreening(func(t *command.Tenant, f FullRescreening) {
		active[t.Id] = s.canRescreen(t)
		isStarting := f.Stage() == Due && s.Now().UnixNano() >= f.StartsNs
		if f.Preview != nil && f.Stage() != Running && !isStarting {
			return
		}

		j := walk.Job{
			Key:      walk.Key{Kind: fullRescreeningKind, Tenant: t.Id},
			Priority: walk.Normal,
			Done:     f.Cases,
			Total:    f.Cases + f.Waiting,
		}
		if f.StartedNs != 0 {
			j.Since = time.Unix(0, f.StartedNs)
		}
		if active[t.Id] {
			j.Run = func(ctx context.Context, w *walk.Worker) error { return s.rescreenFully(ctx, w, t.Id) }
		}
		jobs = append(jobs, j)
	})

	for tenant := range s.plans.Range {
		if !active[tenant.(string)] {
			s.plans.Delete(tenant)
		}
	}
	return jobs, err
}

// rescreenFully advances a tenant's full rescreening as far as its pace allows.
func (s *Service) rescreenFully(ctx context.Context, w *walk.Worker, tenant string) error {
	matcher, err := s.matcherVersion()
	if err != nil {
		return err
	}
	r := &fullRun{s: s, worker: w, caller: access.Caller{Tenant: tenant}, matcher: matcher}
	if plan, exists := s.plans.Load(tenant); exists {
		r.plan = plan.(*rescreeningPlan)
	}

	err = r.advance(ctx)
	if r.plan != nil {
		s.plans.Store(tenant, r.plan)
	}
	if isOvertaken(err) {
		return nil
	}
	return err
}

// isOvertaken reports whether a step failed because a person or a list has changed something. The
// next step starts from the new state.
func isOvertaken(err error) bool {
	var r proposal.RefusalError
	return errors.As(err, &r) && slices.Contains([]state.Refusal{state.RescreeningChanged, state.NoRescreening, state.ScreenAgain, state.NoList}, r.Refusal)
}

// fullRun is one turn of a tenant's full rescreening.
type fullRun struct {
	s       *Service
	worker  *walk.Worker
	caller  access.Caller
	matcher uint32
	plan    *rescreeningPlan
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
			e := fullRescreeningEvent(r.caller, r.matcher, "started_automatically")
			err = r.propose(ctx, &command.AdvanceRescreening{Start: true, Waiting: f.Waiting}, e)
		case f.Stage() == Running && len(p.queue) > 0 && f.OpenCases < int(f.MaxOpen):
			if err = r.raise(ctx, p.queue[0].sessions); err == nil {
				p.queue = p.queue[1:]
			}
		case len(p.skipped) > 0:
			return skippedError(p.skipped)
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
	if now := fmt.Sprint(r.matcher, settings); r.plan == nil || r.plan.settings != now {
		if r.plan, err = r.s.planRescreening(ctx, r.worker, r.caller.Tenant); err != nil {
			return err
		}
		r.plan.settings = now
	}
	if r.plan.recorded {
		return nil
	}
	v, e := r.plan.preview, fullRescreeningEvent(r.caller, r.matcher, "previewed")
	e.Facts["compared"], e.Facts["cases"] = strconv.FormatUint(v.Compared, 10), strconv.FormatUint(v.Cases, 10)
	err = r.propose(ctx, &command.AdvanceRescreening{Preview: v, Waiting: v.Cases}, e)
	r.plan.recorded = err == nil
	return err
}

// raise screens one customer's sessions again and raises their alerts. Since the plan was made, the customer
// may have been erased, and the lists and judgements may have changed.
func (r *fullRun) raise(ctx context.Context, sessions []string) error {
	found, err := r.s.unseenAlerts(ctx, r.worker, r.caller.Tenant, sessions)
	if err != nil {
		return err
	}
	err = r.recordHits(ctx, hitsOf(found.noted), found.with)
	if err != nil && (isOvertaken(err) || !isRejected(err)) {
		return err
	}
	for _, session := range sessions {
		delete(r.plan.skipped, session)
	}
	for _, f := range found.noted {
		if cause := cmp.Or(f.unreadable, err); cause != nil {
			r.s.skipInPlan(r.plan, f.session, cause)
		}
	}
	return nil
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
	e := fullRescreeningEvent(r.caller, r.matcher, "finished")
	for name, n := range map[string]uint64{"compared": r.plan.preview.Compared, "unnamed": r.plan.preview.Unnamed, "hits": f.Alerts, "cases": f.Cases} {
		e.Facts[name] = strconv.FormatUint(n, 10)
	}
	return r.propose(ctx, &command.AdvanceRescreening{Finished: true}, e)
}

func (r *fullRun) propose(ctx context.Context, p *command.AdvanceRescreening, events ...*command.Event) error {
	p.Matcher = r.matcher
	_, err := r.s.Propose(ctx, r.caller, command.Type_ADVANCE_RESCREENING, p, nil, events...)
	return err
}
