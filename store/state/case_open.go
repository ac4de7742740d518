package state

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/command"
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
		isReached := hasCustomerCases(a) && had.State == CaseWaiting && ApprovalStands(s) && slices.Contains(had.Reasons, ReasonSharedFinding)
		if isReached && !slices.Contains(c.Reasons, ReasonSharedFinding) { // new pictures do not end what holds the customer
			c.Reasons = append(slices.Clone(c.Reasons), ReasonSharedFinding)
		}
		if why == listChanged { // earlier votes did not consider the new screening hit
			a.addStep(c, &command.Step{Action: StepReopen, Reason: why})
		}
		// A retake must not lower the priority or the number of reviewers that the first pictures required.
		if t.Second = t.Second || had.Triage.Second; had.Triage.Priority < t.Priority {
			t.Priority = had.Triage.Priority
			if why != listChanged || rule.IsLegacy(a, sinceCustomerRecords) { // nobody waits at a counter for an alert
				t.WithinNs = had.Triage.WithinNs
			}
		}
		if had.Desk == QueueCompliance {
			c.Desk = QueueCompliance
		}
	}
	return caseOpenedEvent(c, event, why), a.startReview(c)
}
