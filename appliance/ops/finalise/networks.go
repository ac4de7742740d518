package finalise

import (
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"gatehouse/appliance/ops/health"
	"gatehouse/appliance/ops/membership"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// networkConditions returns an open condition for the hosts that a tenant would no longer reach, because a live node connects only to
// the networks that its settings name.
func (s *Service) networkConditions(t *command.Tenant) (open health.Conditions, err error) {
	receivers, providers, err := s.destinations(t)
	if err != nil {
		return nil, err
	}
	o, err := s.Members.Overview()
	if err != nil {
		return nil, err
	}

	check := func(name, title, setting string, hosts []string) {
		var nodes []string
		for _, m := range o.Members {
			if slices.ContainsFunc(hosts, func(host string) bool { return losesHost(m.Report.Setup, setting, host) }) {
				nodes = append(nodes, m.Label())
			}
		}
		if len(nodes) > 0 {
			open = append(open, openCondition(name, title,
				fmt.Sprintf("these nodes name no networks, and would no longer reach %s: %s", strings.Join(hosts, ", "), strings.Join(nodes, ", ")),
				fmt.Sprintf("set %s on each of them, and restart it", setting)))
		}
	}
	check("webhook_networks", "Webhooks and connectors stay reachable", "webhook-allow", receivers)
	check("provider_networks", "The identity provider stays reachable", providerAllow, providers)
	return open, nil
}

const providerAllow = "provider-allow"

// losesHost reports whether a node reaches a host only by the default that ends. One that has not reported is open for that reason.
func losesHost(setup *membership.Setup, setting, host string) bool {
	if setup == nil || setup.Shared[setting] != "" {
		return false
	}
	return setting != providerAllow || !strings.Contains(setup.Shared["provider-proxy"], host)
}

// destinations returns the hosts of a tenant's webhooks and connectors, and those of its identity providers. The rest of an
// address may hold a token.
func (s *Service) destinations(t *command.Tenant) (receivers, providers []string, err error) {
	add := func(hosts *[]string, address string) {
		if u, err := url.Parse(address); err == nil && u.Hostname() != "" && !slices.Contains(*hosts, u.Hostname()) {
			*hosts = append(*hosts, u.Hostname())
		}
	}
	settings, err := s.Policies.Settings(t.Id)
	if err != nil {
		return nil, nil, err
	}
	for _, c := range settings.Connectors {
		add(&receivers, c.URL)
	}

	add(&providers, t.TokenIssuer.GetKeysUrl())
	err = s.State.View(func(v *state.View) error {
		provider, err := v.Provider(t.Id)
		if err != nil && !errors.Is(err, state.ErrNotFound) {
			return err
		}
		add(&providers, provider.GetIssuer())

		webhooks, err := v.Webhooks(t.Id)
		for _, w := range webhooks {
			if !w.Off {
				add(&receivers, w.Url)
			}
		}
		return err
	})
	return receivers, providers, err
}
