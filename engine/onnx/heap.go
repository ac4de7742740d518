package onnx

// #include <malloc.h>
import "C"

import ort "github.com/yalue/onnxruntime_go"

// maxWorkersPerArena is the number of workers up to which all models share one arena. A busy worker holds the arena's lock
// for up to 0.2 % of its time, so these few seldom wait for each other.
const maxWorkersPerArena = 32

// chooseArena sets the arena of a model that is being loaded. On a large node, each model has its own, with its own lock.
func (r *Runtime) chooseArena(o *ort.SessionOptions) error {
	if r.Cores() > maxWorkersPerArena {
		return o.SetCpuMemArena(true)
	}
	return o.AddSessionConfigEntry("session.use_env_allocators", "1")
}

// shareArena offers all models one arena for their intermediate tensors. It then grows with the inferences that run at once,
// instead of with the number of models.
func shareArena() error {
	cpu, err := ort.GetMemoryInfo()
	if err != nil {
		return err
	}
	return ort.CreateAndRegisterAllocator(cpu, nil)
}

// beginLoad lets one model load at a time, because that takes several times its final memory. end returns the excess to the system.
func (r *Runtime) beginLoad() (end func()) {
	process.Lock()
	return func() {
		defer process.Unlock()
		C.malloc_trim(0)
		if r.onLoaded != nil {
			r.onLoaded()
		}
	}
}
