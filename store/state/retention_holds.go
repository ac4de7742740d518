package state

import (
	"errors"
	"math"

	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state/eventlog"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// MaxHolds limits the legal holds per person. Beyond that, a hold on the whole person is the better choice.
const MaxHolds = 100

// deadlineHold is the kind of deadline at which a hold expires.
const deadlineHold = "hold"

// sinceSteadyHolds is the version from which a hold expires only while the clock is steady.
const sinceSteadyHolds = 5

// hasAnyHold reports whether a person or any of their sessions is under a legal hold.
func (a *applier) hasAnyHold(u *command.Subject) (held bool) {
	a.Scan(table.Holds, append(table.Key(u.Tenant, PersonID(u)), 0), nil, func(k, _ []byte) bool {
		held = a.Get(table.Holds, k) != nil
		return !held
	})
	return held || isHeldWithVictim(a, u)
}

// isPersonHeld reports whether a hold covers the whole person, not just some sessions.
func isPersonHeld(r db.Reader, u *command.Subject) bool {
	return r.Get(table.Holds, table.Key(u.Tenant, PersonID(u), PersonID(u))) != nil
}

// isSessionHeld reports whether a hold covers a session, directly or through its person.
func isSessionHeld(r db.Reader, u *command.Subject, session string) bool {
	return isPersonHeld(r, u) || r.Get(table.Holds, table.Key(u.Tenant, PersonID(u), session)) != nil
}

// ResolveHoldTarget takes a subject or session id. It returns the subject, and the object that a hold on the
// id applies to: the session, or the person's first subject.
func ResolveHoldTarget(r db.Reader, tenant, id string) (u *command.Subject, object string, err error) {
	object, subject := id, id
	s, err := db.Load[command.Session](r, table.Sessions, table.Key(tenant, id))
	switch {
	case err == nil:
		subject = s.Subject
	case !errors.Is(err, ErrNotFound):
		return nil, "", err
	}
	if u, err = db.Load[command.Subject](r, table.Subjects, table.Key(tenant, subject)); err == nil && s == nil {
		object = PersonID(u)
	}
	return u, object, err
}

func (a *applier) setHold(p *command.SetHold) error {
	h := p.Hold
	t, err := a.LoadTenant()
	if err != nil {
		return err
	}
	now := a.MonotonicTime()
	if !rule.IsLegacy(a, sinceClock) { // a time that is ahead must not prevent a hold
		now = a.ProposedAtNs
	}
	u, object, err := ResolveHoldTarget(a, a.Tenant, h.GetObject())
	switch {
	case errors.Is(err, ErrNotFound) || err == nil && !IsPerson(u):
		return rule.Refuse(NoSubject)
	case err != nil:
		return err
	case a.isErased(u):
		return rule.Refuse(SubjectErased)
	case t.Test == LoadTestTenant || h.UntilNs != 0 && h.UntilNs <= now:
		return rule.Refuse(Malformed)
	}
	k := table.Key(a.Tenant, PersonID(u), object)
	if was, err := db.Load[command.Hold](a, table.Holds, k); err == nil {
		a.CancelHoldDeadline(was)
	} else if _, more := a.keySuffixes(table.Holds, append(table.Key(a.Tenant, PersonID(u)), 0), "", MaxHolds-1); more {
		return rule.Refuse(TooManyHolds)
	}
	a.dropOvertaken(ProposedHoldEnd, h.Object)
	h.Tenant, h.Object, h.Subject, h.By, h.CreatedNs = a.Tenant, object, u.Id, a.Actor, a.ProposedAtNs
	if h.UntilNs != 0 {
		a.Put(table.Deadlines, holdDeadlineKey(h), nil)
	}
	a.Answer.Id = object
	return a.Store(table.Holds, k, h)
}

func holdDeadlineKey(h *command.Hold) []byte {
	return rule.DeadlineKey(h.UntilNs, deadlineHold, &command.Session{Tenant: h.Tenant, Id: h.Object})
}

// CancelHoldDeadline removes the deadline at which a hold ends.
func (a *applier) CancelHoldDeadline(h *command.Hold) {
	if h.UntilNs != 0 {
		a.Del(table.Deadlines, holdDeadlineKey(h))
	}
}

func (a *applier) clearHold(p *command.ClearHold) error {
	u, object, err := ResolveHoldTarget(a, a.Tenant, p.Object)
	if errors.Is(err, ErrNotFound) {
		return rule.Refuse(NoHold)
	}
	if err != nil {
		return err
	}
	h, err := db.Load[command.Hold](a, table.Holds, table.Key(a.Tenant, PersonID(u), object))
	if errors.Is(err, ErrNotFound) {
		return rule.Refuse(NoHold)
	}
	if err != nil {
		return err
	}
	a.Answer.Id = object
	a.CancelHoldDeadline(h)
	return a.LiftHold(u, h)
}

// expireHold ends a hold that has reached its end date.
func (a *applier) expireHold(tenant, object, event string) error {
	u, object, err := ResolveHoldTarget(a, tenant, object)
	if err != nil {
		return db.CorruptRowError(table.Holds, table.Key(tenant, object), err)
	}
	h, err := db.Load[command.Hold](a, table.Holds, table.Key(tenant, PersonID(u), object))
	if err != nil {
		return db.CorruptRowError(table.Holds, table.Key(tenant, object), err)
	}
	if err := a.logHoldEnd(u, object, event, "time_over"); err != nil {
		return err
	}
	return a.LiftHold(u, h)
}

// logHoldEnd writes the audit event for a hold that ends without being lifted by a user.
func (a *applier) logHoldEnd(u *command.Subject, object, event, reason string) error {
	kind := "session"
	if object == PersonID(u) {
		kind = "subject"
	}
	_, err := eventlog.Append(&a.Context, u.Tenant, &command.Event{
		Id:         event,
		Action:     string(audit.RetentionHoldClear),
		ObjectType: kind,
		ObjectId:   object,
		Subject:    u.Id,
		Result:     string(audit.OK),
		Reason:     reason,
	})
	return err
}

// LiftHold removes a hold and reschedules the deletions that it has blocked.
func (a *applier) LiftHold(u *command.Subject, h *command.Hold) error {
	a.Del(table.Holds, table.Key(u.Tenant, PersonID(u), h.Object))
	if !a.LegacyDefects {
		return errors.Join(a.rescheduleDeletions(u), a.rescheduleImpostors(u))
	}
	// Version 4 skips whatever exceeds the entry's row budget.
	return a.eachLinkedSubject(u, func(subject string) error {
		a.Put(table.Deadlines, retentionDeadlineKey(a.ProposedAtNs, u.Tenant, subject), nil)
		ids, _ := a.keySuffixes(table.SessionsBySubject, append(table.Key(u.Tenant, subject), 0), "", a.rowBudget/rowsPerSession)
		for _, id := range ids {
			a.rowBudget -= rowsPerSession
			s, err := db.Load[command.Session](a, table.Sessions, table.Key(u.Tenant, id))
			if err != nil {
				return db.CorruptRowError(table.Sessions, table.Key(u.Tenant, id), err)
			}
			if s.State == Expired && len(s.Evidence) > 0 {
				a.Put(table.Deadlines, purgeDeadlineKey(s), nil)
			}
			if t, err := db.Load[command.Template](a, table.Templates, table.Key(u.Tenant, id)); err == nil && enrolmentTable(t.Enrolled) == table.Applicants {
				a.Put(table.Deadlines, faceDeadlineKey(u.Tenant, t), nil)
			}
		}
		return nil
	})
}

// eachLinkedSubject calls do for each subject of a person, within the entry's row budget.
func (a *applier) eachLinkedSubject(u *command.Subject, do func(subject string) error) error {
	others, _ := a.keySuffixes(table.Links, append(table.Key(u.Tenant, PersonID(u)), 0), "", a.rowBudget/rowsPerSession)
	for _, subject := range append([]string{PersonID(u)}, others...) {
		if err := do(subject); err != nil {
			return err
		}
	}
	return nil
}

// moveHolds transfers the holds of a subject to the person it has been linked to.
func (a *applier) moveHolds(subject, person string) error {
	ids, _ := a.keySuffixes(table.Holds, append(table.Key(a.Tenant, subject), 0), "", MaxHolds)
	for _, id := range ids {
		from := table.Key(a.Tenant, subject, id)
		h, err := db.Load[command.Hold](a, table.Holds, from)
		if err != nil {
			return err
		}
		a.Del(table.Holds, from)
		a.CancelHoldDeadline(h)
		if id == subject {
			h.Object = person
		}
		to := table.Key(a.Tenant, person, h.Object)
		switch was, err := db.Load[command.Hold](a, table.Holds, to); {
		case errors.Is(err, ErrNotFound):
		case err != nil:
			return err
		case was.UntilNs == 0 || h.UntilNs != 0 && h.UntilNs <= was.UntilNs:
			continue // the person's hold lasts at least as long
		default:
			a.CancelHoldDeadline(was)
		}
		if h.UntilNs != 0 {
			a.Put(table.Deadlines, holdDeadlineKey(h), nil)
		}
		if err := a.Store(table.Holds, to, h); err != nil {
			return err
		}
	}
	return nil
}

// splitHolds gives a subject that has left a person the holds on its sessions, and a copy of the hold on the person.
func (a *applier) splitHolds(person, subject string) error {
	ids, _ := a.keySuffixes(table.Holds, append(table.Key(a.Tenant, person), 0), "", math.MaxInt)
	for _, id := range ids {
		h, err := db.Load[command.Hold](a, table.Holds, table.Key(a.Tenant, person, id))
		switch {
		case err != nil:
			return err
		case id == person:
			// The reason is sealed for one of them, whose erasure must leave the other's hold readable.
			other := &command.Hold{Tenant: h.Tenant, By: h.By, CreatedNs: h.CreatedNs, UntilNs: h.UntilNs, Object: subject, Subject: subject}
			if h.Subject == subject {
				other.Object, other.Subject = person, person
				h, other = other, h
				other.Object = subject
			}
			if err := a.Store(table.Holds, table.Key(a.Tenant, person, person), h); err != nil {
				return err
			}
			if h = other; h.UntilNs != 0 {
				a.Put(table.Deadlines, holdDeadlineKey(h), nil)
			}
		case h.Subject == subject:
			a.Del(table.Holds, table.Key(a.Tenant, person, id))
		default:
			continue
		}
		if err := a.Store(table.Holds, table.Key(a.Tenant, subject, h.Object), h); err != nil {
			return err
		}
	}
	return nil
}

// Holds returns up to limit holds of a tenant, starting after the hold on the person or session after. It
// returns ErrNotFound if that id is unknown.
func (v *View) Holds(tenant, after string, limit int) (all []*command.Hold, err error) {
	from := table.TenantPrefix(tenant)
	if after != "" {
		u, object, err := ResolveHoldTarget(v, tenant, after)
		if err != nil {
			return nil, err
		}
		from = append(table.Key(tenant, PersonID(u), object), 0)
	}
	v.Scan(table.Holds, table.TenantPrefix(tenant), from, func(k, _ []byte) bool {
		var h *command.Hold
		if h, err = db.Load[command.Hold](v, table.Holds, k); err == nil {
			all = append(all, h)
		}
		return err == nil && len(all) < limit
	})
	return all, err
}

// Hold returns the hold on a person or session. For a session without its own hold, it returns the hold on
// its person.
func (v *View) Hold(tenant, id string) (*command.Hold, error) {
	u, object, err := ResolveHoldTarget(v, tenant, id)
	if err != nil {
		return nil, err
	}
	h, err := db.Load[command.Hold](v, table.Holds, table.Key(tenant, PersonID(u), object))
	if errors.Is(err, ErrNotFound) {
		h, err = db.Load[command.Hold](v, table.Holds, table.Key(tenant, PersonID(u), PersonID(u)))
	}
	return h, err
}

func (c *checker) checkHolds(tenant string) error {
	return c.EachRow(table.Holds, table.TenantPrefix(tenant), func(k, b []byte) error {
		h := &command.Hold{}
		if ok, err := c.Decode(table.Holds, k, b, h); !ok {
			return err
		}
		u, object, err := ResolveHoldTarget(c, tenant, h.Object)
		ok := err == nil && u.ErasedNs == 0 && string(table.Key(h.Tenant, PersonID(u), object)) == string(k) &&
			(h.UntilNs == 0 || c.Get(table.Deadlines, holdDeadlineKey(h)) != nil)
		return c.Expect(ok, "hold", table.DescribeRow(table.Holds, k), "the hold's subject is missing or erased, or the hold has no expiry deadline")
	})
}
