package restore

import (
	"errors"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/table"
)

// mergeHolds keeps the legal holds of both states, because the incident that led to the restore may have
// lifted a hold. If both states have a hold on the same object, the hold that ends later applies.
func (m *merger) mergeHolds() error {
	if err := m.eachRestoredRow(table.Holds, m.mergeRestoredHold); err != nil {
		return err
	}
	return db.EachRow(m.newestRows, table.Holds, func(_ []byte, now *command.Hold) error {
		placed := false
		// Subjects that are linked today may have been separate at the restore time, so each subject gets the
		// hold.
		for _, id := range state.LinkedSubjects(m.newestRows, now.Tenant, now.Object) {
			u, err := db.LoadOptional[command.Subject](m.newestRows, table.Subjects, table.Key(now.Tenant, id))
			if err != nil {
				return err
			}
			if id != now.Object && u.GetErasedNs() != 0 { // version 4 can link a subject during its erasure
				continue
			}
			err = m.mergeNewestHold(proto.CloneOf(now), id)
			if err != nil && !errors.Is(err, state.ErrNotFound) {
				return err
			}
			placed = placed || err == nil
		}
		if placed {
			return m.reportHeldSessions(now)
		}
		m.report.add(holdGone, now.Tenant, now.Object, "This is under a legal hold, but was created later and is gone with its data."+keepHeldData)
		return nil
	})
}

const keepHeldData = " Keep the former disks or the backup."

// reportHeldSessions reports the sessions that a hold covers in the newest state, and that the restored state lacks
// in whole or in part. They include those of subjects that were linked to the held person later.
func (m *merger) reportHeldSessions(h *command.Hold) error {
	for _, id := range append(state.SessionsOfPerson(m.newestRows, h.Tenant, h.Object), h.Object) {
		now, err1 := db.LoadOptional[command.Session](m.newestRows, table.Sessions, table.Key(h.Tenant, id))
		then, err2 := db.LoadOptional[command.Session](m.rows, table.Sessions, table.Key(h.Tenant, id))
		switch err := errors.Join(err1, err2); {
		case err != nil:
			return err
		case now == nil || now.State == state.Erased:
		case then == nil:
			m.report.add(holdGone, h.Tenant, id, "This session of "+now.Subject+" is under a legal hold, but was created later and is gone."+keepHeldData)
		case slices.ContainsFunc(now.Evidence, func(e *command.Evidence) bool {
			return !slices.ContainsFunc(then.Evidence, func(kept *command.Evidence) bool { return kept.Blob == e.Blob })
		}):
			m.report.add(holdGone, h.Tenant, id, "This session of "+now.Subject+" is under a legal hold, but its later pictures are gone."+keepHeldData)
		}
	}
	return nil
}

// mergeRestoredHold keeps a hold of the restored state, unless it has expired or its person was erased since.
func (m *merger) mergeRestoredHold(k, v []byte) error {
	then := &command.Hold{}
	if err := proto.Unmarshal(v, then); err != nil {
		return db.CorruptRowError(table.Holds, k, err)
	}
	a := m.newEdit(then.Tenant)
	u, _, err := state.ResolveHoldTarget(a, then.Tenant, then.Object)
	if err != nil {
		return db.CorruptRowError(table.Holds, k, err)
	}
	current, err := db.LoadOptional[command.Subject](m.newestRows, table.Subjects, table.Key(u.Tenant, u.Id))
	if err != nil {
		return err
	}
	if current == nil || current.ErasedNs != 0 {
		how := "erased"
		if current.GetOutlived() {
			how = "deleted by retention"
		}
		m.report.add(heldErased, then.Tenant, then.Object,
			fmt.Sprintf("The person %s was %s after this legal hold had ended, and cannot come back.", u.Id, how))
		a.CancelHoldDeadline(then)
		a.Del(table.Holds, k)
		return m.flush(a)
	}
	object := then.Object
	if object == state.PersonID(u) {
		object = state.PersonID(current)
	}
	now, err := db.LoadOptional[command.Hold](m.newestRows, table.Holds, table.Key(u.Tenant, state.PersonID(current), object))
	switch {
	case err != nil || (now != nil && !state.HoldEndsLater(then, now)):
		return err
	case then.UntilNs != 0 && then.UntilNs <= state.LastTrustedTime(m.newestRows):
		m.report.add(holdExpired, then.Tenant, then.Object, "The legal hold stays ended: it was set "+describeHoldEnd(then)+".")
		a.CancelHoldDeadline(then)
		return errors.Join(a.LiftHold(u, then), m.flush(a))
	}
	m.report.add(holdRestored, then.Tenant, then.Object, "The legal hold was lifted or shortened later, and is in force again "+describeHoldEnd(then)+".")
	return m.reportHeldSessions(then)
}

// mergeNewestHold puts a hold from the newest state on a subject or session, unless that has a longer one. It
// returns ErrNotFound if the subject or session is not in the restored state.
func (m *merger) mergeNewestHold(now *command.Hold, id string) error {
	a := m.newEdit(now.Tenant)
	if placed, err := a.KeepLongerHold(now, id); err != nil || !placed {
		return err
	}
	m.report.add(holdKept, now.Tenant, now.Object, "The legal hold was set or extended later, and stays in force "+describeHoldEnd(now)+".")
	return m.flush(a)
}
