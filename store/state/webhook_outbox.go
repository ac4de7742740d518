package state

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// MaxWebhookEvents limits the events kept per webhook, including abandoned events. Beyond the limit the
// oldest are dropped. A hundred bank counters that each verify fifty people a day reach it in two days, at
// about 3 MB.
const MaxWebhookEvents = 10_000

// Webhook event types.
const (
	EventDecided    = "session.decided" // sent after the rules decide, and again after a review
	EventReturned   = "session.returned"
	EventFailed     = "session.failed"
	EventExpired    = "session.expired"
	EventStaffAsked = "session.staff_asked" // the customer has stopped on the capture page
	EventErased     = "session.erased"

	// A webhook gets these only if it names them.
	EventRectified        = "session.rectified" // a reviewer has entered or corrected the identity
	EventUnlinked         = "subject.unlinked"
	EventConsentWithdrawn = "subject.consent_withdrawn"
	EventDue              = "subject.due" // a periodic review, or the expiry of a document
)

// WebhookEventTypes returns all webhook event types.
func WebhookEventTypes() []string {
	return append(DefaultEventTypes(), EventRectified, EventUnlinked, EventConsentWithdrawn, EventDue)
}

// DefaultEventTypes returns the event types of a webhook that names none. The list is closed, because a receiver may
// fail on a type that it does not know.
func DefaultEventTypes() []string {
	return []string{EventDecided, EventReturned, EventFailed, EventExpired, EventErased, EventStaffAsked}
}

// WebhookKinds returns the kinds of session that send events.
func WebhookKinds() []string { return []string{KindIdentity, KindReauthentication, KindDocument} }

// Receives reports whether a webhook gets events of a type about sessions of a kind. Events about a subject have no kind.
func Receives(w *command.Webhook, event, kind string) bool {
	types := w.Types
	if len(types) == 0 {
		types = DefaultEventTypes()
	}
	anyKind := len(w.Kinds) == 0 || strings.HasPrefix(event, "subject.")
	return !w.Off && slices.Contains(types, event) && (anyKind || slices.Contains(w.Kinds, cmp.Or(kind, KindIdentity)))
}

// webhookEventType returns the webhook event type for a session's state, or "" if that state sends no event.
func webhookEventType(s *command.Session) string {
	if IsMonitoring(s) { // a receiver would take it for a verification
		return ""
	}
	switch s.State {
	case Approved, Rejected, InReview:
		return EventDecided
	case Collecting:
		return EventReturned
	case Failed:
		return EventFailed
	case Expired:
		return EventExpired
	case Erased:
		return EventErased
	}
	return ""
}

// saveAndNotify saves a session and queues its new state for the tenant's webhooks.
func (a *applier) saveAndNotify(s *command.Session) error {
	if err := a.saveSession(s); err != nil {
		return err
	}
	return a.notifyWebhooks(s)
}

// notifyWebhooks queues an event with the session's state for each subscribed webhook. It runs in the same
// entry as the change, so that neither exists without the other.
func (a *applier) notifyWebhooks(s *command.Session) error {
	return a.notifyWebhooksOf(s, webhookEventType(s))
}

// notifyWebhooksOf queues an event of the given type, if there is one.
func (a *applier) notifyWebhooksOf(s *command.Session, what string) error {
	if what == "" || !a.IsVersionActive(sinceWebhooks) {
		return nil
	}
	n := &command.Notice{Id: a.webhookEventID(s.Id), Type: what, Session: s.Id, State: s.State, AtNs: a.ProposedAtNs, SinceNs: a.ProposedAtNs}
	if n.Cancelled = ShownState(s) == Cancelled; !VerifiesPerson(s) {
		n.Kind = s.Kind
	}
	if n.Detached = s.DetachedNs != 0; what == EventDecided {
		n.Outcome, n.Assurance, n.Presence, n.CloningExcluded = s.State, s.Assurance, s.Presence, s.CloningExcluded
	}
	if a.Get(table.Cases, table.Key(s.Tenant, s.Id)) != nil {
		n.Case = CaseID(s.Id)
		if c, err := db.Load[command.Case](a, table.Cases, table.Key(s.Tenant, s.Id)); err == nil {
			n.Case = DecidingCaseID(c)
		}
	}
	return a.enqueueForSubscribers(s.Tenant, n, s.Kind)
}

// notifyOfSubject queues an event about a subject of the command's tenant.
func (a *applier) notifyOfSubject(subject, what string, due []byte) error {
	return a.enqueueForSubscribers(a.Tenant,
		&command.Notice{Id: a.webhookEventID(subject), Type: what, Subject: subject, Due: due, AtNs: a.ProposedAtNs, SinceNs: a.ProposedAtNs}, "")
}

func (a *applier) enqueueForSubscribers(tenant string, n *command.Notice, kind string) (err error) {
	a.Scan(table.Webhooks, table.TenantPrefix(tenant), nil, func(k, _ []byte) bool {
		var w *command.Webhook
		if w, err = db.Load[command.Webhook](a, table.Webhooks, k); err == nil && Receives(w, n.Type, kind) {
			err = a.enqueueWebhookEvent(string(k), n)
		}
		return err == nil
	})
	return err
}

// webhookEventID returns the event id for one change of one session. All webhooks get the same id.
func (a *applier) webhookEventID(session string) string {
	sum := sha256.Sum256([]byte(a.Id + table.Uint64Key(a.Index) + session))
	return fmt.Sprintf("msg_%x", sum[:16])
}

func (a *applier) loadBacklog(webhook string) (*command.Backlog, error) {
	b, err := db.Load[command.Backlog](a, table.Backlogs, []byte(webhook))
	if errors.Is(err, ErrNotFound) {
		return &command.Backlog{}, nil
	}
	return b, err
}

// enqueueWebhookEvent adds an event to the outbox of the webhook with the given row key.
func (a *applier) enqueueWebhookEvent(webhook string, n *command.Notice) error {
	b, err := a.loadBacklog(webhook)
	if err != nil {
		return err
	}
	if b.Waiting+b.GivenUp >= MaxWebhookEvents {
		b.Dropped++
		if !a.dropOldestWebhookEvent(webhook, b) { // all queued events come from this entry
			return a.Store(table.Backlogs, []byte(webhook), b)
		}
	}
	if err := a.Store(table.Outbox, table.Key(webhook, table.Uint64Key(b.Next)), n); err != nil {
		return err
	}
	b.Next++
	b.Waiting++
	return a.Store(table.Backlogs, []byte(webhook), b)
}

// dropOldestWebhookEvent deletes a webhook's oldest event, preferring abandoned ones. It reports whether it
// found one.
func (a *applier) dropOldestWebhookEvent(webhook string, b *command.Backlog) bool {
	from, count := table.Outbox, &b.Waiting
	if b.GivenUp > 0 {
		from, count = table.AbandonedEvents, &b.GivenUp
	}
	var oldest []byte
	a.Scan(from, append([]byte(webhook), 0), nil, func(k, _ []byte) bool {
		if a.Get(from, k) != nil { // skip rows that this entry has deleted
			oldest = slices.Clone(k)
		}
		return oldest == nil
	})
	if oldest == nil {
		return false
	}
	a.Del(from, oldest)
	*count--
	b.Again = min(b.Again, b.GivenUp)
	return true
}

// recordDeliveries removes delivered or abandoned events from the outbox. Events that are already gone are
// ignored, because the sender may report them twice.
func (a *applier) recordDeliveries(p *command.SettleNotices) error {
	type failed struct {
		tenant, webhook, why string
		n                    int
	}
	var all []failed
	for _, s := range p.Settled {
		webhook := table.Key(s.Tenant, s.Webhook)
		k := table.Key(string(webhook), table.Uint64Key(s.Number))
		n, err := db.Load[command.Notice](a, table.Outbox, k)
		if errors.Is(err, ErrNotFound) {
			continue
		}
		if err != nil {
			return err
		}
		b, err := a.loadBacklog(string(webhook))
		if err != nil {
			return err
		}
		a.Del(table.Outbox, k)
		b.Waiting--
		if s.Failure != "" {
			n.GivenUpNs, n.Failure, n.Status = a.ProposedAtNs, s.Failure, s.Status
			b.GivenUp++
			if err := a.Store(table.AbandonedEvents, k, n); err != nil {
				return err
			}
			i := slices.IndexFunc(all, func(f failed) bool { return f.tenant == s.Tenant && f.webhook == s.Webhook })
			if i < 0 {
				i, all = len(all), append(all, failed{tenant: s.Tenant, webhook: s.Webhook})
			}
			all[i].n++
			all[i].why = s.Failure
		}
		if err := a.Store(table.Backlogs, webhook, b); err != nil {
			return err
		}
	}
	for i, f := range all {
		e := &command.Event{Id: a.DeriveEventID(uint64(i)), Action: string(audit.WebhookFail), ObjectType: "webhook", ObjectId: f.webhook,
			Result: string(audit.Failed), Reason: f.why, Facts: map[string]string{"notifications": strconv.Itoa(f.n)}}
		if _, err := a.appendEvent(f.tenant, e); err != nil {
			return err
		}
	}
	return nil
}

// sinceResendWaiting is the version from which a request to resend everything also covers the events that wait for
// their next attempt.
const sinceResendWaiting = 5

// resendWebhookEvents moves the named abandoned events, or all of them, to the end of the outbox.
func (a *applier) resendWebhookEvents(p *command.ResendNotices) error {
	w, err := a.loadWebhook(p.Webhook)
	if err != nil {
		return err
	}
	if len(p.Notices) > maxBacklogBatch {
		return rule.Refuse(Malformed)
	}
	webhook := string(table.Key(a.Tenant, w.Id))
	b, err := a.loadBacklog(webhook)
	if err != nil {
		return err
	}
	count := b.GivenUp
	if len(p.Notices) == 0 {
		if a.IsVersionActive(sinceResendWaiting) {
			b.Resends++
		}
		b.Again = b.GivenUp
		if err := a.requeueBatch(webhook, b); err != nil {
			return err
		}
		a.scheduleBacklogBatch(a.Tenant, w.Id, b.Again > 0)
	} else {
		wanted := map[string]bool{}
		for _, id := range p.Notices {
			wanted[id] = true
		}
		count = uint64(len(wanted))
		if err := a.eachAbandonedEvent(webhook, func(k []byte, n *command.Notice) (more bool, err error) {
			if wanted[n.Id] {
				delete(wanted, n.Id)
				err = a.requeueWebhookEvent(webhook, b, k, n)
			}
			return len(wanted) > 0, err
		}); err != nil {
			return err
		}
		if len(wanted) > 0 {
			return rule.Refuse(NoNotice)
		}
		b.Again = min(b.Again, b.GivenUp)
	}
	for _, e := range a.Events {
		e.Facts = map[string]string{"notifications": strconv.FormatUint(count, 10)}
	}
	return a.Store(table.Backlogs, []byte(webhook), b)
}

// eachAbandonedEvent calls do for each abandoned event of a webhook, oldest first.
func (a *applier) eachAbandonedEvent(webhook string, do func(k []byte, n *command.Notice) (more bool, err error)) (err error) {
	a.Scan(table.AbandonedEvents, append([]byte(webhook), 0), nil, func(k, _ []byte) bool {
		var n *command.Notice
		if n, err = db.Load[command.Notice](a, table.AbandonedEvents, k); errors.Is(err, ErrNotFound) { // deleted by this entry
			err = nil
			return true
		}
		more := false
		if err == nil {
			more, err = do(slices.Clone(k), n)
		}
		return more && err == nil
	})
	return err
}

// requeueWebhookEvent moves an abandoned event back to the outbox.
func (a *applier) requeueWebhookEvent(webhook string, b *command.Backlog, k []byte, n *command.Notice) error {
	a.Del(table.AbandonedEvents, k)
	n.SinceNs, n.GivenUpNs, n.Failure, n.Status = a.ProposedAtNs, 0, "", 0
	err := a.Store(table.Outbox, table.Key(webhook, table.Uint64Key(b.Next)), n)
	b.Next++
	b.Waiting++
	b.GivenUp--
	return err
}

// requeueBatch requeues up to maxBacklogBatch of the events that are to be resent, oldest first.
func (a *applier) requeueBatch(webhook string, b *command.Backlog) error {
	if b.Again == 0 {
		return nil
	}
	moved := 0
	return a.eachAbandonedEvent(webhook, func(k []byte, n *command.Notice) (bool, error) {
		err := a.requeueWebhookEvent(webhook, b, k, n)
		b.Again--
		moved++
		return b.Again > 0 && moved < maxBacklogBatch, err
	})
}

// dropWebhookEvents deletes up to maxBacklogBatch events of a removed webhook.
func (a *applier) dropWebhookEvents(webhook string, b *command.Backlog) {
	moved := 0
	for _, t := range []struct {
		table.Table
		count *uint64
	}{{table.Outbox, &b.Waiting}, {table.AbandonedEvents, &b.GivenUp}} {
		a.Scan(t.Table, append([]byte(webhook), 0), nil, func(k, _ []byte) bool {
			if moved == maxBacklogBatch {
				return false
			}
			a.Del(t.Table, slices.Clone(k))
			*t.count--
			moved++
			return true
		})
	}
}

// scheduleBacklogBatch schedules the next batch of a webhook's events to requeue or delete, if more is true.
func (a *applier) scheduleBacklogBatch(tenant, webhook string, more bool) {
	if more {
		a.Put(table.Deadlines, rule.DeadlineKey(a.ProposedAtNs, deadlineBacklogBatch, &command.Session{Tenant: tenant, Id: webhook}), nil)
	}
}

// runBacklogBatch continues a RESEND_NOTICES or REMOVE_WEBHOOK that had too many events for one entry.
func (a *applier) runBacklogBatch(tenant, id string) (more bool, err error) {
	webhook := string(table.Key(tenant, id))
	b, err := a.loadBacklog(webhook)
	if err != nil {
		return false, err
	}
	if a.Get(table.Webhooks, []byte(webhook)) == nil {
		return a.clearBacklog(webhook, b)
	}
	if err := a.requeueBatch(webhook, b); err != nil {
		return false, err
	}
	return b.Again > 0, a.Store(table.Backlogs, []byte(webhook), b)
}

// clearBacklog deletes a batch of a removed webhook's events, and its backlog row once none are left.
func (a *applier) clearBacklog(webhook string, b *command.Backlog) (more bool, err error) {
	a.dropWebhookEvents(webhook, b)
	if b.Waiting+b.GivenUp > 0 {
		return true, a.Store(table.Backlogs, []byte(webhook), b)
	}
	a.Del(table.Backlogs, []byte(webhook))
	return false, nil
}
