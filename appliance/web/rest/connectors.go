package rest

import (
	"net/http"
	"slices"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/verification/connector"
)

func connectorResponse(c connector.Status) api.Connector {
	out := api.Connector{Name: c.Name, Active: c.Active != nil, Secrets: c.Secrets, Failures: c.Streak.Failures,
		FailedAt: ptrOrNil(c.Streak.At.UTC()), Error: ptrOrNil(c.Streak.Error)}
	if d := c.Active; d != nil {
		out.Host, out.Send = ptrOrNil(d.Host()), &d.Send
	}
	return out
}

func (s *Server) writeConnectors(w http.ResponseWriter, r *http.Request, c access.Caller) error {
	active, err := s.Policies.Connectors(r.Context(), c, nil)
	if err != nil {
		return err
	}
	all, err := s.Connectors.List(c, active)
	if err != nil {
		return err
	}
	out := api.Connectors{Connectors: []api.Connector{}}
	for _, one := range all {
		out.Connectors = append(out.Connectors, connectorResponse(one))
	}
	return writeJSON(w, http.StatusOK, out)
}

func (s *Server) ListConnectors(w http.ResponseWriter, r *http.Request) {
	s.handle(w, r, func(c access.Caller) error { return s.writeConnectors(w, r, c) })
}

func (s *Server) AddConnectorSecret(w http.ResponseWriter, r *http.Request, params api.AddConnectorSecretParams) {
	s.handle(w, r, func(c access.Caller) error {
		var in api.ConnectorSecretRequest
		hash, err := readJSON(r, &in)
		if err != nil {
			return err
		}
		idem, err := s.idempotencyKey(c, params.IdempotencyKey, hash)
		if err != nil {
			return err
		}
		secret, err := s.Connectors.AddSecret(r.Context(), c, in.Name, idem)
		if err != nil {
			return err
		}
		return writeJSON(w, http.StatusCreated, api.ConnectorSecret{Name: in.Name, Secret: secret})
	})
}

func (s *Server) DropConnectorSecret(w http.ResponseWriter, r *http.Request, name string) {
	s.handle(w, r, func(c access.Caller) error {
		if err := s.Connectors.DropSecret(r.Context(), c, name); err != nil {
			return err
		}
		return s.writeConnectors(w, r, c)
	})
}

func (s *Server) TestConnector(w http.ResponseWriter, r *http.Request, params api.TestConnectorParams) {
	s.handle(w, r, func(c access.Caller) error {
		var in api.ConnectorTestRequest
		hash, err := readJSONLimit(r, &in, maxPolicy)
		if err != nil {
			return err
		}
		idem, err := s.idempotencyKey(c, params.IdempotencyKey, hash)
		if err != nil {
			return err
		}
		all, err := s.Policies.Connectors(r.Context(), c, in.Document)
		if err != nil {
			return err
		}
		i := slices.IndexFunc(all, func(d connector.Definition) bool { return d.Name == in.Name })
		if i < 0 {
			return problem.New(problem.NotFound, "the settings have no connector %.40q", in.Name).
				WithAdvice("to try one that is not active yet, send the settings that have it: 'gatehouse connector test NAME --settings FILE'")
		}
		var typed connector.Person
		if in.Person != nil {
			typed = connector.Person(*in.Person)
		}
		t, err := s.Connectors.Test(r.Context(), c, all[i], typed, idem)
		if err != nil {
			return err
		}
		g := t.Signal
		out := api.ConnectorTest{Answered: t.Failure == nil, Sent: api.ConnectorFields(t.Sent),
			Signal: api.Signal{Name: g.Name, Status: api.SignalStatus(g.Status), Value: g.Value, Ms: &g.Milliseconds, Note: ptrOrNil(g.Note)}}
		if t.Failure != nil {
			out.Error = ptrOrNil(t.Failure.Error())
		}
		return writeJSON(w, http.StatusOK, out)
	})
}
