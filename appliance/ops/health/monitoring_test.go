package health

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"text/template"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/assert"
	"go.yaml.in/yaml/v4"

	"gatehouse/appliance/base/manual"
	"gatehouse/appliance/ops/anomaly"
	"gatehouse/appliance/ops/auditlog/forwarding"
	"gatehouse/engine/onnx"
)

// described returns a node's metric descriptions, including labels, by name.
func described(t *testing.T) map[string]string {
	t.Helper()
	sink, err := forwarding.ParseSink("file:///dev/null")
	if err != nil {
		t.Fatal(err)
	}
	f, err := forwarding.New(forwarding.Config{Dir: t.TempDir(), Sinks: []forwarding.Target{sink}})
	if err != nil {
		t.Fatal(err)
	}
	m := NewMetrics("test")
	gpus := []onnx.DeviceStatus{{Name: "cuda:0"}}
	m.RegisterSources(Sources{Forward: f, Anomalies: anomaly.New(anomaly.Config{}), Devices: func() []onnx.DeviceStatus { return gpus }})
	all := map[string]string{"up": ""} // Prometheus' own
	descs := make(chan *prometheus.Desc)
	go func() {
		m.registry.Describe(descs)
		close(descs)
	}()
	name := regexp.MustCompile(`fqName: "([^"]+)"`)
	for d := range descs {
		all[name.FindStringSubmatch(d.String())[1]] += d.String()
	}
	return all
}

// checkExpressions has Prometheus' own parser read named expressions, and checks that a node has every
// metric and label that they use. Only the full tier builds that parser.
func checkExpressions(t *testing.T, expressions map[string]string) {
	t.Helper()
	if testing.Short() {
		return
	}

	in, err := json.Marshal(expressions)
	if err != nil {
		t.Fatal(err)
	}
	parse := exec.CommandContext(t.Context(), "go", "run", "./promql")
	parse.Dir, parse.Stderr = "../../../cmd/interop", t.Output()
	parse.Stdin = strings.NewReader(strings.ReplaceAll(string(in), "$__rate_interval", "5m")) // Grafana's variable
	out, err := parse.Output()
	var used map[string]map[string][]string
	if err := errors.Join(err, json.Unmarshal(out, &used)); err != nil {
		t.Fatal(err)
	}
	metrics := described(t)
	for where, expression := range expressions {
		if len(used[where]) == 0 {
			t.Errorf("%s: %q measures nothing", where, expression)
		}
		for name, labels := range used[where] {
			desc, known := metrics[name]
			if !known { // it may be part of a histogram
				desc, known = metrics[regexp.MustCompile(`_(bucket|sum|count)$`).ReplaceAllString(name, "")]
			}
			if !known {
				t.Errorf("%s: no node has the metric %s", where, name)
			}
			for _, label := range labels {
				if !slices.Contains([]string{"__name__", "job", "instance"}, label) && !strings.Contains(desc, label) {
					t.Errorf("%s: %s has no label %s", where, name, label)
				}
			}
		}
	}
}

// expandLink executes an alert's link as Prometheus does, for a query that returns the given nodes. It also returns
// that query.
func expandLink(t *testing.T, link string, nodes ...string) (url, query string) {
	t.Helper()
	parsed, err := template.New("").Funcs(template.FuncMap{
		"query": func(q string) []string { query = q; return nodes },
		"first": func(all []string) string { return all[0] },
		"label": func(name, node string) string { return map[string]string{"instance": node}[name] },
	}).Parse(link)
	if err != nil {
		t.Fatal(err)
	}
	var b strings.Builder
	if err := parsed.Execute(&b, nil); err != nil {
		t.Fatal(err)
	}
	return b.String(), query
}

// TestLinks in the root checks that the sections exist.
func TestAlerts(t *testing.T) {
	b, err := os.ReadFile("monitoring/alerts.yml")
	if err != nil {
		t.Fatal(err)
	}
	var file struct {
		Groups []struct {
			Name  string
			Rules []struct {
				Alert, Expr, For    string
				Labels, Annotations map[string]string
			}
		}
	}
	d := yaml.NewDecoder(strings.NewReader(string(b)))
	d.KnownFields(true)
	if err := d.Decode(&file); err != nil {
		t.Fatal(err)
	}
	expressions := map[string]string{}
	names := map[string]bool{}
	for _, g := range file.Groups {
		for _, r := range g.Rules {
			expressions[r.Alert] = r.Expr
			section := r.Annotations["runbook"]
			url, query := expandLink(t, r.Annotations["runbook_url"], "idv-2:8443", "idv-1:8443")
			if !strings.HasPrefix(section, "docs/runbook.md#") || url != "https://idv-2:8443"+manual.URL(section) {
				t.Errorf("%s: names %q and links to %q", r.Alert, section, url)
			}
			expressions["the link of "+r.Alert] = query
			assert.NotEmpty(t, r.Alert, "Alert")
			assert.False(t, names[r.Alert], "names[r.Alert]: %+v", r)
			assert.NotEmpty(t, r.Annotations["summary"], "Annotations[summary]")
			assert.Contains(t, []string{"warning", "critical"}, r.Labels["severity"])
			names[r.Alert] = true
		}
	}
	checkExpressions(t, expressions)
	if len(names) < 10 {
		t.Errorf("%d alerts", len(names))
	}
}

func TestBoard(t *testing.T) {
	b, err := os.ReadFile("monitoring/grafana.json")
	if err != nil {
		t.Fatal(err)
	}
	var board struct {
		Panels []struct {
			ID                       int
			Type, Title, Description string
			Targets                  []struct{ Expr string }
		}
	}
	if err := json.Unmarshal(b, &board); err != nil {
		t.Fatal(err)
	}
	expressions := map[string]string{}
	for i, p := range board.Panels {
		if p.ID != i+1 || p.Title == "" || (p.Type == "row") != (len(p.Targets) == 0) {
			t.Errorf("panel %d: %+v", i, p)
		}
		for j, target := range p.Targets {
			expressions[fmt.Sprintf("panel %d (%s), query %d", p.ID, p.Title, j+1)] = target.Expr
		}
	}
	checkExpressions(t, expressions)
	if len(board.Panels) < 15 {
		t.Errorf("%d panels", len(board.Panels))
	}
}
