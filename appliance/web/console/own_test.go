package console_test

import (
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance"
	"gatehouse/appliance/appliancetest"
)

// If the console has its own address, neither it nor the API is served at the other's.
func TestAddressOfItsOwn(t *testing.T) {
	t.Parallel()
	var pages string
	n := appliancetest.Open(t, appliancetest.Config(func(c *appliance.Config) { c.Console = "127.0.0.1:0" }),
		appliancetest.Opened(func(n *appliance.Node) { pages = n.ConsoleAddress() }))
	client := n.Dial(t, nil)
	for address, code := range map[string]int{
		pages + "/console/assets/x": 404, pages + "/console": 303, pages + "/v1/openapi.yaml": 404, pages + "/livez": 404,
		n.Address() + "/console": 404, n.Address() + "/console/sign-in": 404, n.Address() + "/livez": 200,
	} {
		res, err := client.Get("https://" + address)
		require.NoError(t, err)
		res.Body.Close()
		if res.StatusCode != code {
			t.Errorf("%s: %d, want %d", address, res.StatusCode, code)
		}
	}
}

// CSP reports are logged without user text, and cannot flood the log.
func TestReports(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	p := newVisitor(t, n)
	n.Clock.Advance(time.Minute)
	n.Clock.Stop(t)
	for range 50 {
		r, err := http.NewRequestWithContext(t.Context(), "POST", "https://"+n.Address()+"/console/reports", strings.NewReader(
			`{"csp-report":{"effective-directive":"script-src-elem","blocked-uri":"https://elsewhere.example/x?secret",`+
				`"document-uri":"https://localhost/console/queue?secret","line-number":7}}`))
		require.NoError(t, err)
		r.Header.Set("Content-Type", "application/csp-report")
		res, err := p.http.Do(r)
		require.NoError(t, err)
		res.Body.Close()
		require.Equal(t, 204, res.StatusCode, "res.StatusCode")
	}
	// Other tests share the node and its log.
	reports := slices.DeleteFunc(strings.Split(n.Log(), "\n"), func(line string) bool { return !strings.Contains(line, "script-src-elem") })
	require.Len(t, reports, 1, "the log has these reports: reports")
	assert.Contains(t, reports[0], "https://elsewhere.example", "the log has these reports")
	assert.NotContains(t, reports[0], "secret", "the log has these reports")
}
