package gpu

import (
	"fmt"
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"gatehouse/engine/onnx"
)

// observedDevice is the product's CUDA device. It counts the batches that the provider completes.
type observedDevice struct {
	onnx.CUDA
	// latency is added to each batch. The stand-in answers at once, so that requests would never queue up.
	latency atomic.Int64
	loads   atomic.Int64 // networks, including those that were loaded again with more memory

	mu      sync.Mutex
	batches map[network]int
}

// network identifies a model in one shape.
type network struct{ model, shape string }

func networkOf(model string, shape onnx.Shape) network { return network{model, fmt.Sprint(shape)} }

// Load implements onnx.Device.
func (d *observedDevice) Load(spec onnx.NetworkSpec) (onnx.LoadedModel, error) {
	loaded, err := d.CUDA.Load(spec)
	if err != nil {
		return nil, err
	}
	d.loads.Add(1)
	return &observedModel{loaded, d, spec.Name}, nil
}

// takeBatches returns the number of batches of each network since the last call.
func (d *observedDevice) takeBatches() map[network]int {
	d.mu.Lock()
	defer d.mu.Unlock()
	defer clear(d.batches)
	return maps.Clone(d.batches)
}

type observedModel struct {
	onnx.LoadedModel
	device *observedDevice
	name   string
}

func (m *observedModel) Run(shape []int64, data []float32) ([]onnx.Output, error) {
	d := m.device
	time.Sleep(time.Duration(d.latency.Load()))
	out, err := m.LoadedModel.Run(shape, data)
	if err != nil {
		return nil, err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.batches[networkOf(m.name, shape)]++
	return out, nil
}
