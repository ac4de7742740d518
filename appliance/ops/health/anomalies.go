package health

import (
	"github.com/prometheus/client_golang/prometheus"

	"gatehouse/appliance/ops/anomaly"
	"gatehouse/cluster/watch"
)

// registerAnomalies registers the anomaly alarms and the load. Both are the cluster's, and the same on every node.
func (m *Metrics) registerAnomalies(a *anomaly.Monitor) {
	desc := prometheus.NewDesc(anomalyMetric, "Whether the anomaly alarm is raised; the tenant of load_high is empty.", []string{tenantLabel, "alarm"}, nil)
	m.registry.MustRegister(prometheus.CollectorFunc(func(out chan<- prometheus.Metric) {
		a.Each(func(tenant string, kind watch.Kind, raised bool) {
			out <- prometheus.MustNewConstMetric(desc, prometheus.GaugeValue, boolToFloat(raised), tenant, string(kind))
		})
	}), prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: "gatehouse_cluster_load",
		Help: "Share of the time of all nodes' workers that verifications took in the last five minutes."}, a.Load))
}
