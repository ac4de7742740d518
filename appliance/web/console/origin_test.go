package console_test

import (
	"strings"
	"testing"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
)

// No other origin may post to the console, read a response, frame a page or open a WebSocket.
func TestOtherOriginsGetNothing(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	p := newUser(t, n, n.Tenant(t), "Anna", access.Reviewer)
	for _, origin := range []string{"Origin: null", "Origin: https://other.example"} {
		p.post(t, "/console/sign-out", nil, origin, "Sec-Fetch-Site: cross-site").want(t, 403)
		p.post(t, "/console/sign-out", nil, origin, "Sec-Fetch-Site: ").want(t, 403) // an older browser
		page := p.get(t, "/console/queue", origin).want(t, 200)
		if policy := page.header.Get("Content-Security-Policy"); !strings.Contains(policy, "frame-ancestors 'none'") ||
			!strings.Contains(policy, "default-src 'none'") || strings.Contains(policy, "unsafe-") {
			t.Errorf("the policy is %q", policy)
		}
		for _, a := range []*response{page, p.get(t, "/v1/sessions", origin),
			p.send(t, "OPTIONS", "/v1/sessions", nil, origin, "Access-Control-Request-Method: POST"),
			p.get(t, "/console/queue", origin, "Connection: Upgrade", "Upgrade: websocket", "Sec-WebSocket-Version: 13",
				"Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA=="),
		} {
			if a.code == 101 || a.header.Get("Access-Control-Allow-Origin") != "" {
				t.Errorf("%s: %d %v", origin, a.code, a.header)
			}
		}
	}
}
