package webhook

import (
	"cmp"
	"context"
	"errors"
	"net/url"
	"slices"
	"strings"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/egress"
	"gatehouse/appliance/base/opt"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/records"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/keys"
	"gatehouse/store/state"
	"gatehouse/store/state/outbox"
)

// Subscription says what a webhook is told.
type Subscription struct {
	Types []string // of events; empty: the default ones
	Kinds []string // of sessions; empty: all
	// Reference adds the bank's reference to each event. It is decrypted for each attempt, so the outbox never has it.
	Reference bool
}

func (s Subscription) check() error { return cmp.Or(checkTypes(s.Types), checkKinds(s.Kinds)) }

func (n *Notifier) records() *records.Store { return &records.Store{Backend: n.Backend} }

// addTo records in an audit event that a webhook gets personal data.
func (s Subscription) addTo(e *command.Event) *command.Event {
	if s.Reference {
		e.Facts["subject_ref"] = "sent"
	}
	return e
}

// Add adds a webhook to the caller's tenant.
func (n *Notifier) Add(ctx context.Context, c access.Caller, address string, s Subscription, idem *proposal.Idempotency) (*api.Webhook, error) {
	if again, err := proposal.LookupReplay(n.State, c.Client, idem); again != nil || err != nil {
		return n.replayResponse(c, again, err)
	}
	if err := cmp.Or(n.CheckAddress(address), s.check()); err != nil {
		return nil, err
	}
	w, secret, err := n.newRow(c, address, s.Types, s.Kinds)
	if err != nil {
		return nil, err
	}
	w.WithReference = s.Reference
	a, err := n.Propose(ctx, c, command.Type_ADD_WEBHOOK, &command.AddWebhook{Webhook: w}, idem, s.addTo(changeEvent(c, w.Id, "added", address)))
	if err != nil {
		return nil, problem.WithSecret(err, secret)
	}
	if a.Replay != nil { // a concurrent call with the same idempotency key came first
		return n.replayResponse(c, a.Replay, nil)
	}
	added := describe(w, nil)
	added.Secret = &secret
	return added, nil
}

// newRow builds a webhook's row with a new secret, without storing it.
func (n *Notifier) newRow(c access.Caller, address string, types, kinds []string) (w *command.Webhook, secret string, err error) {
	now := n.Now()
	w = &command.Webhook{Id: id.New(id.Webhook, now, n.Rand), Tenant: c.Tenant, Url: address, Types: types, Kinds: kinds, CreatedBy: c.Client,
		CreatedNs: now.UnixNano()}
	secret, sealed, err := n.newSecret(c, w.Id)
	w.Secrets = []*command.Secret{{Sealed: sealed}}
	return w, secret, err
}

// NewRow builds the row of a webhook that is added through the settings. Its secret is never shown, but
// another one can be added.
func (n *Notifier) NewRow(c access.Caller, address string, types, kinds []string) (*command.Webhook, error) {
	w, _, err := n.newRow(c, address, types, kinds)
	return w, cmp.Or(err, Subscription{Types: types}.check())
}

// changeEvent returns the audit event for a change. It records only the URL's host, because the URL may
// contain a token.
func changeEvent(c access.Caller, webhook, how, address string) *command.Event {
	e := proposal.Event(c, audit.WebhookChange, "webhook", webhook)
	e.Facts = map[string]string{"change": how}
	if u, err := url.Parse(address); err == nil && address != "" {
		e.Facts["host"] = u.Host
	}
	return e
}

// replayResponse rebuilds the response to a repeated request that created a secret. The secret is read from
// the row.
func (n *Notifier) replayResponse(c access.Caller, r *command.Replay, err error) (*api.Webhook, error) {
	if err != nil {
		return nil, err
	}
	row, owner, w, err := n.loadWebhook(c.Tenant, r.Id)
	if err != nil {
		return nil, err
	}
	i := slices.IndexFunc(row.Secrets, func(s *command.Secret) bool { return s.CreatedNs == r.AtNs })
	if i < 0 {
		return nil, problem.New(problem.NotFound, "the secret that this request created has since been replaced")
	}
	all, err := n.decryptSecrets(owner, row)
	if err != nil {
		return nil, err
	}
	if r.Type == command.Type_ADD_WEBHOOK { // without a backlog, as in the original response
		w = describe(row, nil)
	}
	w.Secret = &all[i]
	return w, nil
}

// CheckAddress returns an error if text is not an acceptable webhook URL.
func (n *Notifier) CheckAddress(text string) error { return n.sender.CheckAddress(text) }

func checkTypes(types []string) error {
	for i, t := range types {
		if !slices.Contains(state.WebhookEventTypes(), t) {
			return problem.New(problem.BadValue, "unknown event %.40q; the events are %s", t, strings.Join(state.WebhookEventTypes(), ", ")).WithField("events")
		}
		if slices.Contains(types[:i], t) {
			return problem.New(problem.BadValue, "%s is listed twice", t).WithField("events")
		}
	}
	return nil
}

func checkKinds(kinds []string) error {
	for i, k := range kinds {
		if !slices.Contains(state.WebhookKinds(), k) || slices.Contains(kinds[:i], k) {
			return problem.New(problem.BadValue, "kinds must be some of %s, each once", strings.Join(state.WebhookKinds(), ", ")).WithField("kinds")
		}
	}
	return nil
}

// loadWebhook returns the rows of a webhook and its tenant, and the webhook as it is shown.
func (n *Notifier) loadWebhook(tenant, webhook string) (row *command.Webhook, owner *command.Tenant, shown *api.Webhook, err error) {
	if err = id.Check(id.Webhook, webhook); err == nil {
		err = n.State.View(func(v *state.View) (err error) {
			if row, err = v.Webhook(tenant, webhook); err != nil {
				return err
			}
			b, err := v.Backlog(tenant, webhook)
			if err != nil {
				return err
			}
			shown = describe(row, b)
			owner, err = v.Tenant(tenant)
			return err
		})
	}
	if errors.Is(err, id.ErrMalformed) || errors.Is(err, state.ErrNotFound) {
		err = proposal.Refusal(outbox.NoWebhook)
	}
	return row, owner, shown, err
}

// show is loadWebhook for callers that need no row.
func (n *Notifier) show(tenant, webhook string) (*api.Webhook, error) {
	_, _, w, err := n.loadWebhook(tenant, webhook)
	return w, err
}

// Webhooks returns the webhooks of the caller's tenant.
func (n *Notifier) Webhooks(ctx context.Context, c access.Caller) ([]api.Webhook, error) {
	if err := n.Cluster.Read(ctx); err != nil {
		return nil, err
	}
	all := []api.Webhook{}
	err := n.State.View(func(v *state.View) error {
		rows, err := v.Webhooks(c.Tenant)
		for _, w := range rows {
			b, err := v.Backlog(w.Tenant, w.Id)
			if err != nil {
				return err
			}
			all = append(all, *describe(w, b))
		}
		return err
	})
	return all, err
}

// Webhook returns a webhook of the caller's tenant.
func (n *Notifier) Webhook(ctx context.Context, c access.Caller, webhook string) (*api.Webhook, error) {
	if err := n.Cluster.Read(ctx); err != nil {
		return nil, err
	}
	return n.show(c.Tenant, webhook)
}

// Change sets a webhook's URL and subscription. Pending events go to the new URL.
func (n *Notifier) Change(ctx context.Context, c access.Caller, webhook, address string, s Subscription) (*api.Webhook, error) {
	if err := cmp.Or(n.CheckAddress(address), s.check()); err != nil {
		return nil, err
	}
	return n.proposeChange(ctx, c, &command.ChangeWebhook{Webhook: webhook, Url: address, Types: s.Types, Kinds: s.Kinds, WithReference: s.Reference},
		s.addTo(changeEvent(c, webhook, "changed", address)))
}

// DropSecret removes the older of a webhook's two secrets.
func (n *Notifier) DropSecret(ctx context.Context, c access.Caller, webhook string) (*api.Webhook, error) {
	return n.proposeChange(ctx, c, &command.ChangeWebhook{Webhook: webhook, Drop: true}, changeEvent(c, webhook, "secret dropped", ""))
}

func (n *Notifier) proposeChange(ctx context.Context, c access.Caller, p *command.ChangeWebhook, e *command.Event) (*api.Webhook, error) {
	if _, err := n.show(c.Tenant, p.Webhook); err != nil {
		return nil, err
	}
	if _, err := n.Propose(ctx, c, command.Type_CHANGE_WEBHOOK, p, nil, e); err != nil {
		return nil, err
	}
	return n.show(c.Tenant, p.Webhook)
}

// AddSecret adds a second secret. Both sign until the older one is dropped.
func (n *Notifier) AddSecret(ctx context.Context, c access.Caller, webhook string, idem *proposal.Idempotency) (*api.Webhook, error) {
	if again, err := proposal.LookupReplay(n.State, c.Client, idem); again != nil || err != nil {
		return n.replayResponse(c, again, err)
	}
	if _, err := n.show(c.Tenant, webhook); err != nil {
		return nil, err
	}
	secret, sealed, err := n.newSecret(c, webhook)
	if err != nil {
		return nil, err
	}
	a, err := n.Propose(ctx, c, command.Type_CHANGE_WEBHOOK, &command.ChangeWebhook{Webhook: webhook, Secret: sealed},
		idem, changeEvent(c, webhook, "secret added", ""))
	if err != nil {
		return nil, err
	}
	if a.Replay != nil {
		return n.replayResponse(c, a.Replay, nil)
	}
	w, err := n.show(c.Tenant, webhook)
	if err == nil {
		w.Secret = &secret
	}
	return w, err
}

// Remove removes a webhook and its pending events.
func (n *Notifier) Remove(ctx context.Context, c access.Caller, webhook string) (*api.Webhook, error) {
	w, err := n.show(c.Tenant, webhook)
	if err != nil {
		return nil, err
	}
	_, err = n.Propose(ctx, c, command.Type_REMOVE_WEBHOOK, &command.RemoveWebhook{Webhook: webhook}, nil, changeEvent(c, webhook, "removed", w.Url))
	return w, err
}

// Resend requeues the named abandoned events. If notices is empty it requeues all of them, and the events that
// wait for their next attempt are tried at once.
func (n *Notifier) Resend(ctx context.Context, c access.Caller, webhook string, notices []string, idem *proposal.Idempotency) (*api.Webhook, error) {
	if _, err := n.show(c.Tenant, webhook); err != nil {
		return nil, err
	}
	if _, err := n.Propose(ctx, c, command.Type_RESEND_NOTICES, &command.ResendNotices{Webhook: webhook, Notices: notices}, idem,
		proposal.Event(c, audit.WebhookReplay, "webhook", webhook)); err != nil {
		return nil, err
	}
	return n.show(c.Tenant, webhook)
}

// Deliveries returns a webhook's latest attempts, newest first, and its oldest undelivered events. If only the leader's
// attempts cannot be read, it returns the events with the error.
func (n *Notifier) Deliveries(ctx context.Context, c access.Caller, webhook string) (*api.WebhookDeliveries, error) {
	if err := n.Cluster.Read(ctx); err != nil {
		return nil, err
	}
	if _, err := n.show(c.Tenant, webhook); err != nil {
		return nil, err
	}
	d := &api.WebhookDeliveries{Attempts: []api.WebhookAttempt{}, Undelivered: []api.UndeliveredEvent{}}
	err := n.State.View(func(v *state.View) error {
		all, err := v.AbandonedEvents(c.Tenant, webhook, maxHistory)
		for _, e := range all {
			d.Undelivered = append(d.Undelivered, api.UndeliveredEvent{Event: e.Id, Type: e.Type, Session: e.Session, At: time.Unix(0, e.AtNs).UTC(),
				AbandonedAt: time.Unix(0, e.GivenUpNs).UTC(), Cause: e.Failure, Status: opt.Of(int(e.Status))})
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	tries := n.Attempts(webhook)
	if !n.IsLeader() {
		tries, err = n.LeaderAttempts(ctx, webhook)
	}
	for _, t := range tries {
		d.Attempts = append(d.Attempts, api.WebhookAttempt{At: t.At, Event: t.Notice, Type: t.Type, Session: t.Session, Attempt: t.Number,
			Status: opt.Of(t.Status), Ms: float32(t.Took.Seconds() * 1000), Error: opt.Of(t.Failure)})
	}
	return d, err
}

// newSecret creates a secret and returns it both in clear and sealed for the webhook's row.
func (n *Notifier) newSecret(c access.Caller, webhook string) (secret string, sealed []byte, err error) {
	if secret, err = egress.NewSecret(n.Rand); err != nil {
		return "", nil, err
	}
	owner, err := state.Read(n.State, func(v *state.View) (*command.Tenant, error) { return v.Tenant(c.Tenant) })
	if err != nil {
		return "", nil, err
	}
	t, err := n.Keys.Tenant(owner.Id, owner.Key)
	if err != nil {
		return "", nil, err
	}
	sealed, err = t.Seal(secretPlace(webhook), []byte(secret))
	return secret, sealed, err
}

// decryptSecrets decrypts a webhook's secrets, in the order of its row.
func (n *Notifier) decryptSecrets(owner *command.Tenant, w *command.Webhook) ([]string, error) {
	t, err := n.Keys.Tenant(owner.Id, owner.Key)
	if err != nil {
		return nil, err
	}
	all := make([]string, len(w.Secrets))
	for i, s := range w.Secrets {
		b, err := t.Open(secretPlace(w.Id), s.Sealed)
		if err != nil {
			return nil, err
		}
		all[i] = string(b)
	}
	return all, nil
}

func secretPlace(webhook string) keys.FieldLocation {
	return keys.FieldLocation{Table: "webhooks", Field: "secret", Row: webhook, Version: 1}
}

// describe returns a webhook as the API and the console show it.
func describe(w *command.Webhook, b *command.Backlog) *api.Webhook {
	out := &api.Webhook{Id: w.Id, Url: w.Url, CreatedAt: time.Unix(0, w.CreatedNs).UTC(), CreatedBy: w.CreatedBy, Secrets: len(w.Secrets), Off: opt.Of(w.Off),
		WithSubjectRef: opt.Of(w.WithReference), Kinds: opt.Slice(opt.Strings[api.SessionKind](w.Kinds)),
		Waiting: int(b.GetWaiting()), Undelivered: int(b.GetGivenUp()), Dropped: int(b.GetDropped())}
	if len(w.Types) > 0 { // the enum of events is closed, because a generated client fails on a value that it does not know
		isUsual := func(t string) bool { return !isAdditional(t) }
		out.Events = new(append([]api.WebhookEvent{}, opt.Strings[api.WebhookEvent](slices.DeleteFunc(slices.Clone(w.Types), isAdditional))...))
		out.AdditionalEvents = opt.Slice(slices.DeleteFunc(slices.Clone(w.Types), isUsual))
	}
	return out
}

func isAdditional(event string) bool { return !slices.Contains(state.DefaultEventTypes(), event) }
