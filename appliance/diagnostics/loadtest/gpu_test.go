package loadtest

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestReportHasEachGPU(t *testing.T) {
	var samples []nodeSample
	for _, g := range []GPU{
		{IsWorking: true, Load: 0.2, Celsius: 50, Batches: 100, Pictures: 100, Fallbacks: 7},
		{IsWorking: true, Load: 1, Celsius: 83, Batches: 130, Pictures: 220, Fallbacks: 9},
		{IsWorking: false, Load: 0, Celsius: 70},                             // after a restart
		{IsWorking: true, Load: 0.8, Celsius: 75, Batches: 10, Pictures: 20}, // in use again
	} {
		g.Name = "cuda:0"
		idle := GPU{Name: "cuda:0", IsWorking: true, Batches: 5}
		samples = append(samples, nodeSample{nodes: []Node{{Name: "a", GPUs: []GPU{g}}, {Name: "b", GPUs: []GPU{idle}}, {Name: "c"}}})
	}
	var r Result
	r.addGPUs(samples)

	assert.Equal(t, [][]string{
		{"cuda:0 of a", "50", "100", "40", "3.5", "83", "2", "25"},
		{"cuda:0 of b", "0", "0", "0", "-", "-", "0", "0"},
	}, r.gpusTable().Rows)
	var page strings.Builder
	require.NoError(t, r.WriteHTML(&page))
	assert.Contains(t, page.String(), "cuda:0 of a", "the page")
	assert.Contains(t, r.Text(), "cuda:0 of a", "the text")
}
