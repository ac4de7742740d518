package rest

import (
	"slices"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/opt"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/connector"
)

func connectorResponse(c connector.Status) api.Connector {
	out := api.Connector{Name: c.Name, Active: c.Active != nil, Secrets: c.Secrets, Failures: c.Streak.Failures,
		FailedAt: opt.Of(c.Streak.At.UTC()), Error: opt.Of(c.Streak.Error)}
	if d := c.Active; d != nil {
		out.Host, out.Send = opt.Of(d.Host()), &d.Send
	}
	return out
}

func (s *Server) listConnectors(r *request) (*api.Connectors, error) {
	active, err := s.Policies.Connectors(r.ctx, r.who, nil)
	if err != nil {
		return nil, err
	}
	all, err := s.Connectors.List(r.who, active)
	return &api.Connectors{Connectors: convertAll(all, connectorResponse)}, err
}

func (s *Server) addConnectorSecret(r *request, in api.ConnectorSecretRequest) (*api.ConnectorSecret, error) {
	secret, err := s.Connectors.AddSecret(r.ctx, r.who, in.Name, r.idem)
	if err != nil {
		return nil, err
	}
	return &api.ConnectorSecret{Name: in.Name, Secret: secret}, nil
}

func (s *Server) dropConnectorSecret(r *request, name string) (*api.Connectors, error) {
	if err := s.Connectors.DropSecret(r.ctx, r.who, name); err != nil {
		return nil, err
	}
	return s.listConnectors(r)
}

func (s *Server) testConnector(r *request, in api.ConnectorTestRequest) (*api.ConnectorTest, error) {
	all, err := s.Policies.Connectors(r.ctx, r.who, in.Document)
	if err != nil {
		return nil, err
	}
	i := slices.IndexFunc(all, func(d connector.Definition) bool { return d.Name == in.Name })
	if i < 0 {
		return nil, problem.New(problem.NotFound, "the settings have no connector %.40q", in.Name).
			WithAdvice("to try one that is not active yet, send the settings that have it: 'gatehouse connector test NAME --settings FILE'")
	}
	t, err := s.Connectors.Test(r.ctx, r.who, all[i], connector.Person(opt.Value(in.Person)), r.idem)
	if err != nil {
		return nil, err
	}
	g := t.Signal
	out := api.ConnectorTest{Answered: t.Failure == nil, Sent: api.ConnectorFields(t.Sent),
		Signal: api.Signal{Name: g.Name, Status: api.SignalStatus(g.Status), Value: g.Value, Ms: &g.Milliseconds, Note: opt.Of(g.Note)}}
	if t.Failure != nil {
		out.Error = opt.Of(t.Failure.Error())
	}
	return &out, nil
}
