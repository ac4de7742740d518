package state

import (
	"errors"
	"math"

	"gatehouse/store/audit"
	"gatehouse/store/command"
)

// MaxHolds limits the legal holds per person. Beyond that, a hold on the whole person is the better choice.
const MaxHolds = 100

// deadlineHold is the kind of deadline at which a hold expires.
const deadlineHold = "hold"

// sinceSteadyHolds is the version from which a hold expires only while the clock is steady.
const sinceSteadyHolds = 5

// hasAnyHold reports whether a person or any of their sessions is under a legal hold.
func (a *applier) hasAnyHold(u *command.Subject) (held bool) {
	a.scan(holds, append(key(u.Tenant, personID(u)), 0), nil, func(k, _ []byte) bool {
		held = a.get(holds, k) != nil
		return !held
	})
	return held || isHeldWithVictim(a, u)
}

// isPersonHeld reports whether a hold covers the whole person, not just some sessions.
func isPersonHeld(r reader, u *command.Subject) bool {
	return r.get(holds, key(u.Tenant, personID(u), personID(u))) != nil
}

// isSessionHeld reports whether a hold covers a session, directly or through its person.
func isSessionHeld(r reader, u *command.Subject, session string) bool {
	return isPersonHeld(r, u) || r.get(holds, key(u.Tenant, personID(u), session)) != nil
}

// resolveHoldTarget takes a subject or session id. It returns the subject, and the object that a hold on the
// id applies to: the session, or the person's first subject.
func resolveHoldTarget(r reader, tenant, id string) (u *command.Subject, object string, err error) {
	object, subject := id, id
	s, err := load[command.Session](r, sessions, key(tenant, id))
	switch {
	case err == nil:
		subject = s.Subject
	case !errors.Is(err, ErrNotFound):
		return nil, "", err
	}
	if u, err = load[command.Subject](r, subjects, key(tenant, subject)); err == nil && s == nil {
		object = personID(u)
	}
	return u, object, err
}

func (a *applier) setHold(p *command.SetHold) error {
	h := p.Hold
	t, err := a.loadTenant()
	if err != nil {
		return err
	}
	now := a.monotonicTime()
	if a.isVersionActive(sinceClock) { // a time that is ahead must not prevent a hold
		now = a.ProposedAtNs
	}
	u, object, err := resolveHoldTarget(a, a.Tenant, h.GetObject())
	switch {
	case errors.Is(err, ErrNotFound) || err == nil && !IsPerson(u):
		return refuse(NoSubject)
	case err != nil:
		return err
	case a.isErased(u):
		return refuse(SubjectErased)
	case t.Test == LoadTestTenant || h.UntilNs != 0 && h.UntilNs <= now:
		return refuse(Malformed)
	}
	k := key(a.Tenant, personID(u), object)
	if was, err := load[command.Hold](a, holds, k); err == nil {
		a.cancelHoldDeadline(was)
	} else if _, more := a.keySuffixes(holds, append(key(a.Tenant, personID(u)), 0), "", MaxHolds-1); more {
		return refuse(TooManyHolds)
	}
	h.Tenant, h.Object, h.Subject, h.By, h.CreatedNs = a.Tenant, object, u.Id, a.Actor, a.ProposedAtNs
	if h.UntilNs != 0 {
		a.put(deadlines, holdDeadlineKey(h), nil)
	}
	a.answer.Id = object
	return a.store(holds, k, h)
}

func holdDeadlineKey(h *command.Hold) []byte {
	return deadlineKey(h.UntilNs, deadlineHold, &command.Session{Tenant: h.Tenant, Id: h.Object})
}

func (a *applier) cancelHoldDeadline(h *command.Hold) {
	if h.UntilNs != 0 {
		a.del(deadlines, holdDeadlineKey(h))
	}
}

func (a *applier) clearHold(p *command.ClearHold) error {
	u, object, err := resolveHoldTarget(a, a.Tenant, p.Object)
	if errors.Is(err, ErrNotFound) {
		return refuse(NoHold)
	}
	if err != nil {
		return err
	}
	h, err := load[command.Hold](a, holds, key(a.Tenant, personID(u), object))
	if errors.Is(err, ErrNotFound) {
		return refuse(NoHold)
	}
	if err != nil {
		return err
	}
	a.answer.Id = object
	a.cancelHoldDeadline(h)
	return a.liftHold(u, h)
}

// expireHold ends a hold that has reached its end date.
func (a *applier) expireHold(tenant, object, event string) error {
	u, object, err := resolveHoldTarget(a, tenant, object)
	if err != nil {
		return corruptRowError(holds, key(tenant, object), err)
	}
	h, err := load[command.Hold](a, holds, key(tenant, personID(u), object))
	if err != nil {
		return corruptRowError(holds, key(tenant, object), err)
	}
	if err := a.logHoldEnd(u, object, event, "time_over"); err != nil {
		return err
	}
	return a.liftHold(u, h)
}

// logHoldEnd writes the audit event for a hold that ends without being lifted by a user.
func (a *applier) logHoldEnd(u *command.Subject, object, event, reason string) error {
	kind := "session"
	if object == personID(u) {
		kind = "subject"
	}
	_, err := a.appendEvent(u.Tenant, &command.Event{Id: event, Action: string(audit.RetentionHoldClear), ObjectType: kind, ObjectId: object, Subject: u.Id,
		Result: string(audit.OK), Reason: reason})
	return err
}

// liftHold removes a hold and reschedules the deletions that it has blocked.
func (a *applier) liftHold(u *command.Subject, h *command.Hold) error {
	a.del(holds, key(u.Tenant, personID(u), h.Object))
	if a.corrected {
		return errors.Join(a.rescheduleDeletions(u), a.rescheduleImpostors(u))
	}
	// Version 4 skips whatever exceeds the entry's row budget.
	return a.eachLinkedSubject(u, func(subject string) error {
		a.put(deadlines, retentionDeadlineKey(a.ProposedAtNs, u.Tenant, subject), nil)
		ids, _ := a.keySuffixes(sessionsBySubject, append(key(u.Tenant, subject), 0), "", a.rowBudget/rowsPerSession)
		for _, id := range ids {
			a.rowBudget -= rowsPerSession
			s, err := load[command.Session](a, sessions, key(u.Tenant, id))
			if err != nil {
				return corruptRowError(sessions, key(u.Tenant, id), err)
			}
			if s.State == Expired && len(s.Evidence) > 0 {
				a.put(deadlines, purgeDeadlineKey(s), nil)
			}
			if t, err := load[command.Template](a, templates, key(u.Tenant, id)); err == nil && enrolmentTable(t.Enrolled) == applicants {
				a.put(deadlines, faceDeadlineKey(u.Tenant, t), nil)
			}
		}
		return nil
	})
}

// eachLinkedSubject calls do for each subject of a person, within the entry's row budget.
func (a *applier) eachLinkedSubject(u *command.Subject, do func(subject string) error) error {
	others, _ := a.keySuffixes(links, append(key(u.Tenant, personID(u)), 0), "", a.rowBudget/rowsPerSession)
	for _, subject := range append([]string{personID(u)}, others...) {
		if err := do(subject); err != nil {
			return err
		}
	}
	return nil
}

// moveHolds transfers the holds of a subject to the person it has been linked to.
func (a *applier) moveHolds(subject, person string) error {
	ids, _ := a.keySuffixes(holds, append(key(a.Tenant, subject), 0), "", MaxHolds)
	for _, id := range ids {
		from := key(a.Tenant, subject, id)
		h, err := load[command.Hold](a, holds, from)
		if err != nil {
			return err
		}
		a.del(holds, from)
		a.cancelHoldDeadline(h)
		if id == subject {
			h.Object = person
		}
		to := key(a.Tenant, person, h.Object)
		switch was, err := load[command.Hold](a, holds, to); {
		case errors.Is(err, ErrNotFound):
		case err != nil:
			return err
		case was.UntilNs == 0 || h.UntilNs != 0 && h.UntilNs <= was.UntilNs:
			continue // the person's hold lasts at least as long
		default:
			a.cancelHoldDeadline(was)
		}
		if h.UntilNs != 0 {
			a.put(deadlines, holdDeadlineKey(h), nil)
		}
		if err := a.store(holds, to, h); err != nil {
			return err
		}
	}
	return nil
}

// splitHolds gives a subject that has left a person the holds on its sessions, and a copy of the hold on the person.
func (a *applier) splitHolds(person, subject string) error {
	ids, _ := a.keySuffixes(holds, append(key(a.Tenant, person), 0), "", math.MaxInt)
	for _, id := range ids {
		h, err := load[command.Hold](a, holds, key(a.Tenant, person, id))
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
			if err := a.store(holds, key(a.Tenant, person, person), h); err != nil {
				return err
			}
			if h = other; h.UntilNs != 0 {
				a.put(deadlines, holdDeadlineKey(h), nil)
			}
		case h.Subject == subject:
			a.del(holds, key(a.Tenant, person, id))
		default:
			continue
		}
		if err := a.store(holds, key(a.Tenant, subject, h.Object), h); err != nil {
			return err
		}
	}
	return nil
}

// Holds returns up to limit holds of a tenant, starting after the hold on the person or session after. It
// returns ErrNotFound if that id is unknown.
func (v *View) Holds(tenant, after string, limit int) (all []*command.Hold, err error) {
	from := tenantPrefix(tenant)
	if after != "" {
		u, object, err := resolveHoldTarget(v, tenant, after)
		if err != nil {
			return nil, err
		}
		from = append(key(tenant, personID(u), object), 0)
	}
	v.scan(holds, tenantPrefix(tenant), from, func(k, _ []byte) bool {
		var h *command.Hold
		if h, err = load[command.Hold](v, holds, k); err == nil {
			all = append(all, h)
		}
		return err == nil && len(all) < limit
	})
	return all, err
}

// Hold returns the hold on a person or session. For a session without its own hold, it returns the hold on
// its person.
func (v *View) Hold(tenant, id string) (*command.Hold, error) {
	u, object, err := resolveHoldTarget(v, tenant, id)
	if err != nil {
		return nil, err
	}
	h, err := load[command.Hold](v, holds, key(tenant, personID(u), object))
	if errors.Is(err, ErrNotFound) {
		h, err = load[command.Hold](v, holds, key(tenant, personID(u), personID(u)))
	}
	return h, err
}

func (c *checker) checkHolds(tenant string) error {
	return c.eachRow(holds, tenantPrefix(tenant), func(k, b []byte) error {
		h := &command.Hold{}
		if ok, err := c.decode(holds, k, b, h); !ok {
			return err
		}
		u, object, err := resolveHoldTarget(c, tenant, h.Object)
		ok := err == nil && u.ErasedNs == 0 && string(key(h.Tenant, personID(u), object)) == string(k) &&
			(h.UntilNs == 0 || c.get(deadlines, holdDeadlineKey(h)) != nil)
		return c.expect(ok, "hold", describeRow(holds, k), "the hold's subject is missing or erased, or the hold has no expiry deadline")
	})
}
