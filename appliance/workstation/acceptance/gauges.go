package acceptance

import (
	"time"

	"gatehouse/engine/onnx"
)

// readEvery is the interval at which a GPU's driver is asked. It reports the load of the last second at most.
const readEvery = time.Second

// gauges follows the GPUs of one run.
type gauges []gauge

type gauge struct {
	first    onnx.DeviceStatus
	readings int
	load     float64 // the sum of the readings
	degrees  int
}

func newGauges(gpus []onnx.DeviceStatus) (all gauges) {
	for _, d := range gpus {
		all = append(all, gauge{first: d})
	}
	return all
}

// watch reads the GPUs' status until wait returns, and returns its error. As in a node, that also suspends a GPU that is too hot.
func (all gauges) watch(status func() []onnx.DeviceStatus, wait func() error) error {
	done := make(chan error, 1)
	go func() { done <- wait() }()
	tick := time.NewTicker(readEvery)
	defer tick.Stop()
	for {
		select {
		case err := <-done:
			return err
		case <-tick.C:
			all.add(status())
		}
	}
}

func (all gauges) add(gpus []onnx.DeviceStatus) {
	for i, d := range gpus {
		if g := &all[i]; d.Health != nil {
			g.readings++
			g.load += d.Health.Load
			g.degrees = max(g.degrees, d.Health.Degrees)
		}
	}
}

// work returns what the GPUs have done since the first status.
func (all gauges) work(gpus []onnx.DeviceStatus) (work []GPUWork) {
	for i, d := range gpus {
		g := all[i]
		w := GPUWork{
			Device:    d.Name,
			Pictures:  d.Pictures - g.first.Pictures,
			Batches:   d.Batches - g.first.Batches,
			Fallbacks: d.Failures - g.first.Failures,
		}
		if g.load > 0 { // A partition of a GPU has no load of its own.
			w.Load = new(g.load / float64(g.readings))
		}
		if g.degrees > 0 {
			w.Celsius = &g.degrees
		}
		work = append(work, w)
	}
	return work
}
