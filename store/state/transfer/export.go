// Package transfer reads a tenant's rows for an export, and checks an exported tenant in a scratch state before it becomes
// the commands of an import. It must never write to the cluster's own state.
package transfer

import (
	"google.golang.org/protobuf/proto"

	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/state/eventlog"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/table"
)

// ExportedRow is a row of a tenant. Its bytes are valid only during the call that receives it.
type ExportedRow struct {
	Table      string
	Key, Value []byte
	Subject    *command.Subject // the decoded value, for a subject that is not erased
}

// ExportRows calls do for all rows of a tenant, by table and key. It reads some tables in full, so it belongs in the view
// of a Snapshot.
func ExportRows(v *state.View, tenant string, do func(ExportedRow) error) (err error) {
	for _, t := range table.ExportOrder() {
		db.ScanTenantRows(v, t, tenant, nil, func(k, value []byte, own bool) bool {
			if !own {
				return true
			}
			row := ExportedRow{Table: t.Name(), Key: k, Value: value}
			if t == table.Subjects {
				u := &command.Subject{}
				if err = proto.Unmarshal(value, u); err != nil {
					err = db.CorruptRowError(t, k, err)
					return false
				}
				if u.ErasedNs == 0 {
					row.Subject = u
				}
			}
			err = do(row)
			return err == nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// ExportedLog is one of a tenant's audit logs.
type ExportedLog struct {
	eventlog.LogHead
	Name string // for State.Log
	Row  string // as in the keys of rows
}

// ExportedLogs returns the tenant's audit logs that have events, the oldest first, including imported ones.
func ExportedLogs(v *state.View, tenant string) (all []ExportedLog, err error) {
	t, err := v.Tenant(tenant)
	if err != nil {
		return nil, err
	}
	names := eventlog.ImportedLogNames(t)
	for epoch := uint64(1); epoch < v.Epoch(); epoch++ {
		names = append(names, eventlog.EpochLogName(tenant, epoch))
	}
	for _, name := range append(names, tenant) {
		head, err := v.Head(name)
		if err != nil {
			return nil, err
		}
		if head.Size > 0 {
			all = append(all, ExportedLog{head, name, eventlog.ResolveLogRow(v, name)})
		}
	}
	return all, nil
}
