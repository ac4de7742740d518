package health

import (
	"github.com/prometheus/client_golang/prometheus"

	"gatehouse/engine/onnx"
)

// deviceMetric is a metric that each GPU has.
type deviceMetric struct {
	desc  *prometheus.Desc
	kind  prometheus.ValueType
	value func(onnx.DeviceStatus) float64
}

// registerDevices registers the metrics of the GPUs. They come and go while the node runs, and each scrape asks their
// driver only once.
func (m *Metrics) registerDevices(read func() []onnx.DeviceStatus) {
	var all []deviceMetric
	add := func(kindName string, kind prometheus.ValueType, name, help string, value func(onnx.DeviceStatus) float64) {
		labels := []string{"device"}
		m.describe(kindName, name, help, labels)
		all = append(all, deviceMetric{prometheus.NewDesc(name, help, labels, nil), kind, value})
	}
	counter := func(name, help string, value func(onnx.DeviceStatus) float64) { // under both names, as in registerCounter
		add("untyped", prometheus.UntypedValue, name, "Earlier name of "+name+"_total.", value)
		add("counter", prometheus.CounterValue, name+"_total", help, value)
	}
	gauge := func(name, help string, value func(onnx.DeviceStatus) float64) {
		add("gauge", prometheus.GaugeValue, name, help, value)
	}

	counter("gatehouse_device_pictures", "Pictures processed on the GPU since the start.",
		func(d onnx.DeviceStatus) float64 { return float64(d.Pictures) })
	counter("gatehouse_device_batches", "Batches run on the GPU since the start.",
		func(d onnx.DeviceStatus) float64 { return float64(d.Batches) })
	counter("gatehouse_device_failures", "Batches that failed on the GPU and fell back to the CPU.",
		func(d onnx.DeviceStatus) float64 { return float64(d.Failures) })
	counter("gatehouse_device_busy_seconds", "Time spent in GPU batches, summed over the models.",
		func(d onnx.DeviceStatus) float64 { return d.Busy.Seconds() })
	gauge("gatehouse_device_waiting", "Pictures waiting for the GPU.",
		func(d onnx.DeviceStatus) float64 { return float64(d.Waiting) })
	gauge("gatehouse_device_working", "Whether the node uses the GPU.",
		func(d onnx.DeviceStatus) float64 { return boolToFloat(d.Problem == "") })
	gauge("gatehouse_device_load", "Recent GPU utilisation as a fraction, as reported by the driver.",
		func(d onnx.DeviceStatus) float64 { return d.Health.Load })
	gauge("gatehouse_device_memory_used_bytes", "GPU memory in use.",
		func(d onnx.DeviceStatus) float64 { return float64(d.Health.Used) })
	gauge("gatehouse_device_memory_total_bytes", "Total GPU memory.",
		func(d onnx.DeviceStatus) float64 { return float64(d.Health.Memory) })
	gauge("gatehouse_device_celsius", "GPU temperature.",
		func(d onnx.DeviceStatus) float64 { return float64(d.Health.Degrees) })

	m.registry.MustRegister(prometheus.CollectorFunc(func(out chan<- prometheus.Metric) {
		for _, d := range read() {
			if d.Health == nil {
				d.Health = &onnx.Health{}
			}
			for _, metric := range all {
				out <- prometheus.MustNewConstMetric(metric.desc, metric.kind, metric.value(d), d.Name)
			}
		}
	}))
}
