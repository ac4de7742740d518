package health

import (
	"net/http"
	"slices"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"
)

// These are the only metrics with a tenant label.
const (
	outcomesMetric = "gatehouse_verifications_total"
	anomalyMetric  = "gatehouse_anomaly"
	tenantLabel    = "tenant"
)

// sharedMetrics lists the metrics that every tenant may see: the health of the node and the cluster. None of
// them depends on a tenant's activity, as sizes, indices, durations and process metrics do.
func sharedMetrics() []string {
	return []string{
		"gatehouse_info", "gatehouse_sealed", "gatehouse_disk_full", "gatehouse_gallery_ready", "gatehouse_certificate_expiry_seconds",
		"gatehouse_raft_leader", "gatehouse_cluster_members", "gatehouse_cluster_members_up", "gatehouse_cluster_voters", "gatehouse_cluster_quorum",
		"gatehouse_cluster_inference_node",
	}
}

// HandlerFor serves metrics to a tenant other than the platform tenant: the node's health and the tenant's
// own verifications and anomalies.
func (m *Metrics) HandlerFor(tenant string) http.Handler {
	return newMetricsHandler(prometheus.GathererFunc(func() ([]*dto.MetricFamily, error) {
		all, err := m.registry.Gather()
		var seen []*dto.MetricFamily
		for _, f := range all {
			if f.GetName() == outcomesMetric || f.GetName() == anomalyMetric {
				f.Metric = slices.DeleteFunc(f.Metric, func(m *dto.Metric) bool {
					return !slices.ContainsFunc(m.Label, func(l *dto.LabelPair) bool { return l.GetName() == tenantLabel && l.GetValue() == tenant })
				})
			} else if !slices.Contains(sharedMetrics(), f.GetName()) {
				continue
			}
			if len(f.Metric) > 0 {
				seen = append(seen, f)
			}
		}
		return seen, err
	}))
}
