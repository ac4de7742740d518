package onnx

/*
#ifdef __x86_64__
#include <xmmintrin.h>

// Bits 15 and 6 of MXCSR: flush to zero, denormals are zeros (Intel's manual, volume 1, 10.2.3).
static unsigned flush(void) {
	unsigned was = _mm_getcsr();
	_mm_setcsr(was | 0x8040);
	return was;
}
static void restore(unsigned was) { _mm_setcsr(was); }
#else
static unsigned flush(void) { return 0; }
static void restore(unsigned was) {}
#endif
*/
import "C"

import "runtime"

// flushDenormals has this goroutine take floats below 1e-38 for zero, until restore. Three
// of the networks have thousands of such weights, and Intel's processors compute with each in
// microcode, a hundred times as long. The runtime's own option would leave the threads of
// other goroutines in that mode, and miss the one that runs.
func flushDenormals() (restore func()) {
	runtime.LockOSThread()
	was := C.flush()
	return func() {
		C.restore(was)
		runtime.UnlockOSThread()
	}
}
