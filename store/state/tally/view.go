package tally

import (
	"bytes"
	"time"

	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/table"
)

// AllBranches names the rows that hold the sum of a tenant's branches.
const AllBranches = ""

// The lengths of the intervals that have a row. Days in every time zone begin at a quarter hour, so any of
// them can be added up exactly. The rows of whole days in UTC make long ranges fast.
const (
	quarterHour = 15 * time.Minute
	wholeDay    = 24 * time.Hour
)

// RecentSpan is how long a tenant's counters are also kept by the minute, for alarms.
const RecentSpan = 3 * time.Hour

// statisticsKey returns the key of the row whose interval, of the given length, contains the time ns.
func statisticsKey(tenant, branch string, length time.Duration, ns int64) []byte {
	return table.Key(tenant, branch, table.Uint64Key(uint64(length / time.Minute))[6:]+table.Uint64Key(uint64(max(0, ns) / int64(length)))[4:])
}

// recentMinute returns the key, the stamp and the counters of the minute that contains the time ns. The
// minutes reuse their keys, so that nothing has to delete them; each row begins with the stamp of its minute.
func recentMinute(r db.Reader, tenant string, ns int64) (k, stamp []byte, row Row) {
	k, stamp = statisticsKey(tenant, AllBranches, time.Minute, ns%int64(RecentSpan)), []byte(table.Uint64Key(uint64(ns/int64(time.Minute))))
	if rest, current := bytes.CutPrefix(r.Get(table.Statistics, k), stamp); current {
		row = rest
	}
	return k, stamp, row
}

// StatisticsView is the part of state.View that reads the statistics.
type StatisticsView struct{ *db.Tables }

// StatisticsSince returns the time before which verifications were not counted, in Unix nanoseconds, or 0 if
// all were.
func (v StatisticsView) StatisticsSince() int64 {
	return int64(db.MetaUint64(v, table.MetaStatisticsSince))
}

// Statistics calls do for rows that together cover the time from from to to, both rounded down to a quarter
// hour. do must not retain a row.
func (v StatisticsView) Statistics(tenant, branch string, from, to time.Time, do func(Row)) {
	scan := func(length time.Duration, from, to time.Time) {
		end := statisticsKey(tenant, branch, length, to.UnixNano())
		v.Scan(table.Statistics, nil, statisticsKey(tenant, branch, length, from.UnixNano()), func(k, row []byte) bool {
			inside := bytes.Compare(k, end) < 0
			if inside {
				do(row)
			}
			return inside
		})
	}
	firstDay, endDay := from.Add(wholeDay-1).Truncate(wholeDay), to.Truncate(wholeDay)
	if !firstDay.Before(endDay) {
		scan(quarterHour, from, to)
		return
	}
	scan(quarterHour, from, firstDay)
	scan(wholeDay, firstDay, endDay)
	scan(quarterHour, endDay, to)
}

// RecentStatistics calls do for the row of each minute that overlaps the time from from to to. Only the last
// RecentSpan is sure to be kept.
func (v StatisticsView) RecentStatistics(tenant string, from, to time.Time, do func(Row)) {
	for t := from.Truncate(time.Minute); t.Before(to); t = t.Add(time.Minute) {
		_, _, row := recentMinute(v, tenant, t.UnixNano())
		do(row)
	}
}

// CountedBranches returns the branches that have statistics, in byte order.
func (v StatisticsView) CountedBranches(tenant string) []string { return countedBranches(v, tenant) }

func countedBranches(r db.Scanner, tenant string) (names []string) {
	for after, found := AllBranches, true; found; {
		found = false
		r.Scan(table.Statistics, table.TenantPrefix(tenant), append(table.Key(tenant, after), 1), func(k, _ []byte) bool {
			after, found = table.SplitKey(k, 3)[1], true
			names = append(names, after)
			return false
		})
	}
	return names
}
