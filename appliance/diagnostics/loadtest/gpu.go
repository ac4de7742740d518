package loadtest

import (
	"fmt"
	"slices"
)

// GPU holds a GPU's current metrics. The counts begin with its node's start.
type GPU struct {
	Name                         string
	IsWorking                    bool
	Load                         float64 // 0..1
	Celsius                      int     // 0 if the driver does not report it
	Batches, Pictures, Fallbacks int64
}

// GPUStats summarises a GPU's metrics during the test.
type GPUStats struct {
	Node     string  `json:"node"`
	Device   string  `json:"device"`
	MeanLoad float64 `json:"mean_load"`
	MostLoad float64 `json:"most_load"`
	Batches  int64   `json:"batches"`
	Pictures int64   `json:"pictures"`
	Celsius  int     `json:"most_celsius"`
	// Fallbacks counts the failures after which the CPU did the GPU's work.
	Fallbacks int64 `json:"fallbacks"`
	// OutOfUse is the share of the samples in which the GPU was suspended or lost.
	OutOfUse float64 `json:"out_of_use"`

	samples []GPU
}

func (r *Result) addGPUs(samples []nodeSample) {
	for _, sample := range samples {
		for _, n := range sample.nodes {
			for _, g := range n.GPUs {
				i := slices.IndexFunc(r.GPUs, func(s GPUStats) bool { return s.Node == n.Name && s.Device == g.Name })
				if i < 0 {
					i = len(r.GPUs)
					r.GPUs = append(r.GPUs, GPUStats{Node: n.Name, Device: g.Name})
				}
				r.GPUs[i].samples = append(r.GPUs[i].samples, g)
			}
		}
	}
	for i := range r.GPUs {
		r.GPUs[i].summarise()
	}
}

func (s *GPUStats) summarise() {
	last := s.samples[0]
	for _, g := range s.samples {
		if g.Batches < last.Batches || g.Fallbacks < last.Fallbacks { // The node has restarted.
			last = GPU{}
		}
		s.Batches += g.Batches - last.Batches
		s.Pictures += g.Pictures - last.Pictures
		s.Fallbacks += g.Fallbacks - last.Fallbacks
		last = g

		s.MeanLoad += g.Load
		s.MostLoad = max(s.MostLoad, g.Load)
		s.Celsius = max(s.Celsius, g.Celsius)
		if !g.IsWorking {
			s.OutOfUse++
		}
	}
	s.MeanLoad /= float64(len(s.samples))
	s.OutOfUse /= float64(len(s.samples))
}

func (r *Result) gpusTable() table {
	t := table{
		Caption: "GPUs",
		Look:    "number",
		Head:    []string{"GPU", "mean load, %", "most, %", "batches", "pictures a batch", "most °C", "fallbacks", "out of use, %"},
	}
	for _, g := range r.GPUs {
		size, heat := "-", "-"
		if g.Batches > 0 {
			size = fmt.Sprintf("%.1f", float64(g.Pictures)/float64(g.Batches))
		}
		if g.Celsius > 0 {
			heat = fmt.Sprint(g.Celsius)
		}
		t.Rows = append(t.Rows, []string{g.Device + " of " + g.Node, formatRounded(100 * g.MeanLoad), formatRounded(100 * g.MostLoad),
			fmt.Sprint(g.Batches), size, heat, fmt.Sprint(g.Fallbacks), formatRounded(100 * g.OutOfUse)})
	}
	return t
}
