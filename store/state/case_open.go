package state

import (
	"cmp"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/command"
	"gatehouse/store/state/eventlog"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// openCase opens a case for a session that needs review. If the session already has a case, such as one that
// waited for new pictures, that case is reused.
func (a *applier) openCase(s *command.Session, t *command.Triage, event, why string) (*command.Event, error) {
	t = proto.CloneOf(t)
	if t == nil {
		t = &command.Triage{}
	}
	t.Priority, t.Desk = cmp.Or(t.Priority, lowestPriority), cmp.Or(t.Desk, QueueReview)
	if t.WithinNs == 0 {
		t.WithinNs = int64(defaultReviewTime)
	}
	if t.Priority > lowestPriority || t.WithinNs < 0 || t.Desk != QueueReview && t.Desk != QueueCompliance {
		return nil, rule.Refuse(Malformed)
	}
	c := &command.Case{Tenant: s.Tenant, Session: s.Id, Subject: s.Subject, Triage: t, Desk: t.Desk, Reasons: s.Reasons}
	if had, err := db.Load[command.Case](a, table.Cases, table.Key(s.Tenant, s.Id)); err == nil {
		c.Steps, c.Earlier, c.Comments, c.SameFaceAs = had.Steps, had.Earlier, had.Comments, had.SameFaceAs
		if why == listChanged { // earlier votes did not consider the new screening hit
			a.addStep(c, &command.Step{Action: StepReopen, Reason: why})
		}
		// A retake must not lower the priority or the number of reviewers that the first pictures required.
		if t.Second = t.Second || had.Triage.Second; had.Triage.Priority < t.Priority {
			t.Priority = had.Triage.Priority
			if why != listChanged || !a.IsVersionActive(sinceCustomerRecords) { // nobody waits at a counter for an alert
				t.WithinNs = had.Triage.WithinNs
			}
		}
		if had.Desk == QueueCompliance {
			c.Desk = QueueCompliance
		}
	}
	return caseOpenedEvent(c, event, why), a.startReview(c)
}

// openOldCases opens cases for the sessions that were in review when the version became active, a bounded
// number per entry. Version 4 gives them all the lowest priority.
func (a *applier) openOldCases() error {
	if !a.IsVersionActive(sinceCases) {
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
		if a.Corrected {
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
			t.Priority, t.Desk, t.Second = 1, QueueCompliance, true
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
