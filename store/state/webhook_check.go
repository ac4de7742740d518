package state

import "gatehouse/store/command"

func (c *checker) checkWebhooks(tenant string) error {
	return c.eachRow(webhooks, tenantPrefix(tenant), func(k, v []byte) error {
		w := &command.Webhook{}
		if ok, err := c.decode(webhooks, k, v, w); !ok {
			return err
		}
		for _, e := range []struct {
			ok   bool
			what string
		}{
			{string(key(w.Tenant, w.Id)) == string(k), "the webhook's key does not match its content"},
			{len(w.Secrets) > 0 && len(w.Secrets) <= maxSecrets, "the webhook has no secret, or too many"},
			{w.Url != "", "the webhook has no address"},
		} {
			if err := c.expect(e.ok, "webhook", describeRow(webhooks, k), "%s", e.what); err != nil {
				return err
			}
		}
		return nil
	})
}

// checkBacklogs checks that the counters of each webhook's backlog match its rows.
func (c *checker) checkBacklogs(tenant string) error {
	rows := map[table]map[string]uint64{outbox: {}, abandonedEvents: {}}
	brief := loadOrNil[command.Tenant](c, tenants, tenant).GetTest() == LoadTestTenant // its sessions may be deleted before their webhook events
	for _, t := range []table{outbox, abandonedEvents} {
		err := c.eachRow(t, tenantPrefix(tenant), func(k, v []byte) error {
			webhook, n := string(key(splitKey(k, 3)[:2]...)), &command.Notice{}
			if ok, err := c.decode(t, k, v, n); !ok {
				return err
			}
			rows[t][webhook]++
			b := loadOrNil[command.Backlog](c, backlogs, webhook)
			at, ok := parseKeyNumber(k, len(webhook)+1)
			if err := c.expect(b != nil && ok && at < b.Next, "webhook", describeRow(t, k), "the event's number is beyond the webhook's backlog"); err != nil {
				return err
			}
			return c.expect(brief || c.get(sessions, key(tenant, n.Session)) != nil || c.get(subjects, key(tenant, n.Subject)) != nil,
				"webhook", describeRow(t, k), "there is no such session")
		})
		if err != nil {
			return err
		}
	}
	return c.eachRow(backlogs, tenantPrefix(tenant), func(k, v []byte) error {
		b := &command.Backlog{}
		if ok, err := c.decode(backlogs, k, v, b); !ok {
			return err
		}
		if err := c.expect(c.get(webhooks, k) != nil || c.hasPendingBacklogBatch(k), "webhook", describeRow(backlogs, k),
			"there is no such webhook"); err != nil {
			return err
		}
		if err := c.expect(b.Again == 0 || b.Again <= b.GivenUp && c.hasPendingBacklogBatch(k), "webhook", describeRow(backlogs, k),
			"no deadline exists to resend %d events", b.Again); err != nil {
			return err
		}
		return c.expect(b.Waiting == rows[outbox][string(k)] && b.GivenUp == rows[abandonedEvents][string(k)],
			"webhook", describeRow(backlogs, k), "the backlog counts %d pending and %d abandoned events, but there are %d and %d",
			b.Waiting, b.GivenUp, rows[outbox][string(k)], rows[abandonedEvents][string(k)])
	})
}

// hasPendingBacklogBatch reports whether later entries will continue to requeue or delete a webhook's events.
func (c *checker) hasPendingBacklogBatch(webhook []byte) (is bool) {
	c.scan(deadlines, nil, nil, func(k, _ []byte) bool {
		is = len(k) > 8 && string(k[8:]) == deadlineBacklogBatch+"\x00"+string(webhook)
		return !is
	})
	return is
}
