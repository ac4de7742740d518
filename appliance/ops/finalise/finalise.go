// Package finalise completes an upgrade. The upgrade from 0.7.0 also makes the cluster live or a trial, so the package previews
// that change, and applies the administrators' choices in the entry that activates the new version.
//
// Until then a node may roll back, so nothing may be stored that 0.7.0 does not understand. The first administrator's proposal is
// therefore only an event in the audit log.
package finalise

import (
	"context"
	"errors"
	"slices"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/opt"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/policy"
	"gatehouse/appliance/kyc/standing"
	"gatehouse/appliance/ops/auditlog"
	"gatehouse/appliance/ops/health"
	"gatehouse/appliance/ops/membership"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

const (
	runPreview = "run 'gatehouse cluster finalise --preview FILE', and take its steps"
	notYet     = "the upgrade cannot be finalised yet"
)

// Service finalises upgrades. It is safe for concurrent use.
type Service struct {
	proposal.Backend
	Members  *membership.Service
	GoLive   *health.GoLive
	AuditLog *auditlog.Service
	Policies *policy.Manager
	Standing *standing.Service
}

// Finalise raises the active version to the newest that all members support. choices may be nil.
// Errors: problems NotLive and AwaitsApproval.
func (s *Service) Finalise(ctx context.Context, c access.Caller, choices *api.FinaliseChoices) error {
	version, err := s.Members.NextVersion(ctx)
	if err != nil {
		return err
	}
	var hasMode, isDemo bool
	if err := s.State.View(func(v *state.View) error {
		found, err := v.BootstrapRecord()
		hasMode = v.HasSafeDefaults()
		isDemo = found.GetDemo()
		return err
	}); err != nil {
		return err
	}

	p := &command.Finalise{Version: version}
	if hasMode || isDemo || version < state.SinceSafeDefaults { // a demo can only be a trial
		return s.Members.Activate(ctx, c, p, nil)
	}
	if opt.Value(opt.Value(choices).Trial) {
		err = s.chooseTrial(ctx, p)
	} else {
		err = s.chooseLive(ctx, p, choices)
	}
	if err != nil {
		return err
	}

	facts, err := s.requireApproval(ctx, c, p)
	if err != nil {
		return err
	}
	return s.Members.Activate(ctx, c, p, facts)
}

func (s *Service) chooseTrial(ctx context.Context, p *command.Finalise) error {
	may, err := s.mayBecomeTrial(ctx)
	if err != nil {
		return err
	}
	if !may {
		return problem.New(problem.BadValue, "only a cluster that has been accepting specimens can become a trial").WithField("trial")
	}
	p.Trial = true
	return nil
}

// chooseLive adds each tenant's choices to p, and refuses them while a condition is open. It checks all that the state will,
// because a refused entry with choices would stop a node that rolls back.
func (s *Service) chooseLive(ctx context.Context, p *command.Finalise, choices *api.FinaliseChoices) error {
	tenants, err := s.realTenants()
	if err != nil {
		return err
	}
	chosen, err := s.checkChoices(tenants, opt.Value(opt.Value(choices).Tenants))
	if err != nil {
		return err
	}
	open, err := s.GoLive.ClusterConditions(ctx)
	if err != nil {
		return err
	}

	for _, t := range tenants {
		own := &command.TenantChoices{
			Tenant:           t.Id,
			ScreensElsewhere: opt.Value(chosen[t.Id].ScreensElsewhere),
			MayVouch:         slices.Compact(slices.Sorted(slices.Values(opt.Value(chosen[t.Id].MayVouch)))),
		}
		p.Tenants = append(p.Tenants, own)
		if !s.serves(t) || s.GoLive.Waived { // it goes live by itself, once it meets the conditions
			continue
		}

		own.Live = true
		conditions, err := s.tenantConditions(ctx, t)
		if err != nil {
			return err
		}
		for _, item := range conditions.Open() {
			if item.Name != health.ScreeningCondition || !own.ScreensElsewhere {
				item.Problem = new(t.Name + ": " + *item.Problem)
				open = append(open, item)
			}
		}
	}
	if s.GoLive.Waived {
		return nil
	}

	if refusal := new(problem.Problem); errors.As(open.Refusal(notYet), &refusal) {
		return refusal.WithAdvice(runPreview)
	}
	if choices != nil {
		return nil
	}
	return s.checkNothingToChoose(ctx, tenants)
}

// checkChoices returns the choices by tenant.
func (s *Service) checkChoices(tenants []*command.Tenant, all []api.TenantChoices) (map[string]api.TenantChoices, error) {
	chosen := map[string]api.TenantChoices{}
	return chosen, s.State.View(func(v *state.View) error {
		for _, own := range all {
			if _, isRepeated := chosen[own.Tenant]; isRepeated || !slices.ContainsFunc(tenants, func(t *command.Tenant) bool { return t.Id == own.Tenant }) {
				return problem.New(problem.BadValue, "the tenant %.64q is unknown, is for tests, or is listed twice", own.Tenant).WithField("tenants")
			}
			chosen[own.Tenant] = own

			for _, id := range opt.Value(own.MayVouch) {
				client, err := v.Client(own.Tenant, id)
				if err != nil && !errors.Is(err, state.ErrNotFound) {
					return err
				}
				if !isOperator(client) {
					return problem.New(problem.BadValue, "%.64q is no operator's key of the tenant %s, or is revoked", id, own.Tenant).WithField("may_vouch")
				}
			}
		}
		return nil
	})
}

// checkNothingToChoose keeps an administrator who has not seen the preview from sending a branch's customers to review.
func (s *Service) checkNothingToChoose(ctx context.Context, tenants []*command.Tenant) error {
	for _, t := range tenants {
		var counted api.TenantPreview
		if err := s.countSessions(ctx, t.Id, &counted); err != nil {
			return err
		}
		if len(counted.Keys) > 0 || counted.ToReview > 0 {
			return problem.New(problem.NotLive, "%s: without choices, sessions of %s would go to review that the rules approve today", notYet, t.Name).
				WithAdvice(runPreview)
		}
	}
	return nil
}

// realTenants returns the tenants that are not for tests.
func (s *Service) realTenants() ([]*command.Tenant, error) {
	all, err := state.Read(s.State, (*state.View).Tenants)
	return slices.DeleteFunc(all, func(t *command.Tenant) bool { return t.Test != "" }), err
}

// serves reports whether a tenant has customers who would notice a refusal. A suspended one could not meet the conditions.
func (s *Service) serves(t *command.Tenant) bool {
	hasSessions, err := state.Read(s.State, func(v *state.View) (bool, error) {
		some, err := v.SessionsInRange(t.Id, state.SessionRange{}, 1)
		return len(some) > 0, err
	})
	return t.SuspendedNs == 0 && (hasSessions || err != nil)
}

// isOperator reports whether a client, which may be nil, can send sessions.
func isOperator(c *command.Client) bool {
	return c.GetRevokedNs() == 0 && slices.Contains(c.GetRoles(), string(access.Operator))
}
