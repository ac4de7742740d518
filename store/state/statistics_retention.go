package state

import (
	"time"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
	"gatehouse/store/state/tally"
)

// sinceStatisticsRetention is the version from which a tenant can limit how long its statistics are kept.
const sinceStatisticsRetention = 6

const (
	// MinStatisticsDays leaves the four weeks from which the anomaly alarms take the usual volume.
	MinStatisticsDays = 35
	// MaxStatisticsDays is a hundred years.
	MaxStatisticsDays = 36500
	// statisticsGrace is the time in which a mistyped period can be undone before it deletes anything.
	statisticsGrace = 24 * time.Hour
)

// StatisticsDays returns for how many days a tenant keeps its statistics, or 0 if it keeps them for good.
func (v *View) StatisticsDays(tenant string) (int, error) {
	days, _, err := statisticsPeriod(v, tenant)
	return days, err
}

// statisticsPeriod returns the period of a tenant's active settings, and since when those are active.
func statisticsPeriod(r db.Reader, tenant string) (days int, sinceNs int64, err error) {
	s, err := db.LoadOptional[command.Standing](r, table.PolicyStatuses, table.Key(tenant, Settings))
	if s.GetNumber() == 0 {
		return 0, 0, err
	}
	p, err := db.Load[command.Policy](r, table.Policies, policyKey(tenant, Settings, s.Number))
	return int(p.GetStatisticsDays()), s.SinceNs, err
}

// pruneStatistics deletes a bounded number of the rows that have outlived their tenants' periods. Like all retention, it
// waits while the clock may be wrong.
func (a *applier) pruneStatistics() error {
	if rule.IsLegacy(a, sinceStatisticsRetention) || !a.clockSteady {
		return nil
	}
	var all []string
	a.Scan(table.Tenants, nil, nil, func(k, _ []byte) bool {
		if !rule.IsTenantDeleted(a, string(k)) {
			all = append(all, string(k))
		}
		return true
	})
	room := maxDeletedRows
	for _, tenant := range all {
		days, since, err := statisticsPeriod(a, tenant)
		if err != nil {
			return err
		}
		if days == 0 || a.ProposedAtNs-since < int64(statisticsGrace) {
			continue
		}
		until := (a.ProposedAtNs/nsPerDay - int64(days)) * nsPerDay // whole days, so that their rows and those of quarter hours agree
		room -= tally.DeleteBefore(&a.Context, tenant, until, room)
	}
	return nil
}
