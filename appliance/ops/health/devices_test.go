package health

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/engine/onnx"
)

func TestMetricsFollowTheGPUsInUse(t *testing.T) {
	m := NewMetrics("test")
	gpus := []onnx.DeviceStatus{{Name: "cuda:0", Batches: 3}}
	m.registerDevices(func() []onnx.DeviceStatus { return gpus })
	batches := func() map[string]float64 {
		families, err := m.registry.Gather()
		require.NoError(t, err)
		byDevice := map[string]float64{}
		for _, f := range families {
			for _, metric := range f.Metric {
				if f.GetName() == "gatehouse_device_batches_total" {
					byDevice[metric.Label[0].GetValue()] = metric.Counter.GetValue()
				}
			}
		}
		return byDevice
	}

	assert.Equal(t, map[string]float64{"cuda:0": 3}, batches(), "at the start")
	gpus = nil
	assert.Empty(t, batches(), "without a GPU")
	gpus = []onnx.DeviceStatus{{Name: "cuda:1", Batches: 5}, {Name: "cuda:2"}}
	assert.Equal(t, map[string]float64{"cuda:1": 5, "cuda:2": 0}, batches(), "with other GPUs")
}
