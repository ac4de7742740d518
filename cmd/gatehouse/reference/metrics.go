package main

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"gatehouse/appliance/ops/health"
)

func writeMetrics(p *page) error {
	p.text(`# Metrics and alerts

Every node serves these metrics at ‹/metrics›, to the roles ‹monitor› and ‹platform_admin›. [Monitoring](../operations/monitoring.md)
shows how to collect them. A gauge that starts with "Whether" is 1 or 0.

## Metrics of a node

The platform tenant sees all of them, and the usual ‹go_› and ‹process_› metrics. Another tenant sees only those with a tick,
and of those with the label ‹tenant›, only its own. Metrics with the label ‹device› or ‹sink› exist for each GPU or audit sink.`)
	node, standby := health.Describe()
	slices.SortFunc(node, func(a, b health.Description) int { return cmp.Compare(a.Name, b.Name) })
	p.table("metric", "type", "labels", "meaning", "every tenant")
	for _, m := range node {
		p.row(code(m.Name), m.Type, code(m.Labels...), plain(m.Help), tick(m.ForTenants))
	}
	p.text("## Metrics of a standby")
	p.table("metric", "type", "labels", "meaning")
	for _, m := range standby {
		p.row(code(m.Name), m.Type, code(m.Labels...), plain(m.Help))
	}
	return writeAlerts(p)
}

func writeAlerts(p *page) error {
	text, err := p.readSource("appliance/ops/health/monitoring/alerts.yml")
	if err != nil {
		return err
	}
	var file struct {
		Groups []struct {
			Rules []struct {
				Alert, For          string
				Labels, Annotations map[string]string
			}
		}
	}
	if err := yaml.Unmarshal(text, &file); err != nil {
		return err
	}
	p.text("## Alerts\n\nThese are the rules of ‹alerts.yml›, which comes with each release. Each links to what the runbook says to do.")
	p.table("alert", "severity", "after", "meaning")
	placeholder := regexp.MustCompile(`\{\{ *\$(?:labels\.)?(\w+)[^}]*\}\}`)
	for _, g := range file.Groups {
		for _, r := range g.Rules {
			_, anchor, _ := strings.Cut(r.Annotations["runbook_url"], "#")
			summary := placeholder.ReplaceAllStringFunc(r.Annotations["summary"], func(s string) string {
				return code(strings.ToUpper(placeholder.FindStringSubmatch(s)[1]))
			})
			p.row(fmt.Sprintf("[%s](../runbook.md#%s)", r.Alert, anchor), r.Labels["severity"], r.For, plain(summary))
		}
	}
	return nil
}
