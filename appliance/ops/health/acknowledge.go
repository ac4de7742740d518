package health

import (
	"context"
	"fmt"
	"slices"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/ops/membership"
	"gatehouse/cluster/watch"
	"gatehouse/store/audit"
	"gatehouse/store/command"
)

// MayAcknowledge reports whether the caller has the role to acknowledge the problems that it sees.
func MayAcknowledge(c access.Caller, platform bool) bool {
	return c.HasRole(access.PlatformAdmin) || !platform && c.HasRole(access.TenantAdmin)
}

// Acknowledge ends the alarm about the past events of one kind that the caller sees, and returns what it has covered.
func (s Sources) Acknowledge(ctx context.Context, c access.Caller, kind watch.Kind) (*membership.Problem, error) {
	d, err := s.Diagnose(ctx, c)
	if err != nil {
		return nil, err
	}
	i := slices.IndexFunc(d.Problems, func(p membership.Problem) bool { return p.Kind == string(kind) })
	switch {
	case i < 0:
		return nil, problem.New(problem.ClusterState, "no alarm %.64q is raised", kind).WithAdvice("'gatehouse status' lists the problems")
	case !MayAcknowledge(c, d.Platform):
		return nil, problem.New(problem.Forbidden, "acknowledging an alarm of the cluster requires the role platform_admin")
	case !kind.IsPast():
		return nil, problem.New(problem.ClusterState, "%s is a present condition, which ends when it is repaired", kind).WithAdvice(d.Problems[i].Fix)
	}
	a, _, _ := d.Alarm(kind)
	if own := slices.IndexFunc(d.tenantAlarms, func(a watch.Alarm) bool { return a.Kind == kind }); own >= 0 {
		a = d.tenantAlarms[own]
	}
	payload := &command.AcknowledgeAlarm{Home: c.Tenant, Occurrences: a.Occurrences()}
	e := proposal.Event(c, audit.AlarmAcknowledge, "tenant", c.Tenant)
	e.Facts = map[string]string{"alarm": string(kind), "detail": fmt.Sprintf("%.500s", a.Detail)}
	c.Tenant = "" // The command is cluster-wide.
	if _, err := s.Members.Propose(ctx, c, command.Type_ACKNOWLEDGE_ALARM, payload, nil, e); err != nil {
		return nil, err
	}
	return &d.Problems[i], nil
}
