package membership

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	alarm "gatehouse/cluster/watch"
)

// alarmProblems returns one problem for each kind of alarm, however many members raise it.
func (o *Overview) alarmProblems(isOutage bool) (all []Problem) {
	kinds := alarm.Kinds()
	for _, m := range o.Members {
		for _, k := range m.Report.Alarms {
			if !slices.Contains(kinds, k) { // of a newer release
				kinds = append(kinds, k)
			}
		}
	}
	for _, k := range kinds {
		if a, nodes, raised := o.Alarm(k); raised && !(isOutage && k.FollowsFromOutage()) {
			all = append(all, AlarmProblem(a, nodes...))
		}
	}
	return all
}

// Alarm merges the members' alarms of one kind, without those that are acknowledged or only follow from another. It
// names no nodes for a cluster-wide alarm.
func (o *Overview) Alarm(k alarm.Kind) (merged alarm.Alarm, nodes []string, raised bool) {
	var details []string
	for i := range o.Members {
		m := &o.Members[i]
		detail, has := o.measure(m, k)
		a, open := alarm.Alarm{Kind: k, Detail: detail}.Without(o.acknowledged)
		if !m.Up || !has || !open || slices.ContainsFunc(m.Report.Alarms, k.FollowsFrom) {
			continue
		}
		raised = true
		if !k.IsClusterWide() {
			nodes = append(nodes, m.Label())
		}
		isRepeated := slices.Contains(details, a.Detail) || details != nil && k.IsClusterWide() && !k.IsPast()
		if a.Detail != "" && !isRepeated {
			details = append(details, a.Detail)
		}
	}
	return alarm.Alarm{Kind: k, Detail: strings.Join(details, "; ")}, nodes, raised
}

// measure reports whether a member has an alarm. What the overview itself shows counts at once, before any node raises it.
func (o *Overview) measure(m *MemberStatus, k alarm.Kind) (detail string, raised bool) {
	switch k {
	case alarm.Full:
		return "", m.Report.Full
	case alarm.ZoneMajority:
		detail = o.ZoneMajority()
	case alarm.SlowLink:
		detail = o.SlowLinks()
	default:
		return m.Report.Details[k], slices.Contains(m.Report.Alarms, k)
	}
	return detail, detail != ""
}

// AlarmProblem describes an alarm of some nodes or, without any, of the cluster or a tenant.
func AlarmProblem(a alarm.Alarm, nodes ...string) Problem {
	cause := cmp.Or(a.Kind.Description(), fmt.Sprintf("There is an alarm that this release does not know, %.64q.", a.Kind))
	if nodes != nil {
		cause = "NODE: " + cause
	}
	if a.Detail != "" {
		cause += " Found: " + strings.TrimSuffix(a.Detail, ".") + "."
	}
	fix := cmp.Or(a.Kind.Advice(), "Run 'gatehouse status' there.")
	if a.Kind.IsPast() {
		fix += fmt.Sprintf(" To end the alarm, run 'gatehouse cluster acknowledge %s'.", a.Kind)
	}
	p := NewProblem(string(a.Kind), a.Kind.Runbook(), cause, fix, nodes...)
	if a.Kind == alarm.Differs { // The healthy nodes raise it too, and must not be replaced.
		p.Fix = fix
	}
	p.Past = a.Kind.IsPast()
	return p
}
