package health

import (
	"maps"
	"slices"
	"strings"

	"github.com/prometheus/client_golang/prometheus"

	"gatehouse/appliance/ops/anomaly"
	"gatehouse/appliance/ops/auditlog/forwarding"
	"gatehouse/engine/onnx"
)

// Description is a metric as the manual lists it.
type Description struct {
	Type, Name, Help string
	Labels           []string
	ForTenants       bool // every tenant sees it, not only the platform tenant
}

// Describe returns the metrics of a node that has a GPU and an audit sink, and those of a standby.
func Describe() (node, standby []Description) {
	return exampleNode().described, StandbyFigures{}.metrics("").described
}

// exampleNode returns metrics that can be described, but not read.
func exampleNode() *Metrics {
	m := NewMetrics("")
	m.registerNode(Sources{Anomalies: anomaly.New(anomaly.Config{}), Devices: func() []onnx.DeviceStatus { return make([]onnx.DeviceStatus, 1) }})
	m.registerForwarding(func() []forwarding.SinkStatus { return make([]forwarding.SinkStatus, 1) })
	return m
}

// describe records a metric for the manual, because a registry does not tell the type of one that it has not read.
func (m *Metrics) describe(kind, name, help string, labels []string) {
	if !slices.ContainsFunc(m.described, func(d Description) bool { return d.Name == name }) {
		forTenants := slices.Contains(labels, tenantLabel) || slices.Contains(sharedMetrics(), name)
		m.described = append(m.described, Description{kind, name, help, labels, forTenants})
	}
}

// registerGauge registers a gauge that is read from value.
func (m *Metrics) registerGauge(name, help string, labels prometheus.Labels, value func() float64) {
	m.describe("gauge", name, help, slices.Sorted(maps.Keys(labels)))
	m.registry.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: name, Help: help, ConstLabels: labels}, value))
}

// registerCounter registers a counter that is read from value. Prometheus expects a counter's name to end in _total. One
// that was released without that is served under both names, and has no type under the old one.
func (m *Metrics) registerCounter(name, help string, labels prometheus.Labels, value func() float64) {
	if !strings.HasSuffix(name, "_total") {
		old := prometheus.UntypedOpts{Name: name, Help: "Earlier name of " + name + "_total.", ConstLabels: labels}
		m.describe("untyped", name, old.Help, slices.Sorted(maps.Keys(labels)))
		m.registry.MustRegister(prometheus.NewUntypedFunc(old, value))
		name += "_total"
	}
	m.describe("counter", name, help, slices.Sorted(maps.Keys(labels)))
	m.registry.MustRegister(prometheus.NewCounterFunc(prometheus.CounterOpts{Name: name, Help: help, ConstLabels: labels}, value))
}

// registerCounters registers one counter for each combination of the labels' values.
func (m *Metrics) registerCounters(name, help string, labels ...string) *prometheus.CounterVec {
	m.describe("counter", name, help, labels)
	v := prometheus.NewCounterVec(prometheus.CounterOpts{Name: name, Help: help}, labels)
	m.registry.MustRegister(v)
	return v
}

// registerHistograms registers one histogram of durations for each combination of the labels' values.
func (m *Metrics) registerHistograms(name, help string, labels ...string) *prometheus.HistogramVec {
	m.describe("histogram", name, help, labels)
	v := prometheus.NewHistogramVec(prometheus.HistogramOpts{Name: name, Help: help, Buckets: latencyBuckets()}, labels)
	m.registry.MustRegister(v)
	return v
}
