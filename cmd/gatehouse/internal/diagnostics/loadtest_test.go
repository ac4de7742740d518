package diagnostics

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/client"
	"gatehouse/appliance/diagnostics/loadtest"
)

func TestGPUsAreReadFromTheMetrics(t *testing.T) {
	samples, err := client.ParseSamples([]byte(`
gatehouse_device_batches_total{device="cuda:0"} 20
gatehouse_device_celsius{device="cuda:0"} 61
gatehouse_device_failures_total{device="cuda:1"} 2
gatehouse_device_load{device="cuda:0"} 0.4
gatehouse_device_pictures_total{device="cuda:0"} 30
gatehouse_device_working{device="cuda:0"} 1
gatehouse_device_working{device="cuda:1"} 0
gatehouse_jobs_waiting 3
`))
	require.NoError(t, err)
	assert.Equal(t, []loadtest.GPU{
		{Name: "cuda:0", IsWorking: true, Load: 0.4, Celsius: 61, Batches: 20, Pictures: 30},
		{Name: "cuda:1", Fallbacks: 2},
	}, readGPUs(samples))
}
