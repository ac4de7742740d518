package console_test

import (
	"testing"

	"github.com/stretchr/testify/assert"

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
		policy := page.header.Get("Content-Security-Policy")
		assert.Contains(t, policy, "frame-ancestors 'none'", "the policy is %q", policy)
		assert.Contains(t, policy, "default-src 'none'", "the policy is %q", policy)
		assert.NotContains(t, policy, "unsafe-", "the policy is %q", policy)
		for _, a := range []*response{page, p.get(t, "/v1/sessions", origin),
			p.send(t, "OPTIONS", "/v1/sessions", nil, origin, "Access-Control-Request-Method: POST"),
			p.get(t, "/console/queue", origin, "Connection: Upgrade", "Upgrade: websocket", "Sec-WebSocket-Version: 13",
				"Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA=="),
		} {
			assert.NotEqual(t, 101, a.code, "%s: code: %v", origin, a.header)
			assert.Empty(t, a.header.Get("Access-Control-Allow-Origin"), "%s: Access-Control-Allow-Origin", origin)
		}
	}
}
