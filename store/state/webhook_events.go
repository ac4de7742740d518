package state

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"time"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/outbox"
	"gatehouse/store/state/table"
	"gatehouse/store/state/tally"
)

// sinceWebhooks is the command version that introduced webhooks. No events are queued before it.
const sinceWebhooks = 4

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
	EventStatusChanged    = "subject.status_changed"
	EventUnlinked         = "subject.unlinked"
	EventConsentWithdrawn = "subject.consent_withdrawn"
	EventDue              = "subject.due" // a periodic review, or the expiry of a document
)

// WebhookEventTypes returns all webhook event types.
func WebhookEventTypes() []string {
	return append(DefaultEventTypes(), EventRectified, EventUnlinked, EventConsentWithdrawn, EventDue, EventStatusChanged)
}

// DefaultEventTypes returns the event types of a webhook that names none. The list is closed, because a receiver may
// fail on a type that it does not know.
func DefaultEventTypes() []string {
	return []string{EventDecided, EventReturned, EventFailed, EventExpired, EventErased, EventStaffAsked}
}

// WebhookKinds returns the kinds of session that send events.
func WebhookKinds() []string { return []string{KindIdentity, KindReauthentication, KindDocument} }

// Receives reports whether a webhook gets events of a type about sessions of a kind. Events about a subject have no kind.
func (v *View) Receives(w *command.Webhook, event, kind string) bool {
	return receives(v, w, event, kind)
}

func receives(r db.Reader, w *command.Webhook, event, kind string) bool {
	if len(w.Kinds) == 0 && kind == KindDocument && hasSafeDefaults(r) { // a receiver would take it for a verified person
		return false
	}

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
	if err := a.SaveSession(s); err != nil {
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
	if what == "" || rule.IsLegacy(a, sinceWebhooks) {
		return nil
	}
	n := &command.Notice{Id: a.webhookEventID(s.Id), Type: what, Session: s.Id, State: s.State, AtNs: a.ProposedAtNs, SinceNs: a.ProposedAtNs}
	n.Cancelled = ShownState(s) == Cancelled
	if !VerifiesPerson(s) {
		n.Kind = s.Kind
	}
	n.Detached = s.DetachedNs != 0
	if what == EventDecided {
		n.Outcome = s.State
		n.Assurance = s.Assurance
		n.Presence = s.Presence
		n.CloningExcluded = s.CloningExcluded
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

func (a *applier) enqueueForSubscribers(tenant string, n *command.Notice, kind string) error {
	if a.isQuiet {
		return nil
	}
	return outbox.Enqueue(&a.Context, tenant, n, func(w *command.Webhook) bool { return receives(a, w, n.Type, kind) })
}

// webhookEventID returns the event id for one change of one session. All webhooks get the same id.
func (a *applier) webhookEventID(session string) string {
	sum := sha256.Sum256([]byte(a.Id + table.Uint64Key(a.Index) + session))
	return fmt.Sprintf("msg_%x", sum[:16])
}

func (c *checker) checkWebhooks(tenant string) error {
	return outbox.Check(c.Checker, tenant, rule.LoadOrNil[command.Tenant](c, table.Tenants, tenant).GetTest() == LoadTestTenant)
}

// MixedWebhooks returns the tenant's webhooks that name no kinds, if it has had document checks in the 30 days before
// time now. They get those until the cluster is finalised to version 9, and then there are none.
func (v *View) MixedWebhooks(tenant string, now time.Time) ([]*command.Webhook, error) {
	all, err := v.Webhooks(tenant)
	all = slices.DeleteFunc(all, func(w *command.Webhook) bool { return len(w.Kinds) > 0 || !v.Receives(w, EventDecided, KindDocument) })
	checks := false
	if len(all) > 0 {
		v.Statistics(tenant, tally.AllBranches, now.AddDate(0, 0, -30), now.Add(time.Hour), func(row tally.Row) {
			for c, _, _, rest := row.Next(); c != 0; c, _, _, rest = rest.Next() {
				checks = checks || c == tally.CountDocumentChecks
			}
		})
	}
	if !checks {
		return nil, err
	}
	return all, err
}
