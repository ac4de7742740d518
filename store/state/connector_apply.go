package state

import (
	"crypto/sha256"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/outbox"
	"gatehouse/store/state/table"
)

const (
	// MaxConnectors limits the connectors in a tenant's settings. Each verification asks all of them.
	MaxConnectors = 8
	// MaxConnectorNames limits the names that have a secret. It leaves room to replace all connectors at once.
	MaxConnectorNames = 2 * MaxConnectors
)

// ConnectorSecrets returns the secrets of a tenant's connector, or nil if it has none.
func ConnectorSecrets(t *command.Tenant, name string) *command.ConnectorSecrets {
	if i := slices.IndexFunc(t.GetConnectors(), func(c *command.ConnectorSecrets) bool { return c.Name == name }); i >= 0 {
		return t.Connectors[i]
	}
	return nil
}

// changeConnectorSecret adds a signing secret, or drops the earliest one.
func (a *applier) changeConnectorSecret(p *command.ChangeConnectorSecret) error {
	t, err := a.LoadTenant()
	if err != nil {
		return err
	}
	settings, err := a.activeSettings()
	if err != nil {
		return err
	}
	c := ConnectorSecrets(t, p.Name)
	switch {
	case !rule.IsValidName(p.Name) || p.Drop == (len(p.Secret) > 0):
		return rule.Refuse(Malformed)
	case p.Drop && c == nil:
		return rule.Refuse(NoConnector)
	case p.Drop && len(c.Secrets) > 1:
		c.Secrets = c.Secrets[1:]
	case p.Drop && findConnector(settings, p.Name) != nil:
		return rule.Refuse(ConnectorInUse)
	case p.Drop:
		t.Connectors = slices.DeleteFunc(t.Connectors, func(o *command.ConnectorSecrets) bool { return o == c })
	case len(c.GetSecrets()) == outbox.MaxSecrets:
		return rule.Refuse(TwoSecrets)
	case c == nil && len(t.Connectors) == MaxConnectorNames:
		return rule.Refuse(TooManyConnectors)
	default:
		if c == nil {
			c = &command.ConnectorSecrets{Name: p.Name}
			t.Connectors = append(t.Connectors, c)
		}
		c.Secrets = append(c.Secrets, &command.Secret{Sealed: p.Secret, CreatedNs: a.ProposedAtNs})
	}
	a.Answer.Id = p.Name
	return a.Store(table.Tenants, table.Key(a.Tenant), t)
}

func findConnector(settings *command.Policy, name string) *command.Connector {
	if i := slices.IndexFunc(settings.GetConnectors(), func(c *command.Connector) bool { return c.Name == name }); i >= 0 {
		return settings.Connectors[i]
	}
	return nil
}

func areValidConnectors(all []*command.Connector) bool {
	return len(all) <= MaxConnectors && !slices.ContainsFunc(all, func(c *command.Connector) bool {
		return !rule.IsValidName(c.Name) || c.Host == "" || len(c.UrlSum) != sha256.Size
	})
}

// connectorChange is a difference between the connectors of two versions of the settings.
type connectorChange struct {
	*command.Connector
	how string
}

// diffConnectors lists the connectors that are added, changed or removed. Each of these needs four eyes, because
// it sends customers' data somewhere new or takes a check away.
func diffConnectors(now, next *command.Policy) (all []connectorChange) {
	for _, c := range next.GetConnectors() {
		if old := findConnector(now, c.Name); old == nil {
			all = append(all, connectorChange{c, "added"})
		} else if !proto.Equal(old, c) {
			all = append(all, connectorChange{c, "changed"})
		}
	}
	for _, c := range now.GetConnectors() {
		if findConnector(next, c.Name) == nil {
			all = append(all, connectorChange{c, "removed"})
		}
	}
	return all
}

// logConnectorChanges adds an audit event for each connector that the next settings change. It must be
// called before the new status is saved.
func (a *applier) logConnectorChanges(next *command.Policy) error {
	now, err := a.activeSettings()
	if err != nil {
		return err
	}
	by := a.Events[0]
	for _, c := range diffConnectors(now, next) {
		a.Events = append(a.Events, &command.Event{
			Id:         a.DeriveEventID(uint64(len(a.Events))),
			Action:     string(audit.ConnectorChange),
			ObjectType: "connector",
			ObjectId:   c.Name,
			Result:     string(audit.OK),
			RequestId:  by.RequestId,
			Route:      by.Route,
			Facts:      map[string]string{"change": c.how, "host": c.Host, "fields": strings.Join(c.Fields, " ")},
		})
	}
	return nil
}

// HasSameSecrets reports whether two rows hold the same secrets, even if they are sealed under different keys.
func HasSameSecrets(a, b *command.ConnectorSecrets) bool {
	return a.Name == b.Name && slices.EqualFunc(a.Secrets, b.Secrets, func(a, b *command.Secret) bool { return a.CreatedNs == b.CreatedNs })
}
