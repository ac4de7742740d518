package state

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"strconv"
	"strings"

	"golang.org/x/mod/sumdb/tlog"

	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// An audit log has epochs. After a recovery or restore it continues as a new log with a different origin,
// because it may contradict what was signed before. Its rows are named <log> in the first epoch, for
// compatibility, and <log>/e<epoch> in later ones. A name without an epoch means the current epoch.

// EpochLogName returns the name of a log in a given epoch, for Log and Head.
func EpochLogName(log string, epoch uint64) string { return fmt.Sprintf("%s/e%d", log, epoch) }

// logRowName returns the name under which a log's epoch is stored.
func logRowName(log string, epoch uint64) string {
	if epoch <= 1 {
		return log
	}
	return EpochLogName(log, epoch)
}

// parseLogRowName is the inverse of logRowName.
func parseLogRowName(row string) (log string, epoch uint64, ok bool) {
	row, _, imported := strings.Cut(row, "@") // see ImportedLogName
	log, after, later := strings.Cut(row, "/e")
	if !later {
		return row, 1, !imported
	}
	epoch, err := strconv.ParseUint(after, 10, 63)
	return log, epoch, err == nil && row == EpochLogName(log, epoch)
}

// resolveLogRow returns the row name for a log name. It uses the epoch in the name, or the current epoch if
// the name has none.
func resolveLogRow(r db.Reader, log string) string {
	if !strings.Contains(log, "/") {
		return logRowName(log, db.MetaUint64(r, table.MetaEpoch))
	}
	if importedLogCluster(log) != "" {
		return log
	}
	name, epoch, _ := parseLogRowName(log) // an invalid name matches no row
	return logRowName(name, epoch)
}

// logOrigin returns the origin, the permanent name, of the log stored under row.
func logOrigin(r db.Reader, row string) (string, error) {
	f, _ := db.Load[command.Found](r, table.Meta, table.MetaFound) // originOf reports a nil record
	return originOf(f, row)
}

// logOrigin is like the function logOrigin, but does not decode the bootstrap record for every event.
func (a *applier) logOrigin(row string) (string, error) {
	f, _ := db.LoadShared[command.Found](a, table.Meta, table.MetaFound) // originOf reports a nil record
	return originOf(f, row)
}

func originOf(f *command.Found, row string) (string, error) {
	if f == nil {
		return "", fmt.Errorf("%w: the cluster's bootstrap record is missing", ErrUnusable)
	}
	log, epoch, ok := parseLogRowName(row)
	name, err := audit.Origin(cmp.Or(importedLogCluster(row), f.Cluster), log, int64(epoch))
	if err != nil || !ok {
		return "", fmt.Errorf("%w: invalid log name %.100q: %w", ErrUnusable, row, err)
	}
	return name, nil
}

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
	if err := a.raiseVersion(command.MinVersion(a.Type)); err != nil {
		return err
	}
	for i, log := range logs {
		if err := a.logEpochStart(log, logRowName(log, epoch), p.Reason, beyond[log], uint64(i)); err != nil {
			return err
		}
	}
	if p.Reason != QuorumLost && a.Get(table.Meta, table.MetaRollback) != nil { // a recovery brings nothing back
		a.Del(table.Meta, table.MetaRollback)
	}
	a.Answer.Id = strconv.FormatUint(p.Epoch, 10)
	return a.detachTier(p.Reason)
}

// raiseVersion raises the active version. Members that continue must support it.
func (a *applier) raiseVersion(version uint32) error {
	a.activateVersion(max(db.MetaUint64(a, table.MetaVersion), uint64(version)))
	present, err := a.currentMembers()
	for _, m := range present {
		if m.Commands < version && err == nil {
			m.Commands = version
			err = a.Store(table.Members, table.Key(m.Id), m)
		}
	}
	return err
}

// logEpochStart writes the first event of a log in the new epoch, unless the closed log had no events.
func (a *applier) logEpochStart(log, closed, reason string, beyond *command.Signed, n uint64) error {
	if a.Get(table.Heads, table.Key(closed)) == nil && beyond == nil {
		return nil
	}
	before, err := logOrigin(a, closed)
	if err != nil {
		return err
	}
	facts := map[string]string{"origin": before, "size": "0"}
	if a.Get(table.Heads, table.Key(closed)) != nil {
		head, err := db.Load[command.Head](a, table.Heads, table.Key(closed))
		if err != nil {
			return err
		}
		root, err := audit.Root(int64(head.Size), newRowHashes(a, closed))
		if err != nil {
			return fmt.Errorf("%w: cannot compute the root of audit log %s: %v", ErrUnusable, closed, err)
		}
		facts["size"], facts["root"] = strconv.FormatUint(head.Size, 10), root.String()
	}
	if beyond != nil {
		facts["signed_size"], facts["signed_root"] = strconv.FormatUint(beyond.Size, 10), beyond.Root
		if beyond.Shared != nil {
			facts["shared_size"] = strconv.FormatUint(*beyond.Shared, 10)
		}
	}
	_, err = a.appendEvent(log, &command.Event{Id: a.DeriveEventID(n), Action: string(audit.LogEpochStart), ObjectType: "log", ObjectId: log,
		Result: string(audit.OK), Reason: reason, Facts: facts})
	return err
}

// Epoch returns the current epoch of the audit logs.
func (v *View) Epoch() uint64 { return db.MetaUint64(v, table.MetaEpoch) }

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
			if v.Get(table.Heads, table.Key(logRowName(log, epoch))) != nil {
				all = append(all, EpochLogName(log, epoch))
			}
		}
	}
	records, err := v.TenantRecords()
	for _, t := range records {
		all = append(all, importedLogNames(t)...)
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
