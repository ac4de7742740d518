package eventlog

import (
	"errors"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"golang.org/x/mod/sumdb/note"

	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// An imported tenant brings its audit logs along, closed and with the origins that they had. Their rows are named
// <tenant>/e<epoch>@<cluster>, so that they never meet the rows of this cluster's epochs.

// ImportedLogName returns the name of the log that another cluster wrote under origin, for Log and Head.
func ImportedLogName(origin string) string {
	cluster, tenant, epoch, _ := audit.ParseOrigin(origin) // an invalid origin gives a name that matches no row
	return EpochLogName(tenant, uint64(epoch)) + "@" + cluster
}

// ImportedLogCluster returns the cluster that wrote a log, or "" if that is this cluster.
func ImportedLogCluster(row string) string {
	_, cluster, _ := strings.Cut(row, "@")
	return cluster
}

// IsImportedLog reports whether a row name is that of a log that another cluster wrote.
func IsImportedLog(row string) bool {
	_, _, ok := ParseLogRowName(row)
	return ok && ImportedLogCluster(row) != ""
}

// IsKeyOfLog reports whether vkey is a public key that can sign this log and no other. Foreign keys end up in the
// auditors' policy, where a key with another name would be trusted for that log, which may be one of this cluster's.
func IsKeyOfLog(vkey, origin string) bool {
	v, err := note.NewVerifier(vkey)
	return err == nil && v.Name() == origin && !strings.ContainsFunc(vkey, unicode.IsSpace) // base64 skips line breaks
}

// HasKeyOfOtherLog reports whether an imported log lists a public key that is not its own.
func HasKeyOfOtherLog(l *command.ImportedLog) bool {
	return slices.ContainsFunc(l.Keys, func(vkey string) bool { return !IsKeyOfLog(vkey, l.Origin) })
}

// ImportedLogNames returns the names of the logs that a tenant has brought along, the oldest first.
func ImportedLogNames(t *command.Tenant) (names []string) {
	for _, l := range t.GetImported().GetLogs() {
		names = append(names, ImportedLogName(l.Origin))
	}
	return names
}

// ImportedLogs returns the logs that a tenant has brought from other clusters, the oldest first. The system log has none.
func (v LogView) ImportedLogs(log string) ([]*command.ImportedLog, error) {
	t, err := db.LoadOptional[command.Tenant](v, table.Tenants, table.Key(log))
	return t.GetImported().GetLogs(), err
}

// ContinueImportedLogs anchors a tenant's imported logs in the system log, and makes the command's event say how the
// last of them ended, as the first event of an epoch does. n numbers the anchors' events, as for DeriveEventID.
func ContinueImportedLogs(a *rule.Context, t *command.Tenant, n uint64) error {
	own, err := db.LoadShared[command.Found](a, table.Meta, table.MetaFound)
	if err != nil {
		return err
	}
	for i, log := range ImportedLogNames(t) {
		head, err := db.Load[command.Head](a, table.Heads, table.Key(log))
		if err != nil && !errors.Is(err, db.ErrNotFound) {
			return err
		}
		if table.RowTenant(table.Heads, table.Key(log), nil) != t.Id || ImportedLogCluster(log) == own.Cluster || head.GetSize() == 0 ||
			head.Size > audit.MaxSize ||
			head.Anchored+head.Sealed != 0 {
			return rule.Refuse(rule.Malformed)
		}
		root, err := audit.Root(int64(head.Size), newRowHashes(a, log))
		if err != nil {
			return rule.Refuse(rule.Malformed)
		}
		if err := Anchor(a, t.Id, log, true, n); err != nil {
			return err
		}
		rule.AddFact(a.Events[0], "origin", t.Imported.Logs[i].Origin)
		rule.AddFact(a.Events[0], "size", strconv.FormatUint(head.Size, 10))
		rule.AddFact(a.Events[0], "root", root.String())
	}
	return nil
}

// IsKnownLog reports whether the rows of a log are those of an epoch of this cluster, or of a log that its tenant lists.
func (c *LogsChecker) IsKnownLog(row string) bool {
	log, epoch, ok := ParseLogRowName(row)
	if ImportedLogCluster(row) != "" {
		return slices.Contains(ImportedLogNames(rule.LoadOrNil[command.Tenant](c, table.Tenants, log)), row)
	}
	return ok && epoch <= db.MetaUint64(c, table.MetaEpoch)
}
