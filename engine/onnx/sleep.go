package onnx

/*
#include <dlfcn.h>

enum { SCHEDULE_MASK = 7, SCHEDULE_BLOCKING_SYNC = 4 }; // driver_types.h

static void set_blocking_sync(int device) {
	void *lib = dlopen("libcudart.so.13", RTLD_NOW | RTLD_NOLOAD);
	if (!lib) return;
	int (*set_device)(int) = dlsym(lib, "cudaSetDevice");
	int (*get_flags)(unsigned int *) = dlsym(lib, "cudaGetDeviceFlags");
	int (*set_flags)(unsigned int) = dlsym(lib, "cudaSetDeviceFlags");
	int (*take_error)(void) = dlsym(lib, "cudaGetLastError");
	if (set_device && get_flags && set_flags && take_error) {
		unsigned int flags;
		if (set_device(device) == 0 && get_flags(&flags) == 0 && (flags & SCHEDULE_MASK) != SCHEDULE_BLOCKING_SYNC)
			set_flags(SCHEDULE_BLOCKING_SYNC);
		take_error(); // or the provider would take it for its own
	}
	dlclose(lib);
}
*/
import "C"

// sleepWhileWaiting makes the threads that wait for the GPU sleep. By default they spin, on cores that yieldCore has
// given to other work. The provider has no option for this, so it is set in the CUDA runtime that the provider has loaded.
//
// It reports no error: a GPU that refuses still computes, and the provider explains one that cannot be used.
func (c CUDA) sleepWhileWaiting() { C.set_blocking_sync(C.int(c)) }
