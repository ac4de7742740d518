package membership

import (
	"fmt"

	"gatehouse/appliance/base/barrier"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// The problems of a cluster with data of a release before 0.7.0.
const (
	OldData   = "old_data"
	Migrating = "migrating"
)

func unmigratedTenants(v *state.View) (closed []string, err error) {
	tenants, err := v.Tenants()
	for _, t := range tenants {
		if !barrier.IsMigrated(v, t.Id) {
			closed = append(closed, t.Id)
		}
	}
	return closed, err
}

// migrationProblems says who is not served, and how far their migration is. The problems name the nodes of this release, because
// that makes 'upgrade apply' roll a node back if the cluster was not ready for it.
func (o *Overview) migrationProblems() (all []Problem) {
	const runbook = "docs/operations/upgrade.md#the-maintenance-window"
	nodes := o.names(func(m *MemberStatus) bool { return m.Commands >= command.Version })
	if o.Active < command.OldestServed {
		cause := fmt.Sprintf("The data has command version %d, of a release before 0.7.0. NODE cannot serve anybody until it is migrated.", o.Active)
		fix := "Start this release on every node, and run 'gatehouse cluster finalise'. After that, you cannot go back."
		return []Problem{NewProblem(OldData, runbook, cause, fix, nodes...)}
	}

	var progress map[string]string
	for _, m := range o.Members {
		if m.Node == o.Leader {
			progress = m.Report.Migrations
		}
	}
	for _, tenant := range o.unmigrated {
		step, isKnown := progress[tenant]
		if !isKnown {
			step = "it begins once the leader is unsealed, and the tenant is not locked"
		}
		cause := fmt.Sprintf("Tenant %s is closed while its data is migrated (%s).", tenant, step)
		all = append(all, NewProblem(Migrating, runbook, cause, "Wait with 'gatehouse cluster status --watch 2s --until-steady'.", nodes...))
	}
	return all
}
