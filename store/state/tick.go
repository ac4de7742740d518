package state

import (
	"errors"
	"slices"

	"gatehouse/store/command"
	"gatehouse/store/state/eventlog"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// These limits bound the work of one entry, during which the state is locked. The rest is left to the next
// entry. With one TICK a minute, 68 idempotency keys a second can be pruned.
const (
	maxPerTick     = 256
	maxDeletedRows = 4096
)

// tickStage is one kind of work that a TICK does.
type tickStage struct {
	name string // stored in the state if the stage is parked
	run  func(*applier) error
	due  func(v *View, ns int64) bool // reports whether work is waiting; nil if it can wait for the next TICK
}

// maxRowsScanned limits the rows that one entry scans. It equals one page of a listing, and takes ten
// milliseconds.
const maxRowsScanned = 1024

// tickStages lists the work of a TICK. The order is part of the state's hash.
func tickStages() []tickStage {
	backfill := func(mark []byte) func(*View, int64) bool {
		return func(v *View, _ int64) bool { return v.SupportsApplicants() && !isBackfillDone(v, mark) }
	}
	return []tickStage{
		{"replays", (*applier).pruneIdempotencyKeys, hasExpiredIdempotencyKeys},
		{"deadlines", (*applier).runDeadlines, func(v *View, ns int64) bool { return len(dueDeadlines(v, ns, 1)) > 0 }},
		{"old_faces", (*applier).migrateFaces, backfill(table.MetaFacesMigrated)},
		{"old_cases", (*applier).openOldCases, backfill(table.MetaCasesMigrated)},
		{"retention", (*applier).scheduleRetention, func(v *View, ns int64) bool { return hasRetentionCandidate(v, ns) }},
		{"removals", (*applier).pruneRemovals, nil},
		{"old_usage", (*applier).backfillUsage, backfill(table.MetaUsage)},
		{"old_erasures", (*applier).findOldErasures, backfill(table.MetaErasureBackfill)},
		{"tenants", (*applier).continueTenantDeletions, func(v *View, ns int64) bool { return len(tenantsBeingDeleted(v, ns)) > 0 }},
		{"erasures", (*applier).finishErasures, hasErasuresToFinalise},
		{"repair", (*applier).repairSessions, func(v *View, _ int64) bool { return isRepairPending(v) }},
		{"templates", (*applier).sweepTemplates, isSweeping},
		{"imports", (*applier).purgeAbandonedImports, hasImportToPurge},
		{"references", (*applier).pruneErasedReferences, nil},
		{"markers", (*applier).dropStaleParkMarkers, nil},
		{"proposals", (*applier).dropLapsedProposals, nil},
		{"statistics", (*applier).pruneStatistics, nil},
		{"statuses", (*applier).migrateStatuses, func(v *View, _ int64) bool { return tenantToMigrate(v) != "" }},
		{"anchors", (*applier).anchorLogs, nil},
	}
}

func (a *applier) applyTick(p *command.Tick) error {
	if err := errors.Join(a.recordProbe(p.Probe), a.recordDoubt(p.Unconfirmed)); err != nil {
		return err
	}
	return a.tick()
}

// tick runs the scheduled work that is due. It uses the command's time, never the node's clock.
func (a *applier) tick() error {
	if !rule.IsLegacy(a, sinceRetention) {
		a.clockSteady = a.trackClock()
	}
	for _, s := range tickStages() {
		if err := a.runTask(stageTask(s.name), func() error { return s.run(a) }); err != nil {
			return err
		}
	}
	return nil
}

// HasDueWork reports whether a TICK at this time, in Unix nanoseconds, has work to do. Parked work does not
// count: the leader would propose TICKs without end.
func (v *View) HasDueWork(ns int64) bool {
	return slices.ContainsFunc(tickStages(), func(s tickStage) bool {
		return s.due != nil && !stageTask(s.name).isParked(v, ns) && s.due(v, ns)
	})
}

func hasExpiredIdempotencyKeys(v *View, ns int64) (due bool) {
	v.Scan(table.ReplaysByTime, nil, nil, func(k, _ []byte) bool {
		due = len(k) >= 8 && string(k[:8]) <= table.Uint64Key(uint64(max(0, ns-int64(IdempotencyTTL))))
		return false
	})
	return due
}

func (a *applier) pruneIdempotencyKeys() error {
	until := table.Uint64Key(uint64(max(0, a.ProposedAtNs-int64(IdempotencyTTL))))
	var old [][]byte
	a.Scan(table.ReplaysByTime, nil, nil, func(k, _ []byte) bool {
		if len(k) < 8 || string(k[:8]) > until {
			return false
		}
		old = append(old, append([]byte(nil), k...))
		return len(old) < maxDeletedRows
	})
	for _, k := range old {
		a.Del(table.ReplaysByTime, k)
		a.Del(table.Replays, k[8:])
	}
	return nil
}

// sinceClosedAnchors is the version from which closed logs are anchored up to their last leaf.
const sinceClosedAnchors = 4

// anchorLogs writes the size and root of each tenant's log to the system log, so that a single tenant's audit
// bundle is complete by construction.
func (a *applier) anchorLogs() error {
	var logs []string
	a.Scan(table.Tenants, nil, nil, func(k, _ []byte) bool {
		logs = append(logs, string(k))
		return true
	})
	present := db.MetaUint64(a, table.MetaEpoch)
	rows := make([]string, len(logs))
	for i, tenant := range logs {
		rows[i] = eventlog.LogRowName(tenant, present)
	}
	for epoch := uint64(1); epoch < present && !rule.IsLegacy(a, sinceClosedAnchors); epoch++ {
		for _, tenant := range logs {
			rows = append(rows, eventlog.LogRowName(tenant, epoch))
		}
	}
	for i, log := range rows {
		err := a.runTask(task{table.Heads, table.Key(log)}, func() error {
			return eventlog.Anchor(&a.Context, logs[i%len(logs)], log, i >= len(logs), maxPerTick+uint64(i))
		})
		if err != nil {
			return err
		}
	}
	return nil
}
