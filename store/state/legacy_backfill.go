package state

import (
	"bytes"
	"errors"
	"strings"
	"time"

	"gatehouse/store/command"
	"gatehouse/store/state/eventlog"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// backfill calls look once for each row of a table, a bounded number per entry, to migrate what earlier
// releases wrote. The meta row mark holds the last key visited, and is empty when the scan is done. A row on
// which the rules fail is reported and left unchanged.
func (a *applier) backfill(t table.Table, mark []byte, look func(k []byte) (changed bool, err error)) (err error) {
	if isBackfillDone(a, mark) {
		return nil
	}
	after := a.Get(table.Meta, mark)
	var last []byte
	looked, changes := 0, 0
	roomLeft := func() bool { return looked < maxRowsScanned && changes < maxPerTick && !a.enrolled }
	a.Scan(t, nil, after, func(k, _ []byte) bool {
		if bytes.Equal(k, after) {
			return true
		}
		var changed bool
		if !rule.IsTenantDormant(a, table.FirstPart(k)) {
			_, err = a.runIsolated(task{t, k}, func() (err error) { changed, err = look(k); return err })
		}
		if err != nil {
			return false
		}
		if changed {
			changes++
		}
		last = bytes.Clone(k)
		looked++
		return roomLeft()
	})
	if err != nil {
		return err
	}
	if roomLeft() {
		last = nil // end of the table
	}
	a.Put(table.Meta, mark, last)
	return nil
}

// isBackfillDone reports whether the backfill with the cursor key mark has finished.
func isBackfillDone(r db.Reader, mark []byte) bool {
	after := r.Get(table.Meta, mark)
	return after != nil && len(after) == 0
}

// openOldCases opens cases for the sessions that were in review when the version became active, a bounded
// number per entry. Version 4 gives them all the lowest priority.
func (a *applier) openOldCases() error {
	if rule.IsLegacy(a, sinceCases) {
		return nil
	}
	n := uint64(0)
	return a.backfill(table.Sessions, table.MetaCasesMigrated, func(k []byte) (bool, error) {
		s, err := db.Load[command.Session](a, table.Sessions, k)
		if err != nil || s.State != InReview || a.Get(table.Cases, k) != nil {
			return false, err
		}
		n++
		var t *command.Triage
		if !a.LegacyDefects {
			t = legacyTriage(s.Reasons)
		}
		e, err := a.openCase(s, t, a.DeriveEventID(migratedCaseEventBase+n), "")
		if err != nil {
			return false, err
		}
		_, err = eventlog.Append(&a.Context, s.Tenant, e)
		return true, err
	})
}

// legacyTriage derives a case's triage from the reasons that 0.2.0 gave. Those sessions have no proposer to
// supply one. It repeats the default rules of 0.3.0, and must never change: it is part of the state's hash.
func legacyTriage(reasons []string) *command.Triage {
	t := &command.Triage{Priority: lowestPriority, Desk: QueueReview}
	for _, code := range reasons {
		family, _, _ := strings.Cut(code, ".")
		switch {
		case code == "blocklist.face":
			t.Priority = 1
			t.Desk = QueueCompliance
			t.Second = true
		case code == "duplicate.face":
			t.Priority = min(t.Priority, 2)
		case family == "document", family == "selfie", family == "liveness", family == "match":
			t.Priority = min(t.Priority, 3)
		}
	}
	t.WithinNs = int64([]time.Duration{5 * time.Minute, 30 * time.Minute, 4 * time.Hour, defaultReviewTime}[t.Priority-1])
	return t
}

// migratedCaseEventBase numbers the events of openOldCases above the entry's other derived events, one for
// each deadline and log.
const migratedCaseEventBase = 1 << 32

// migrateFaces moves the unapproved faces that earlier releases enrolled to the applicants list, a bounded
// number per entry.
func (a *applier) migrateFaces() error {
	if rule.IsLegacy(a, sinceApplicants) {
		return nil
	}
	n := 0
	return a.backfill(table.Enrolments, table.MetaFacesMigrated, func(k []byte) (bool, error) {
		tenant := table.SplitKey(k, 2)[0]
		e, err := db.Load[command.Enrolment](a, table.Enrolments, k)
		var s *command.Session
		if err == nil && e.List == FaceListSubjects {
			s, err = db.Load[command.Session](a, table.Sessions, table.Key(tenant, e.Id))
		}
		if errors.Is(err, ErrNotFound) { // this entry may have erased the enrolment
			return false, nil
		}
		if err != nil || s == nil || hasCustomerFace(s) {
			return false, err
		}
		t, err := db.Load[command.Template](a, table.Templates, table.Key(tenant, s.Id))
		if err != nil {
			return false, db.CorruptRowError(table.Templates, table.Key(tenant, s.Id), err)
		}
		if err := a.unenrolFace(tenant, s.Id); err != nil {
			return false, err
		}
		n++
		return true, a.enrolApplicant(tenant, s.Subject, t, s.FinishedNs+int64(ApplicantRetention), n-1)
	})
}

// isFaceMigrationDone reports whether migrateFaces has finished, so that the subjects list holds only
// customers.
func isFaceMigrationDone(r db.Reader) bool { return isBackfillDone(r, table.MetaFacesMigrated) }

// findOldErasures finds the erasures of earlier releases, for which no key was destroyed.
func (a *applier) findOldErasures() error {
	if rule.IsLegacy(a, sinceShardRotation) {
		return nil
	}
	return a.backfill(table.Subjects, table.MetaErasureBackfill, func(k []byte) (bool, error) {
		u, err := db.Load[command.Subject](a, table.Subjects, k)
		if errors.Is(err, ErrNotFound) { // this entry has deleted the subject
			return false, nil
		}
		if err != nil || u.ErasedNs == 0 || u.ErasedIndex != 0 {
			return false, err
		}
		if err := a.queueKeyDestruction(u, u.ErasedNs); err != nil {
			return false, err
		}
		return true, a.Store(table.Subjects, k, u)
	})
}

// backfillUsage counts the evidence that earlier releases stored, a bounded part per entry.
func (a *applier) backfillUsage() error {
	if rule.IsLegacy(a, sinceUsage) {
		return nil
	}
	tenant, sum := "", int64(0)
	err := a.backfill(table.Sessions, table.MetaUsage, func(k []byte) (bool, error) {
		s, err := db.Load[command.Session](a, table.Sessions, k)
		if err != nil {
			return false, err
		}
		c, err := db.Load[command.Case](a, table.Cases, k)
		if err != nil && !errors.Is(err, ErrNotFound) {
			return false, err
		}
		if of := table.SplitKey(k, 2)[0]; of != tenant {
			if err := a.addUsage(tenant, sum); err != nil {
				return false, err
			}
			tenant, sum = of, 0
		}
		sum += StoredBytes(s.Evidence) + StoredBytes(c.GetEarlier())
		return false, nil
	})
	if err != nil {
		return err
	}
	return a.addUsage(tenant, sum)
}
