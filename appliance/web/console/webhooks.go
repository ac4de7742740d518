package console

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/egress"
	"gatehouse/appliance/base/opt"
	"gatehouse/appliance/base/problem"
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
	p := &ui.Webhooks{Integration: v.newIntegration(), WebhookForm: v.webhookForm("", webhook.Subscription{})}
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
	return &ui.FixedWebhooks{Undone: changeViews(active.Changes())}
}

// checkDuplicate asks before a second webhook gets an address. The API allows that, and so does the form once the user
// agrees.
func (v *requestContext) checkDuplicate() error {
	all, err := v.Webhooks.Webhooks(v.ctx(), v.who)
	if err != nil {
		return err
	}
	same := slices.DeleteFunc(all, func(w api.Webhook) bool { return w.Url != v.typed("url") })
	isDuplicate := len(same) > 0 && !slices.ContainsFunc(same, func(w api.Webhook) bool { return w.Id == v.r.PathValue("webhook") })
	if !isDuplicate || v.typed("duplicate") == "yes" {
		return nil
	}
	return problem.New(problem.Exists, "the receiver could get each event twice, signed with different secrets").WithField("url").
		WithHeading("A webhook with this address already exists").WithAdvice("change that webhook, or tick the box to use the address twice")
}

// webhookView returns a webhook with its creator's name, and without the query of its address, which may hold a token.
func (v *requestContext) webhookView(w api.Webhook) api.Webhook {
	w.Url, w.CreatedBy = policy.WithoutQuery(w.Url), v.actorLabel(w.CreatedBy)
	return w
}

func (v *requestContext) webhookForm(address string, s webhook.Subscription) ui.WebhookForm {
	f := ui.WebhookForm{URL: address, Reference: s.Reference, Duplicate: v.isRefused(problem.Exists)}
	texts := map[string]string{
		state.EventDecided:          "A verification is decided",
		state.EventReturned:         "Another picture is needed",
		state.EventFailed:           "A verification has failed",
		state.EventExpired:          "A verification has expired",
		state.EventErased:           "A verification is erased",
		state.EventStaffAsked:       "A customer asks for staff",
		state.EventRectified:        "A name is corrected",
		state.EventUnlinked:         "Two records are separated",
		state.EventConsentWithdrawn: "Consent is withdrawn",
		state.EventDue:              "A review is due, or a document expires",
		state.EventStatusChanged:    "A customer’s status changes",
	}
	names := map[string]string{state.KindIdentity: "Identity verifications", state.KindReauthentication: "Re-authentications",
		state.KindDocument: "Document checks"}
	for _, k := range state.WebhookKinds() {
		f.Kinds = append(f.Kinds, ui.Option{Value: k, Text: names[k], Chosen: slices.Contains(s.Kinds, k)})
	}
	for _, t := range state.WebhookEventTypes() {
		f.Events = append(f.Events, ui.Option{Value: t, Text: cmp.Or(texts[t], t), Chosen: slices.Contains(s.Types, t)})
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
	for _, t := range d.Attempts {
		if t.Error != nil {
			*t.Error = toSentence(*t.Error)
		}
	}
	for i, e := range d.Undelivered {
		d.Undelivered[i].Cause = deliveryFailureText(e.Cause)
	}
	p.Deliveries = *d
	return p, nil
}

// deliveryFailureText explains the failure code that the state keeps of an undelivered event.
func deliveryFailureText(code string) string {
	return cmp.Or(map[string]string{
		egress.NotAllowed: "The node may not connect to this network", egress.NameUnknown: "Unknown host name", egress.Certificate: "Untrusted certificate",
		egress.TimedOut: "No answer in time", egress.NotConnected: "No connection", egress.Redirected: "The receiver redirected",
		egress.RefusedStatus: "The receiver refused it",
	}[code], code)
}

// webhookDetail returns a webhook's page without its deliveries. It has the secret only if that was just created.
func (v *requestContext) webhookDetail(w *api.Webhook) (*ui.WebhookDetail, error) {
	events := webhook.Subscription{Kinds: opt.Strings[string](opt.Value(w.Kinds)), Reference: opt.Value(w.WithSubjectRef)}
	events.Types = append(opt.Strings[string](opt.Value(w.Events)), opt.Value(w.AdditionalEvents)...)
	p := &ui.WebhookDetail{Integration: v.newIntegration(), Webhook: v.webhookView(*w), WebhookForm: v.webhookForm(w.Url, events)}
	e, err := v.Policies.WebhookEffectOfVersion(v.who.Tenant, nil)
	if err != nil {
		return nil, err
	}
	p.Secret, p.Fixed = opt.Value(w.Secret), fixedWebhooks(e)
	p.Listed = slices.ContainsFunc(e.Listed.GetAll(), func(one *command.Webhook) bool { return one.Url == w.Url })
	return p, nil
}

func (v *requestContext) addWebhook() error {
	if err := v.checkFirstSubmission(); err != nil {
		return err
	}
	if err := v.checkDuplicate(); err != nil {
		return err
	}
	w, err := v.Webhooks.Add(v.ctx(), v.who, v.typed("url"), v.subscription(), v.idem)
	if err != nil {
		return err
	}
	added, err := v.webhookDetail(w)
	if err != nil {
		return err
	}
	return v.renderCreated(webhooksPath+"/"+w.Id, webhooksTitle, added)
}

func (v *requestContext) changeWebhook() error {
	if err := v.checkDuplicate(); err != nil {
		return err
	}
	_, err := v.Webhooks.Change(v.ctx(), v.who, v.r.PathValue("webhook"), v.typed("url"), v.subscription())
	return v.back("webhook-changed", err)
}

func (v *requestContext) deleteWebhook() error {
	_, err := v.Webhooks.Remove(v.ctx(), v.who, v.r.PathValue("webhook"))
	return v.leadTo(webhooksPath, "webhook-deleted", err)
}

func (v *requestContext) addWebhookSecret() error {
	p, err := v.webhookPage()
	if err != nil {
		return err
	}
	if err := v.checkFirstSubmission(); err != nil {
		return err
	}
	w, err := v.Webhooks.AddSecret(v.ctx(), v.who, p.Webhook.Id, v.idem)
	if err != nil {
		return err
	}
	p.Webhook, p.Secret = v.webhookView(*w), *w.Secret
	return v.render(webhooksTitle, p)
}

func (v *requestContext) dropWebhookSecret() error {
	_, err := v.Webhooks.DropSecret(v.ctx(), v.who, v.r.PathValue("webhook"))
	return v.back("secret-dropped", err)
}

func (v *requestContext) testWebhook() error {
	p, err := v.webhookPage()
	if err != nil {
		return err
	}
	t, err := v.Webhooks.Test(v.ctx(), v.who, p.Webhook.Id, v.idem)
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
func (v *requestContext) retryWebhook() error {
	_, err := v.Webhooks.Resend(v.ctx(), v.who, v.r.PathValue("webhook"), v.r.PostForm["event"], v.idem)
	return v.back("webhook-retried", err)
}

// subscription returns what a webhook's form asks for.
func (v *requestContext) subscription() webhook.Subscription {
	in := v.r.PostForm
	return webhook.Subscription{Types: in["event"], Kinds: in["kind"], Reference: in.Get("subject_ref") != ""}
}
