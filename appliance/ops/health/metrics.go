// Package health reports the node's condition: Prometheus metrics and readiness checks. It also scans the state file
// for corruption, and removes orphaned blobs.
//
// It must never reveal a person or a key. Labels are routes, stages and states of the node, except that the
// count of verifications and the anomaly alarms have a tenant label. HandlerFor hides other tenants' activity
// from a tenant.
package health

import (
	"math"
	"net/http"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"gatehouse/appliance/base/walk"
	"gatehouse/appliance/kyc/connector"
	"gatehouse/appliance/kyc/faces"
	"gatehouse/appliance/kyc/packs"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/appliance/kyc/verification/jobs"
	"gatehouse/appliance/ops/anomaly"
	"gatehouse/appliance/ops/archiver"
	"gatehouse/appliance/ops/auditlog/forwarding"
	"gatehouse/appliance/ops/membership"
	"gatehouse/appliance/ops/tier"
	"gatehouse/appliance/ops/webhook"
	"gatehouse/cluster"
	"gatehouse/cluster/replica"
	"gatehouse/cluster/watch"
	"gatehouse/engine/onnx"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// latencyBuckets returns the histogram buckets in seconds: the stages' time budgets (0.1, 0.2, 0.5, 1, 3),
// and some values between and around them.
func latencyBuckets() []float64 {
	return []float64{.005, .01, .025, .05, .1, .2, .35, .5, .75, 1, 2, 3, 5, 10, 30}
}

// Sources holds the components that metrics and readiness checks read.
type Sources struct {
	Node       *cluster.Node
	State      *state.State
	Keys       *keys.Store
	Jobs       *jobs.Pool
	Walks      *walk.Scheduler
	Disk       *DiskMonitor
	Models     *packs.Registry
	Faces      *faces.Manager
	Lists      *screening.Service
	Forward    *forwarding.Forwarder
	Webhooks   *webhook.Notifier
	Connectors *connector.Service
	Members    *membership.Service
	Copies     *replica.Replica
	Backup     *archiver.Archiver
	Tier       *tier.Service
	Anomalies  *anomaly.Monitor
	Devices    func() []onnx.DeviceStatus
	// Expiry returns when the API's certificate expires.
	Expiry func() time.Time
	// HasCurrentRing reports whether this node has the committed key-ring.
	HasCurrentRing func() bool
	// Alarms returns this node's active alarms.
	Alarms func() []watch.Alarm
	// CheckServing returns why the cluster refuses to serve customers, or nil. It is optional.
	CheckServing func() error
	// CPUs returns the number of CPUs that verifications can use.
	CPUs func() int
	// Support provides this node's troubleshooting data.
	Support *SupportInfo
}

// Metrics holds the Prometheus metrics of one node.
type Metrics struct {
	registry *prometheus.Registry
	requests *prometheus.CounterVec
	seconds  *prometheus.HistogramVec
	stages   *prometheus.HistogramVec
	denied   *prometheus.CounterVec
	outcomes *prometheus.CounterVec
	captures *prometheus.CounterVec
	commits  prometheus.Observer
	pictures atomic.Int64 // bytes

	described []Description
}

// NewMetrics creates the node's metrics.
func NewMetrics(version string) *Metrics {
	m := &Metrics{registry: prometheus.NewRegistry()}
	m.requests = m.registerCounters("gatehouse_http_requests_total", "Requests answered, by route and status.", "route", "code")
	m.seconds = m.registerHistograms("gatehouse_http_request_seconds", "Duration of requests, by route.", "route")
	m.stages = m.registerHistograms("gatehouse_stage_seconds", "Duration of the stages of a verification.", "stage")
	m.denied = m.registerCounters("gatehouse_denied_total", "Rejected requests, by reason.", "reason")
	m.outcomes = m.registerCounters(outcomesMetric, "Verifications that this node has finished since its start, by tenant and outcome.", tenantLabel, "outcome")
	m.captures = m.registerCounters("gatehouse_capture_refused_total",
		"Requests to the capture page that were refused, by the code that the customer's device got.", "code")
	m.commits = m.registerHistograms("gatehouse_state_commit_seconds", "Duration of the state's synced commits.").WithLabelValues()
	m.registerCounter("gatehouse_jobs_picture_bytes", "Size of the pictures of all verifications processed since the start, load tests included.",
		nil, func() float64 { return float64(m.pictures.Load()) })
	m.registerGauge("gatehouse_info", "Version of the program.", prometheus.Labels{"version": version}, func() float64 { return 1 })
	m.registry.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	return m
}

// RegisterSources registers the metrics that are read from the node's components on each scrape.
func (m *Metrics) RegisterSources(s Sources) {
	m.registerNode(s)
	m.registerForwarding(s.Forward.Status)
}

// registerNode registers the metrics that do not depend on the audit sinks.
func (m *Metrics) registerNode(s Sources) {
	for _, g := range []struct {
		name, help string
		value      func() float64
	}{
		{"gatehouse_jobs_waiting", "Verifications waiting for a worker.", func() float64 { return float64(s.Jobs.Stats().Waiting) }},
		{"gatehouse_jobs_waiting_batch", "Verifications of batch sessions waiting for a worker.", func() float64 { return float64(s.Jobs.Stats().Batch) }},
		{"gatehouse_jobs_running", "Verifications in progress.", func() float64 { return float64(s.Jobs.Stats().Running) }},
		{"gatehouse_jobs_service_seconds", "Mean duration of the latest verifications.", func() float64 { return s.Jobs.Stats().Service.Seconds() }},
		{"gatehouse_raft_last_index", "Index of the last entry of the Raft log.", func() float64 { return float64(s.Node.Status().Index) }},
		{"gatehouse_raft_applied_index", "Index of the last entry applied to the state.", func() float64 { return float64(s.Node.Status().Applied) }},
		{"gatehouse_raft_snapshot_index", "Last entry covered by the newest snapshot.", func() float64 { return float64(s.Node.Status().SnapshotIndex) }},
		{"gatehouse_raft_term", "Current Raft term.", func() float64 { return float64(s.Node.Status().Term) }},
		{"gatehouse_raft_leader", "Whether this node is the leader.", func() float64 { return boolToFloat(s.Node.Status().Role == "leader") }},
		{"gatehouse_state_bytes", "Size of the state's file.", func() float64 { n, _ := s.State.Size(); return float64(n) }},
		{"gatehouse_state_free_bytes", "Free pages in the state's file.", func() float64 { _, n := s.State.Size(); return float64(n) }},
		{"gatehouse_gallery_ready", "Whether all face galleries are complete.", func() float64 { ok, _ := s.Faces.Ready(); return boolToFloat(ok) }},
		{"gatehouse_gallery_templates", "Face templates in memory, for all tenants.", func() float64 { n, _ := s.Faces.Size(); return float64(n) }},
		{"gatehouse_gallery_bytes", "Memory used by the face templates.", func() float64 { _, n := s.Faces.Size(); return float64(n) }},
		{"gatehouse_list_age_seconds", "Time since the last import of the least recently updated screening list.", func() float64 {
			age, _ := s.Lists.OldestList()
			return age.Seconds()
		}},
		{"gatehouse_lists_outdated", "Active screening lists whose content is older than the limit for their publisher.", func() float64 {
			return float64(len(s.Lists.OutdatedLists()))
		}},
		{"gatehouse_sealed", "Whether the node is sealed.", func() float64 { return boolToFloat(s.Keys.Sealed()) }},
		{"gatehouse_certificate_expiry_seconds", "When the API's certificate expires, in Unix time.", func() float64 { return float64(s.Expiry().Unix()) }},
		{"gatehouse_disk_free_bytes", "Free space on the data disk.", func() float64 { free, _ := s.Disk.Space(); return float64(free) }},
		{"gatehouse_disk_total_bytes", "Total space on the data disk.", func() float64 { _, total := s.Disk.Space(); return float64(total) }},
		{"gatehouse_disk_full_expected_seconds",
			"When the data disk will be full if it fills as fast as in the last week, in Unix time; 0 if this cannot be foreseen.",
			func() float64 { return unixSeconds(s.Disk.ExpectedFull()) }},
		{"gatehouse_jobs_processors", "CPUs that verifications can use.", func() float64 { return float64(s.CPUs()) }},
		{"gatehouse_jobs_peak", "Most verifications processed in one minute of the last 24 hours.", func() float64 { return float64(s.Jobs.Stats().Peak) }},
		{"gatehouse_memory_bytes", "Memory in use by the process, without mapped files.", anonMemory},
		{"gatehouse_host_memory_available_bytes", "Memory available to programs on the server.", availableMemory},
		{"gatehouse_host_network_bytes", "Speed of the server's fastest network interface, in bytes per second; 0 if unknown.", networkSpeed},
		{"gatehouse_disk_full", "Whether new evidence is refused because the disk is full.", func() float64 { return boolToFloat(s.Disk.Full()) }},
	} {
		m.registerGauge(g.name, g.help, nil, g.value)
	}
	m.registerCounter("gatehouse_jobs_done", "Verifications processed since the start.", nil, func() float64 { return float64(s.Jobs.Stats().Done) })
	m.registerCounter("gatehouse_jobs_measured", "Verifications that ran the models since the start, load tests included.",
		nil, func() float64 { return float64(s.Jobs.Stats().Measured) })
	m.registerCounter("gatehouse_jobs_cpu_seconds", "CPU time of the verifications that ran the models.", nil,
		func() float64 { return s.Jobs.Stats().CPU.Seconds() })
	for _, k := range watch.Kinds() {
		m.registerGauge("gatehouse_alarm", "Whether this node has raised the alarm.", prometheus.Labels{"alarm": string(k)},
			func() float64 {
				return boolToFloat(slices.ContainsFunc(s.Alarms(), func(a watch.Alarm) bool { return a.Kind == k }))
			})
	}
	m.registerAnomalies(s.Anomalies)
	m.registerWalks(s.Walks)
	m.registerCluster(s)
	m.registerBackup(s.Backup)
	m.registerStandbys(s.Backup)
	m.registerTier(s.Tier)
	m.registerDevices(s.Devices)
	m.registerWebhooks(s.Webhooks)
	m.registerConnectors(s.Connectors)
}

// registerCluster registers the metrics of the cluster, as this node sees it.
func (m *Metrics) registerCluster(s Sources) {
	for _, g := range []struct {
		name, help string
		value      func(*membership.Overview) float64
	}{
		{"gatehouse_cluster_members", "Nodes of the cluster.", func(o *membership.Overview) float64 { return float64(len(o.Members)) }},
		{"gatehouse_cluster_members_up", "Nodes that answer.", func(o *membership.Overview) float64 {
			return countMembers(o, func(m *membership.MemberStatus) bool { return m.Up })
		}},
		{"gatehouse_cluster_voters", "Nodes that have a vote.", func(o *membership.Overview) float64 {
			return countMembers(o, func(m *membership.MemberStatus) bool { return m.Votes() })
		}},
		{"gatehouse_cluster_inference_node", "Whether this node is an inference node, which never votes.", func(o *membership.Overview) float64 {
			return countMembers(o, func(m *membership.MemberStatus) bool { return m.NoVote && m.Node == s.Members.Node })
		}},
		{"gatehouse_cluster_quorum", "Whether a majority of the voters answers.", func(o *membership.Overview) float64 { return boolToFloat(o.Quorum) }},
		{"gatehouse_cluster_clock_skew_seconds", "The largest difference between this node's clock and another's.", func(o *membership.Overview) float64 {
			most := 0.0
			for _, m := range o.Members {
				most = max(most, m.Skew.Abs().Seconds())
			}
			return most
		}},
		{"gatehouse_cluster_round_trip_seconds", "The longest round trip from this node to another.", func(o *membership.Overview) float64 {
			most := 0.0
			for _, m := range o.Members {
				most = max(most, m.RoundTrip.Seconds())
			}
			return most
		}},
		{"gatehouse_cluster_certificate_expiry_seconds", "When this node's cluster certificate expires, in Unix time; 0 if it has none.",
			func(o *membership.Overview) float64 {
				for _, m := range o.Members {
					if !m.Expiry.IsZero() {
						return float64(m.Expiry.Unix())
					}
				}
				return 0
			}},
		{"gatehouse_cluster_advice", "Number of problems that need attention; 'gatehouse cluster status' lists them.",
			func(o *membership.Overview) float64 { return float64(len(o.Problems(nil))) }},
	} {
		m.registerGauge(g.name, g.help, nil, func() float64 {
			o, err := s.Members.Overview()
			if err != nil {
				return math.NaN()
			}
			return g.value(o)
		})
	}
	for _, g := range []struct {
		name, help string
		value      func(replica.Stats) float64
	}{
		{"gatehouse_copies_missing", "Pictures missing on this node.", func(s replica.Stats) float64 { return float64(s.Missing) }},
		{"gatehouse_copies_lost", "Pictures of which no node has an intact copy.", func(s replica.Stats) float64 { return float64(s.Lost) }},
	} {
		m.registerGauge(g.name, g.help, nil, func() float64 { return g.value(s.Copies.Stats()) })
	}
	m.registerCounter("gatehouse_copies_healed", "Pictures fetched from another node since the start.", nil,
		func() float64 { return float64(s.Copies.Stats().Healed) })
	m.registerCounter("gatehouse_copies_rotten", "Pictures found damaged on this node since the start.", nil,
		func() float64 { return float64(s.Copies.Stats().Rotten) })
}

func countMembers(o *membership.Overview, so func(*membership.MemberStatus) bool) float64 {
	n := 0
	for i := range o.Members {
		if so(&o.Members[i]) {
			n++
		}
	}
	return float64(n)
}

// registerBackup registers the backup's gauges. With two backups, each gauge shows the worse one.
func (m *Metrics) registerBackup(a *archiver.Archiver) {
	unix := func(t time.Time) float64 {
		if t.IsZero() {
			return 0
		}
		return float64(t.Unix())
	}
	for _, g := range []struct {
		name, help string
		value      func(archiver.Status) float64
	}{
		{"gatehouse_backup_enabled", "Whether the cluster has a backup.", func(s archiver.Status) float64 { return boolToFloat(s.Target != "") }},
		{"gatehouse_backup_lag_seconds", "Age of the oldest entry that the backup does not have yet.",
			func(s archiver.Status) float64 { return s.Lag.Seconds() }},
		{"gatehouse_backup_pictures_lag_seconds", "Age of the oldest picture that the backup does not have yet.",
			func(s archiver.Status) float64 { return s.PicturesLag.Seconds() }},
		{"gatehouse_backup_pictures_missing", "Pictures that restored records would lack.", func(s archiver.Status) float64 { return float64(s.Missing) }},
		{"gatehouse_backup_failing", "Whether the last attempt to write or drill the backup failed.",
			func(s archiver.Status) float64 { return boolToFloat(s.Problem != "") }},
		{"gatehouse_backup_index", "Last entry in the backup.", func(s archiver.Status) float64 { return float64(s.Index) }},
		{"gatehouse_backup_state_copied_seconds", "When the backup's newest copy of the state was written, in Unix time; 0 if there is none.",
			func(s archiver.Status) float64 { return unix(s.Copied) }},
		{"gatehouse_backup_drilled_seconds", "When a drill last succeeded, in Unix time; 0 if none has.",
			func(s archiver.Status) float64 { return unix(s.Drilled) }},
	} {
		m.registerGauge(g.name, g.help, nil,
			func() float64 { return g.value(a.Status().Worst()) })
	}
}

// registerForwarding registers the audit forwarding metrics of each sink. There are few sinks, and the set is
// fixed at startup.
func (m *Metrics) registerForwarding(read func() []forwarding.SinkStatus) {
	for i, sink := range read() {
		labels := prometheus.Labels{"sink": sink.Name}
		m.registerCounter("gatehouse_forward_sent", "Audit events confirmed by a sink since the start.", labels,
			func() float64 { return float64(read()[i].Sent) })
		for _, g := range []struct {
			name, help string
			value      func(forwarding.SinkStatus) float64
		}{
			{"gatehouse_forward_lag_events", "Audit events that a sink has not received yet.", func(s forwarding.SinkStatus) float64 { return float64(s.Lag) }},
			{"gatehouse_forward_lag_seconds", "Age of the oldest audit event that a sink has not received yet.",
				func(s forwarding.SinkStatus) float64 { return s.LagSeconds }},
			{"gatehouse_forward_alarm", "Whether a sink has been behind for too long.", func(s forwarding.SinkStatus) float64 { return boolToFloat(s.Alarm) }},
		} {
			m.registerGauge(g.name, g.help, labels,
				func() float64 { return g.value(read()[i]) })
		}
	}
}

// registerWebhooks registers the webhook metrics, summed over all tenants. The backlog comes from the state
// and is the same on every node, but only the leader sends.
func (m *Metrics) registerWebhooks(n *webhook.Notifier) {
	read := func(value func(webhook.Status) float64) func() float64 {
		return func() float64 {
			s, err := n.Status("")
			if err != nil {
				return math.NaN()
			}
			return value(s)
		}
	}
	for _, g := range []struct {
		name, help string
		value      func(webhook.Status) float64
	}{
		{"gatehouse_webhooks_waiting", "Notifications that no webhook has received yet.", func(s webhook.Status) float64 { return float64(s.Waiting) }},
		{"gatehouse_webhooks_waiting_seconds", "Age of the oldest notification that no webhook has received yet.",
			func(s webhook.Status) float64 { return s.Oldest.Seconds() }},
		{"gatehouse_webhooks_alarm", "Whether a notification has been waiting for too long.", func(s webhook.Status) float64 { return boolToFloat(s.Alarm) }},
		{"gatehouse_webhooks_undelivered", "Notifications that were abandoned and can be sent again.",
			func(s webhook.Status) float64 { return float64(s.Undelivered) }},
	} {
		m.registerGauge(g.name, g.help, nil, read(g.value))
	}
	m.registerCounter("gatehouse_webhooks_dropped", "Notifications that were deleted because a webhook had too many.",
		nil, read(func(s webhook.Status) float64 { return float64(s.Dropped) }))
	m.registerCounter("gatehouse_webhooks_sent", "Notifications received by webhooks since the start.", nil,
		func() float64 { n, _ := n.AttemptCounts(); return float64(n) })
	m.registerCounter("gatehouse_webhooks_failed", "Failed attempts to send notifications since the start.", nil,
		func() float64 { _, n := n.AttemptCounts(); return float64(n) })
}

// registerConnectors registers the metrics of this node's requests to connectors, summed over all tenants.
func (m *Metrics) registerConnectors(s *connector.Service) {
	m.registerGauge("gatehouse_connectors_failing", "Connectors that gave no answer for this node's last three verifications.", nil,
		func() float64 { return float64(s.Health().Failing) })
	m.registerCounter("gatehouse_connectors_answered", "Queries that a connector answered since the start.", nil,
		func() float64 { return float64(s.Health().Answered) })
	m.registerCounter("gatehouse_connectors_failed", "Queries that a connector did not answer in three tries, since the start.", nil,
		func() float64 { return float64(s.Health().Failed) })
}

// unixSeconds returns t in Unix time, or 0 if t is zero.
func unixSeconds(t time.Time) float64 {
	if t.IsZero() {
		return 0
	}
	return float64(t.Unix())
}

func boolToFloat(b bool) float64 {
	if b {
		return 1
	}
	return 0
}

// ObserveRequest records a completed request. The route is a path from the API's route table.
func (m *Metrics) ObserveRequest(route string, code int, took time.Duration) {
	m.requests.WithLabelValues(route, strconv.Itoa(code)).Inc()
	m.seconds.WithLabelValues(route).Observe(took.Seconds())
}

// ObserveStage records the duration of one stage of a verification.
func (m *Metrics) ObserveStage(stage string, seconds float64) {
	m.stages.WithLabelValues(stage).Observe(seconds)
}

// CountDenied counts a rejected request.
func (m *Metrics) CountDenied(reason string) { m.denied.WithLabelValues(reason).Inc() }

// CountCaptureRefusal counts a refused request to the capture page.
func (m *Metrics) CountCaptureRefusal(code string) { m.captures.WithLabelValues(code).Inc() }

// ObserveCommit records the duration of a synced commit of the state.
func (m *Metrics) ObserveCommit(took time.Duration) { m.commits.Observe(took.Seconds()) }

// AddPictureBytes records the size of a verification's pictures.
func (m *Metrics) AddPictureBytes(bytes int64) { m.pictures.Add(bytes) }

// CountOutcome counts a finished verification by tenant and outcome.
func (m *Metrics) CountOutcome(tenant, outcome string) {
	m.outcomes.WithLabelValues(tenant, outcome).Inc()
}

// Handler serves all metrics in the Prometheus text format.
func (m *Metrics) Handler() http.Handler { return newMetricsHandler(m.registry) }

func newMetricsHandler(from prometheus.Gatherer) http.Handler {
	return promhttp.HandlerFor(from, promhttp.HandlerOpts{})
}
