package onnxtest

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/zeebo/xxh3"

	"gatehouse/engine/onnx"
	"gatehouse/engine/onnx/rewrite"
)

// remembered is the number of results that a model keeps. A trial fills its batches with fewer different pictures.
const remembered = 8

// GPU is an onnx.Device that computes on the CPU what a GPU is given. In FP16 it rounds as rewrite.EmulateFP16 does.
// With Now as the runtime's clock, it is faster than the CPU, and faster still in FP16.
type GPU struct {
	// Runtime does the computing. It must not be the one that uses the GPU, whose workers wait for it.
	Runtime *onnx.Runtime
	Number  onnx.CUDA
	// Takes chooses the models that the GPU loads, if it is not nil. It refuses the others.
	Takes func(model string) bool
	// Spoil may change the outputs for one picture. It may be nil.
	Spoil func(model string, out []onnx.Output)

	clock  atomic.Int64 // in nanoseconds
	mu     sync.Mutex
	models map[variant]*gpuModel
}

type variant struct {
	name string
	fp16 bool
}

// Name implements onnx.Device.
func (g *GPU) Name() string { return g.Number.Name() }

// Health reports enough memory for every shape.
func (*GPU) Health() (onnx.Health, bool) { return onnx.Health{Memory: 24 << 30}, true }

// Now is a clock by which a batch takes a second on the CPU, two milliseconds on the GPU, and one in FP16.
func (g *GPU) Now() time.Time { return time.Unix(0, g.clock.Add(int64(time.Second))) }

// Load implements onnx.Device. All shapes of a model share one session.
func (g *GPU) Load(spec onnx.NetworkSpec) (onnx.LoadedModel, error) {
	if g.Takes != nil && !g.Takes(spec.Name) {
		return nil, errors.New("the simulated GPU does not take this model")
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	key := variant{spec.Name, spec.FP16}
	if m := g.models[key]; m != nil {
		return m, nil
	}

	file := spec.Model
	if spec.FP16 { // The emulation starts from FP32, which is always tried first.
		var err error
		if file, err = rewrite.EmulateFP16(g.models[variant{spec.Name, false}].file); err != nil {
			return nil, err
		}
	}
	if g.models == nil {
		g.models = map[variant]*gpuModel{}
	}
	g.models[key] = &gpuModel{
		gpu:     g,
		variant: key,
		file:    file,
		session: g.Runtime.NewSession(spec.Name, file, spec.Input, spec.Outputs),
		results: map[xxh3.Uint128][]onnx.Output{},
	}
	return g.models[key], nil
}

// Close frees the models.
func (g *GPU) Close() (err error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, m := range g.models {
		err = errors.Join(err, m.session.Close())
	}
	return err
}

type gpuModel struct {
	gpu *GPU
	variant
	file    []byte
	session *onnx.Session

	mu      sync.Mutex
	results map[xxh3.Uint128][]onnx.Output
}

func (*gpuModel) Close() error { return nil }

// Run computes each picture by itself, and leaves out the blank ones that pad a batch.
func (m *gpuModel) Run(shape []int64, data []float32) ([]onnx.Output, error) {
	took := 2 * time.Millisecond
	if m.fp16 {
		took /= 2
	}
	m.gpu.clock.Add(int64(took - time.Second)) // The next reading adds the second.

	var all []onnx.Output
	one := append(onnx.Shape{1}, shape[1:]...)
	for i, picture := range slices.Collect(slices.Chunk(data, int(one.Values()))) {
		if i > 0 && !slices.ContainsFunc(picture, func(v float32) bool { return v != 0 }) {
			continue
		}
		out, err := m.compute(one, picture)
		if err != nil {
			return nil, err
		}
		if m.gpu.Spoil != nil {
			m.gpu.Spoil(m.name, out)
		}
		for k, o := range out {
			if i == 0 {
				all = append(all, onnx.Output{Shape: append([]int64{shape[0]}, o.Shape[1:]...), Data: make([]float32, int(shape[0])*len(o.Data))})
			}
			copy(all[k].Data[i*len(o.Data):], o.Data)
		}
	}
	return all, nil
}

// compute returns the caller's own copy of the outputs for one picture.
func (m *gpuModel) compute(shape onnx.Shape, picture []float32) ([]onnx.Output, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	key := xxh3.Hash128Seed(bytesOf(picture), uint64(shape[len(shape)-1]))
	if out, ok := m.results[key]; ok {
		return cloneOutputs(out), nil
	}
	if len(m.results) == remembered {
		clear(m.results)
	}
	err := m.session.Run(context.Background(), shape, picture, func(out []onnx.Output) error {
		m.results[key] = cloneOutputs(out)
		return nil
	})
	return cloneOutputs(m.results[key]), err
}

func cloneOutputs(all []onnx.Output) (own []onnx.Output) {
	for _, o := range all {
		own = append(own, onnx.Output{Shape: slices.Clone(o.Shape), Data: slices.Clone(o.Data)})
	}
	return own
}
