package appliance

import (
	"crypto/sha256"
	"fmt"
	"net/url"
	"os"
	"strconv"

	"gatehouse/appliance/base/egress"
	"gatehouse/appliance/ops/membership"
	"gatehouse/store/state"
)

// sharedSettings returns the settings that all nodes must agree on, because any of them may decide a session, send an event or
// sign somebody in.
func (n *Node) sharedSettings() membership.SharedSettings {
	s := membership.SharedSettings{}
	attempts := n.Attempts.OrDefault()
	s.Set("applicant-days", fmt.Sprint(attempts.Keep.Hours()/24))
	s.Set("applicant-documents", strconv.Itoa(attempts.Documents))
	s.Set("accept-specimens", strconv.FormatBool(n.AcceptSpecimens))
	s.Set("capture-url", n.Capture.URL)
	s.Set("forward", withoutOptions(n.Forward)...)
	s.Set("webhook-allow", networkNames(n.WebhookNetworks)...)
	s.Set("webhook-ca", describeContent(n.WebhookAuthority))
	s.Set("provider-allow", networkNames(n.ProviderNetworks)...)

	var proxied []string // each site may have a proxy of its own
	for host := range n.ProviderProxies {
		proxied = append(proxied, host)
	}
	s.Set("provider-proxy", proxied...)
	return s
}

func networkNames(all egress.Networks) (names []string) {
	for _, network := range all {
		names = append(names, network.String())
	}
	return names
}

// withoutOptions returns addresses without their queries, which name files of the node.
func withoutOptions(addresses []string) (bare []string) {
	for _, address := range addresses {
		if u, err := url.Parse(address); err == nil {
			u.RawQuery = ""
			bare = append(bare, u.String())
		}
	}
	return bare
}

// describeContent identifies a file by its content, because its path may differ between the nodes. path may be empty.
func describeContent(path string) string {
	if path == "" {
		return ""
	}
	content, err := os.ReadFile(path)
	if err != nil {
		return "a file that cannot be read"
	}
	return fmt.Sprintf("a file whose SHA-256 begins with %.6x", sha256.Sum256(content))
}

// reachesOnlyNamedNetworks reports whether the node has no default for the networks of webhooks, connectors and identity providers.
// A state that cannot be read counts as live, the stricter mode.
func (n *Node) reachesOnlyNamedNetworks() bool {
	isLive, err := state.Read(n.state, func(v *state.View) (bool, error) { return v.HasSafeDefaults() && !v.IsTrial(), nil })
	return isLive || err != nil
}
