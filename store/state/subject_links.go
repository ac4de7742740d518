package state

import (
	"cmp"
	"errors"
	"slices"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// linkSubject records that a subject is a person already on file, such as a customer who returned without the
// bank's reference. Each subject's data stays sealed under its own key. All subjects of a person point to the
// first, so that finding the person needs no search.
func (a *applier) linkSubject(subject, other string) error {
	first, err := db.Load[command.Subject](a, table.Subjects, table.Key(a.Tenant, other))
	if errors.Is(err, ErrNotFound) || err == nil && (a.isErased(first) || !IsPerson(first)) {
		return rule.Refuse(SearchAgain) // erased since the face search
	}
	if err != nil {
		return err
	}
	u, err := db.Load[command.Subject](a, table.Subjects, table.Key(a.Tenant, subject))
	if err != nil {
		return db.CorruptRowError(table.Subjects, table.Key(a.Tenant, subject), err)
	}
	if !a.LegacyDefects && a.isErased(u) { // an incremental erasure has not reached its session yet
		return rule.Refuse(SubjectErased)
	}
	if subject == other || u.Person != "" || len(LinkedSubjects(a, a.Tenant, subject)) > 1 { // a new subject cannot have links yet
		return rule.Refuse(Malformed)
	}
	u.Person = PersonID(first)
	a.touchCase(touchedCase{tenant: a.Tenant, subject: subject}) // each of the two may have a case
	a.Put(table.Links, table.Key(a.Tenant, u.Person, subject), nil)
	if err := a.moveHolds(subject, u.Person); err != nil {
		return err
	}
	if err := a.Store(table.Subjects, table.Key(a.Tenant, subject), u); err != nil || u.Relationship != RelationshipActive {
		return err
	}
	// Retention reads only the person's first subject. Copy the relationship there, or an active customer
	// would be treated as a former customer.
	first, err = db.Load[command.Subject](a, table.Subjects, table.Key(a.Tenant, u.Person))
	if err != nil || first.RelationshipNs >= u.RelationshipNs {
		return err
	}
	first.Relationship, first.RelationshipNs = u.Relationship, u.RelationshipNs
	return a.Store(table.Subjects, table.Key(a.Tenant, first.Id), first)
}

// unlinkSubject undoes the link of a subject to a person.
func (a *applier) unlinkSubject(p *command.UnlinkSubject) error {
	u, err := a.loadLivePerson(p.Subject)
	if err != nil {
		return err
	}
	a.Answer.Id = u.Id
	if u.Person == "" {
		return rule.Refuse(NotLinked)
	}
	return a.unlink(u, a.Events[0])
}

// unlink separates a linked subject, and tells the bank. e is the audit event.
func (a *applier) unlink(u *command.Subject, e *command.Event) error {
	first, err := db.Load[command.Subject](a, table.Subjects, table.Key(a.Tenant, u.Person))
	if err != nil {
		return db.CorruptRowError(table.Subjects, table.Key(a.Tenant, u.Person), err)
	}
	rule.AddFact(e, "from", first.Id)
	a.noteCorrection(u, NoteUnlinked, first.Id)
	a.noteCorrection(first, NoteUnlinked, u.Id)
	return errors.Join(a.Separate(u, first), a.notifyOfSubject(u.Id, EventUnlinked, nil))
}

// Separate makes a linked subject a person of its own. Nobody knows whom of the two a hold on the person, an active
// relationship or a true match was meant for, so both keep it.
func (a *applier) Separate(u, first *command.Subject) error {
	t, err := a.LoadTenant()
	if err != nil {
		return err
	}
	all, err := loadCasesOfPerson(a, a.Tenant, u.Id)
	if err != nil {
		return err
	}
	for _, f := range all {
		i := slices.IndexFunc(all, func(c *command.Case) bool { return c.Session == f.Follows })
		if i >= 0 && (all[i].Subject == u.Id) != (f.Subject == u.Id) {
			if err := a.unfollow(f); err != nil {
				return err
			}
		}
	}
	a.Del(table.Links, table.Key(a.Tenant, first.Id, u.Id))
	if u.Person = ""; first.Relationship == RelationshipActive {
		u.Relationship, u.RelationshipNs = first.Relationship, first.RelationshipNs
	}
	err = errors.Join(a.Store(table.Subjects, table.Key(a.Tenant, u.Id), u), a.Store(table.Subjects, table.Key(a.Tenant, first.Id), first),
		a.splitHolds(first.Id, u.Id), a.shareJudgements(first.Id, u.Id), a.shareJudgements(u.Id, first.Id),
		a.rescheduleDeletions(first), a.rescheduleDeletions(u),
		a.separateRecord(a.Tenant, first.Id), a.separateRecord(a.Tenant, u.Id))
	if err != nil || t.Test != LoadTestTenant {
		return err
	}
	return a.deleteUnusedSubject(a.Tenant, first.Id) // the link may have been all that kept it from the cleanup
}

// shareJudgements gives a person the judgements that were stored with another one while they were linked, if they have
// an alert of their own on the entry.
func (a *applier) shareJudgements(from, to string) error {
	theirs, err1 := loadJudgements(a, a.Tenant, LinkedSubjects(a, a.Tenant, from))
	own, err2 := loadJudgements(a, a.Tenant, LinkedSubjects(a, a.Tenant, to))
	history, err3 := loadScreeningHistory(a, a.Tenant, LinkedSubjects(a, a.Tenant, to))
	err := errors.Join(err1, err2, err3)
	for _, j := range theirs {
		if err == nil && mentions(history, j) && prevailing(own, j.List, j.Entry).Judgement == nil {
			err = a.copyJudgement(j, to)
		}
	}
	return err
}

// PersonID returns the id of the first subject of u's person.
func PersonID(u *command.Subject) string { return cmp.Or(u.Person, u.Id) }

// LinkedSubjects returns a subject, followed by all other subjects of the same person.
func LinkedSubjects(r db.Scanner, tenant, subject string) []string {
	all, first := []string{subject}, subject
	if u, err := db.Load[command.Subject](r, table.Subjects, table.Key(tenant, subject)); err == nil && u.Person != "" {
		first = u.Person
		all = append(all, first)
	}
	prefix := append(table.Key(tenant, first), 0)
	r.Scan(table.Links, prefix, nil, func(k, _ []byte) bool {
		if other := string(k[len(prefix):]); other != subject {
			all = append(all, other)
		}
		return true
	})
	return all
}

// LinkedSubjects returns the other subjects of the same person.
func (v *View) LinkedSubjects(tenant, subject string) []string {
	return LinkedSubjects(v, tenant, subject)[1:]
}

func (c *checker) checkLinks(tenant string) error {
	return c.EachRow(table.Links, table.TenantPrefix(tenant), func(k, _ []byte) error {
		parts := table.SplitKey(k, 3)
		first, other := rule.LoadOrNil[command.Subject](c, table.Subjects, tenant,
			parts[1]), rule.LoadOrNil[command.Subject](c, table.Subjects, tenant, parts[2])
		ok := first != nil && first.Person == "" && other.GetPerson() == parts[1]
		// An erased subject linked to a live first subject is harmless. Version 4 causes that if it links a
		// subject that is being erased.
		if ok && first.ErasedNs != 0 && other.ErasedNs == 0 { // valid only while the erasure is in progress
			ok = c.Get(table.Deadlines, erasureDeadlineKey(first)) != nil
		}
		return c.Expect(ok, "subject", table.DescribeRow(table.Links, k), "the link refers to a missing or erased subject, or to another person")
	})
}

// SessionsOfPerson returns the sessions of a subject and of those linked to it, the newest first.
func (v *View) SessionsOfPerson(tenant, subject string) (all []*command.Session, err error) {
	for _, id := range slices.Backward(slices.Sorted(slices.Values(SessionsOfPerson(v, tenant, subject)))) {
		s, err := v.Session(tenant, id)
		if err != nil {
			return nil, err
		}
		all = append(all, s)
	}
	return all, nil
}
