package eventlog

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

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

// LogRowName returns the name under which a log's epoch is stored.
func LogRowName(log string, epoch uint64) string {
	if epoch <= 1 {
		return log
	}
	return EpochLogName(log, epoch)
}

// ParseLogRowName is the inverse of LogRowName.
func ParseLogRowName(row string) (log string, epoch uint64, ok bool) {
	row, _, imported := strings.Cut(row, "@") // see ImportedLogName
	log, after, later := strings.Cut(row, "/e")
	if !later {
		return row, 1, !imported
	}
	epoch, err := strconv.ParseUint(after, 10, 63)
	return log, epoch, err == nil && row == EpochLogName(log, epoch)
}

// ResolveLogRow returns the row name for a log name. It uses the epoch in the name, or the current epoch if
// the name has none.
func ResolveLogRow(r db.Reader, log string) string {
	if !strings.Contains(log, "/") {
		return LogRowName(log, db.MetaUint64(r, table.MetaEpoch))
	}
	if ImportedLogCluster(log) != "" {
		return log
	}
	name, epoch, _ := ParseLogRowName(log) // an invalid name matches no row
	return LogRowName(name, epoch)
}

// LogOrigin returns the origin, the permanent name, of the log stored under row.
func LogOrigin(r db.Reader, row string) (string, error) {
	f, _ := db.Load[command.Found](r, table.Meta, table.MetaFound) // originOf reports a nil record
	return originOf(f, row)
}

// sharedOrigin is like LogOrigin, but does not decode the bootstrap record for every event.
func sharedOrigin(a *rule.Context, row string) (string, error) {
	f, _ := db.LoadShared[command.Found](a, table.Meta, table.MetaFound) // originOf reports a nil record
	return originOf(f, row)
}

func originOf(f *command.Found, row string) (string, error) {
	if f == nil {
		return "", fmt.Errorf("%w: the cluster's bootstrap record is missing", db.ErrUnusable)
	}
	log, epoch, ok := ParseLogRowName(row)
	name, err := audit.Origin(cmp.Or(ImportedLogCluster(row), f.Cluster), log, int64(epoch))
	if err != nil || !ok {
		return "", fmt.Errorf("%w: invalid log name %.100q: %w", db.ErrUnusable, row, err)
	}
	return name, nil
}

// LogEpochStart writes the first event of a log in the new epoch, unless the closed log had no events.
func LogEpochStart(a *rule.Context, log, closed, reason string, beyond *command.Signed, n uint64) error {
	if a.Get(table.Heads, table.Key(closed)) == nil && beyond == nil {
		return nil
	}
	before, err := LogOrigin(a, closed)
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
			return fmt.Errorf("%w: cannot compute the root of audit log %s: %v", db.ErrUnusable, closed, err)
		}
		facts["size"], facts["root"] = strconv.FormatUint(head.Size, 10), root.String()
	}
	if beyond != nil {
		facts["signed_size"], facts["signed_root"] = strconv.FormatUint(beyond.Size, 10), beyond.Root
		if beyond.Shared != nil {
			facts["shared_size"] = strconv.FormatUint(*beyond.Shared, 10)
		}
	}
	_, err = Append(a, log, &command.Event{
		Id:         a.DeriveEventID(n),
		Action:     string(audit.LogEpochStart),
		ObjectType: "log",
		ObjectId:   log,
		Result:     string(audit.OK),
		Reason:     reason,
		Facts:      facts,
	})
	return err
}

// Epoch returns the current epoch of the audit logs.
func (v LogView) Epoch() uint64 { return db.MetaUint64(v, table.MetaEpoch) }
