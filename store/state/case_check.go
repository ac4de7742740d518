package state

import (
	"google.golang.org/protobuf/proto"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// checkCases checks that each case's queue, deadline, claim and session match its state.
func (c *checker) checkCases(tenant string) error {
	return c.EachRow(table.Cases, table.TenantPrefix(tenant), func(k, v []byte) error {
		r := &command.Case{}
		if ok, err := c.Decode(table.Cases, k, v, r); !ok {
			return err
		}
		at, open := table.DescribeRow(table.Cases, k), r.State == CaseOpen
		s := rule.LoadOrNil[command.Session](c, table.Sessions, tenant, r.Session)
		row := func(t table.Table, k []byte) bool { return c.Get(t, k) != nil }
		for _, e := range []struct {
			ok   bool
			what string
		}{
			{string(table.Key(r.Tenant, r.Session)) == string(k), "the case's key does not match its content"},
			{s != nil && s.Subject == r.Subject, "the case's session is missing or belongs to another subject"},
			{s == nil || (open || r.State == CaseJoined) && s.State == InReview || r.State == CaseWaiting && AwaitsRetake(s) ||
				r.State == CaseDecided && (IsCleared(s) || s.State == Rejected || s.State == Unmonitored),
				"the case's state does not match its session's state"},
			{r.State != CaseJoined || c.hasLeader(r), "the case follows no undecided case of the same person"},
			{r.Follows == "" || r.State == CaseJoined || r.State == CaseDecided, "the case follows another, and is reviewed on its own"},
			{open == row(table.Queue, queueKey(r)), "the case is open but not queued, or queued but not open"},
			{(open && hasDeadline(r)) == row(table.Deadlines, caseDeadlineKey(r)), "the case is open without a deadline, or has a deadline but is not open"},
			{r.Holder == nil || (open && string(c.Get(table.Claims, claimKey(r))) == r.Holder.Id), "the case's holder has no matching claim"},
		} {
			if err := c.Expect(e.ok, "case", at, "%s", e.what); err != nil {
				return err
			}
		}
		return c.checkEvidence(tenant, r.Session, r.Earlier)
	})
}

func (c *checker) checkClaims(tenant string) error {
	return c.EachRow(table.Claims, table.TenantPrefix(tenant), func(k, v []byte) error {
		at := table.SplitKey(k, 3)[2]
		r := rule.LoadOrNil[command.Case](c, table.Cases, tenant, at[min(len(at), 8):])
		return c.Expect(r != nil && r.Holder.GetId() == string(v) && string(claimKey(r)) == string(k), "case", table.DescribeRow(table.Claims, k),
			"the claim matches no case")
	})
}

// checkQueues checks the entries and the counters of each review queue.
func (c *checker) checkQueues(tenant string) error {
	counted := map[string]*command.Desk{}
	err := c.EachRow(table.Queue, table.TenantPrefix(tenant), func(k, _ []byte) error {
		parts := table.SplitKey(k, 3)
		r := rule.LoadOrNil[command.Case](c, table.Cases, tenant, sessionAtPosition([]byte(parts[2])))
		if r == nil || r.State != CaseOpen || string(queueKey(r)) != string(k) {
			return c.AddFinding("case", table.DescribeRow(table.Queue, k), "the queue entry matches no open case")
		}
		d := counted[parts[1]]
		if d == nil {
			d = &command.Desk{}
			counted[parts[1]] = d
		}
		d.Open++
		if r.Late {
			d.Late++
		}
		return nil
	})
	if err != nil {
		return err
	}
	return c.EachRow(table.QueueCounts, table.TenantPrefix(tenant), func(k, v []byte) error {
		d, is := &command.Desk{}, counted[table.SplitKey(k, 2)[1]]
		if ok, err := c.Decode(table.QueueCounts, k, v, d); !ok {
			return err
		}
		if is == nil {
			is = &command.Desk{}
		}
		return c.Expect(proto.Equal(d, is), "case", table.DescribeRow(table.QueueCounts, k),
			"the counters show %d open and %d late cases, but the queue has %d and %d",
			d.Open, d.Late, is.Open, is.Late)
	})
}
