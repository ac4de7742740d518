package state

import (
	"encoding/binary"
	"strconv"

	"golang.org/x/mod/sumdb/tlog"

	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state/eventlog"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/roster"
	"gatehouse/store/state/table"
	"gatehouse/store/state/tiered"
)

// startEpoch closes all audit logs. The first leaf of each successor records where the old log ended. Members
// on an earlier release cannot continue past this entry.
func (a *applier) startEpoch(p *command.StartEpoch) error {
	epoch := db.MetaUint64(a, table.MetaEpoch)
	if a.Tenant != "" || p.Epoch != epoch+1 || p.Reason == "" {
		return rule.Refuse(Malformed)
	}
	beyond := map[string]*command.Signed{}
	for _, s := range p.Beyond {
		if _, err := tlog.ParseHash(s.Root); err != nil || beyond[s.Log] != nil {
			return rule.Refuse(Malformed)
		}
		beyond[s.Log] = s
	}
	logs := []string{audit.System}
	a.Scan(table.Tenants, nil, nil, func(k, _ []byte) bool {
		logs = append(logs, string(k))
		return true
	})
	a.Put(table.Meta, table.MetaEpoch, binary.BigEndian.AppendUint64(nil, p.Epoch))
	version := command.MinVersion(a.Type)
	a.activateVersion(max(db.MetaUint64(a, table.MetaVersion), uint64(version)))
	if err := roster.RaiseVersion(&a.Context, version); err != nil {
		return err
	}
	for i, log := range logs {
		if err := eventlog.LogEpochStart(&a.Context, log, eventlog.LogRowName(log, epoch), p.Reason, beyond[log], uint64(i)); err != nil {
			return err
		}
	}
	if p.Reason != QuorumLost && a.Get(table.Meta, table.MetaRollback) != nil { // a recovery brings nothing back
		a.Del(table.Meta, table.MetaRollback)
	}
	a.Answer.Id = strconv.FormatUint(p.Epoch, 10)
	if p.Reason != CopyReason {
		return nil
	}
	return tiered.Detach(&a.Context)
}

// Logs returns the names of the system log and the tenants' logs in the current epoch.
func (v *View) Logs() ([]string, error) {
	logs := []string{audit.System}
	all, err := v.TenantRecords() // a deleted tenant's log stays
	for _, t := range all {
		logs = append(logs, t.Id)
	}
	return logs, err
}

// AllLogs returns the result of Logs, followed by the non-empty logs of earlier epochs and the imported ones.
func (v *View) AllLogs() ([]string, error) {
	logs, err := v.Logs()
	if err != nil {
		return nil, err
	}
	all := logs
	for epoch := uint64(1); epoch < v.Epoch(); epoch++ {
		for _, log := range logs {
			if v.Get(table.Heads, table.Key(eventlog.LogRowName(log, epoch))) != nil {
				all = append(all, eventlog.EpochLogName(log, epoch))
			}
		}
	}
	records, err := v.TenantRecords()
	for _, t := range records {
		all = append(all, eventlog.ImportedLogNames(t)...)
	}
	return all, err
}

// IsCopy reports whether the cluster came from a trial restore. The answer is in the replicated state, so it also holds
// for nodes that join the copy.
func (s *State) IsCopy() bool {
	b, err := s.Log(audit.System).Leaf(0)
	if err != nil {
		return false
	}
	first, err := audit.DecodeLeaf(b)
	return err == nil && first.Action == audit.LogEpochStart && first.Reason == CopyReason
}

// setSegmentHome tells the segment store which logs are this cluster's own, once that is known.
func (s *State) setSegmentHome(r *db.Tables) {
	if f, err := db.Load[command.Found](r, table.Meta, table.MetaFound); err == nil {
		s.segments.SetHome(f.Cluster)
	}
}

// SegmentPath returns the path of the file of a log's segment n, whether or not it exists.
func (s *State) SegmentPath(origin string, n int64) (string, error) {
	return s.segments.Path(origin, n)
}

// Log returns a reader for a tenant's audit log or for audit.System. It reads the current epoch, unless name
// comes from EpochLogName.
func (s *State) Log(name string) *eventlog.Log { return eventlog.NewLog(s.File, s.segments, name) }
