package state

import (
	"errors"

	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state/eventlog"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// sinceRuleFixes is the version that corrects the rules of 0.3.0. Under earlier versions their defects must
// be reproduced byte for byte, or old and new nodes would diverge, and old backups would fail their hash
// check.
const sinceRuleFixes = 5

// isRepairPending reports whether the repair can run and is not finished. It follows the migrations of
// version 4, so that it finds every face and case in its final place.
func isRepairPending(r db.Reader) bool {
	return !rule.IsLegacy(r, sinceRuleFixes) && isFaceMigrationDone(r) && isBackfillDone(r, table.MetaCasesMigrated) &&
		!isBackfillDone(r, table.MetaRepaired)
}

// repairSessions visits every session once, a bounded number with each TICK, and corrects what the defects of
// version 4 have left in its rows.
func (a *applier) repairSessions() error {
	if !isRepairPending(a) || a.enrolled { // an entry can enrol one face
		return nil
	}
	return a.backfill(table.Sessions, table.MetaRepaired, func(k []byte) (bool, error) {
		s, err := db.Load[command.Session](a, table.Sessions, k)
		if err != nil {
			return false, err
		}
		before := a.WriteCount()
		steps := []func(*command.Session) error{a.repairApproval, a.repairEnrolment, a.repairTriage, a.joinCases, a.repairHolds, a.restoreDeadlines}
		for _, step := range steps {
			if err := step(s); err != nil {
				return false, err
			}
		}
		a.trackSimulatedReview(s)
		return a.WriteCount() > before, nil
	})
}

// repairEnrolment gives a new number to a template whose enrolment was overwritten, or was deleted with
// another template's enrolment. It writes no removal record, because the old number belongs to the other face
// or already has a removal record.
func (a *applier) repairEnrolment(s *command.Session) error {
	t, err := db.Load[command.Template](a, table.Templates, table.Key(s.Tenant, s.Id))
	if errors.Is(err, ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	if e, err := a.loadEnrolment(s.Tenant, t); e != nil || err != nil {
		return err
	}
	list := FaceListSubjects
	if enrolmentTable(t.Enrolled) == table.Applicants {
		list, err = FaceListApplicants, a.enrolApplicant(s.Tenant, s.Subject, t, t.UntilNs, 0)
	} else {
		err = a.enrolFace(s.Tenant, FaceListSubjects, s.Subject, t)
	}
	if err != nil {
		return err
	}
	_, err = eventlog.Append(&a.Context, s.Tenant, &command.Event{
		Id:         a.DeriveEventID(0),
		Action:     string(audit.GalleryRebuild),
		ObjectType: "session",
		ObjectId:   s.Id,
		Subject:    s.Subject,
		Result:     string(audit.OK),
		Reason:     "enrolment_repaired",
		Facts:      map[string]string{"list": list},
	})
	return err
}

// repairApproval reopens the case of a customer who was wrongly approved again by the same entry that raised
// a new hit. That happened if the entry also withdrew the last old hit, because the withdrawal did not see
// the new hit.
func (a *applier) repairApproval(s *command.Session) error {
	if s.State != Approved {
		return nil
	}
	hits, err := LoadRaisedHits(a, s.Tenant, s.Id)
	if err != nil {
		return err
	}
	for _, h := range hits {
		if h.AtNs != s.FinishedNs {
			continue
		}
		c, err := db.Load[command.Case](a, table.Cases, table.Key(s.Tenant, s.Id))
		if err != nil {
			return db.CorruptRowError(table.Cases, table.Key(s.Tenant, s.Id), err)
		}
		h.Approved = true
		if err := a.Store(table.RaisedHits, raisedHitKey(s.Tenant, h), h); err != nil {
			return err
		}
		e, err := a.reopenForHit(s, s.Reasons, c.Triage, a.DeriveEventID(0))
		if err != nil {
			return err
		}
		_, err = eventlog.Append(&a.Context, s.Tenant, e)
		return err
	}
	return nil
}

// repairTriage sets the priority of a migrated case from its reasons. Release 0.3.0 gave the lowest priority
// to every case that it opened for a session of 0.2.0.
func (a *applier) repairTriage(s *command.Session) error {
	c, err := db.Load[command.Case](a, table.Cases, table.Key(s.Tenant, s.Id))
	if errors.Is(err, ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	t := legacyTriage(c.Reasons)
	untriaged := c.Triage.Priority == lowestPriority && c.Triage.WithinNs == int64(defaultReviewTime)
	if !(untriaged && t.Priority < lowestPriority) && !(t.Second && !c.Triage.Second) {
		return nil
	}
	c.Triage.Second = c.Triage.Second || t.Second
	if err := a.raiseUrgency(c, t); err != nil {
		return err
	}
	return a.saveCase(c)
}

// repairHolds ends the holds on a person who is erased. Version 4 accepts a hold on a linked subject that an
// incremental erasure has not reached yet, and then erases that subject too.
func (a *applier) repairHolds(s *command.Session) error {
	u, err := db.Load[command.Subject](a, table.Subjects, table.Key(s.Tenant, s.Subject))
	if errors.Is(err, ErrNotFound) {
		return nil // A session without its subject has no holds that could be found.
	}
	if err != nil || !a.isErased(u) {
		return err
	}
	for _, object := range []string{s.Id, PersonID(u)} {
		h, err := db.Load[command.Hold](a, table.Holds, table.Key(s.Tenant, PersonID(u), object))
		if errors.Is(err, ErrNotFound) {
			continue
		}
		if err != nil {
			return err
		}
		a.CancelHoldDeadline(h)
		a.Del(table.Holds, table.Key(s.Tenant, PersonID(u), object))
		if err := a.logHoldEnd(u, object, a.DeriveEventID(0), "subject_erased"); err != nil {
			return err
		}
	}
	return nil
}
