package state

import (
	"errors"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/table"
)

// ExpiringSubject describes a subject that has data due for deletion, and how much data it has.
type ExpiringSubject struct {
	Subject string
	DeletionDates
	Recordings int
	Held       bool // some of its data is under a legal hold
	Sessions   int
	Pictures   int
	Bytes      int64 // stored size of the pictures
	Templates  int
}

// maxSessionsCounted limits the sessions counted per subject. No real subject comes close.
const maxSessionsCounted = 1000

// PrimarySubject returns the first subject of u's person, which holds the relationship, and whether the
// person or any of their sessions is on hold.
func (v *View) PrimarySubject(u *command.Subject) (first *command.Subject, held bool, err error) {
	first = u
	if u.Person != "" {
		first, err = v.Subject(u.Tenant, u.Person)
	}
	v.Scan(table.Holds, append(table.Key(u.Tenant, PersonID(u)), 0), nil, func(_, _ []byte) bool { held = true; return false })
	return first, held || isHeldWithVictim(v, u), err
}

// ExpiringSubjects returns the subjects of a tenant that have data due for deletion by until, under the
// periods p. It scans a bounded number of subjects after the given id. next is the cursor for the next call,
// or empty at the end.
func (v *View) ExpiringSubjects(tenant string, p *command.Periods, until int64, after string) (all []ExpiringSubject, next string, err error) {
	n := 0
	failed := eachRetentionCandidate(v, tenant, &command.Retention{Periods: p, Looked: after}, until, func(u *command.Subject) bool {
		var one *ExpiringSubject
		if one, err = v.expiringSubject(u, p, until); one != nil {
			all = append(all, *one)
		}
		if n++; n == maxPerTick {
			next = u.Id
		}
		return err == nil && n < maxPerTick
	})
	return all, next, errors.Join(failed, err)
}

// expiringSubject describes u's expiring data, or returns nil if nothing expires by until.
func (v *View) expiringSubject(u *command.Subject, p *command.Periods, until int64) (*ExpiringSubject, error) {
	if u.ErasedNs != 0 || !IsPerson(u) {
		return nil, nil
	}
	g, err := deletionDates(v, u, p, v.Time())
	if err != nil || g.EndedNs == 0 {
		return nil, err
	}
	one := &ExpiringSubject{Subject: u.Id, DeletionDates: g}
	if _, one.Held, err = v.PrimarySubject(u); err != nil {
		return nil, err
	}
	for _, id := range v.SubjectSessionIDs(u.Tenant, u.Id, maxSessionsCounted) {
		s, err := v.Session(u.Tenant, id)
		if err != nil {
			return nil, err
		}
		one.Sessions++
		for _, e := range s.Evidence {
			one.Bytes += e.Stored
			if !IsRecording(e) {
				one.Pictures++
			} else if !isLaterPart(e) {
				one.Recordings++
			}
		}
		if v.Get(table.Templates, table.Key(u.Tenant, id)) != nil {
			one.Templates++
		}
	}
	isDue := func(ns int64, n int) bool { return ns <= until && n > 0 }
	if g.ResultsNs <= until || isDue(g.PicturesNs, one.Pictures) || isDue(g.RecordingsNs, one.Recordings) || isDue(g.TemplatesNs, one.Templates) {
		return one, nil
	}
	return nil, nil
}

// PersonHolds returns the holds on the person whom a subject belongs to, and on that person's sessions.
func (v *View) PersonHolds(u *command.Subject) (all []*command.Hold, err error) {
	v.Scan(table.Holds, append(table.Key(u.Tenant, PersonID(u)), 0), nil, func(k, _ []byte) bool {
		var h *command.Hold
		h, err = db.Load[command.Hold](v, table.Holds, k)
		all = append(all, h)
		return err == nil
	})
	return all, err
}
