package state

import (
	"errors"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// deadlineReschedule is the kind of deadline that restores the deadlines of a person's data after a hold or
// the relationship has ended, if that exceeds one entry's row budget. Its value is the subject and session
// after which the next TICK continues.
const deadlineReschedule = "reschedule"

// rescheduleDeadlineKey returns the key of a reschedule deadline. Its time is 0, so that it is always due and
// can be found by its subject.
func rescheduleDeadlineKey(tenant, subject string) []byte {
	return rule.DeadlineKey(0, deadlineReschedule, &command.Session{Tenant: tenant, Id: subject})
}

// rescheduleDeletions restores the deadlines of a person's data, so that overdue deletions run.
func (a *applier) rescheduleDeletions(u *command.Subject) error {
	return a.resumeRescheduling(u.Tenant, PersonID(u), nil)
}

// resumeRescheduling visits the sessions of a person's first subject and then those of the linked ones,
// within the entry's row budget.
func (a *applier) resumeRescheduling(tenant, person string, cursor []byte) error {
	row, subject, after := rescheduleDeadlineKey(tenant, person), person, ""
	if len(cursor) > 0 {
		parts := table.SplitKey(cursor, 2)
		subject, after = parts[0], parts[1]
	}
	for a.rowBudget >= rowsPerSession {
		if a.Get(table.Subjects, table.Key(tenant, subject)) != nil { // a load test's subject may be deleted already
			a.Put(table.Deadlines, retentionDeadlineKey(a.ProposedAtNs, tenant, subject), nil)
		}
		ids, more := a.keySuffixes(table.SessionsBySubject, append(table.Key(tenant, subject), 0), after, a.rowBudget/rowsPerSession)
		a.rowBudget -= rowsPerSession * max(1, len(ids))
		for _, id := range ids {
			s, err := db.Load[command.Session](a, table.Sessions, table.Key(tenant, id))
			if err != nil {
				return db.CorruptRowError(table.Sessions, table.Key(tenant, id), err)
			}
			if err := a.restoreDeadlines(s); err != nil {
				return err
			}
			after = id
		}
		if more {
			break
		}
		if subject == person {
			subject = ""
		}
		next, _ := a.keySuffixes(table.Links, append(table.Key(tenant, person), 0), subject, 1)
		if len(next) == 0 {
			if a.Get(table.Deadlines, row) != nil {
				a.Del(table.Deadlines, row)
			}
			return nil
		}
		subject, after = next[0], ""
	}
	a.Put(table.Deadlines, row, table.Key(subject, after))
	return nil
}

// restoreDeadlines restores the deadlines of a session's pictures and of an applicant's face. TICK
// drops them if they fall due while the data must be kept.
func (a *applier) restoreDeadlines(s *command.Session) error {
	renew := func(row []byte) {
		if a.Get(table.Deadlines, row) == nil {
			a.Put(table.Deadlines, row, nil)
		}
	}
	if s.State == Expired && len(s.Evidence) > 0 {
		renew(purgeDeadlineKey(s))
	}
	a.scheduleDiscard(s)
	t, err := db.Load[command.Template](a, table.Templates, table.Key(s.Tenant, s.Id))
	if errors.Is(err, ErrNotFound) {
		return nil
	}
	if err == nil && enrolmentTable(t.Enrolled) == table.Applicants {
		renew(faceDeadlineKey(s.Tenant, t))
	}
	return err
}

// mayLackDeadline reports whether a session's data may have no deadline, because it is on hold or a hold has
// just ended.
func mayLackDeadline(r db.Reader, u *command.Subject, session string) bool {
	return u != nil && (isSessionHeld(r, u, session) ||
		r.Get(table.Deadlines, rescheduleDeadlineKey(u.Tenant, PersonID(u))) != nil || r.Get(table.Deadlines, rescheduleDeadlineKey(u.Tenant, u.Id)) != nil)
}
