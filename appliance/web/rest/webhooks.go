package rest

import (
	"gatehouse/appliance/api"
	"gatehouse/appliance/base/opt"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/ops/webhook"
	"gatehouse/store/state"
)

// maxResent limits the events in one resend request, as in the OpenAPI description.
const maxResent = 200

// parseSubscription returns what a webhook asks for.
func parseSubscription(in api.WebhookRequest) (s webhook.Subscription, err error) {
	s = webhook.Subscription{Types: opt.Strings[string](opt.Value(in.Events)), Kinds: opt.Strings[string](opt.Value(in.Kinds)),
		Reference: opt.Value(in.WithSubjectRef)}
	more := opt.Value(in.AdditionalEvents)
	if in.Events == nil && len(more) > 0 {
		s.Types = state.DefaultEventTypes()
	}
	switch s.Types = append(s.Types, more...); {
	case in.Events != nil && len(s.Types) == 0:
		err = problem.New(problem.BadValue, "events must name at least one event; leave it out for all").WithField("events")
	case in.Kinds != nil && len(s.Kinds) == 0:
		err = problem.New(problem.BadValue, "kinds must name at least one kind; leave it out for all").WithField("kinds")
	}
	return s, err
}

func (s *Server) listWebhooks(r *request) (*api.Webhooks, error) {
	tags, err := r.readTags(state.ObjectWebhook)
	if err != nil {
		return nil, err
	}
	all, err := s.Webhooks.Webhooks(r.ctx, r.who)
	for i, w := range all {
		all[i].Etag = tags[w.Id]
	}
	return &api.Webhooks{Webhooks: all}, err
}

func (s *Server) addWebhook(r *request, in api.WebhookRequest) (*api.Webhook, error) {
	asked, err := parseSubscription(in)
	if err != nil {
		return nil, err
	}
	if err := r.checkKey(); err != nil {
		return nil, err
	}
	return s.Webhooks.Add(r.ctx, r.who, in.Url, asked, r.idem)
}

func (s *Server) changeWebhook(r *request, id string, in api.WebhookRequest) (*api.Webhook, error) {
	asked, err := parseSubscription(in)
	if err != nil {
		return nil, err
	}
	return s.Webhooks.Change(r.ctx, r.who, id, in.Url, asked)
}

func (s *Server) removeWebhook(r *request, id string) (*api.Webhook, error) {
	return s.Webhooks.Remove(r.ctx, r.who, id)
}

func (s *Server) addWebhookSecret(r *request, id string) (*api.Webhook, error) {
	return s.Webhooks.AddSecret(r.ctx, r.who, id, r.idem)
}

func (s *Server) dropWebhookSecret(r *request, id string) (*api.Webhook, error) {
	return s.Webhooks.DropSecret(r.ctx, r.who, id)
}

func (s *Server) testWebhook(r *request, id string) (*api.WebhookTest, error) {
	t, err := s.Webhooks.Test(r.ctx, r.who, id, r.idem)
	if err != nil {
		return nil, err
	}
	out := api.WebhookTest{Received: t.Failure == nil, Status: opt.Of(t.Status), Ms: float32(t.Took.Seconds() * 1000)}
	if t.Failure != nil {
		out.Cause, out.Error = opt.Of(api.WebhookCause(t.Failure.Code)), opt.Of(t.Failure.Text())
	}
	return &out, nil
}

func (s *Server) webhookDeliveries(r *request, id string) (*api.WebhookDeliveries, error) {
	return s.Webhooks.Deliveries(r.ctx, r.who, id)
}

func (s *Server) resendWebhook(r *request, id string, in api.ResendRequest) (*api.Webhook, error) {
	if e := in.Events; e != nil && (len(*e) == 0 || len(*e) > maxResent) {
		return nil, problem.New(problem.BadValue, "events must name 1 to %d events; leave it out for all", maxResent).WithField("events")
	}
	if err := r.checkKey(); err != nil {
		return nil, err
	}
	return s.Webhooks.Resend(r.ctx, r.who, id, opt.Value(in.Events), r.idem)
}
