package connector

import (
	"context"
	"slices"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/egress"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// Status describes a connector that is active or has a secret.
type Status struct {
	Name    string
	Active  *Definition // nil if the active settings do not have it
	Secrets int
	Secret  string // set only in the response that creates it
	Streak  Streak
}

// List returns the active connectors of the caller's tenant, followed by those that only have a secret.
func (s *Service) List(c access.Caller, active []Definition) ([]Status, error) {
	t, err := s.loadTenant(c.Tenant)
	if err != nil {
		return nil, err
	}
	var all []Status
	for _, d := range active {
		all = append(all, Status{Name: d.Name, Active: &d, Secrets: len(state.ConnectorSecrets(t, d.Name).GetSecrets()),
			Streak: s.health.streak(c.Tenant, d.Name)})
	}
	for _, one := range t.Connectors {
		if !slices.ContainsFunc(active, func(d Definition) bool { return d.Name == one.Name }) {
			all = append(all, Status{Name: one.Name, Secrets: len(one.Secrets)})
		}
	}
	return all, nil
}

// AddSecret creates and returns a connector's first secret, or a second one. Both sign until the earlier is dropped.
func (s *Service) AddSecret(ctx context.Context, c access.Caller, name string, idem *proposal.Idempotency) (string, error) {
	if !ruleset.IsConnectorName(name) {
		return "", problem.New(problem.BadValue, nameRule, name, ruleset.MaxConnectorName).WithField("name")
	}
	secret, err := egress.NewSecret(s.Store.Rand)
	if err != nil {
		return "", err
	}
	key, err := s.Store.TenantKey(c.Tenant)
	if err != nil {
		return "", err
	}
	sealed, err := key.Seal(SecretPlace(name), []byte(secret))
	if err != nil {
		return "", err
	}
	a, err := s.propose(ctx, c, &command.ChangeConnectorSecret{Name: name, Secret: sealed}, idem, "secret added")
	if err != nil || a.Replay == nil {
		return secret, err
	}
	t, err := s.loadTenant(c.Tenant)
	if err != nil {
		return "", err
	}
	for _, one := range state.ConnectorSecrets(t, name).GetSecrets() {
		if one.CreatedNs == a.Replay.AtNs {
			b, err := key.Open(SecretPlace(name), one.Sealed)
			return string(b), err
		}
	}
	return "", problem.New(problem.NotFound, "the secret that this request created has since been replaced")
}

// DropSecret deletes a connector's earliest secret. The only secret of an active connector cannot be dropped.
func (s *Service) DropSecret(ctx context.Context, c access.Caller, name string) error {
	if !ruleset.IsConnectorName(name) {
		return proposal.Refusal(state.NoConnector)
	}
	_, err := s.propose(ctx, c, &command.ChangeConnectorSecret{Name: name, Drop: true}, nil, "secret dropped")
	return err
}

func (s *Service) propose(ctx context.Context, c access.Caller, p *command.ChangeConnectorSecret, idem *proposal.Idempotency,
	how string) (*command.Answer, error) {
	if err := s.Store.Cluster.Read(ctx); err != nil {
		return nil, err
	}
	e := proposal.Event(c, audit.ConnectorChange, "connector", p.Name)
	e.Facts = map[string]string{"change": how}
	return s.Store.Propose(ctx, c, command.Type_CHANGE_CONNECTOR_SECRET, p, idem, e)
}

func (s *Service) loadTenant(tenant string) (*command.Tenant, error) {
	return state.Read(s.Store.State, func(v *state.View) (*command.Tenant, error) { return v.Tenant(tenant) })
}

// secrets decrypts a connector's secrets.
func (s *Service) secrets(tenant, name string) (all []string, err error) {
	t, err := s.loadTenant(tenant)
	if err != nil {
		return nil, err
	}
	key, err := s.Store.Keys.Tenant(t.Id, t.Key)
	if err != nil {
		return nil, err
	}
	for _, one := range state.ConnectorSecrets(t, name).GetSecrets() {
		b, err := key.Open(SecretPlace(name), one.Sealed)
		if err != nil {
			return nil, err
		}
		all = append(all, string(b))
	}
	return all, nil
}

// SecretPlace returns the location that a connector's secrets are sealed for.
func SecretPlace(name string) keys.FieldLocation {
	return keys.FieldLocation{Table: "tenants", Field: "connector_secret", Row: name, Version: 1}
}
