package appliance_test

import (
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/egress"
	"gatehouse/appliance/base/egress/egresstest"
)

// Every address that a tenant can set passes the check of the networks. The node's dialer opens no connection.
func TestTenantsReachOnlyAllowedNetworks(t *testing.T) {
	t.Parallel()
	network := egresstest.New()
	n := appliancetest.Start(t, appliancetest.Config(func(c *appliance.Config) {
		c.EgressDialer = network.Dialer()
		c.WebhookNetworks = egress.Networks{netip.MustParsePrefix("10.0.0.0/24")}
		c.ProviderNetworks = c.WebhookNetworks
	}))
	admin := n.Home.Admin
	const url = "https://service.bank.test/"
	webhook := admin.Do(t, "POST", "/v1/webhooks", appliancetest.JSON(map[string]string{"url": url})).Want(t, 201).Text(t, "id")
	admin.Do(t, "POST", "/v1/connectors/secrets", appliancetest.JSON(`{"name":"registry"}`)).Want(t, 201)
	for _, c := range []struct {
		method, path string
		body         *appliancetest.Body
		flag         string
	}{
		{"POST", "/v1/webhooks/" + webhook + "/test", nil, "--webhook-allow"},
		{"POST", "/v1/connectors/test", appliancetest.JSON(map[string]string{"name": "registry",
			"document": "format: 1\nconnectors: [{name: registry, url: '" + url + "', send: [surname]}]"}), "--webhook-allow"},
		{"POST", "/v1/provider/check", appliancetest.JSON(`{"issuer":"` + url + `","client":"x","groups":[{"name":"x","role":"reviewer"}]}`),
			"--provider-allow"},
		{"PUT", "/v1/token-issuer", appliancetest.JSON(`{"issuer":"` + url + `","audience":"x","roles":[{"name":"x","role":"operator"}]}`),
			"--provider-allow"},
	} {
		// The allowed address comes first, to prove that this caller uses the test's resolver and dialer.
		network.Resolve("service.bank.test", "10.0.0.1")
		before := len(network.Attempts())
		if a := admin.Do(t, c.method, c.path, c.body); len(network.Attempts()) == before {
			t.Fatalf("%s did not ask for a connection: %s", c.path, a.Body)
		}
		for _, address := range []string{"127.0.0.1", "0.0.0.0", "169.254.0.1", "192.0.2.1", "10.0.1.1"} {
			network.Resolve("service.bank.test", address)
			if a := admin.Do(t, c.method, c.path, c.body); !strings.Contains(string(a.Body), c.flag) {
				t.Errorf("%s at %s: %d %s", c.path, address, a.Status, a.Body)
			}
		}
	}
	assert.Equal(t, []string{"10.0.0.1:443"}, slices.Compact(network.Attempts()), "attempts")
}

func TestLiveNodeReachesNoNetworkByDefault(t *testing.T) {
	t.Parallel()
	network := egresstest.New()
	network.Resolve("service.bank.test", "10.0.0.1")
	admin := appliancetest.Start(t, appliancetest.Config(func(c *appliance.Config) { c.EgressDialer = network.Dialer() })).Home.Admin

	refused := admin.Do(t, "POST", "/v1/webhooks", appliancetest.JSON(`{"url":"https://10.0.0.1/"}`)).Want(t, 400)
	assert.Contains(t, string(refused.Body), "--webhook-allow", "the refusal of a private address")

	webhook := admin.Do(t, "POST", "/v1/webhooks", appliancetest.JSON(`{"url":"https://service.bank.test/"}`)).Want(t, 201).Text(t, "id")
	assert.Contains(t, string(admin.Do(t, "POST", "/v1/webhooks/"+webhook+"/test", nil).Body), "--webhook-allow", "the test of a webhook")

	provider := appliancetest.JSON(`{"issuer":"https://service.bank.test/","client":"x","groups":[{"name":"x","role":"reviewer"}]}`)
	assert.Contains(t, string(admin.Do(t, "POST", "/v1/provider/check", provider).Body), "--provider-allow", "the check of a provider")
	assert.Empty(t, network.Attempts(), "attempts")
}
