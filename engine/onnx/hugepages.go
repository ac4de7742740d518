package onnx

// #include <stdbool.h>
// void gh_want_huge_pages(bool on);
import "C"

import "runtime"

// preferHugePages asks for transparent huge pages for the large blocks that ONNX Runtime allocates on this
// goroutine, until restore is called. Many kernels give them only on request. A convolution steps through tensors
// of several megabytes, so with 4 KiB pages the text detector takes a tenth longer.
func preferHugePages() (restore func()) {
	runtime.LockOSThread()
	C.gh_want_huge_pages(true)
	return func() {
		C.gh_want_huge_pages(false)
		runtime.UnlockOSThread()
	}
}
