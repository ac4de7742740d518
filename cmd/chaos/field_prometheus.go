package main

import (
	"bytes"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"gatehouse/cmd/internal/process"
)

const prometheusAPI = "http://services:9090/api/v1/"

// setUpMonitoring follows docs/operations/monitoring.md, and requires that Prometheus then trusts only the cluster's CA.
// A reload ends the series of a removed node, which a restart would keep for five minutes.
func (t *trial) setUpMonitoring() {
	t.operate(t.office, "gatehouse monitoring setup monitoring")
	require(bytes.Equal(bytes.TrimSpace(t.read("monitoring/gatehouse.pem")), bytes.TrimSpace(t.ca)), "Prometheus is to trust more than the cluster's CA")
	must(process.Run(t.ctx, nil, "cp", "-r", t.office.path("root/monitoring"), t.services.path("root")))
	t.operate(t.services, "install -o prometheus -m 600 monitoring/* /etc/prometheus", "systemctl reload prometheus")
}

// series is one result of a query.
type series struct {
	Metric map[string]string
	Value  [2]any // the time, and the number as a string
}

// promQL evaluates an expression. Prometheus refuses one that is wrong.
func (t *trial) promQL(expression string) []series {
	body := t.browser(nil).post(prometheusAPI+"query", url.Values{"query": {expression}}).succeeded()
	return decode[struct{ Data struct{ Result []series } }](body).Data.Result
}

// requireScraped waits until Prometheus reads the metrics of these nodes, and of no other.
func (t *trial) requireScraped(servers ...*server) {
	t.await(t.services, `printf 'GET /-/ready HTTP/1.0\r\n\r\n' | socat -t 5 - TCP:localhost:9090 | grep '200 OK'`, nil)
	t.until(fmt.Sprintf("Prometheus scrapes %d nodes", len(servers)), func() bool {
		up := t.promQL(`up{job="gatehouse"} == 1`)
		return len(up) == len(servers) && !slices.ContainsFunc(servers, func(s *server) bool {
			return !slices.ContainsFunc(up, func(u series) bool { return "https://"+u.Metric["instance"] == s.url() })
		})
	})
}

// rule is an alert rule, as Prometheus has loaded it.
type rule struct {
	Name, Query, Health, LastError, State string
	Alerts                                []struct{ Annotations map[string]string }
}

func (t *trial) rules() (all []rule) {
	type group struct{ Rules []rule }
	for _, g := range decode[struct{ Data struct{ Groups []group } }](t.browser(nil).get(prometheusAPI + "rules").succeeded()).Data.Groups {
		all = append(all, g.Rules...)
	}
	return all
}

// awaitAlert waits until an alert is in one of the states: inactive, pending or firing.
func (t *trial) awaitAlert(name string, states ...string) (found rule) {
	t.until(fmt.Sprintf("the alert %s is %s", name, states), func() bool {
		all := t.rules()
		i := slices.IndexFunc(all, func(r rule) bool { return r.Name == name })
		require(i >= 0, "Prometheus has no alert %s", name)
		found = all[i]
		return slices.Contains(states, found.State)
	})
	return found
}

// requireRunbook follows an active alert's link to its section of the runbook, on a node.
func (t *trial) requireRunbook(r rule) {
	link, section, _ := strings.Cut(r.Alerts[0].Annotations["runbook_url"], "#")
	t.browser(t.ca).get(link).want(http.StatusOK, `id="`+section+`"`)
}

// panel is a panel of the dashboard, or a row of them.
type panel struct {
	Targets []struct{ Expr string }
	Panels  []panel
}

func (p panel) queries() (all []string) {
	for _, target := range p.Targets {
		all = append(all, strings.ReplaceAll(target.Expr, "$__rate_interval", "5m"))
	}
	for _, inner := range p.Panels {
		all = append(all, inner.queries()...)
	}
	return all
}

// checkQueries requires that Prometheus evaluates every alert, has every metric that an alert or the dashboard names,
// and has a number for every query of the dashboard.
func (t *trial) checkQueries() {
	t.until("Prometheus has seen a verification", func() bool { return len(t.promQL("gatehouse_verifications_total > 0")) > 0 })
	for range len(t.primary) + 1 { // a rate needs a counter that has grown on some node since its first sample
		t.verifyThroughBalancer()
	}
	t.until("Prometheus has a rate of verifications", func() bool { return len(t.promQL("rate(gatehouse_verifications_total[5m]) > 0")) > 0 })
	var faults []string
	queries := decode[panel](string(t.read("monitoring/grafana.json"))).queries()
	for _, query := range queries {
		// These are empty on a healthy cluster that is new.
		mayBeEmpty := strings.Contains(query, "gatehouse_alarm") || strings.Contains(query, "gatehouse_disk_full_expected_seconds")
		if !slices.ContainsFunc(t.promQL(query), func(s series) bool { return s.Value[1] != "NaN" }) && !mayBeEmpty {
			faults = append(faults, "no number for "+query)
		}
	}
	t.figures.info("peers_dashboard_queries", float64(len(queries)), "queries")
	var rules []rule
	t.until("Prometheus has evaluated the alerts", func() bool {
		rules = t.rules()
		return !slices.ContainsFunc(rules, func(r rule) bool { return r.Health == "unknown" })
	})
	require(len(rules) == bytes.Count(t.read("monitoring/alerts.yml"), []byte("- alert:")), "Prometheus has loaded %d alerts", len(rules))
	for _, r := range rules {
		queries = append(queries, r.Query)
		if r.Health != "ok" {
			faults = append(faults, fmt.Sprintf("%s is %s: %s", r.Name, r.Health, r.LastError))
		}
		if r.State != "inactive" { // a busy host may well raise the alarm of a slow disk
			t.tell("the alert %s is %s: %s", r.Name, r.State, r.Alerts[0].Annotations["summary"])
		}
	}
	t.figures.info("peers_alerts", float64(len(rules)), "alerts")
	for _, metric := range regexp.MustCompile(`\b(gatehouse|process)_\w+`).FindAllString(strings.Join(queries, " "), -1) {
		if !strings.HasPrefix(metric, "gatehouse_device_") && len(t.promQL(metric)) == 0 { // these servers have no GPU
			faults = append(faults, "no node has the metric "+metric)
		}
	}
	require(len(faults) == 0, "the alerts and the dashboard:\n%s", strings.Join(faults, "\n"))
}
