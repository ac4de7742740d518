package health

import (
	"github.com/prometheus/client_golang/prometheus"

	"gatehouse/appliance/ops/anomaly"
	"gatehouse/cluster/watch"
)

// registerAnomalies registers the anomaly alarms and the load. Both are the cluster's, and the same on every node.
func (m *Metrics) registerAnomalies(a *anomaly.Monitor) {
	const help = "Whether the anomaly alarm is raised; the tenant of load_high is empty."
	labels := []string{tenantLabel, "alarm"}
	m.describe("gauge", anomalyMetric, help, labels)
	desc := prometheus.NewDesc(anomalyMetric, help, labels, nil)
	m.registry.MustRegister(prometheus.CollectorFunc(func(out chan<- prometheus.Metric) {
		a.Each(func(tenant string, kind watch.Kind, raised bool) {
			out <- prometheus.MustNewConstMetric(desc, prometheus.GaugeValue, boolToFloat(raised), tenant, string(kind))
		})
	}))
	m.registerGauge("gatehouse_cluster_load", "Share of the time of all nodes' workers that verifications took in the last five minutes.", nil, a.Load)
}
