package finalise

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/ops/auditlog"
	"gatehouse/appliance/ops/membership"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

const (
	// sampleSize limits the newest events of one kind that the preview reads, each of which is verified against its log.
	sampleSize = 500
	// readBudget is how many reads of results the keys of a tenant's branches share. Verifying one takes up to a millisecond,
	// so a full sample for each of some hundred branches would outlast the request.
	readBudget = 10_000
	// minReads is enough to find a central system, nearly all of whose reads are of other branches.
	minReads = 10
)

// readsPerKey returns how many of its newest reads are examined for each key that will be confined to its branch.
func readsPerKey(clients []*command.Client) int {
	confined := 0
	for _, c := range clients {
		if willBeConfined(c) {
			confined++
		}
	}
	return min(max(readBudget/max(confined, 1), minReads), sampleSize)
}

// willBeConfined reports whether a key loses its access to other branches.
func willBeConfined(c *command.Client) bool { return isOperator(c) && c.Branch != "" && !c.OwnBranch }

// warnings returns what else would stop or change for a tenant, each with its step.
func (s *Service) warnings(ctx context.Context, tenant string) ([]string, error) {
	var clients []*command.Client
	var mixed []*command.Webhook
	var hasTwoOfficers bool
	if err := s.State.View(func(v *state.View) (err error) {
		if clients, err = v.Clients(tenant, "", math.MaxInt); err != nil {
			return err
		}
		if mixed, err = v.MixedWebhooks(tenant, s.Now()); err != nil {
			return err
		}
		hasTwoOfficers, err = v.HasTwoHolders(tenant, string(access.Compliance))
		return err
	}); err != nil {
		return nil, err
	}

	all := []string{}
	maxReads := readsPerKey(clients)
	for _, client := range clients {
		own, err := s.keyWarnings(ctx, client, maxReads)
		if err != nil {
			return nil, err
		}
		all = append(all, own...)
	}
	for _, w := range mixed {
		all = append(all, fmt.Sprintf("the webhook %s will no longer get document checks; to keep them, run "+
			"'gatehouse webhook change %[1]s URL --kind identity --kind reauthentication --kind document'", w.Id))
	}
	if !hasTwoOfficers {
		all = append(all, "it will take two compliance officers to lift a hold, unblock a face or clear an exact hit, and the tenant has fewer; appoint them")
	}

	held, err := s.holdWarnings(ctx, tenant)
	if err != nil {
		return nil, err
	}
	all = append(all, held...)

	_, waived, err := s.countDecisions(ctx, tenant)
	if waived > 0 {
		all = append(all, "it has accepted specimens, whose holders would stay on file as real customers; erase them, or make the cluster a trial")
	}
	return all, err
}

// keyWarnings returns what an operator's key has done lately, and will no longer be allowed to.
func (s *Service) keyWarnings(ctx context.Context, c *command.Client, maxReads int) (all []string, err error) {
	if !isOperator(c) {
		return nil, nil
	}
	recent := func(action audit.Action, limit int) ([]*audit.Leaf, error) {
		return s.AuditLog.Newest(ctx, c.Tenant, auditlog.Query{Actor: c.Id, Action: string(action), After: s.since(), Limit: limit})
	}

	if !slices.Contains(c.Roles, string(access.Reviewer)) && !slices.Contains(c.Roles, string(access.Compliance)) {
		screenings, err := recent(audit.ScreeningPerform, 1)
		if err != nil {
			return nil, err
		}
		if len(screenings) > 0 {
			all = append(all, fmt.Sprintf("the key %s (%s) screens names, which an operator no longer may; give that program a reviewer's key", c.Id, c.Name))
		}
	}
	if !willBeConfined(c) {
		return all, nil
	}

	reads, err := recent(audit.AccessResult, maxReads)
	if err != nil {
		return nil, err
	}
	return all, s.State.View(func(v *state.View) error {
		for _, read := range reads {
			session, err := v.Session(c.Tenant, read.Object.ID)
			if err != nil && !errors.Is(err, state.ErrNotFound) {
				return err
			}
			if err == nil && session.Branch != c.Branch {
				all = append(all, fmt.Sprintf("the key %s (%s) reads sessions of other branches than %s, which it will no longer reach; "+
					"give a central system a key without a branch", c.Id, c.Name, c.Branch))
				break
			}
		}
		return nil
	})
}

// countDecisions counts a tenant's newest decisions, and those of them that waived the specimen check.
func (s *Service) countDecisions(ctx context.Context, tenant string) (decided, waived int, err error) {
	newest, err := s.AuditLog.Newest(ctx, tenant, auditlog.Query{Action: string(audit.DecisionMake), Limit: sampleSize})
	for _, decision := range newest {
		if decision.Data["waived"] != nil {
			waived++
		}
	}
	return len(newest), waived, err
}

// mayBecomeTrial reports whether the cluster has been accepting specimens. A node's setting alone proves that only if nobody
// was verified yet, because it could have been added a minute ago.
func (s *Service) mayBecomeTrial(ctx context.Context) (bool, error) {
	tenants, err := s.realTenants()
	if err != nil {
		return false, err
	}
	hasDecided := false
	for _, t := range tenants {
		decided, waived, err := s.countDecisions(ctx, t.Id)
		if err != nil || waived > 0 {
			return waived > 0, err
		}
		hasDecided = hasDecided || decided > 0
	}

	o, err := s.Members.Overview()
	if err != nil {
		return false, err
	}
	accepts := func(m membership.MemberStatus) bool { return m.Report.Setup != nil && m.Report.Setup.Specimens }
	return !hasDecided && slices.ContainsFunc(o.Members, accepts), nil
}
