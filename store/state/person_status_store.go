package state

import (
	"bytes"
	"cmp"
	"slices"

	"gatehouse/store/command"
	"gatehouse/store/state/eventlog"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// This file keeps each subject's stored status equal to what person_status.go computes. No rule has to think of it, because the
// writes of an entry say whose status may have changed.

// sinceStatuses is the version from which a customer's status is stored, and decides who re-authenticates.
const sinceStatuses = 9

// StatusNone is what the bank is told of a reference that has no status.
const StatusNone = "none"

func hasStatuses(r db.Reader) bool { return db.MetaUint64(r, table.MetaVersion) >= sinceStatuses }

// storesStatuses reports whether a tenant's statuses are stored. That waits for its records, and pauses while its rows contradict
// each other.
func storesStatuses(r db.Reader, tenant string) bool {
	return hasStatuses(r) && KeepsRecords(r, tenant) && !rule.IsTenantDormant(r, tenant)
}

// subjectKey names a subject in any tenant.
type subjectKey struct{ tenant, id string }

// settleStatuses stores the status of each person whom the entry has touched, and tells the bank of each change.
func (a *applier) settleStatuses() error {
	if !hasStatuses(a) {
		return nil
	}
	touched, err := a.touchedSubjects()
	if err != nil {
		return err
	}

	settled := map[subjectKey]string{} // by first subject
	for _, subject := range touched {
		settle := func() error { return a.settleStatus(subject, settled) }
		if a.Type == command.Type_TICK { // one person's fault must not stop the work of all
			_, err = a.runIsolated(task{table.Subjects, table.Key(subject.tenant, subject.id)}, settle)
		} else {
			err = settle()
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// touchedSubjects returns the subjects of the rows that the entry has written, if a status is computed from those.
func (a *applier) touchedSubjects() (all []subjectKey, err error) {
	seen := map[subjectKey]bool{}
	for t, k := range a.Writes() {
		id, err := a.subjectTouchedBy(t, k)
		if err != nil {
			return nil, err
		}
		if id == "" {
			continue
		}
		if subject := (subjectKey{table.FirstPart(k), id}); !seen[subject] && storesStatuses(a, subject.tenant) {
			seen[subject] = true
			all = append(all, subject)
		}
	}
	return all, nil
}

// subjectTouchedBy returns the subject whose status a written row may have changed, or "". Collecting pictures and re-authenticating
// change none.
func (a *applier) subjectTouchedBy(t table.Table, k []byte) (string, error) {
	switch t {
	case table.Persons, table.Findings, table.Judgements, table.ScreeningRecords, table.Links, table.FollowUps:
		return secondPart(k), nil

	case table.SessionsBySubject:
		if a.Get(t, k) == nil {
			return secondPart(k), nil
		}

	case table.Sessions, table.Cases, table.RaisedHits:
		s, err := db.LoadOptional[command.Session](a, table.Sessions, table.Key(table.FirstPart(k), secondPart(k)))
		if IsMonitoring(s) || (s.GetOutcome() != "" && !IsReauthentication(s)) {
			return s.Subject, nil
		}
		return "", err

	case table.Subjects:
		was, err1 := db.LoadOptional[command.Subject](a.Tables, t, k)
		is, err2 := db.LoadOptional[command.Subject](a, t, k)
		if was.GetPerson() != is.GetPerson() || was.GetRelationship() != is.GetRelationship() || was.GetStatus() != is.GetStatus() {
			return is.GetId(), cmp.Or(err1, err2)
		}
		return "", cmp.Or(err1, err2)
	}
	return "", nil
}

// secondPart returns what follows the tenant in a key of two or more parts.
func secondPart(k []byte) string {
	_, rest, _ := bytes.Cut(k, []byte{0})
	return table.FirstPart(rest)
}

// settleStatus settles the status of a subject's person. settled remembers what has been computed.
func (a *applier) settleStatus(subject subjectKey, settled map[subjectKey]string) error {
	u, err := db.LoadOptional[command.Subject](a, table.Subjects, table.Key(subject.tenant, subject.id))
	if u == nil || !IsLivePerson(a, u) {
		return err
	}
	first, err := loadFirstSubject(a, u.Tenant, u.Id)
	if err != nil {
		return err
	}

	person := subjectKey{first.Tenant, first.Id}
	status, isComputed := settled[person]
	if !isComputed {
		before, err := a.statusBefore(first)
		if err != nil {
			return err
		}
		if status, err = a.logInTenant(first.Tenant, func() (string, error) { return a.reviseStatus(first, before) }); err != nil {
			return err
		}
		settled[person] = status
	}
	if u.Status == status && first.Status == status {
		return nil
	}
	return a.storeStatus(first, status, a.statusBefore)
}

// statusBefore returns the status that a subject had when the entry began, also if the migration has yet to store it.
func (a *applier) statusBefore(u *command.Subject) (string, error) {
	if u.Status != "" || isBackfillDone(a, table.StatusesKey(u.Tenant)) || a.isNewSubject(u) {
		return u.Status, nil
	}
	return LoadCustomerStatus(a.Tables, u.Tenant, u.Id)
}

func (a *applier) isNewSubject(u *command.Subject) bool {
	return a.Tables.Get(table.Subjects, table.Key(u.Tenant, u.Id)) == nil
}

// reviseStatus returns the status that a person has now, and opens or closes the case that this calls for.
func (a *applier) reviseStatus(first *command.Subject, before string) (string, error) {
	computed, err := computeStatus(a, first)
	if err != nil {
		return "", err
	}
	if before == "" && computed.status != "" && first.Relationship == RelationshipActive {
		if err := a.closeAccountReports(first); err != nil {
			return "", err
		}
	}
	if computed.unexplained == "" || awaitsFollowUp(a, first) { // which knows the tenant's deadlines, and ends here too
		return computed.after(before), nil
	}

	cleared, err := a.clearedSessions(first.Id, IsOnFile)
	if err != nil {
		return "", err
	}
	hold := &command.FollowUp{
		Sessions: computed.approvals,
		Reason:   computed.unexplained,
		Triage:   &command.Triage{Priority: 2, WithinNs: int64(defaultReviewTime)},
	}
	for _, s := range cleared {
		hold.Sessions = append(hold.Sessions, s.Id)
	}
	return StatusHeld, a.holdSessions(hold)
}

// after returns the status of somebody who has had another. A customer whose last approval is detached has left no row to say that
// they were one.
func (c computedStatus) after(before string) string {
	if c.status == "" && before != "" {
		return StatusEnded
	}
	return c.status
}

func awaitsFollowUp(r db.Scanner, first *command.Subject) bool {
	return slices.ContainsFunc(LinkedSubjects(r, first.Tenant, first.Id), func(subject string) bool {
		return r.Get(table.FollowUps, table.Key(first.Tenant, subject)) != nil
	})
}

// asFollowUp runs do as a follow-up in a tenant, which the entry's own command need not name. It returns the audit events of do.
func (a *applier) asFollowUp(tenant string, do func() (string, error)) (string, []*command.Event, error) {
	defer func(own *command.Command) { a.Command = own }(a.Command)
	a.Command = &command.Command{
		Id:           a.Id,
		Type:         command.Type_FOLLOW_UP,
		Tenant:       tenant,
		Actor:        a.Actor,
		Proposer:     a.Proposer,
		ProposedAtNs: a.ProposedAtNs,
	}

	result, err := do()
	return result, a.Events, err
}

// logInTenant is asFollowUp for an entry, which appends the events to the tenant's log.
func (a *applier) logInTenant(tenant string, do func() (string, error)) (string, error) {
	result, events, err := a.asFollowUp(tenant, do)
	for _, e := range events {
		if err == nil {
			_, err = eventlog.Append(&a.Context, tenant, e)
		}
	}
	return result, err
}

// storeStatus gives all subjects of a person a status. Each reference gets an event, unless told returns that status for it.
func (a *applier) storeStatus(first *command.Subject, status string, told func(*command.Subject) (string, error)) error {
	for _, id := range LinkedSubjects(a, first.Tenant, first.Id) {
		k := table.Key(first.Tenant, id)
		u, err := db.Load[command.Subject](a, table.Subjects, k)
		if err != nil {
			return db.CorruptRowError(table.Subjects, k, err)
		}
		if u.ErasedNs != 0 {
			continue
		}
		known, err := told(u)
		if err != nil {
			return err
		}

		if u.Status != status {
			u.Status = status
			err = a.Store(table.Subjects, k, u)
		}
		if err == nil && known != status && len(u.Reference) > 0 && !a.repeatsFile(u) {
			err = a.notifyOfStatus(u)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// repeatsFile reports whether a subject's status only repeats the bank's file, which has just brought them in. The events of a
// large file would displace all others from the outbox.
func (a *applier) repeatsFile(u *command.Subject) bool {
	isFile := a.Type == command.Type_IMPORT_CUSTOMER || a.Type == command.Type_MONITOR_CUSTOMERS
	return isFile && u.Status != StatusHeld && a.isNewSubject(u)
}

func (a *applier) notifyOfStatus(u *command.Subject) error {
	n := &command.Notice{
		Id:      a.webhookEventID(u.Id + EventStatusChanged),
		Type:    EventStatusChanged,
		Subject: u.Id,
		State:   cmp.Or(u.Status, StatusNone),
		AtNs:    a.ProposedAtNs,
		SinceNs: a.ProposedAtNs,
	}
	return a.enqueueForSubscribers(u.Tenant, n, "")
}

// SettleStatus stores the status of the person whose first subject is given. The bank gets an event for each reference of which it
// knows another status from the newest rows.
func (e Edit) SettleStatus(first *command.Subject, newest db.Scanner) error {
	if !storesStatuses(e, first.Tenant) || !IsLivePerson(e, first) {
		return nil
	}
	status, _, err := e.asFollowUp(first.Tenant, func() (string, error) { return e.reviseStatus(first, first.Status) })
	if err != nil {
		return err
	}

	return e.storeStatus(first, status, func(u *command.Subject) (string, error) {
		if newest.Get(table.Subjects, table.Key(u.Tenant, u.Id)) == nil {
			return "", nil
		}
		return LoadCustomerStatus(newest, u.Tenant, u.Id)
	})
}

// checkStatuses checks that each stored status is the one that the person's rows give, and that a held customer has a case.
func (c *checker) checkStatuses(tenant string) error {
	if !storesStatuses(c, tenant) {
		return nil
	}
	isMigrated := isBackfillDone(c, table.StatusesKey(tenant))
	return c.EachRow(table.Subjects, table.TenantPrefix(tenant), func(k, _ []byte) error {
		u := rule.LoadOrNil[command.Subject](c, table.Subjects, table.SplitKey(k, 2)...)
		if u == nil || (u.Status == "" && !isMigrated) || !IsLivePerson(c, u) {
			return nil
		}
		at := table.DescribeRow(table.Subjects, k)
		if u.Person != "" {
			first := rule.LoadOrNil[command.Subject](c, table.Subjects, tenant, u.Person)
			return c.Expect(first == nil || u.Status == first.Status, "subject", at, "the stored status is not that of the subject's person")
		}
		computed, err := computeStatus(c, u)
		if err != nil {
			return c.AddFinding("subject", at, "the status cannot be computed: %v", err)
		}

		want := computed.after(u.Status)
		return cmp.Or(
			c.Expect(u.Status == want, "subject", at, "the stored status is %q, but the person's rows give %q", u.Status, want),
			c.Expect(computed.unexplained == "" || awaitsFollowUp(c, u), "subject", at, "the customer is held, and no case says why"))
	})
}
