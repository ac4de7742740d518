package main_test

import (
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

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
		if o := real.run(t, words(line)...); o.code != 2 || !strings.Contains(o.stderr, "gatehouse help loadtest") {
			t.Errorf("%s: %+v", line, o)
		}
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
	if o := s.runAs(t, "admin", "capacity"); o.code != 1 || !strings.Contains(o.stderr, "no verification") {
		t.Errorf("the capacity of a node that has verified nobody: %+v", o)
	}
	if o := s.runAs(t, "admin", "tenant", "create", "--organisation", "Load test", "--load-test", "--out", s.profile("load")); o.code != 0 {
		t.Fatalf("%+v", o)
	}
	if o := s.runAs(t, "load", "loadtest", "steady", "--monitor", s.profile("load")); o.code != 4 || !strings.Contains(o.stderr, "role monitor") {
		t.Errorf("a monitor that sees nothing: %+v", o)
	}
	// A cluster that an earlier release has set up has no CA, so its profiles trust each node's own certificate.
	var p api.Profile
	if err := json.Unmarshal(readFile(t, s.profile("load")), &p); err != nil {
		t.Fatal(err)
	}
	p.CA, p.Nodes = "", []api.ProfileNode{{Server: p.Server, Certificate: p.CA}}
	old, _ := json.Marshal(p)
	if err := os.WriteFile(s.profile("load"), old, 0o600); err != nil {
		t.Fatal(err)
	}
	page := filepath.Join(t.TempDir(), "page.html")
	o := s.runAs(t, "load", "loadtest", "steady", "--rate", "12", "--for", "30s", "--monitor", s.profile("admin"), "--html", page, "--json")
	r := decodeOne[struct {
		Due, Decided, Failed int
		Times                []struct {
			Stage string
			P99   float64 `json:"p99_ms"`
		}
		Nodes    []struct{ Node string }
		Findings []struct{ What, Verdict string }
	}](t, o.stdout)
	if r.Due != 6 || r.Decided != 6 || r.Failed != 0 || len(r.Nodes) != 1 || len(r.Findings) < 3 || r.Findings[0].Verdict != "kept" {
		t.Errorf("%+v, stderr %s", r, o.stderr)
	}
	for _, stage := range r.Times {
		if stage.P99 <= 0 {
			t.Errorf("%+v", stage)
		}
	}
	if html := string(readFile(t, page)); !strings.Contains(html, "<svg") || !strings.Contains(html, "6 decided") {
		t.Errorf("%.500s", html)
	}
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
	if c.PerMinute <= 0 || c.Measured != 7 || c.LimitedBy == "" {
		t.Errorf("%+v", c)
	}
	// Its credentials are gone, and it is in no statistics.
	if o := s.runAs(t, "load", "client", "list"); strings.Count(o.stdout, "revoked") != 4 {
		t.Errorf("%s", o.stdout)
	}
	s.stop(t)
}
