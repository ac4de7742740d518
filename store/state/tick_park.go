package state

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state/eventlog"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// parkDuration is how long a failed task waits for its next attempt.
const parkDuration = 24 * time.Hour

// task is a unit of a TICK's work that can fail on its own. It is identified by the row that it works on, or
// by a key in meta for a whole stage.
type task struct {
	table table.Table
	key   []byte
}

func stageTask(name string) task { return task{table.Meta, []byte(name)} }

// markerKey returns the key of the meta row that parks the task. The task's own row is left in place, so that
// code that cancels or queries the work need not know about parking.
func (t task) markerKey() []byte { return table.Key("parked", t.table.Name(), string(t.key)) }

// isParked reports whether the task has failed and must not be retried yet. A newer active version may have
// corrected the rules, so it ends the wait.
func (t task) isParked(r db.Reader, ns int64) bool {
	b := r.Get(table.Meta, t.markerKey())
	return len(b) == 16 && ns < int64(binary.BigEndian.Uint64(b)) && binary.BigEndian.Uint64(b[8:]) == db.MetaUint64(r, table.MetaVersion)
}

// Task describes a unit of scheduled work for operators. It holds no personal data.
type Task struct {
	Kind   string // a deadline kind such as "erase", or a table or stage name
	Tenant string // empty if the task has no tenant
	ID     string // session, subject or webhook id; may be empty
}

func (t Task) String() string {
	switch {
	case t.ID != "":
		return fmt.Sprintf("%s of %s in %s", t.Kind, t.ID, t.Tenant)
	case t.Tenant != "":
		return fmt.Sprintf("%s in %s", t.Kind, t.Tenant)
	}
	return t.Kind
}

func (t task) describe() Task {
	timed := t.key[min(8, len(t.key)):]
	switch t.table {
	case table.Meta:
		return Task{Kind: string(t.key)}
	case table.Deadlines:
		parts := table.SplitKey(timed, 3)
		if parts[0] == deadlineLogin || parts[0] == deadlineBackoff { // the rest of the key is a hash
			parts[2] = ""
		}
		return Task{parts[0], parts[1], parts[2]}
	case table.Erasures:
		parts := table.SplitKey(timed, 2)
		return Task{deadlineErase, parts[0], parts[1]}
	case table.Sessions, table.Subjects:
		parts := table.SplitKey(t.key, 2)
		return Task{t.table.Name(), parts[0], parts[1]}
	}
	tenant, _, _ := bytes.Cut(t.key, []byte{0})
	return Task{Kind: t.table.Name(), Tenant: string(tenant)}
}

// runTask runs a task unless it is parked, and parks it if it fails.
func (a *applier) runTask(t task, do func() error) error {
	if t.isParked(a, a.ProposedAtNs) {
		return nil
	}
	failed, err := a.runIsolated(t, do)
	switch {
	case err != nil:
		return err
	case failed:
		a.Put(table.Meta, t.markerKey(),
			[]byte(table.Uint64Key(uint64(a.ProposedAtNs+int64(parkDuration)))+table.Uint64Key(db.MetaUint64(a, table.MetaVersion))))
	case a.Get(table.Meta, t.markerKey()) != nil:
		a.Del(table.Meta, t.markerKey())
	}
	return nil
}

// runIsolated runs a task. On a fault it rolls the task back and writes an audit event instead, so that the
// entry can continue.
func (a *applier) runIsolated(t task, do func() error) (failed bool, err error) {
	undo := a.savepoint()
	err = a.runRecovering(do)
	// Nobody can act on a refusal within a TICK, so a refusal is treated as a fault too. Version 4 refuses
	// the whole TICK instead, unless an earlier fault would have stopped 0.3.0 at this entry anyway.
	var r rule.RefusalError
	if !isFault(err) && !(errors.As(err, &r) && (!a.LegacyDefects || a.fault != nil)) {
		return false, err
	}
	undo()
	what := t.describe()
	if a.fault == nil { // keep only the first fault for the process log; the audit log has every fault
		a.fault = fmt.Errorf("%v: %v", what, err)
	}
	return true, a.recordFailedTask(what)
}

// savepoint returns a function that rolls the entry back to this point.
func (a *applier) savepoint() (undo func()) {
	writes := a.WriteCount()
	counters, eventIDs := a.entryCounters, a.EventIDs
	events := a.Events
	fault := a.fault
	r := a.Answer
	id, log, seq, blobs, sessions, named := r.Id, r.Log, r.Seq, r.Blobs, r.Sessions, r.Named
	return func() {
		a.Truncate(writes)
		a.entryCounters, a.EventIDs = counters, eventIDs
		a.Events, a.fault = events, fault
		r.Id, r.Log, r.Seq, r.Blobs, r.Sessions, r.Named = id, log, seq, blobs, sessions, named
	}
}

// failedTaskEventBase numbers the events of failed tasks above all others that a TICK derives.
const failedTaskEventBase = 3 << 32

func (a *applier) recordFailedTask(t Task) error {
	e := &command.Event{
		Id:     a.DeriveEventID(failedTaskEventBase + uint64(a.WriteCount())),
		Action: string(audit.CommandRefused),
		Result: string(audit.Refused),
		Reason: string(Faulted),
		Facts:  map[string]string{"command": a.Type.String()},
	}
	if a.Get(table.Tenants, table.Key(t.Tenant)) == nil {
		t.Tenant = audit.System
	}
	e.Facts["task"], e.Facts["object"] = t.Kind, t.ID
	_, err := eventlog.Append(&a.Context, t.Tenant, e)
	if err == rule.Refuse(LeafRefused) { // the row's key is not text
		e.Facts = map[string]string{"command": a.Type.String()}
		_, err = eventlog.Append(&a.Context, t.Tenant, e)
	}
	return err
}

// eachParkedTask calls do for the tasks that have a marker, until it returns false. A marker is stale if the
// task's row was deleted in the meantime.
func eachParkedTask(r db.Scanner, do func(t task, stale bool) bool) {
	r.Scan(table.Meta, table.TenantPrefix("parked"), nil, func(k, _ []byte) bool {
		parts := table.SplitKey(k, 3)
		for of := range table.Count {
			if t := (task{of, []byte(parts[2])}); of.Name() == parts[1] {
				return do(t, of != table.Meta && r.Get(of, t.key) == nil)
			}
		}
		return true
	})
}

// dropStaleParkMarkers deletes the markers of tasks that were cancelled while they were parked.
func (a *applier) dropStaleParkMarkers() error {
	if a.LegacyDefects {
		return nil
	}
	n := 0
	eachParkedTask(a, func(t task, stale bool) bool {
		if stale {
			a.Del(table.Meta, t.markerKey())
			n++
		}
		return n < maxDeletedRows
	})
	return nil
}

// ParkedTasks returns up to limit tasks that have failed and are still to be done.
func (v *View) ParkedTasks(limit int) (all []Task) {
	eachParkedTask(v, func(t task, stale bool) bool {
		if !stale {
			all = append(all, t.describe())
		}
		return len(all) < limit
	})
	return all
}
