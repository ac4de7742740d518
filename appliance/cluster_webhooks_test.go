package appliance_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"sync"
	"testing"

	"gatehouse/appliance"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/egress"
	"gatehouse/store/testwait"
)

// allowLocalWebhooks lets the nodes send to the tests' own servers.
func allowLocalWebhooks(c *appliance.Config) {
	c.WebhookNetworks = egress.Networks{netip.MustParsePrefix("127.0.0.1/32")}
}

// testWebhooks checks that every change is delivered, whichever node received it or leads. A redelivery, when a
// busy cluster could not commit the first, has the same id.
func (c *testCluster) testWebhooks(t *testing.T) {
	var mu sync.Mutex
	heard := map[string]string{} // body by id
	r := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		b, _ := io.ReadAll(r.Body)
		mu.Lock()
		defer mu.Unlock()
		heard[r.Header.Get("webhook-id")] = string(b)
	}))
	t.Cleanup(r.Close)
	times := func(session string) (n int) {
		mu.Lock()
		defer mu.Unlock()
		for _, b := range heard {
			if strings.Contains(b, session) {
				n++
			}
		}
		return n
	}
	home := c.Nodes[0].Tenant(t)
	admins := c.clientPerNode(home.Admin)
	all := c.clientPerNode(home.NewKey(t, access.Operator, access.Compliance))
	hook := admins[1].Do(t, "POST", "/v1/webhooks", appliancetest.JSON(map[string]string{"url": r.URL})).Want(t, 201).Text(t, "id")
	var sessions []string
	for range 2 {
		for _, at := range all {
			id := at.Create(t)
			subject := at.Do(t, "GET", "/v1/sessions/"+id, nil).Want(t, 200).Text(t, "subject")
			at.Do(t, "DELETE", "/v1/subjects/"+subject+"?reason=error", nil).Want(t, 200)
			testwait.Until(t, func() bool { return times(id) > 0 }, func() string { return "a webhook hears of " + id })
			sessions = append(sessions, id)
		}
		testwait.Until(t, func() bool {
			return c.Leader(t).Home.Admin.Do(t, "POST", "/v1/cluster/transfer", appliancetest.JSON(`{}`)).Status == 200
		}, func() string { return "leadership is transferred" })
		c.Steady(t, 3)
	}
	for _, id := range sessions {
		if n := times(id); n != 1 {
			t.Errorf("a webhook heard of %d changes of %s", n, id)
		}
	}
	for _, at := range admins { // the followers ask the leader
		testwait.Until(t, func() bool {
			return at.Do(t, "GET", "/v1/webhooks/"+hook+"/deliveries", nil).Status == 200
		}, func() string { return "the last tries" })
	}
	admins[0].Do(t, "DELETE", "/v1/webhooks/"+hook, nil).Want(t, 200)
}
