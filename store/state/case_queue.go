package state

import (
	"errors"

	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state/eventlog"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// queuePosition returns the sort key of a case in its queue: priority, then deadline.
func queuePosition(c *command.Case) string {
	return string([]byte{byte(c.GetTriage().GetPriority())}) + table.Uint64Key(uint64(c.DueNs)) + c.Session
}

// sessionAtPosition extracts the session id from a queue position.
func sessionAtPosition(place []byte) string { return string(place[min(len(place), 1+8):]) }

func queueKey(c *command.Case) []byte { return table.Key(c.Tenant, c.Desk, queuePosition(c)) }

func claimKey(c *command.Case) []byte {
	return table.Key(c.Tenant, c.Desk, table.Uint64Key(uint64(c.LeaseNs))+c.Session)
}

func caseDeadlineKey(c *command.Case) []byte {
	return rule.DeadlineKey(c.DueNs, deadlineCase, &command.Session{Tenant: c.Tenant, Id: c.Session})
}

// hasDeadline reports whether a case becomes overdue if it stays in its queue.
func hasDeadline(c *command.Case) bool { return !c.Late && !AwaitsList(c) }

// startReview opens a case, sets its deadline from now, and queues it.
func (a *applier) startReview(c *command.Case) error {
	c.State = CaseOpen
	c.OpenedNs = a.MonotonicTime()
	c.DueNs = a.MonotonicTime() + c.Triage.WithinNs
	c.Late = false
	if err := a.enqueueCase(c); err != nil {
		return err
	}
	return a.saveCase(c)
}

// enqueueCase adds a case to its queue.
func (a *applier) enqueueCase(c *command.Case) error {
	a.Put(table.Queue, queueKey(c), nil)
	if hasDeadline(c) {
		a.Put(table.Deadlines, caseDeadlineKey(c), nil)
	}
	return a.adjustQueueCounts(c, 1)
}

// dequeueCase removes a case from its queue and ends any claim or assignment.
func (a *applier) dequeueCase(c *command.Case) error {
	a.releaseClaim(c)
	c.Assignee = ""
	a.Del(table.Queue, queueKey(c))
	if hasDeadline(c) {
		a.Del(table.Deadlines, caseDeadlineKey(c))
	}
	return a.adjustQueueCounts(c, -1)
}

// releaseClaim removes the claim on a case, whether or not it has expired.
func (a *applier) releaseClaim(c *command.Case) {
	if c.Holder != nil {
		a.countClaim(c)
		a.Del(table.Claims, claimKey(c))
		c.Holder, c.LeaseNs = nil, 0
	}
}

func (a *applier) adjustQueueCounts(c *command.Case, n int) error {
	k := table.Key(c.Tenant, c.Desk)
	d, err := db.Load[command.Desk](a, table.QueueCounts, k)
	if errors.Is(err, ErrNotFound) {
		d, err = &command.Desk{}, nil
	}
	if err != nil {
		return err
	}
	d.Open += uint64(n)
	if c.Late {
		d.Late += uint64(n)
	}
	if d.Open == 0 {
		a.Del(table.QueueCounts, k)
		return nil
	}
	return a.Store(table.QueueCounts, k, d)
}

// markOverdue marks a case whose deadline has passed, and logs that once.
func (a *applier) markOverdue(c *command.Case, event string) error {
	if c.State != CaseOpen || c.Late || c.DueNs > a.MonotonicTime() {
		return nil
	}
	if err := a.adjustQueueCounts(c, -1); err != nil {
		return err
	}
	a.Del(table.Deadlines, caseDeadlineKey(c))
	c.Late = true
	if err := a.adjustQueueCounts(c, 1); err != nil {
		return err
	}
	e := caseOpenedEvent(c, event, "")
	e.Action = string(audit.ReviewOverdue)
	_, err := eventlog.Append(&a.Context, c.Tenant, e)
	return err
}

// eachClaim calls do with the session and holder of each case in a queue that is claimed at time ns, until do
// returns false.
func eachClaim(r db.Scanner, tenant, queueName string, ns int64, do func(session, holder string) bool) {
	prefix := append(table.Key(tenant, queueName), 0)
	from := append(prefix[:len(prefix):len(prefix)], table.Uint64Key(uint64(max(0, ns))+1)...)
	r.Scan(table.Claims, prefix, from, func(k, v []byte) bool {
		at := k[len(prefix):]
		return len(at) < 8 || do(string(at[8:]), string(v))
	})
}
