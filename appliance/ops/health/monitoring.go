package health

import _ "embed" // for the files below

// AlertRules holds the alert rules for Prometheus.
//
//go:embed monitoring/alerts.yml
var AlertRules string

// Dashboard is the dashboard for Grafana.
//
//go:embed monitoring/grafana.json
var Dashboard string
