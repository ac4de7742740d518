package main_test

import (
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/api"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// A load test checks the tenant's kind before it sends anything, so no real tenant is put under load.
func TestLoadTestNeedsItsTenant(t *testing.T) {
	t.Parallel()
	status := map[string]any{"version": "1", "cluster": "clu_1", "node": "nod_1", "role": "leader", "audit": []any{},
		"forwarding": []any{}, "jobs": map[string]any{"workers": 3}, "disk": map[string]any{}}
	real := newFakeNode(t, map[string]reply{"GET /v1/status": {http.StatusOK, status}})
	real.run(t, "loadtest", "steady", "--json").assertProblem(t, 3, real.path("profile.json"), "not for load tests", "tenant create --load-test")
	operator := newFakeNode(t, map[string]reply{"GET /v1/status": problemReply(http.StatusForbidden)})
	operator.run(t, "loadtest", "steady", "--json").assertProblem(t, 3, operator.path("profile.json"), "administrator", "tenant create --load-test")
	for _, n := range []*fakeNode{real, operator} {
		if n.requestCount() != 1 {
			t.Errorf("%d requests were sent: %+v", n.requestCount(), n.requests)
		}
	}
	for _, line := range []string{"loadtest", "loadtest flood", "loadtest steady ramp", "loadtest steady --for 1s",
		"loadtest hours --for 25h", "loadtest steady --rate -1", "loadtest steady --rate NaN"} {
		o := real.run(t, words(line)...)
		assert.Equal(t, 2, o.code, "%s: exit code: %+v", line, o)
		assert.Contains(t, o.stderr, "gatehouse help loadtest", line)
	}
	if real.requestCount() != 1 {
		t.Error("wrong usage was sent")
	}
}

// A load test runs from tenant creation to the report and the capacity estimate.
func TestLoadTest(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	s := startNode(t)
	o := s.runAs(t, "admin", "capacity")
	assert.Equal(t, 1, o.code, "the capacity of a node that has verified nobody: exit code: %+v", o)
	assert.Contains(t, o.stderr, "no verification", "the capacity of a node that has verified nobody")
	o = s.runAs(t, "admin", "tenant", "create", "--organisation", "Load test", "--load-test", "--out", s.profile("load"))
	require.Zero(t, o.code, "exit code: %+v", o)
	o = s.runAs(t, "load", "loadtest", "steady", "--monitor", s.profile("load"))
	assert.Equal(t, 4, o.code, "a monitor that sees nothing: exit code: %+v", o)
	assert.Contains(t, o.stderr, "role monitor", "a monitor that sees nothing")
	// A cluster that an earlier release has set up has no CA, so its profiles trust each node's own certificate.
	var p api.Profile
	require.NoError(t, json.Unmarshal(readFile(t, s.profile("load")), &p))
	p.CA, p.Nodes = "", []api.ProfileNode{{Server: p.Server, Certificate: p.CA}}
	old, _ := json.Marshal(p)
	require.NoError(t, os.WriteFile(s.profile("load"), old, 0o600))
	page := filepath.Join(t.TempDir(), "page.html")
	o = s.runAs(t, "load", "loadtest", "steady", "--rate", "12", "--for", "30s", "--monitor", s.profile("admin"), "--html", page, "--json")
	r := decodeOne[struct {
		Due, Decided, Failed int
		Times                []struct {
			Stage string
			P99   float64 `json:"p99_ms"`
		}
		Nodes    []struct{ Node string }
		Findings []struct{ What, Verdict string }
	}](t, o.stdout)
	assert.Equal(t, 6, r.Due, "Due: %s", o.stderr)
	assert.Equal(t, 6, r.Decided, "Decided")
	assert.Zero(t, r.Failed, "Failed")
	require.Len(t, r.Nodes, 1, "Nodes")
	require.GreaterOrEqual(t, len(r.Findings), 3, "length of Findings")
	assert.Equal(t, "kept", r.Findings[0].Verdict, "Findings[0].Verdict")
	for _, stage := range r.Times {
		assert.Positive(t, stage.P99, "stage.P99: %+v", stage)
	}
	html := string(readFile(t, page))
	assert.Contains(t, html, "<svg")
	assert.Contains(t, html, "6 decided")
	type capacity struct {
		PerMinute float64 `json:"verifications_per_minute"`
		Measured  int     `json:"measured_verifications"`
		LimitedBy string  `json:"limited_by"`
	}
	var c capacity
	testwait.For(t, "the cost of the last verification, which is noted after its response", func() bool {
		c = decodeOne[capacity](t, s.runAs(t, "admin", "capacity", "--json").stdout)
		return c.Measured >= 7
	})
	assert.Positive(t, c.PerMinute, "PerMinute")
	assert.Equal(t, 7, c.Measured, "Measured")
	assert.NotEmpty(t, c.LimitedBy, "LimitedBy")
	// Its credentials are gone, and it is in no statistics.
	o = s.runAs(t, "load", "client", "list")
	assert.Equal(t, 4, strings.Count(o.stdout, "revoked"), "count of revoked")
	s.stop(t)
}
