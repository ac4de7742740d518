package outbox

import (
	"gatehouse/store/command"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// Check checks a tenant's webhooks and their events. brief says that its sessions may be deleted before their events.
func Check(c *rule.Checker, tenant string, brief bool) error {
	if err := checkWebhookRows(c, tenant); err != nil {
		return err
	}
	return checkBacklogs(c, tenant, brief)
}

func checkWebhookRows(c *rule.Checker, tenant string) error {
	return c.EachRow(table.Webhooks, table.TenantPrefix(tenant), func(k, v []byte) error {
		w := &command.Webhook{}
		if ok, err := c.Decode(table.Webhooks, k, v, w); !ok {
			return err
		}
		for _, e := range []struct {
			ok   bool
			what string
		}{
			{string(table.Key(w.Tenant, w.Id)) == string(k), "the webhook's key does not match its content"},
			{len(w.Secrets) > 0 && len(w.Secrets) <= MaxSecrets, "the webhook has no secret, or too many"},
			{w.Url != "", "the webhook has no address"},
		} {
			if err := c.Expect(e.ok, "webhook", table.DescribeRow(table.Webhooks, k), "%s", e.what); err != nil {
				return err
			}
		}
		return nil
	})
}

// checkBacklogs checks that the counters of each webhook's backlog match its rows.
func checkBacklogs(c *rule.Checker, tenant string, brief bool) error {
	rows := map[table.Table]map[string]uint64{table.Outbox: {}, table.AbandonedEvents: {}}
	for _, t := range []table.Table{table.Outbox, table.AbandonedEvents} {
		err := c.EachRow(t, table.TenantPrefix(tenant), func(k, v []byte) error {
			webhook, n := string(table.Key(table.SplitKey(k, 3)[:2]...)), &command.Notice{}
			if ok, err := c.Decode(t, k, v, n); !ok {
				return err
			}
			rows[t][webhook]++
			b := rule.LoadOrNil[command.Backlog](c, table.Backlogs, webhook)
			at, ok := table.ParseKeyNumber(k, len(webhook)+1)
			if err := c.Expect(b != nil && ok && at < b.Next, "webhook", table.DescribeRow(t, k),
				"the event's number is beyond the webhook's backlog"); err != nil {
				return err
			}
			return c.Expect(brief || c.Get(table.Sessions, table.Key(tenant, n.Session)) != nil || c.Get(table.Subjects, table.Key(tenant, n.Subject)) != nil,
				"webhook", table.DescribeRow(t, k), "there is no such session")
		})
		if err != nil {
			return err
		}
	}
	return c.EachRow(table.Backlogs, table.TenantPrefix(tenant), func(k, v []byte) error {
		b := &command.Backlog{}
		if ok, err := c.Decode(table.Backlogs, k, v, b); !ok {
			return err
		}
		if err := c.Expect(c.Get(table.Webhooks, k) != nil || hasPendingBacklogBatch(c, k), "webhook", table.DescribeRow(table.Backlogs, k),
			"there is no such webhook"); err != nil {
			return err
		}
		if err := c.Expect(b.Again == 0 || (b.Again <= b.GivenUp && hasPendingBacklogBatch(c, k)), "webhook", table.DescribeRow(table.Backlogs, k),
			"no deadline exists to resend %d events", b.Again); err != nil {
			return err
		}
		return c.Expect(b.Waiting == rows[table.Outbox][string(k)] && b.GivenUp == rows[table.AbandonedEvents][string(k)],
			"webhook", table.DescribeRow(table.Backlogs, k), "the backlog counts %d pending and %d abandoned events, but there are %d and %d",
			b.Waiting, b.GivenUp, rows[table.Outbox][string(k)], rows[table.AbandonedEvents][string(k)])
	})
}

// hasPendingBacklogBatch reports whether later entries will continue to requeue or delete a webhook's events.
func hasPendingBacklogBatch(c *rule.Checker, webhook []byte) (is bool) {
	c.Scan(table.Deadlines, nil, nil, func(k, _ []byte) bool {
		is = len(k) > 8 && string(k[8:]) == DeadlineBacklogBatch+"\x00"+string(webhook)
		return !is
	})
	return is
}
