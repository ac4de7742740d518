package onnx

// #include <malloc.h>
import "C"

import ort "github.com/yalue/onnxruntime_go"

// shareArena gives all models one arena for their intermediate tensors. It then grows with the inferences that run at once,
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
