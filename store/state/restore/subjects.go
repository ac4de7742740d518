package restore

import (
	"errors"
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/table"
)

// mergeSubjects repeats the erasures that happened after the restore time, and gives the remaining subjects
// what must stay as it is today.
func (m *merger) mergeSubjects() error {
	newest := subjectFields(command.OnRestore_NEWEST)
	return m.eachRestoredRow(table.Subjects, func(k, v []byte) error {
		u := &command.Subject{}
		if err := proto.Unmarshal(v, u); err != nil {
			return db.CorruptRowError(table.Subjects, k, err)
		}
		a := m.newEdit(u.Tenant)
		is, err := db.Load[command.Subject](a, table.Subjects, k)
		if err != nil {
			return err
		}
		if is.ErasedNs != 0 { // possibly erased just now, along with a linked subject
			return errors.Join(m.copyErasureTime(a, k), m.flush(a))
		}
		now, err := db.Load[command.Subject](m.newestRows, table.Subjects, k)
		switch {
		case err == nil && now.ErasedNs == 0:
			err = errors.Join(m.takeNewestFields(a, u, now, newest), m.mergeRelationship(a, u, now))
		case err != nil && !errors.Is(err, state.ErrNotFound):
			return err
		case u.Blocked != "":
			err = a.UnblockFace(&command.Unblock{Blocked: u.Blocked})
		default:
			u.Outlived = now.GetOutlived()
			err = errors.Join(m.returnImpostor(a, u, now), a.EraseSubjectData(u))
		}
		if err == nil && now.GetErasedNs() != 0 {
			err = m.copyErasureTime(a, k)
		}
		return errors.Join(err, m.flush(a))
	})
}

// settleStatuses gives each customer the status that the merged rows call for, and tells the bank where that is not the newest.
func (m *merger) settleStatuses() error {
	return m.eachRestoredRow(table.Subjects, func(k, v []byte) error {
		u, err := db.DecodeRow[command.Subject](table.Subjects, k, v)
		if err != nil || u.Person != "" {
			return err
		}
		a := m.newEdit(u.Tenant)
		if err := a.SettleStatus(u, m.newestRows); err != nil || a.WriteCount() == 0 {
			return err
		}
		return m.flush(a)
	})
}

// subjectFields returns the fields of a subject that declare the given rule in command.proto.
func subjectFields(rule command.OnRestore) (names []protoreflect.Name) {
	fields := new(command.Subject).ProtoReflect().Descriptor().Fields()
	for i := range fields.Len() {
		if proto.GetExtension(fields.Get(i).Options(), command.E_OnRestore) == rule {
			names = append(names, fields.Get(i).Name())
		}
	}
	return names
}

// takeNewestFields gives a restored subject today's values of the named fields.
func (m *merger) takeNewestFields(a state.Edit, u, now *command.Subject, names []protoreflect.Name) error {
	restored, newest := u.ProtoReflect(), now.ProtoReflect()
	changed := false
	for _, name := range names {
		field := restored.Descriptor().Fields().ByName(name)
		if restored.Get(field).Equal(newest.Get(field)) {
			continue
		}
		changed = true
		restored.Clear(field)
		if newest.Has(field) {
			restored.Set(field, newest.Get(field))
		}
		if name == "key" {
			m.reportKeys()
		} else {
			m.report.add(notesKept, u.Tenant, u.Id, "Later ratings, reviews, reminders and withdrawals of consent stay.")
		}
	}
	if !changed {
		return nil
	}
	return a.Store(table.Subjects, table.Key(u.Tenant, u.Id), u)
}

// mergeRelationship keeps the newest relationship, because the bank will not report it again.
func (m *merger) mergeRelationship(a state.Edit, u, now *command.Subject) error {
	if now.Relationship == "" || now.Relationship == u.Relationship && now.RelationshipNs == u.RelationshipNs {
		return nil
	}
	since := time.Unix(0, now.RelationshipNs).UTC().Format(time.DateOnly)
	m.report.add(relationshipKept, u.Tenant, u.Id, fmt.Sprintf("The relationship stays %s since %s, and retention goes by that.", now.Relationship, since))
	return a.SetRelationship(&command.SetRelationship{Subject: u.Id, Relationship: now.Relationship, SinceNs: now.RelationshipNs})
}

// copyErasureTime gives a subject that was erased again the time and the entry of its real erasure, on which
// its certificate depends.
func (m *merger) copyErasureTime(a state.Edit, k []byte) error {
	u, err1 := db.Load[command.Subject](a, table.Subjects, k)
	now, err2 := db.LoadOptional[command.Subject](m.newestRows, table.Subjects, k)
	if err := errors.Join(err1, err2); err != nil || now.GetErasedNs() == 0 || u.ErasedNs == now.ErasedNs && u.ErasedIndex == now.ErasedIndex {
		return err
	}
	u.ErasedNs, u.ErasedIndex = now.ErasedNs, now.ErasedIndex
	return a.Store(table.Subjects, k, u)
}

// mergeOpenings copies the openings of audit events for the subjects that exist and are not erased.
func (m *merger) mergeOpenings() error {
	return m.copyNewestRows(table.Openings, func(k []byte) bool {
		u, err := db.Load[command.Subject](m.rows, table.Subjects, table.Key(table.SplitKey(k, 3)[:2]...))
		return err == nil && u.ErasedNs == 0
	})
}
