package kyc

import (
	"context"
	"flag"
	"fmt"
	"strings"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/store/state"
)

func WebhookCommands() []cli.Command {
	var o webhookOptions
	return []cli.Command{{
		Name: "webhook add", Args: "URL [--event EVENT…] [--kind KIND…]", Online: true, Summary: "add a webhook for session events",
		Manual: `
Adds a webhook. The node sends a signed request (Standard Webhooks) to the URL whenever
a session of this tenant changes. The command prints the webhook's secret once. The
receiver needs the secret to verify the signatures.

A request contains ids, the state and the outcome, and with --with-subject-ref your
reference. The receiver fetches any other data with its own credential.

Events: session.decided, session.returned (another picture is needed), session.failed,
session.expired, session.erased, session.staff_asked. Without --event, these are sent.
Only on request: session.rectified, subject.unlinked, subject.consent_withdrawn,
subject.due (a periodic review, or the expiry of a document), and
subject.status_changed (a customer becomes clear, held or ended).
A document check verifies no person, so its events are sent only with --kind document.

The receiver must respond with a status from 200 to 299 within ten seconds. Otherwise
the event is retried after 1 s, 5 s, 30 s, 5 min and 30 min, then every hour for a day.
After that, the event is kept as undelivered ('gatehouse webhook resend'). An event can
arrive more than once, always with the same webhook-id.

The URL must begin with https://; http:// is accepted only for the node itself (localhost
or a loopback address). Its address must be in a network to which the node may send
('gatehouse help run', --webhook-allow).

Example:
  gatehouse webhook add https://branch.bank.example/hooks --event session.decided`,
		Flags:      o.events.define,
		Idempotent: true, Run: cli.Online(o.runAdd, describeWebhook),
	}, {
		Name: "webhook list", Online: true, Summary: "list the webhooks and their backlogs",
		Manual: `
Prints the tenant's webhooks, each with its numbers of waiting, undelivered and dropped
events. An event is undelivered if its delivery failed for a day. Events are dropped
(deleted) when more than 10,000 are waiting or undelivered.

Example:
  gatehouse webhook list --json`,
		Run: cli.Method((*client.Client).Webhooks, describeWebhooks),
	}, {
		Name: "webhook change", Args: "WEBHOOK URL [--event EVENT…] [--kind KIND…]", Online: true, Summary: "change a webhook's URL and events",
		Manual: `
Replaces the URL and all that the flags say. The secret stays the same. Events that are
waiting go to the new URL. Without --event, the default types of event are sent, and
without --kind, those of every kind but document.

Example:
  gatehouse webhook change whk_06c2t0e6o1qk5f3b2a1s9d8f7g https://branch.bank.example/v2/hooks`,
		Flags: o.events.define,
		Run:   cli.Online(o.runChange, describeWebhook),
	}, {
		Name: "webhook remove", Args: "WEBHOOK", Online: true, Summary: "delete a webhook",
		Manual: `
Deletes the webhook, together with its waiting and undelivered events. Nothing is sent
to its URL any more. A second administrator must approve that.

Example:
  gatehouse webhook remove whk_06c2t0e6o1qk5f3b2a1s9d8f7g`,
		Run: cli.MethodOnArg((*client.Client).RemoveWebhook, describeRemovedWebhook),
	}, {
		Name: "webhook rotate", Args: "WEBHOOK [--drop]", Online: true, Summary: "replace a webhook's secret",
		Manual: `
Replaces the secret in two steps, without losing an event:

  1. 'webhook rotate WEBHOOK' prints a new secret. Each request now has two
     signatures, one with each secret. Give the new secret to the receiver.
  2. 'webhook rotate WEBHOOK --drop' stops using the earlier secret.

Example:
  gatehouse webhook rotate whk_06c2t0e6o1qk5f3b2a1s9d8f7g`,
		Flags:      func(fs *flag.FlagSet) { fs.BoolVar(&o.drop, "drop", false, "stop using the earlier secret") },
		Idempotent: true, Run: cli.Online(o.runRotate, describeWebhook),
	}, {
		Name: "webhook test", Args: "WEBHOOK", Online: true, Summary: "send a test event and show the response",
		Manual: `
Makes the node that you call send an event of the type webhook.test. Prints the
receiver's HTTP status, or why the delivery failed. Exits with 1 if the delivery failed.

In a cluster, the leader sends the real events, and any node can become the leader. To
test from every node, repeat the command with --server.

Example:
  gatehouse webhook test whk_06c2t0e6o1qk5f3b2a1s9d8f7g`,
		Idempotent: true, Run: cli.Online(runWebhookTest, describeWebhookTest),
	}, {
		Name: "webhook deliveries", Args: "WEBHOOK", Online: true, Summary: "show a webhook's last attempts and undelivered events",
		Manual: `
Prints the last hundred attempts, newest first: time, event, status or error, and
duration. The leader keeps the attempts in memory, so the list starts at the leader's
last restart or election. The command then prints the hundred oldest undelivered events.

Example:
  gatehouse webhook deliveries whk_06c2t0e6o1qk5f3b2a1s9d8f7g`,
		Run: cli.MethodOnArg((*client.Client).WebhookDeliveries, describeDeliveries),
	}, {
		Name: "webhook resend", Args: "WEBHOOK [EVENT…]", Online: true, Summary: "send undelivered events again",
		Manual: `
Resends events whose delivery failed for a day. Without EVENT ids, it resends all of
them, and the events that wait for their next attempt are tried at once. The events keep
their webhook-id and are retried for another day.

Example:
  gatehouse webhook resend whk_06c2t0e6o1qk5f3b2a1s9d8f7g`,
		Idempotent: true, Run: cli.Online(runWebhookResend, describeWebhook),
	}}
}

type webhookOptions struct {
	events webhookEvents
	drop   bool
}

func (o *webhookOptions) runAdd(ctx context.Context, c *cli.Call, n *client.Client, args []string) (*api.Webhook, error) {
	return n.AddWebhook(ctx, c.Key, o.events.request(args[0]))
}

func describeWebhooks(all *api.Webhooks) string {
	return cli.DescribeEach(all.Webhooks, describeWebhook)
}

func (o *webhookOptions) runChange(ctx context.Context, _ *cli.Call, n *client.Client, args []string) (*api.Webhook, error) {
	return n.ChangeWebhook(ctx, args[0], o.events.request(args[1]))
}

func describeRemovedWebhook(w *api.Webhook) string {
	return fmt.Sprintf("Webhook %s: removed\n", cli.OneLine(w.Id))
}

func (o *webhookOptions) runRotate(ctx context.Context, c *cli.Call, n *client.Client, args []string) (*api.Webhook, error) {
	if o.drop {
		return n.DropWebhookSecret(ctx, args[0])
	}
	return n.AddWebhookSecret(ctx, c.Key, args[0])
}

func runWebhookTest(ctx context.Context, c *cli.Call, n *client.Client, args []string) (*api.WebhookTest, error) {
	t, err := n.TestWebhook(ctx, c.Key, args[0])
	if err == nil && !t.Received {
		c.Exit = cli.ExitFailure
	}
	return t, err
}

func runWebhookResend(ctx context.Context, c *cli.Call, n *client.Client, args []string) (*api.Webhook, error) {
	return n.ResendWebhook(ctx, c.Key, args[0], args[1:])
}

// webhookEvents holds the flags that select what a webhook receives. The node validates their values.
type webhookEvents struct {
	types     []api.WebhookEvent
	kinds     []api.SessionKind
	reference bool
}

func (e *webhookEvents) define(fs *flag.FlagSet) {
	cli.ListVar(fs, &e.types, "event", "send this `EVENT`; may be repeated (default: the six about a session's progress)")
	fs.BoolVar(&e.reference, "with-subject-ref", false, "add your reference for the customer to each event")
	cli.ListVar(fs, &e.kinds, "kind", "for sessions of this `KIND`: identity, reauthentication or document; may be repeated (default: the first two)")
}

func (e *webhookEvents) request(url string) api.WebhookRequest {
	r := api.WebhookRequest{Url: url, Kinds: cli.NonEmpty(e.kinds)}
	if e.reference {
		r.WithSubjectRef = &e.reference
	}
	usual, additional := []api.WebhookEvent{}, []string(nil)
	for _, t := range e.types {
		if t.Valid() {
			usual = append(usual, t)
		} else {
			additional = append(additional, string(t))
		}
	}
	if r.AdditionalEvents = cli.NonEmpty(additional); len(e.types) > 0 {
		r.Events = &usual
	}
	return r
}

func describeWebhook(h *api.Webhook) string {
	var w cli.Text
	w.Printf("Webhook %s\n", cli.OneLine(h.Id))
	w.Field("url", h.Url)
	events := cli.JoinCommas(state.DefaultEventTypes())
	if h.Events != nil {
		events = strings.Trim(cli.JoinCommas(*h.Events)+", "+cli.JoinCommas(cli.ValueOr(h.AdditionalEvents, nil)), ", ")
	}
	w.Field("events", events)
	w.FieldIf(cli.ValueOr(h.WithSubjectRef, false), "subject_ref", "added to each event")
	if h.Kinds != nil {
		w.Field("kinds", cli.JoinCommas(*h.Kinds))
	}
	w.FieldIf(cli.ValueOr(h.Off, false), "off", "the tenant's settings name other webhooks")
	w.Field("created", cli.FormatTime(h.CreatedAt))
	if h.Secret != nil {
		w.Field("secret", *h.Secret+" (shown only once)")
	}
	w.FieldIf(h.Secrets > 1, "secrets", "2 in use; retire the earlier one with 'gatehouse webhook rotate --drop'")
	w.Field("waiting", fmt.Sprint(h.Waiting))
	w.FieldIf(h.Undelivered > 0, "undelivered", "%d; 'gatehouse webhook resend' sends them again", h.Undelivered)
	w.FieldIf(h.Dropped > 0, "dropped", "%d", h.Dropped)
	return w.String()
}

func describeWebhookTest(t *api.WebhookTest) string {
	if t.Received {
		return fmt.Sprintf("Received: status %d after %.0f ms\n", cli.ValueOr(t.Status, 0), t.Ms)
	}
	return fmt.Sprintf("NOT received (%.0f ms): %s\n", t.Ms, cli.OneLine(cli.ValueOr(t.Error, "")))
}

func describeDeliveries(d *api.WebhookDeliveries) string {
	var w cli.Text
	for _, t := range d.Attempts {
		came := cli.ValueOr(t.Error, fmt.Sprintf("status %d", cli.ValueOr(t.Status, 0)))
		w.Printf("%s  %s  %s  %s  attempt %d, %.0f ms: %s\n", cli.FormatTime(t.At), cli.OneLine(t.Event),
			cli.OneLine(t.Type), cli.OneLine(t.Session), t.Attempt, t.Ms, cli.OneLine(came))
	}
	if len(d.Undelivered) > 0 {
		w.Printf("Undelivered:\n")
	}
	for _, n := range d.Undelivered {
		w.Printf("%s  %s  %s  %s  abandoned %s: %s\n", cli.FormatTime(n.At), cli.OneLine(n.Event), cli.OneLine(n.Type),
			cli.OneLine(n.Session), cli.FormatTime(n.AbandonedAt), cli.OneLine(n.Cause))
	}
	return w.String()
}
