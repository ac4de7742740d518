package onnx

/*
#include <dlfcn.h>
#include <stdlib.h>

// NVIDIA's management library comes with the driver. Its types and numbers are those of
// nvml.h, which promises to keep them.
typedef struct { unsigned long long total, free, used; } memory;
typedef struct { unsigned int gpu, memory; } use;
typedef struct {
	void *lib;
	int (*init)(void);
	int (*handle)(unsigned int, void **);
	int (*named)(const char *, void **);
	int (*temperature)(void *, int, unsigned int *);
	int (*threshold)(void *, int, unsigned int *);
	int (*memory)(void *, memory *);
	int (*use)(void *, use *);
} nvml;

static int nvml_open(nvml *n, const char *name) {
	n->lib = dlopen(name, RTLD_NOW | RTLD_LOCAL);
	if (!n->lib) return 0;
	n->init = dlsym(n->lib, "nvmlInit_v2");
	n->handle = dlsym(n->lib, "nvmlDeviceGetHandleByIndex_v2");
	n->named = dlsym(n->lib, "nvmlDeviceGetHandleByUUID");
	n->temperature = dlsym(n->lib, "nvmlDeviceGetTemperature");
	n->threshold = dlsym(n->lib, "nvmlDeviceGetTemperatureThreshold");
	n->memory = dlsym(n->lib, "nvmlDeviceGetMemoryInfo");
	n->use = dlsym(n->lib, "nvmlDeviceGetUtilizationRates");
	return n->init && n->handle && n->temperature && n->threshold && n->memory && n->use && n->init() == 0;
}

static int nvml_read(nvml *n, unsigned int index, const char *uuid, unsigned int *degrees, unsigned int *most, memory *m, use *u) {
	void *gpu;
	if (uuid ? !n->named || n->named(uuid, &gpu) : n->handle(index, &gpu)) return 0;
	if (n->memory(gpu, m)) return 0;
	// Virtual and partitioned GPUs report their memory alone.
	if (n->temperature(gpu, 0, degrees)) *degrees = 0;
	if (n->use(gpu, u)) u->gpu = 0;
	if (n->threshold(gpu, 1, most)) *most = 0; // at which it slows down; some GPUs do not say
	return 1;
}
*/
import "C"

import (
	"os"
	"strconv"
	"strings"
	"sync"
	"unsafe"
)

// Health is a GPU's state as reported by its driver.
type Health struct {
	Used, Memory    uint64  // bytes
	Load            float64 // recent utilisation, 0..1
	Degrees         int     // Celsius
	ThrottleDegrees int     // throttling temperature; 0 if unknown
}

// nvmlLibrary is NVIDIA's management library, opened on first use.
type nvmlLibrary struct {
	name string
	once sync.Once
	lib  C.nvml
	open bool
}

// driver is the process-wide NVML handle.
var driver = nvmlLibrary{name: "libnvidia-ml.so.1"}

// visibleDevice returns the index or the UUID by which NVML knows CUDA's GPU with this number. Only CUDA renumbers
// the GPUs by CUDA_VISIBLE_DEVICES.
func visibleDevice(gpu int) (name string, ok bool) {
	list, isSet := os.LookupEnv("CUDA_VISIBLE_DEVICES")
	if !isSet {
		return strconv.Itoa(gpu), true
	}
	names := strings.Split(list, ",")
	if gpu >= len(names) {
		return "", false
	}
	return strings.TrimSpace(names[gpu]), true
}

func (m *nvmlLibrary) readHealth(gpu int) (h Health, ok bool) {
	m.once.Do(func() {
		name := C.CString(m.name)
		defer C.free(unsafe.Pointer(name))
		m.open = C.nvml_open(&m.lib, name) != 0
	})
	name, visible := visibleDevice(gpu)
	if !m.open || !visible {
		return h, false
	}
	var uuid *C.char
	index, err := strconv.ParseUint(name, 10, 32)
	if err != nil {
		uuid = C.CString(name)
		defer C.free(unsafe.Pointer(uuid))
	}
	var degrees, most C.uint
	var memory C.memory
	var use C.use
	if C.nvml_read(&m.lib, C.uint(index), uuid, &degrees, &most, &memory, &use) == 0 {
		return h, false
	}
	return Health{uint64(memory.used), uint64(memory.total), float64(use.gpu) / 100, int(degrees), int(most)}, true
}

// Health returns the GPU's state, or false if the driver does not report it.
func (c CUDA) Health() (Health, bool) { return driver.readHealth(int(c)) }
