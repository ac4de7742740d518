package health

import (
	"context"
	"fmt"
	"slices"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/manual"
	"gatehouse/appliance/ops/membership"
	"gatehouse/cluster/watch"
	"gatehouse/store/state"
)

// commitTimeout limits the trial write. It leaves a command the time to ask a second node within five seconds.
const commitTimeout = 2 * time.Second

// Diagnosis is the cluster's health as one caller may see it. All status commands and pages draw on it.
type Diagnosis struct {
	*membership.Overview
	Platform bool                 // the caller's tenant runs the cluster
	Problems []membership.Problem // the most urgent first
	// Advice has a line for each problem of the cluster itself, and none for those of its traffic.
	Advice []string

	unredacted   []membership.Problem // of the cluster itself
	tenantAlarms []watch.Alarm
}

// CanWrite reports whether a write can commit.
func (d *Diagnosis) CanWrite() bool { return !slices.ContainsFunc(d.Problems, membership.IsOutage) }

// Diagnose lists the problems. It needs no majority, and waits for other nodes no longer than commitTimeout.
func (s Sources) Diagnose(ctx context.Context, c access.Caller) (*Diagnosis, error) {
	o, err := s.Members.Overview()
	if err != nil {
		return nil, err
	}
	var commitErr error
	if o.Quorum {
		ctx, cancel := context.WithTimeout(ctx, commitTimeout)
		defer cancel()
		commitErr = s.Node.CheckCommit(ctx)
		// The node has caught up, or knows why it cannot. If it has just removed itself, Raft may have stopped.
		if later, err := s.Members.Overview(); err == nil {
			o = later
		}
	}
	d := &Diagnosis{Overview: o, Problems: []membership.Problem{}, Advice: []string{}, unredacted: o.Problems(commitErr)}
	if d.Platform, err = s.IsPlatformTenant(c); err != nil {
		return nil, err
	}
	mayRead := c.CanAccess(access.RouteOf("getStatus"))
	if d.Platform && mayRead {
		for _, p := range d.unredacted {
			d.Problems = append(d.Problems, p)
			d.Advice = append(d.Advice, manual.Cite(p.Cause+" "+p.Fix, p.Runbook))
		}
	} else if len(d.unredacted) > 0 {
		d.Problems = append(d.Problems, redact(d.unredacted))
		d.Advice = append(d.Advice, "the cluster needs attention from its administrators")
	}
	if !mayRead {
		return d, nil
	}
	return d, s.addTrafficProblems(ctx, d, c)
}

// IsPlatformTenant reports whether the caller belongs to the tenant that operates the cluster.
func (s Sources) IsPlatformTenant(c access.Caller) (bool, error) {
	if c.Client == "" {
		return false, nil
	}
	if c.HasRole(access.PlatformAdmin) {
		return true, nil
	}
	return state.Read(s.State, func(v *state.View) (bool, error) { return v.IsPlatformTenant(c.Tenant) })
}

// redact keeps of the problems only whether anything can be written.
func redact(all []membership.Problem) membership.Problem {
	kind, cause := "cluster_problem", "The cluster needs attention from its administrators."
	if i := slices.IndexFunc(all, membership.IsOutage); i >= 0 {
		kind, cause = all[i].Kind, "Nothing can be written. "+cause
	}
	return membership.NewProblem(kind, "docs/runbook.md", cause, "Ask them to run 'gatehouse cluster status'.")
}

// TenantAlarms returns the alarms about the caller's tenant. The platform tenant learns of emergency access from the nodes' alarms.
func (s Sources) TenantAlarms(c access.Caller, platform bool) (all []watch.Alarm, err error) {
	err = s.State.View(func(v *state.View) error {
		issued, err := v.DescribeEmergencies(c.Tenant)
		if err != nil || issued == "" || platform {
			return err
		}
		acknowledged, err := v.Acknowledged()
		if a, raised := (watch.Alarm{Kind: watch.EmergencyAccess, Detail: issued, Tenant: c.Tenant}).Without(acknowledged); raised {
			all = append(all, a)
		}
		return err
	})
	for _, a := range s.Anomalies.Active(c, platform) {
		all = append(all, a.Alarm)
	}
	return all, err
}

// addTrafficProblems adds the tenant's alarms, and the events that do not reach their receivers.
func (s Sources) addTrafficProblems(ctx context.Context, d *Diagnosis, c access.Caller) (err error) {
	d.tenantAlarms, err = s.TenantAlarms(c, d.Platform)
	for _, a := range d.tenantAlarms {
		d.Problems = append(d.Problems, membership.AlarmProblem(a))
	}
	if err != nil || !d.CanWrite() { // Only a working leader sends events.
		return err
	}
	tenant := c.Tenant
	if d.Platform {
		tenant = ""
	}
	for _, sink := range s.Forward.Status() {
		if sink.Alarm && d.Platform {
			d.Problems = append(d.Problems, membership.NewProblem("forwarding_late", "docs/runbook.md#audit-events-are-not-forwarded",
				"Audit events do not reach "+sink.Name+".", "Repair the receiver or the network: 'gatehouse status' has the last error."))
		}
	}
	if why := s.Lists.ClosedGate(ctx, c.Tenant); why != "" && !d.Platform { // the platform sees the nodes' alarm
		d.Problems = append(d.Problems, membership.AlarmProblem(watch.Alarm{Kind: watch.ApprovalsStopped, Detail: why}))
	}
	backlog, err := s.Webhooks.Status(tenant)
	if backlog.Filling != "" && !d.Platform { // the platform sees the nodes' alarm
		d.Problems = append(d.Problems, membership.AlarmProblem(watch.Alarm{Kind: watch.WebhookFilling, Detail: backlog.Filling}))
	}
	if backlog.Alarm {
		d.Problems = append(d.Problems, membership.NewProblem("webhooks_late", "docs/runbook.md#webhooks",
			fmt.Sprintf("An event has waited %v for a webhook's receiver.", backlog.Oldest.Round(time.Second)),
			"Repair the receiver: 'gatehouse webhook test WEBHOOK' prints the cause."))
	}
	return err
}
