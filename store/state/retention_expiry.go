package state

import (
	"errors"
	"slices"
	"strconv"
	"time"

	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state/eventlog"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// Relationship states, as reported by the bank.
const (
	RelationshipActive = "active"
	RelationshipEnded  = "ended"
)

// deadlineRetention is the kind of deadline at which some of a subject's data may expire. If one entry is not
// enough, its value is the session after which the next TICK continues.
const deadlineRetention = "keep"

// maxRecentIDs is the number of a subject's newest sessions, and of a person's newest subjects, that are
// searched for the session that ended last. That many sessions are never in progress at once.
const maxRecentIDs = 64

// expiryEventBase numbers retention events above an entry's other derived events.
const expiryEventBase = 2 * migratedCaseEventBase

func retentionDeadlineKey(ns int64, tenant, subject string) []byte {
	return rule.DeadlineKey(ns, deadlineRetention, &command.Session{Tenant: tenant, Id: subject})
}

// reverseScanner is a scanner that can also scan backwards.
type reverseScanner interface {
	db.Scanner
	ScanReverse(t table.Table, prefix, to []byte, do func(k, v []byte) bool)
}

// EachRecentID calls do for up to maxRecentIDs ids under a key, newest first. Ids sort by time. An id that do
// skips does not count towards the limit.
func EachRecentID(r reverseScanner, t table.Table, under []byte, do func(id string) (skipped, more bool)) {
	n, prefix := 0, append(under[:len(under):len(under)], 0)
	r.ScanReverse(t, prefix, append(under[:len(under):len(under)], 1), func(k, _ []byte) bool {
		skipped, more := do(string(k[len(prefix):]))
		if !skipped {
			n++
		}
		return more && n < maxRecentIDs
	})
}

// addMonths adds calendar months to a time in Unix nanoseconds.
func addMonths(ns int64, months uint32) int64 {
	return time.Unix(0, ns).UTC().AddDate(0, int(months), 0).UnixNano()
}

// DeletionDates holds the times at which a person's data is deleted.
type DeletionDates struct {
	EndedNs                            int64 // end of the relationship; 0 if it is active
	PicturesNs, TemplatesNs, ResultsNs int64
	RecordingsNs                       int64
}

// sinceApprovalsStartRelationships is the version from which a customer's data is kept although the bank has reported nothing.
const sinceApprovalsStartRelationships = 9

// hasRelationship reports whether a person is a customer: by the bank's word, or without that by an approval that was not revoked.
// u is the person's first subject.
func hasRelationship(r db.Scanner, u *command.Subject) (bool, error) {
	if u.Relationship != "" || db.MetaUint64(r, table.MetaVersion) < sinceApprovalsStartRelationships {
		return u.Relationship == RelationshipActive, nil
	}
	for _, id := range SessionsOfPerson(r, u.Tenant, u.Id) {
		s, err := db.Load[command.Session](r, table.Sessions, table.Key(u.Tenant, id))
		if err != nil {
			return false, db.CorruptRowError(table.Sessions, table.Key(u.Tenant, id), err)
		}
		if IsOnFile(s) && !IsMonitoring(s) { // an import says itself whether it is of a customer
			return true, nil
		}
	}
	return false, nil
}

// deletionDates computes a person's deletion dates. The periods start at the end of the relationship, or at
// the last session if that is later or there has been no relationship.
func deletionDates(r reverseScanner, u *command.Subject, p *command.Periods, now int64) (g DeletionDates, err error) {
	if u.Person != "" {
		if u, err = db.Load[command.Subject](r, table.Subjects, table.Key(u.Tenant, u.Person)); err != nil {
			return g, err
		}
	}
	if is, err := hasRelationship(r, u); err != nil || is {
		return g, err
	}
	createdNs := u.CreatedNs
	if u.Relationship == RelationshipEnded {
		g.EndedNs = u.RelationshipNs
	}
	sessionsOf := func(subject string) {
		EachRecentID(r, table.SessionsBySubject, table.Key(u.Tenant, subject), func(id string) (skipped, more bool) {
			var s *command.Session
			if s, err = db.Load[command.Session](r, table.Sessions, table.Key(u.Tenant, id)); err != nil || !extendsRetention(s, u) {
				return true, err == nil
			}
			if ns := retainedFrom(s); ns != 0 {
				g.EndedNs = max(g.EndedNs, ns)
				if s.Imported.NewSubject && s.Subject == u.Id {
					createdNs = 0 // the bank has had the data before
				}
				return false, true
			}
			monitored := IsMonitoring(s) && IsRescreened(s) && u.Relationship != RelationshipEnded
			if g.EndedNs = max(g.EndedNs, s.FinishedNs); isCollecting(s) || s.State == Submitted || monitored {
				g.EndedNs = now
			}
			return false, true
		})
	}
	sessionsOf(u.Id)
	EachRecentID(r, table.Links, table.Key(u.Tenant, u.Id), func(subject string) (skipped, more bool) { sessionsOf(subject); return false, err == nil })
	return DatesAfter(max(g.EndedNs, createdNs), p), err
}

// DatesAfter returns when the periods end that begin at a time.
func DatesAfter(ns int64, p *command.Periods) DeletionDates {
	return DeletionDates{
		EndedNs:      ns,
		PicturesNs:   addMonths(ns, p.Pictures),
		RecordingsNs: addMonths(ns, RecordingMonths(p)),
		TemplatesNs:  addMonths(ns, p.Templates),
		ResultsNs:    addMonths(ns, p.Results),
	}
}

// applyRetention deletes a subject's expired data, and sets a new deadline for the rest.
func (a *applier) applyRetention(row []byte, tenant, id string) error {
	u, err := db.Load[command.Subject](a, table.Subjects, table.Key(tenant, id))
	if errors.Is(err, ErrNotFound) || err == nil && u.ErasedNs != 0 {
		a.Del(table.Deadlines, row)
		return nil
	}
	if err != nil {
		return err
	}
	r, err := LoadRetention(a, tenant)
	if err != nil || r.Periods == nil {
		a.Del(table.Deadlines, row)
		return err
	}
	now := a.ProposedAtNs
	g, err := deletionDates(a, u, r.Periods, now)
	if err != nil {
		return err
	}
	next := addMonths(now, shortestPeriod(r.Periods)) // nothing expires before this, whatever the bank reports later
	switch {
	case !a.clockSteady:
		next = now + int64(steadyClockPeriod)
	case g.EndedNs == 0 || isPersonHeld(a, u) || isHeldWithVictim(a, u):
	case g.ResultsNs <= now && !a.hasAnyHold(u):
		a.Del(table.Deadlines, row)
		return a.eraseExpiredPerson(u, g)
	default:
		if min(g.PicturesNs, g.RecordingsNs, g.TemplatesNs) <= now {
			if more, err := a.pruneSessions(row, u, g); more || err != nil {
				return err
			}
		}
		for _, ns := range []int64{g.PicturesNs, g.RecordingsNs, g.TemplatesNs, g.ResultsNs} {
			if ns > now {
				next = min(next, ns)
			}
		}
	}
	a.Del(table.Deadlines, row)
	a.Put(table.Deadlines, retentionDeadlineKey(next, tenant, id), nil)
	return nil
}

// eraseExpiredPerson erases a person whose retention periods have all ended.
func (a *applier) eraseExpiredPerson(u *command.Subject, g DeletionDates) error {
	e := a.expiryEvent(audit.SubjectEraseRestrict, "subject", u.Id, u, g)
	u.Outlived = true
	if err := a.erasePerson(u, e); err != nil {
		return err
	}
	_, err := eventlog.Append(&a.Context, u.Tenant, e)
	return err
}

func (a *applier) expiryEvent(what audit.Action, kind, id string, u *command.Subject, g DeletionDates) *command.Event {
	a.Answer.Id = u.Id // notifies the galleries on all nodes
	a.expiryEvents++
	return &command.Event{
		Id:         a.DeriveEventID(expiryEventBase + a.expiryEvents),
		Action:     string(what),
		ObjectType: kind,
		ObjectId:   id,
		Subject:    u.Id,
		Result:     string(audit.OK),
		Reason:     "retention",
		Facts:      map[string]string{"ended": time.Unix(0, g.EndedNs).UTC().Format(time.DateOnly)},
	}
}

// pruneSessions deletes the expired pictures and templates of a subject's sessions. If the entry's row budget
// runs out, it stores a cursor in the deadline row.
func (a *applier) pruneSessions(row []byte, u *command.Subject, g DeletionDates) (more bool, err error) {
	ids, more := a.keySuffixes(table.SessionsBySubject, append(table.Key(u.Tenant, u.Id), 0), string(a.Get(table.Deadlines, row)), a.rowBudget/rowsPerSession)
	for _, id := range ids {
		a.rowBudget -= rowsPerSession
		if isSessionHeld(a, u, id) {
			continue
		}
		if err := a.pruneSession(u, id, g); err != nil {
			return false, err
		}
	}
	if more && len(ids) > 0 {
		a.Put(table.Deadlines, row, []byte(ids[len(ids)-1]))
	}
	return more, nil
}

func (a *applier) pruneSession(u *command.Subject, id string, g DeletionDates) error {
	s, err := db.Load[command.Session](a, table.Sessions, table.Key(u.Tenant, id))
	if err != nil {
		return db.CorruptRowError(table.Sessions, table.Key(u.Tenant, id), err)
	}
	var pictures, recordings, faces int
	if g.RecordingsNs <= a.ProposedAtNs {
		a.rowBudget -= len(s.Evidence) - countFiles(s.Evidence)
		if recordings, err = a.deleteEvidenceWhere(s, IsRecording); err != nil {
			return err
		}
	}
	if g.PicturesNs <= a.ProposedAtNs {
		if pictures, err = a.deletePictures(s); err != nil {
			return err
		}
	}
	if g.TemplatesNs <= a.ProposedAtNs && a.Get(table.Templates, table.Key(u.Tenant, id)) != nil {
		faces = 1
		if err := errors.Join(a.unenrolFace(u.Tenant, id), a.forgetImpostor(u)); err != nil {
			return err
		}
	}
	if pictures+recordings+faces == 0 {
		return nil
	}
	e := a.expiryEvent(audit.RetentionDelete, "session", id, u, g)
	e.Facts["evidence"], e.Facts["templates"] = strconv.Itoa(pictures), strconv.Itoa(faces)
	if recordings > 0 {
		e.Facts["recordings"] = strconv.Itoa(recordings)
	}
	if _, err := eventlog.Append(&a.Context, u.Tenant, e); err != nil {
		return err
	}
	a.Answer.Sessions = append(a.Answer.Sessions, id)
	return a.SaveSession(s)
}

// deletePictures deletes a session's pictures, including the replaced ones kept with its case, but not its recordings.
func (a *applier) deletePictures(s *command.Session) (n int, err error) {
	all := slices.DeleteFunc(slices.Clone(s.Evidence), IsRecording)
	s.Evidence = slices.DeleteFunc(s.Evidence, func(e *command.Evidence) bool { return !IsRecording(e) })
	c, err := db.Load[command.Case](a, table.Cases, table.Key(s.Tenant, s.Id))
	if err == nil && len(c.Earlier) > 0 {
		all = append(all, c.Earlier...)
		c.Earlier = nil
		err = a.saveCase(c)
	}
	if err != nil && !errors.Is(err, ErrNotFound) {
		return 0, err
	}
	for _, e := range all {
		if err := a.deleteEvidence(e); err != nil {
			return 0, err
		}
	}
	return len(all), nil
}

// scheduleRetention gives subjects their first retention deadline once they are old enough for data to
// expire. It handles a bounded number per entry, in order of creation.
func (a *applier) scheduleRetention() error {
	var all []string
	a.Scan(table.Retentions, nil, nil, func(k, _ []byte) bool { all = append(all, string(k)); return true })
	for _, tenant := range all {
		if rule.IsImporting(a, tenant) {
			continue
		}
		if err := a.runTask(task{table.Retentions, table.Key(tenant)}, func() error { return a.scheduleTenantRetention(tenant) }); err != nil {
			return err
		}
	}
	return nil
}

func (a *applier) scheduleTenantRetention(tenant string) error {
	r, err := LoadRetention(a, tenant)
	if err != nil {
		return err
	}
	before, n := r.Looked, 0
	err = eachRetentionCandidate(a, tenant, r, a.ProposedAtNs, func(u *command.Subject) bool {
		if u.ErasedNs == 0 && IsPerson(u) {
			a.Put(table.Deadlines, retentionDeadlineKey(a.ProposedAtNs, tenant, u.Id), nil)
		}
		r.Looked = u.Id
		n++
		return n < maxPerTick
	})
	if err != nil || r.Looked == before {
		return err
	}
	return a.Store(table.Retentions, table.Key(tenant), r)
}

// eachRetentionCandidate calls do for the subjects of a tenant that have no deadline yet and are old enough
// for data to expire at time ns. An import may have brought old data with a young subject.
func eachRetentionCandidate(r db.Scanner, tenant string, is *command.Retention, ns int64, do func(*command.Subject) bool) (err error) {
	if is.Periods == nil {
		return nil
	}
	t, err := db.LoadOptional[command.Tenant](r, table.Tenants, table.Key(tenant))
	if err != nil {
		return err
	}
	from := table.Key(tenant, is.Looked)
	if is.Looked != "" {
		from = append(from, 0)
	}
	r.Scan(table.Subjects, table.TenantPrefix(tenant), from, func(k, _ []byte) bool {
		var u *command.Subject
		u, err = db.Load[command.Subject](r, table.Subjects, k)
		return err == nil && (addMonths(u.CreatedNs, shortestPeriod(is.Periods)) <= ns || u.CreatedNs <= t.GetArchivedNs()) && do(u)
	})
	return err
}

// hasRetentionCandidate reports whether scheduleRetention has work to do at time ns.
func hasRetentionCandidate(r db.Scanner, ns int64) (is bool) {
	r.Scan(table.Retentions, nil, nil, func(k, _ []byte) bool {
		if t, err := db.Load[command.Retention](r, table.Retentions, k); err == nil && !(task{table.Retentions, k}).isParked(r, ns) &&
			!rule.IsImporting(r, string(k)) {
			err = eachRetentionCandidate(r, string(k), t, ns, func(*command.Subject) bool { is = true; return false })
			is = is && err == nil
		}
		return !is
	})
	return is
}
