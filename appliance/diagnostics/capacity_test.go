package diagnostics

import (
	"errors"
	"maps"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// server returns a node with two cores that needs one CPU-second per verification.
func server(changes map[string]float64) Node {
	s := map[string]float64{
		"gatehouse_jobs_measured": 1000, "gatehouse_jobs_cpu_seconds": 1000, "gatehouse_jobs_processors": 2,
		"gatehouse_jobs_picture_bytes": 3.4e9, "gatehouse_jobs_peak": 30,
		"gatehouse_state_commit_seconds_sum": 10, "gatehouse_state_commit_seconds_count": 5000, "gatehouse_host_network_bytes": 125e6,
		"gatehouse_host_memory_available_bytes": 1<<30 + 400e6,
	}
	maps.Copy(s, changes)
	return Node{"server", s}
}

func TestCapacity(t *testing.T) {
	full := time.Date(2027, 3, 1, 0, 0, 0, 0, time.UTC)
	for name, c := range map[string]struct {
		nodes             []Node
		perMinute, oneOff float64
		limit             Resource
	}{
		"one node": {[]Node{server(nil)}, 120, 0, CPUs},
		"three":    {[]Node{server(nil), server(nil), server(nil)}, 360, 240, CPUs},
		"one of them idle so far": {[]Node{server(nil),
			server(map[string]float64{"gatehouse_jobs_measured": 0, "gatehouse_jobs_cpu_seconds": 0, "gatehouse_jobs_picture_bytes": 0})}, 240, 120, CPUs},
		"one of them has only compared a selfie": {[]Node{server(map[string]float64{"gatehouse_jobs_cpu_seconds": 1000.8}),
			server(map[string]float64{"gatehouse_jobs_measured": 1, "gatehouse_jobs_cpu_seconds": 0.2})}, 239.9, 119.9, CPUs},
		"a disk of 40 ms": {[]Node{server(nil), server(nil), server(map[string]float64{"gatehouse_state_commit_seconds_sum": 200})},
			300, 240, Disk},
		"a network of 5 MB/s": {[]Node{server(nil), server(map[string]float64{"gatehouse_host_network_bytes": 5e6})},
			60 * 5 / 3.4, 60 * 5 / 3.4, Network},
		"a network without a speed":    {[]Node{server(map[string]float64{"gatehouse_host_network_bytes": 0})}, 120, 0, CPUs},
		"no memory for another person": {[]Node{server(map[string]float64{"gatehouse_host_memory_available_bytes": 500e6})}, 120, 0, Memory},
	} {
		e, err := ComputeCapacity(c.nodes)
		require.NoError(t, err, name)
		assert.InDelta(t, c.perMinute, e.PerMinute, 0.01, "%s: PerMinute", name)
		assert.InDelta(t, c.oneOff, e.WithoutOne, 0.01, "%s: WithoutOne", name)
		assert.Equal(t, c.limit, e.Limit, "%s: Limit", name)
	}
	e, err := ComputeCapacity([]Node{server(map[string]float64{"gatehouse_disk_full_expected_seconds": float64(full.AddDate(1, 0, 0).Unix())}),
		server(map[string]float64{"gatehouse_disk_full_expected_seconds": float64(full.Unix())}), server(nil)})
	require.NoError(t, err)
	require.NotNil(t, e.DiskFull, "DiskFull")
	assert.True(t, e.DiskFull.Equal(full), "DiskFull.Equal: %+v", e)
	require.NotNil(t, e.People, "People")
	assert.Equal(t, 1e6, *e.People, "People")
	assert.Equal(t, 90.0, e.Peak, "Peak")
	assert.Equal(t, 0.75, e.Headroom, "Headroom")
	silent := server(nil)
	delete(silent.Samples, "gatehouse_host_memory_available_bytes") // a unit may hide it (ProcSubset=pid)
	if e, err := ComputeCapacity([]Node{silent}); err != nil || e.People != nil || e.Limit != CPUs {
		t.Errorf("a node that does not know its memory: %+v, %v", e, err)
	}
	if _, err := ComputeCapacity([]Node{server(map[string]float64{"gatehouse_jobs_measured": 0})}); !errors.Is(err, ErrUnmeasured) {
		t.Errorf("a node that has done nothing: %v", err)
	}
}
