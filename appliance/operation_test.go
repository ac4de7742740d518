package appliance_test

import (
	"bytes"
	"regexp"
	"strings"
	"testing"

	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

func readinessChecks(t *testing.T, c *appliancetest.Client, status int) map[string]bool {
	t.Helper()
	var r struct {
		Ready  bool
		Checks []struct {
			Name, Detail string
			OK           bool
		}
	}
	c.Do(t, "GET", "/readyz", nil).Want(t, status).JSON(t, &r)
	checks := map[string]bool{}
	for _, k := range r.Checks {
		if checks[k.Name] = k.OK; !k.OK && k.Detail == "" {
			t.Errorf("%s does not say why", k.Name)
		}
	}
	assert.Equal(t, status == 200, r.Ready, "Ready")
	assert.GreaterOrEqual(t, len(checks), 4, "length of checks")
	return checks
}

// On a full disk, new evidence is refused and everything else still works.
func TestFullDisk(t *testing.T) {
	testtier.Sequential(t)
	t.Parallel()
	n := appliancetest.Start(t, appliancetest.Config(func(c *appliance.Config) { c.Reserve = 1 << 60 }))
	op := n.Home.Key(t, access.Operator)
	p := appliancetest.Evidence(t)
	op.Do(t, "POST", "/v1/sessions", appliancetest.JSON(appliancetest.Request(""))).Want(t, 507).Refused(t, "disk-full")
	op.Put(t, "ses_0", "selfie", p.Selfie).Want(t, 507).Refused(t, "disk-full")
	op.Do(t, "POST", "/v1/verifications", appliancetest.VerificationForm(t, p.Document, p.Selfie)).Want(t, 507).Refused(t, "disk-full")
	checks := readinessChecks(t, n.Home.Admin, 503)
	assert.False(t, checks["disk"], "checks[disk]: %v", checks)
	assert.True(t, checks["read"], "checks[read]: %v", checks)
	assert.True(t, checks["seal"], "checks[seal]: %v", checks)
	assert.True(t, checks["models"], "checks[models]: %v", checks)
	op.Do(t, "GET", "/v1/sessions", nil).Want(t, 200)
	n.Home.Leaves(t)
}

func TestReady(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	for name, ok := range readinessChecks(t, n.Home.Key(t, access.Monitor), 200) {
		if !ok {
			t.Errorf("%s is not", name)
		}
	}
	s := n.Home.Admin.Do(t, "GET", "/v1/status", nil).Want(t, 200)
	assert.Equal(t, "leader", s.Text(t, "role"), "role")
	assert.Equal(t, "true", s.Text(t, "set_up"), "set_up")
	assert.Equal(t, "false", s.Text(t, "sealed"), "sealed")
	assert.Len(t, s.Text(t, "state_hash"), 64, "state_hash")
	assert.Equal(t, "test", s.Text(t, "version"), "version")
	other := n.Tenant(t).Key(t, access.Monitor).Do(t, "GET", "/v1/status", nil).Want(t, 200)
	assert.NotContains(t, string(other.Body), n.Home.ID, "a tenant sees what is not its own")
	assert.NotContains(t, string(other.Body), "/system/", "a tenant sees what is not its own")
}

func TestMetrics(t *testing.T) {
	testtier.Sequential(t)
	t.Parallel()
	n := appliancetest.NodeOf(t)
	op := n.Home.Key(t, access.Operator)
	p := appliancetest.Evidence(t)
	id := op.Do(t, "POST", "/v1/verifications?wait=30s", appliancetest.VerificationForm(t, p.Document, p.Selfie)).Want(t, 200).Text(t, "id")
	op.Do(t, "GET", "/v1/clients", nil).Want(t, 403)
	n.As("gh_x").Do(t, "GET", "/nothing/"+id, nil).Want(t, 401)
	var a *appliancetest.Response
	// The response may arrive before the worker has recorded the duration of its last step.
	testwait.For(t, "the metric of the commit stage", func() bool {
		a = n.Home.Admin.Do(t, "GET", "/metrics", nil).Want(t, 200)
		return strings.Contains(string(a.Body), `stage="commit"`)
	})
	parser := expfmt.NewTextParser(model.UTF8Validation)
	families, err := parser.TextToMetricFamilies(bytes.NewReader(a.Body))
	require.NoError(t, err)
	for _, name := range []string{"gatehouse_http_requests_total", "gatehouse_http_request_seconds", "gatehouse_stage_seconds",
		"gatehouse_denied_total", "gatehouse_state_commit_seconds",
		"gatehouse_info", "gatehouse_jobs_waiting", "gatehouse_jobs_waiting_batch", "gatehouse_jobs_running",
		"gatehouse_jobs_done", "gatehouse_jobs_service_seconds",
		"gatehouse_raft_last_index", "gatehouse_raft_applied_index", "gatehouse_raft_term", "gatehouse_raft_leader",
		"gatehouse_state_bytes", "gatehouse_sealed",
		"gatehouse_disk_free_bytes", "gatehouse_disk_total_bytes", "gatehouse_disk_full", "process_resident_memory_bytes", "go_goroutines"} {
		f := families[name]
		require.NotNil(t, f, "no %s, or it does not say what it is: families[name]", name)
		assert.NotEmpty(t, f.GetHelp(), "no %s, or it does not say what it is: GetHelp", name)
	}
	for _, private := range []string{id, "ses_", "cli_", "sub_", "clu_", "gh_", "/nothing"} {
		if strings.Contains(string(a.Body), private) {
			t.Errorf("the metrics show %q", private)
		}
	}
	allowed := map[string]bool{"route": true, "code": true, "stage": true, "reason": true, "tenant": true, "outcome": true,
		"version": true, "alarm": true, "le": true, "quantile": true}
	routes := map[string]bool{"none": true}
	for _, r := range access.Routes() {
		routes[r.Method+" "+r.Path] = true
	}
	stages := map[string]float64{}
	for name, f := range families {
		for _, m := range f.Metric {
			assertLabels(t, name, m, allowed, routes)
			if name == "gatehouse_stage_seconds" {
				stages[m.Label[0].GetValue()] = float64(m.Histogram.GetSampleCount())
			}
		}
	}
	for _, stage := range []string{"gather", "document", "face", "liveness", "total", "commit"} {
		if stages[stage] < 1 {
			t.Errorf("stage %s was not timed: %v", stage, stages)
		}
	}
	if v := families["gatehouse_raft_leader"].Metric[0].Gauge.GetValue(); v != 1 {
		t.Errorf("leader %v", v)
	}
}

// An ordinary tenant's metrics do not change with other tenants' activity.
func TestMetricsOfATenant(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	n := appliancetest.NodeOf(t)
	p := appliancetest.Evidence(t)
	verify := func(of *appliancetest.Tenant) {
		of.Key(t, access.Operator).Do(t, "POST", "/v1/verifications?wait=30s", appliancetest.VerificationForm(t, p.Document, p.Selfie)).Want(t, 200)
	}
	metrics := func(of *appliancetest.Tenant) string {
		return string(of.Key(t, access.Monitor).Do(t, "GET", "/metrics", nil).Want(t, 200).Body)
	}
	other := n.Tenant(t)
	// A new tenant's own alarms appear at their next evaluation, whatever the other tenants do.
	alarms := regexp.MustCompile(`(?m)^(# \w+ gatehouse_anomaly .*|gatehouse_anomaly\{.*tenant="` + other.ID + `"\} 0)\n`)
	before := alarms.ReplaceAllString(metrics(other), "")
	verify(n.Home)
	after := alarms.ReplaceAllString(metrics(other), "")
	assert.Equal(t, before, after, "after")
	assert.Contains(t, after, "gatehouse_sealed 0\n")
	verify(other)
	own := `gatehouse_verifications_total{outcome="approved",tenant="` + other.ID + `"} 1` + "\n"
	// The worker counts a verification after the commit, so the response can arrive first.
	counted := func() bool {
		all := metrics(n.Home)
		return strings.Contains(all, own) && strings.Contains(all, `tenant="`+n.Home.ID+`"`)
	}
	testwait.Until(t, counted, func() string { return metrics(n.Home) })
	seen := metrics(other)
	assert.Contains(t, seen, own, "the tenant sees")
	assert.NotContains(t, seen, n.Home.ID, "the tenant sees")
	assert.NotContains(t, seen, "gatehouse_jobs_", "the tenant sees")
	all := metrics(n.Home)
	for _, want := range []string{own, `tenant="` + n.Home.ID + `"`, "# TYPE gatehouse_jobs_done_total counter\n",
		"# TYPE gatehouse_copies_healed_total counter\n", "# TYPE gatehouse_copies_rotten_total counter\n"} {
		if !strings.Contains(all, want) {
			t.Errorf("the platform's monitor does not see %q", want)
		}
	}
}

func assertLabels(t *testing.T, name string, m *dto.Metric, allowed, routes map[string]bool) {
	t.Helper()
	for _, l := range m.Label {
		if strings.HasPrefix(name, "gatehouse_") && !allowed[l.GetName()] {
			t.Errorf("%s has a label %s", name, l.GetName())
		}
		if l.GetName() == "route" && !routes[l.GetValue()] {
			t.Errorf("%s has the route %q", name, l.GetValue())
		}
	}
}
