package rest

import (
	"net/http"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/ops/webhook"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// maxResent limits the events in one resend request, as in the OpenAPI description.
const maxResent = 200

func webhookResponse(w *webhook.Webhook) api.Webhook {
	out := api.Webhook{Id: w.Id, Url: w.Url, CreatedAt: timeFromNs(w.CreatedNs), CreatedBy: w.CreatedBy, Secret: ptrOrNil(w.Secret), Secrets: len(w.Secrets),
		Waiting: int(w.Backlog.Waiting), Undelivered: int(w.Backlog.GivenUp), Dropped: int(w.Backlog.Dropped), Off: ptrOrNil(w.Off)}
	out.Events = ptrIf(convertAll[api.WebhookEvent](w.Types), len(w.Types) > 0)
	out.Kinds = ptrIf(convertAll[api.SessionKind](w.Kinds), len(w.Kinds) > 0)
	return out
}

// readWebhookRequest decodes a webhook request.
func readWebhookRequest(r *http.Request) (w *command.Webhook, hash [32]byte, err error) {
	var in api.WebhookRequest
	if hash, err = readJSON(r, &in); err != nil {
		return nil, hash, err
	}
	w = &command.Webhook{Url: in.Url, Types: convertAll[string](valueOrZero(in.Events)), Kinds: convertAll[string](valueOrZero(in.Kinds))}
	switch {
	case in.Events != nil && len(w.Types) == 0:
		err = problem.New(problem.BadValue, "events must name at least one event; leave it out for all").WithField("events")
	case in.Kinds != nil && len(w.Kinds) == 0:
		err = problem.New(problem.BadValue, "kinds must name at least one kind; leave it out for all").WithField("kinds")
	}
	return w, hash, err
}

// convertAll converts between the API's enums and the strings of the state.
func convertAll[To, From ~string](all []From) (out []To) {
	for _, one := range all {
		out = append(out, To(one))
	}
	return out
}

func (s *Server) ListWebhooks(w http.ResponseWriter, r *http.Request) {
	s.handle(w, r, func(c access.Caller) error {
		all, err := s.Webhooks.Webhooks(r.Context(), c)
		if err != nil {
			return err
		}
		out := api.Webhooks{Webhooks: []api.Webhook{}}
		for _, one := range all {
			out.Webhooks = append(out.Webhooks, webhookResponse(one))
		}
		return writeJSON(w, http.StatusOK, out)
	})
}

func (s *Server) AddWebhook(w http.ResponseWriter, r *http.Request, params api.AddWebhookParams) {
	s.handle(w, r, func(c access.Caller) error {
		in, hash, err := readWebhookRequest(r)
		if err != nil {
			return err
		}
		idem, err := s.idempotencyKey(c, params.IdempotencyKey, hash)
		if err != nil {
			return err
		}
		made, err := s.Webhooks.Add(r.Context(), c, in.Url, in.Types, in.Kinds, idem)
		if err != nil {
			return err
		}
		return writeJSON(w, http.StatusCreated, webhookResponse(made))
	})
}

func (s *Server) ChangeWebhook(w http.ResponseWriter, r *http.Request, id string) {
	s.handle(w, r, func(c access.Caller) error {
		in, _, err := readWebhookRequest(r)
		if err != nil {
			return err
		}
		return writeWebhook(w, http.StatusOK)(s.Webhooks.Change(r.Context(), c, id, in.Url, in.Types, in.Kinds))
	})
}

// writeWebhook returns a function that writes a webhook, or passes on the error.
func writeWebhook(w http.ResponseWriter, code int) func(*webhook.Webhook, error) error {
	return func(one *webhook.Webhook, err error) error {
		if err != nil {
			return err
		}
		return writeJSON(w, code, webhookResponse(one))
	}
}

func (s *Server) RemoveWebhook(w http.ResponseWriter, r *http.Request, id string) {
	s.handle(w, r, func(c access.Caller) error {
		return writeWebhook(w, http.StatusOK)(s.Webhooks.Remove(r.Context(), c, id))
	})
}

func (s *Server) AddWebhookSecret(w http.ResponseWriter, r *http.Request, id string, params api.AddWebhookSecretParams) {
	s.handle(w, r, func(c access.Caller) error {
		if err := requireNoBody(r); err != nil {
			return err
		}
		idem, err := s.idempotencyKey(c, params.IdempotencyKey, requestHash(r))
		if err != nil {
			return err
		}
		return writeWebhook(w, http.StatusCreated)(s.Webhooks.AddSecret(r.Context(), c, id, idem))
	})
}

func (s *Server) DropWebhookSecret(w http.ResponseWriter, r *http.Request, id string) {
	s.handle(w, r, func(c access.Caller) error {
		return writeWebhook(w, http.StatusOK)(s.Webhooks.DropSecret(r.Context(), c, id))
	})
}

func (s *Server) TestWebhook(w http.ResponseWriter, r *http.Request, id string, params api.TestWebhookParams) {
	s.handle(w, r, func(c access.Caller) error {
		if err := requireNoBody(r); err != nil {
			return err
		}
		idem, err := s.idempotencyKey(c, params.IdempotencyKey, requestHash(r))
		if err != nil {
			return err
		}
		t, err := s.Webhooks.Test(r.Context(), c, id, idem)
		if err != nil {
			return err
		}
		out := api.WebhookTest{Received: t.Failure == nil, Status: ptrOrNil(t.Status), Ms: float32(t.Took.Seconds() * 1000)}
		if t.Failure != nil {
			out.Cause, out.Error = ptrOrNil(api.WebhookCause(t.Failure.Code)), ptrOrNil(t.Failure.Text())
		}
		return writeJSON(w, http.StatusOK, out)
	})
}

func (s *Server) WebhookDeliveries(w http.ResponseWriter, r *http.Request, id string) {
	s.handle(w, r, func(c access.Caller) error {
		d, err := s.Webhooks.Deliveries(r.Context(), c, id)
		if err != nil {
			return err
		}
		out := api.WebhookDeliveries{Attempts: []api.WebhookAttempt{}, Undelivered: []api.UndeliveredEvent{}}
		for _, t := range d.Tries {
			out.Attempts = append(out.Attempts, api.WebhookAttempt{At: t.At, Event: t.Notice, Type: t.Type, Session: t.Session, Attempt: t.Number,
				Status: ptrOrNil(t.Status), Ms: float32(t.Took.Seconds() * 1000), Error: ptrOrNil(t.Failure)})
		}
		for _, n := range d.GivenUp {
			out.Undelivered = append(out.Undelivered,
				api.UndeliveredEvent{Event: n.Id, Type: n.Type, Session: n.Session, At: timeFromNs(n.AtNs), AbandonedAt: timeFromNs(n.GivenUpNs),
					Cause: n.Failure, Status: ptrOrNil(int(n.Status))})
		}
		return writeJSON(w, http.StatusOK, out)
	})
}

func (s *Server) ResendWebhook(w http.ResponseWriter, r *http.Request, id string, params api.ResendWebhookParams) {
	s.handle(w, r, func(c access.Caller) error {
		var in api.ResendRequest
		hash, err := readJSON(r, &in)
		if err != nil {
			return err
		}
		var events []string
		if in.Events != nil {
			if events = *in.Events; len(events) == 0 || len(events) > maxResent {
				return problem.New(problem.BadValue, "events must name 1 to %d events; leave it out for all", maxResent).WithField("events")
			}
		}
		idem, err := s.idempotencyKey(c, params.IdempotencyKey, hash)
		if err != nil {
			return err
		}
		return writeWebhook(w, http.StatusOK)(s.Webhooks.Resend(r.Context(), c, id, events, idem))
	})
}

// warnOfMixedWebhooks adds a warning for each webhook that gets document checks without having asked for them.
func (s *Server) warnOfMixedWebhooks(c access.Caller, out *api.Status) error {
	return s.Sources.State.View(func(v *state.View) error {
		all, err := v.MixedWebhooks(c.Tenant, s.Now())
		for _, w := range all {
			out.Warnings = new(append(valueOrZero(out.Warnings), "webhook "+w.Id+" also receives document checks, which a receiver may take for "+
				"verified people: name its kinds with 'gatehouse webhook change --kind'"))
		}
		return err
	})
}
