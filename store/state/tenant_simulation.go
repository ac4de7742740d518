package state

import (
	"cmp"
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

// Kinds of test tenant. A tenant's kind never changes.
const (
	SpecimenTenant = "specimens" // developers choose the outcome by the specimen picture
	LoadTestTenant = "load"      // runs real verifications, and keeps data only for LoadTestRetention
)

// IsValidTestKind reports whether s names a kind of test tenant, or is empty.
func IsValidTestKind(s string) bool { return s == "" || s == SpecimenTenant || s == LoadTestTenant }

// LoadTestRetention is how long a load test's data is kept: a day, so that last night's run can be examined.
const LoadTestRetention = 24 * time.Hour

// LoadTestHistory is how many sessions of one subject, kind and state a load test keeps: those that changed last. A test verifies the
// same few people for hours, and each verification reads its person's history, so a longer one would measure a cost that no real
// customer has. Kinds and states count apart, so that re-authentications or cancellations never displace the face on file.
const LoadTestHistory = 100

// sinceShortLoadTests is the version from which LoadTestHistory applies.
const sinceShortLoadTests = 8

// deadlineLoadTest is the kind of deadline at which a load test's session or blocklist entry is deleted.
const deadlineLoadTest = "day"

// Specimens that go to review, where a simulated reviewer decides them a few seconds later.
const (
	ReviewApproved = "review.approved"
	ReviewRejected = "review.rejected"
)

// SimulatedOutcome returns the outcome that the simulated reviewer will give a test session in review, or ""
// for any other session.
func SimulatedOutcome(s *command.Session) string {
	if s.State != InReview {
		return ""
	}
	for _, e := range s.Evidence {
		switch e.Specimen {
		case ReviewApproved:
			return Approved
		case ReviewRejected:
			return Rejected
		}
	}
	return ""
}

// cancelSimulatedReview removes a session that is about to leave review from the SimulatedReviews table.
func (a *applier) cancelSimulatedReview(s *command.Session) {
	if SimulatedOutcome(s) != "" {
		a.Del(table.SimulatedReviews, table.Key(s.Tenant, s.Id))
	}
}

// trackSimulatedReview keeps the SimulatedReviews table consistent with a session, regardless of how the
// session entered or left review.
func (a *applier) trackSimulatedReview(s *command.Session) {
	k := table.Key(s.Tenant, s.Id)
	switch is, listed := SimulatedOutcome(s) != "", a.Get(table.SimulatedReviews, k) != nil; {
	case is && !listed:
		a.Put(table.SimulatedReviews, k, nil)
	case listed && !is:
		a.Del(table.SimulatedReviews, k)
	}
}

// SimulatedReviews returns the test sessions that wait for a simulated review.
func (v *View) SimulatedReviews() ([]*command.Session, error) {
	return v.sessionsInTable(table.SimulatedReviews)
}

// scheduleLoadTestExpiry sets the deletion deadline for a session or blocklist entry, if t is a load test
// tenant.
func (a *applier) scheduleLoadTestExpiry(t *command.Tenant, id string) {
	if t.Test == LoadTestTenant {
		a.Put(table.Deadlines, rule.DeadlineKey(a.ProposedAtNs+int64(LoadTestRetention), deadlineLoadTest, &command.Session{Tenant: t.Id, Id: id}), nil)
	}
}

// shortenLoadTestHistory lets the next tick delete what exceeds a subject's LoadTestHistory, if t is a load test tenant.
func (a *applier) shortenLoadTestHistory(t *command.Tenant, subject string) error {
	if t.Test != LoadTestTenant || rule.IsLegacy(a, sinceShortLoadTests) {
		return nil
	}
	const maxRead = 4096 // older ones are reached once these are deleted
	ids := sessionsOfSubject(a, t.Id, subject)
	var all []*command.Session
	for _, id := range ids[max(0, len(ids)-maxRead):] {
		s, err := db.Load[command.Session](a, table.Sessions, table.Key(t.Id, id))
		if err != nil {
			return db.CorruptRowError(table.Sessions, table.Key(t.Id, id), err)
		}
		if !isCollecting(s) && s.State != Submitted {
			all = append(all, s)
		}
	}
	slices.SortStableFunc(all, func(x, y *command.Session) int { return cmp.Compare(x.Revision, y.Revision) })

	type group struct{ kind, state string }
	seen := map[group]int{}
	for _, s := range slices.Backward(all) {
		g := group{s.Kind, s.State}
		seen[g]++
		// The time is the session's own, so that it has one such deadline, however many sessions begin before the tick.
		if due := rule.DeadlineKey(s.CreatedNs, deadlineLoadTest, s); seen[g] > LoadTestHistory && a.Get(table.Deadlines, due) == nil {
			a.Put(table.Deadlines, due, nil)
		}
	}
	return nil
}

// expireLoadTestData deletes everything that a load test has stored under an id. n numbers the event within
// this entry.
func (a *applier) expireLoadTestData(tenant, id string, n uint64) error {
	e := &command.Event{Id: a.DeriveEventID(n), Action: string(audit.RetentionDelete), ObjectId: id, Result: string(audit.OK), Reason: "load_test"}
	b, err := db.Load[command.Blocked](a, table.Blocked, table.Key(tenant, id))
	if errors.Is(err, ErrNotFound) {
		return a.expireLoadTestSession(tenant, id, e)
	}
	if err != nil {
		return err
	}
	a.Del(table.Blocked, table.Key(tenant, id))
	if err := a.unenrolFace(tenant, id); err != nil {
		return err
	}
	e.ObjectType, e.Subject = "blocklist_entry", b.Subject
	return a.logAndDeleteSubject(tenant, b.Subject, e)
}

func (a *applier) expireLoadTestSession(tenant, id string, e *command.Event) error {
	s, err := db.Load[command.Session](a, table.Sessions, table.Key(tenant, id))
	if errors.Is(err, ErrNotFound) { // it is already deleted, or was a blocklist entry
		return nil
	}
	if err != nil {
		return err
	}
	e.ObjectType, e.Subject, e.Facts = "session", s.Subject, map[string]string{"evidence": strconv.Itoa(len(s.Evidence))}
	if err := a.deleteSessionData(s); err != nil {
		return err
	}
	if purged := purgeDeadlineKey(s); a.Get(table.Deadlines, purged) != nil {
		a.Del(table.Deadlines, purged)
	}
	if a.Get(table.Waiting, table.Key(tenant, id)) != nil {
		a.Del(table.Waiting, table.Key(tenant, id))
	}
	a.Del(table.Sessions, table.Key(tenant, id))
	a.Del(table.SessionsBySubject, table.Key(tenant, s.Subject, id))
	a.Answer.Sessions = append(a.Answer.Sessions, id)
	return a.logAndDeleteSubject(tenant, s.Subject, e)
}

// logAndDeleteSubject logs e, then deletes the subject unless it still has a session or a linked subject.
func (a *applier) logAndDeleteSubject(tenant, id string, e *command.Event) error {
	if _, err := eventlog.Append(&a.Context, tenant, e); err != nil {
		return err
	}
	return a.deleteUnusedSubject(tenant, id)
}

func (a *applier) deleteUnusedSubject(tenant, id string) error {
	prefix := append(table.Key(tenant, id), 0)
	for _, t := range []table.Table{table.SessionsBySubject, table.Links} {
		left := false
		a.Scan(t, prefix, nil, func(k, _ []byte) bool {
			left = a.Get(t, k) != nil
			return !left
		})
		if left {
			return nil
		}
	}
	u, err := db.Load[command.Subject](a, table.Subjects, table.Key(tenant, id))
	if err != nil {
		return db.CorruptRowError(table.Subjects, table.Key(tenant, id), err)
	}
	for _, index := range referencesOf(u) {
		a.Del(table.References, table.Key(tenant, string(index)))
	}
	a.Scan(table.Openings, prefix, nil, func(k, _ []byte) bool {
		a.Del(table.Openings, slices.Clone(k))
		return true
	})
	a.deleteJudgements(tenant, id)
	if err := a.savePerson(tenant, id, nil); err != nil {
		return err
	}
	if !a.LegacyDefects && u.ErasedNs != 0 {
		a.Del(table.Deadlines, erasureDeadlineKey(u))
	}
	a.Del(table.Subjects, table.Key(tenant, id))
	if u.Person == "" {
		return nil
	}
	a.Del(table.Links, table.Key(tenant, u.Person, id))
	return a.deleteUnusedSubject(tenant, u.Person)
}

// checkSimulatedReviews checks that each session in the SimulatedReviews table waits for a simulated review.
func (c *checker) checkSimulatedReviews() error {
	return c.EachRow(table.SimulatedReviews, nil, func(k, _ []byte) error {
		s := rule.LoadOrNil[command.Session](c, table.Sessions, table.SplitKey(k, 2)...)
		return c.Expect(s != nil && SimulatedOutcome(s) != "", "session", table.DescribeRow(table.SimulatedReviews, k),
			"the session does not await a simulated review")
	})
}
