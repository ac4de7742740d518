package finalise

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/appliance/ops/health"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/state"
)

const (
	// Window is how far the preview looks back: far enough to see what a bank does once a month.
	Window = 30 * 24 * time.Hour
	// pageSize keeps each view of the state short.
	pageSize = 1000
)

// Preview returns what finalising the upgrade from 0.7.0 would change. It writes nothing.
func (s *Service) Preview(ctx context.Context) (*api.FinalisePreview, error) {
	if err := s.Cluster.Read(ctx); err != nil {
		return nil, err
	}
	if err := s.State.View(checkAwaitsMode); err != nil {
		return nil, err
	}

	var err error
	out := &api.FinalisePreview{Since: s.since().UTC(), Tenants: []api.TenantPreview{}}
	if out.Conditions, err = s.GoLive.ClusterConditions(ctx); err != nil {
		return nil, err
	}
	if out.MayBecomeTrial, err = s.mayBecomeTrial(ctx); err != nil {
		return nil, err
	}
	tenants, err := s.realTenants()
	if err != nil {
		return nil, err
	}

	for _, t := range tenants {
		own := api.TenantPreview{Tenant: t.Id, Organisation: t.Name, Serves: s.serves(t), Keys: []api.KeyPreview{}}
		if own.Conditions, err = s.tenantConditions(ctx, t); err != nil {
			return nil, err
		}
		if err := s.countSessions(ctx, t.Id, &own); err != nil {
			return nil, err
		}
		if own.Warnings, err = s.warnings(ctx, t.Id); err != nil {
			return nil, err
		}
		out.Tenants = append(out.Tenants, own)
	}
	return out, nil
}

func checkAwaitsMode(v *state.View) error {
	if v.HasSafeDefaults() {
		return problem.New(problem.ClusterState, "there is nothing to preview: the cluster is live or a trial already").WithAdvice("run 'gatehouse ready'")
	}
	return nil
}

func (s *Service) since() time.Time { return s.Now().Add(-Window) }

// tenantConditions adds to those of a new tenant what only an existing one can lose.
func (s *Service) tenantConditions(ctx context.Context, t *command.Tenant) (health.Conditions, error) {
	if s.Keys.TenantLocked(t.Id, t.Key) {
		return health.Conditions{openCondition("unlocked", "The tenant can be read", "its key in the HSM is not available", "gatehouse tenant key status")}, nil
	}
	all, err := s.GoLive.TenantConditions(ctx, t.Id)
	if err != nil {
		return nil, err
	}
	networks, err := s.networkConditions(t)
	return append(all, networks...), err
}

func openCondition(name, title, problem, fix string) api.GoLiveItem {
	return api.GoLiveItem{Name: name, Title: title, Condition: new(true), Problem: &problem, Fix: &fix}
}

// countSessions counts the recent sessions whose approval rests on a selfie without the challenge, and finds the keys that sent them.
func (s *Service) countSessions(ctx context.Context, tenant string, out *api.TenantPreview) error {
	senders := map[string]*api.KeyPreview{}
	for r := (state.SessionRange{From: id.LowerBound(id.Session, s.since())}); ctx.Err() == nil; {
		page, cases, err := s.readPage(tenant, r)
		if err != nil {
			return err
		}
		for _, session := range page {
			if senders[session.CreatedBy] == nil {
				senders[session.CreatedBy] = &api.KeyPreview{Client: session.CreatedBy}
			}
			count(session, cases[session.Id], senders[session.CreatedBy], out)
			r.Advance(session.Id)
		}
		if len(page) < pageSize {
			break
		}
	}

	return cmp.Or(ctx.Err(), s.State.View(func(v *state.View) error {
		for _, sender := range slices.Sorted(maps.Keys(senders)) {
			client, err := v.Client(tenant, sender)
			if err != nil && !errors.Is(err, state.ErrNotFound) { // a teller in the console needs no grant
				return err
			}
			if key := senders[sender]; key.Claimed > 0 && isOperator(client) {
				key.Name = client.Name
				out.Keys = append(out.Keys, *key)
			}
		}
		return nil
	}))
}

// readPage returns the next sessions in a range, and the cases of those that have one. It leaves out a case that a list has opened
// about an approval by the rules, because its steps do not show that.
func (s *Service) readPage(tenant string, r state.SessionRange) (page []*command.Session, cases map[string]*command.Case, err error) {
	cases = map[string]*command.Case{}
	err = s.State.View(func(v *state.View) (err error) {
		if page, err = v.SessionsInRange(tenant, r, pageSize); err != nil {
			return err
		}
		for _, session := range page {
			if cases[session.Id], err = v.Case(tenant, session.Id); err != nil && !errors.Is(err, state.ErrNotFound) {
				return err
			}
			hits, err := state.LoadRaisedHits(v, tenant, session.Id)
			if err != nil {
				return err
			}
			if slices.ContainsFunc(hits, (*command.Raised).GetApproved) && !slices.ContainsFunc(cases[session.Id].GetSteps(), isReopenedByList) {
				delete(cases, session.Id)
			}
		}
		return nil
	})
	return page, cases, err
}

// isReopenedByList reports whether a list has reopened a case that was there before.
func isReopenedByList(step *command.Step) bool { return step.Reason == string(state.ListChanged) }

// isApprovedByPeople reports whether the approval of a session came from its case, which may be nil. It did not if the case began
// with an alert, a finding or a doubt about a customer whom the rules had approved.
func isApprovedByPeople(c *command.Case) bool {
	steps := c.GetSteps()
	beginsReopened := len(steps) > 0 && steps[0].Action == state.StepReopen
	if beginsReopened && (steps[0].Reason != "" || slices.Contains(c.Reasons, state.ReasonDoubted)) {
		return false
	}
	return c.GetFollows() != "" || slices.ContainsFunc(steps, func(step *command.Step) bool { return step.Action == state.StepDecide })
}

// count adds a session to the figures of its sender and its tenant. c is its case, or nil.
func count(s *command.Session, c *command.Case, sender *api.KeyPreview, tenant *api.TenantPreview) {
	if state.IsMonitoring(s) || !state.TakesSelfie(s) {
		return
	}
	channel, isUploaded := s.Consent.GetChannel(), s.Ticket == nil
	if isUploaded && slices.Contains([]string{"web", "app", "phone"}, channel) {
		sender.Remote++
	}
	wasApproved := s.Outcome == state.Approved || s.Past.GetApproved() // a case may have come since
	if !wasApproved || isApprovedByPeople(c) {
		return
	}

	tenant.Approved++
	isClaimed := s.Attended || channel == "branch"
	switch {
	case s.Presence == ruleset.PresenceChallenge:
	case isUploaded && isClaimed:
		sender.Claimed++
	default:
		tenant.ToReview++
	}
}
