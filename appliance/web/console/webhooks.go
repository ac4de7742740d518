package console

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"gatehouse/appliance/base/egress"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/policy"
	"gatehouse/appliance/ops/webhook"
	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/ui"
)

const webhooksTitle = "Webhooks"

func (v *requestContext) webhooksPage() (*ui.Webhooks, error) {
	all, err := v.Webhooks.Webhooks(v.ctx(), v.who)
	if err != nil {
		return nil, err
	}
	p := &ui.Webhooks{Integration: v.newIntegration(), WebhookForm: webhookForm("", nil, nil)}
	for _, w := range all {
		p.Webhooks = append(p.Webhooks, v.webhookView(w))
	}
	e, err := v.Policies.WebhookEffectOfVersion(v.who.Tenant, nil)
	if err != nil {
		return nil, err
	}
	p.Fixed = fixedWebhooks(e)
	return p, nil
}

// fixedWebhooks returns the notice that the active settings control the webhooks, or nil if they do not.
func fixedWebhooks(active *policy.WebhookEffect) *ui.FixedWebhooks {
	if active.Listed == nil {
		return nil
	}
	return &ui.FixedWebhooks{Undone: webhookChanges(active)}
}

// webhookChanges names each address that settings switch on or off.
func webhookChanges(e *policy.WebhookEffect) (all []ui.ValueChange) {
	for _, address := range e.On {
		all = append(all, ui.ValueChange{Path: "Webhook " + withoutQuery(address), Was: "gets no events", Is: "switched on"})
	}
	for _, address := range e.Off {
		all = append(all, ui.ValueChange{Path: "Webhook " + withoutQuery(address), Was: "gets events", Is: "switched off"})
	}
	return all
}

// checkDuplicate asks before a second webhook gets an address. The API allows that, and so does the form once the user
// agrees. own is the webhook that is being changed, if any.
func (v *requestContext) checkDuplicate(f *ui.WebhookForm, own string) error {
	all, err := v.Webhooks.Webhooks(v.ctx(), v.who)
	if err != nil {
		return err
	}
	same := slices.DeleteFunc(all, func(w *webhook.Webhook) bool { return w.Url != f.URL })
	f.Duplicate = len(same) > 0 && !slices.ContainsFunc(same, func(w *webhook.Webhook) bool { return w.Id == own })
	if !f.Duplicate || v.typed("duplicate") == "yes" {
		return nil
	}
	return problem.New(problem.Exists, "the receiver could get each event twice, signed with different secrets").WithField("url").
		WithHeading("A webhook with this address already exists").WithAdvice("change that webhook, or tick the box to use the address twice")
}

func (v *requestContext) webhookView(w *webhook.Webhook) ui.Webhook {
	return ui.Webhook{ID: w.Id, Address: withoutQuery(w.Url), CreatedBy: v.actorLabel(w.CreatedBy), Created: timeFromNs(w.CreatedNs), Types: w.Types,
		Off: w.Off, Rotating: len(w.Secrets) > 1, Waiting: w.Backlog.Waiting, Undelivered: w.Backlog.GivenUp, Dropped: w.Backlog.Dropped}
}

func webhookForm(address string, types, kinds []string) ui.WebhookForm {
	f := ui.WebhookForm{URL: address}
	texts := map[string]string{state.EventDecided: "A verification is decided", state.EventReturned: "Another picture is needed",
		state.EventFailed: "A verification has failed", state.EventExpired: "A verification has expired", state.EventErased: "A verification is erased",
		state.EventStaffAsked: "A customer asks for staff"}
	names := map[string]string{state.KindIdentity: "Identity verifications", state.KindReauthentication: "Re-authentications",
		state.KindDocument: "Document checks"}
	for _, k := range state.WebhookKinds() {
		f.Kinds = append(f.Kinds, ui.Option{Value: k, Text: names[k], Chosen: slices.Contains(kinds, k)})
	}
	for _, t := range state.WebhookEventTypes() {
		f.Events = append(f.Events, ui.Option{Value: t, Text: cmp.Or(texts[t], t), Chosen: slices.Contains(types, t)})
	}
	return f
}

func (v *requestContext) webhookPage() (*ui.WebhookDetail, error) {
	w, err := v.Webhooks.Webhook(v.ctx(), v.who, v.r.PathValue("webhook"))
	if err != nil {
		return nil, err
	}
	p, err := v.webhookDetail(w)
	if err != nil {
		return nil, err
	}
	d, err := v.Webhooks.Deliveries(v.ctx(), v.who, w.Id)
	if wrong := (*problem.Problem)(nil); d != nil && errors.As(err, &wrong) { // only the leader's attempts are missing
		p.NoAttempts = toSentence(wrong.Detail)
	} else if err != nil {
		return nil, err
	}
	for _, t := range d.Tries {
		p.Attempts = append(p.Attempts, ui.Delivery{At: t.At, Type: t.Type, Session: t.Session, Error: toSentence(t.Failure), Number: t.Number,
			Status: t.Status, Milliseconds: int(t.Took.Milliseconds())})
	}
	for _, n := range d.GivenUp {
		p.Abandoned = append(p.Abandoned, ui.Delivery{At: timeFromNs(n.AtNs), Event: n.Id, Type: n.Type, Session: n.Session,
			Error: deliveryFailureText(n.Failure), Status: int(n.Status)})
	}
	return p, nil
}

// deliveryFailureText explains the failure code that the state keeps of an abandoned event.
func deliveryFailureText(code string) string {
	return cmp.Or(map[string]string{
		egress.NotAllowed: "The node may not connect to this network", egress.NameUnknown: "Unknown host name", egress.Certificate: "Untrusted certificate",
		egress.TimedOut: "No answer in time", egress.NotConnected: "No connection", egress.Redirected: "The receiver redirected",
		egress.RefusedStatus: "The receiver refused it",
	}[code], code)
}

// webhookDetail returns a webhook's page without its deliveries. It has the secret only if that was just created.
func (v *requestContext) webhookDetail(w *webhook.Webhook) (*ui.WebhookDetail, error) {
	p := &ui.WebhookDetail{Integration: v.newIntegration(), WebhookForm: webhookForm(w.Url, w.Types, w.Kinds), Webhook: v.webhookView(w)}
	e, err := v.Policies.WebhookEffectOfVersion(v.who.Tenant, nil)
	if err != nil {
		return nil, err
	}
	p.Secret, p.Fixed = w.Secret, fixedWebhooks(e)
	p.Listed = slices.ContainsFunc(e.Listed.GetAll(), func(one *command.Webhook) bool { return one.Url == w.Url })
	return p, nil
}

func (v *requestContext) addWebhook(p *ui.Webhooks, idem *proposal.Idempotency) error {
	if err := v.checkFirstSubmission(idem); err != nil {
		return err
	}
	p.WebhookForm = webhookForm(v.typed("url"), v.r.PostForm["event"], v.r.PostForm["kind"])
	if err := v.checkDuplicate(&p.WebhookForm, ""); err != nil {
		return err
	}
	w, err := v.Webhooks.Add(v.ctx(), v.who, p.URL, v.r.PostForm["event"], v.r.PostForm["kind"], idem)
	if err != nil {
		return err
	}
	added, err := v.webhookDetail(w)
	if err != nil {
		return err
	}
	return v.render(webhooksTitle, added)
}

func (v *requestContext) changeWebhook(p *ui.WebhookDetail, _ *proposal.Idempotency) error {
	p.WebhookForm = webhookForm(v.typed("url"), v.r.PostForm["event"], v.r.PostForm["kind"])
	if err := v.checkDuplicate(&p.WebhookForm, p.ID); err != nil {
		return err
	}
	if _, err := v.Webhooks.Change(v.ctx(), v.who, p.ID, p.URL, v.r.PostForm["event"], v.r.PostForm["kind"]); err != nil {
		return err
	}
	return v.redirect(webhooksPath+"/"+p.ID, "done", "webhook-changed")
}

func (v *requestContext) deleteWebhook(p *ui.WebhookDetail, _ *proposal.Idempotency) error {
	if err := v.checkConfirmed(); err != nil {
		return err
	}
	if _, err := v.Webhooks.Remove(v.ctx(), v.who, p.ID); err != nil {
		return err
	}
	return v.redirect(webhooksPath, "done", "webhook-deleted")
}

func (v *requestContext) addWebhookSecret(p *ui.WebhookDetail, idem *proposal.Idempotency) error {
	if err := v.checkFirstSubmission(idem); err != nil {
		return err
	}
	w, err := v.Webhooks.AddSecret(v.ctx(), v.who, p.ID, idem)
	if err != nil {
		return err
	}
	p.Webhook, p.Secret = v.webhookView(w), w.Secret
	return v.render(webhooksTitle, p)
}

func (v *requestContext) dropWebhookSecret(p *ui.WebhookDetail, _ *proposal.Idempotency) error {
	if err := v.checkConfirmed(); err != nil {
		return err
	}
	if _, err := v.Webhooks.DropSecret(v.ctx(), v.who, p.ID); err != nil {
		return err
	}
	return v.redirect(webhooksPath+"/"+p.ID, "done", "secret-dropped")
}

func (v *requestContext) testWebhook(p *ui.WebhookDetail, idem *proposal.Idempotency) error {
	t, err := v.Webhooks.Test(v.ctx(), v.who, p.ID, idem)
	if err != nil {
		return err
	}
	p.Tested = &ui.Trial{Passed: true, Text: fmt.Sprintf("The receiver answered with status %d after %d ms.", t.Status, t.Took.Milliseconds())}
	if t.Failure != nil {
		p.Tested = &ui.Trial{Text: toSentence(t.Failure.Text())}
	}
	return v.render(webhooksTitle, p)
}

// retryWebhook resends the event whose button was pressed, or else all.
func (v *requestContext) retryWebhook(p *ui.WebhookDetail, idem *proposal.Idempotency) error {
	if _, err := v.Webhooks.Resend(v.ctx(), v.who, p.ID, v.r.PostForm["event"], idem); err != nil {
		return err
	}
	return v.redirect(webhooksPath+"/"+p.ID, "done", "webhook-retried")
}
