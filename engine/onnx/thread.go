package onnx

import "runtime"

// pinnedModel is a model that is loaded, run and closed on one OS thread. The CUDA provider creates a cuBLAS and
// a cuDNN handle for each thread that runs a network, and keeps them until the network is closed. Goroutines move
// among threads, so device memory would grow outside every arena's limit.
type pinnedModel struct {
	model LoadedModel
	calls chan func()
}

// loadPinned calls load on a thread that then belongs to the model.
func loadPinned(load func() (LoadedModel, error)) (_ LoadedModel, err error) {
	p := &pinnedModel{calls: make(chan func())}
	go func() {
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		for call := range p.calls {
			call()
		}
	}()
	p.do(func() { p.model, err = load() })
	if err != nil {
		close(p.calls)
		return nil, err
	}
	return p, nil
}

// do calls f on the model's thread, and waits for it.
func (p *pinnedModel) do(f func()) {
	done := make(chan struct{})
	p.calls <- func() {
		defer close(done)
		f()
	}
	<-done
}

// Run implements LoadedModel.
func (p *pinnedModel) Run(shape []int64, data []float32) (out []Output, err error) {
	p.do(func() { out, err = p.model.Run(shape, data) })
	return out, err
}

// Close closes the model and releases its thread.
func (p *pinnedModel) Close() (err error) {
	defer close(p.calls)
	p.do(func() { err = p.model.Close() })
	return err
}
