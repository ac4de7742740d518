// The CUDA runtime and cuBLAS, with one T4.
#include "standin.h"

#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

enum { OUT_OF_MEMORY = 2, INVALID_DEVICE = 101, ILLEGAL_ADDRESS = 700 }; // cudaError_t
enum { HOST_TO_HOST = 0, DEVICE_TO_HOST = 2 };                           // cudaMemcpyKind
enum { CAPABILITY_MAJOR = 75, CAPABILITY_MINOR = 76 };                   // cudaDeviceAttr
enum { SCHEDULE_MASK = 7, SCHEDULE_BLOCKING_SYNC = 4 };                  // device flags
enum { PAGE = 4096 };

// properties is cudaDeviceProp of CUDA 13, with the fields that the provider does not need left unnamed.
struct properties {
	char name[256], unused1[32];
	size_t memory, shared_per_block;
	int registers_per_block, warp_size;
	size_t pitch;
	int threads_per_block, block[3], grid[3];
	size_t constant_memory;
	int major, minor;
	char unused2[16];
	int multiprocessors;
	char unused3[216];
	int threads_per_multiprocessor;
	char unused4[400];
};
_Static_assert(sizeof(struct properties) == 1008, "the size of cudaDeviceProp");

static const struct properties t4 = {
	.name = "Tesla T4", .major = 7, .minor = 5, .memory = DEVICE_BYTES, .constant_memory = 65536,
	.multiprocessors = 40, .threads_per_multiprocessor = 1024, .warp_size = 32,
	.threads_per_block = 1024, .shared_per_block = 49152, .registers_per_block = 65536,
	.block = {1024, 1024, 64}, .grid = {INT32_MAX, 65535, 65535}, .pitch = INT32_MAX,
};

REPORTS(cudaGetDeviceCount, 1)
REPORTS(cudaGetDevice, 0)
REPORTS(cudaDriverGetVersion, 13000)
REPORTS(cudaRuntimeGetVersion, 13050)

CREATES(cudaStreamCreate)
CREATES(cudaStreamCreateWithFlags)
CREATES(cudaEventCreate)
CREATES(cudaEventCreateWithFlags)
CREATES(cublasLtCreate)

int cudaSetDevice(int device) { return device == 0 ? SUCCESS : INVALID_DEVICE; }

static _Atomic unsigned device_flags;

int cudaSetDeviceFlags(unsigned flags) {
	device_flags = flags;
	return SUCCESS;
}

int cudaGetDeviceFlags(unsigned *flags) {
	*flags = device_flags;
	return SUCCESS;
}

// A wait ends at once. The device's flags say how a real one would have passed.
int cudaStreamSynchronize(void *stream) {
	if ((device_flags & SCHEDULE_MASK) == SCHEDULE_BLOCKING_SYNC)
		standin->sleeps++;
	else
		standin->spins++;
	return SUCCESS;
}

int cudaDeviceSynchronize(void) { return cudaStreamSynchronize(NULL); }

int cudaGetDeviceProperties(struct properties *p, int device) {
	*p = t4;
	return cudaSetDevice(device);
}

// The other attributes size the launches of kernels, which never run.
int cudaDeviceGetAttribute(int *value, int attribute, int device) {
	*value = attribute == CAPABILITY_MAJOR ? t4.major : attribute == CAPABILITY_MINOR ? t4.minor : t4.threads_per_block;
	return cudaSetDevice(device);
}

int cudaMemGetInfo(size_t *available, size_t *total) {
	*available = DEVICE_BYTES - standin->used;
	*total = DEVICE_BYTES;
	return SUCCESS;
}

// Device memory is address space that the host cannot access, after one page that holds its size.
int cudaMalloc(void **memory, size_t size) {
	int64_t used = standin->used += size;
	char *header = used > DEVICE_BYTES ? MAP_FAILED : mmap(NULL, PAGE + size, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
	if (header == MAP_FAILED) {
		standin->used -= size;
		return OUT_OF_MEMORY;
	}
	if (mprotect(header, PAGE, PROT_READ | PROT_WRITE) != 0)
		abort();
	*(size_t *)header = size;
	*memory = header + PAGE;
	for (int64_t peak = standin->peak; peak < used && !atomic_compare_exchange_weak(&standin->peak, &peak, used);) {
	}
	return SUCCESS;
}

int cudaFree(char *memory) {
	if (memory) {
		size_t size = *(size_t *)(memory - PAGE);
		standin->used -= size;
		munmap(memory - PAGE, PAGE + size);
	}
	return SUCCESS;
}

int cudaMallocHost(void **memory, size_t size) { return posix_memalign(memory, PAGE, size) == 0 ? SUCCESS : OUT_OF_MEMORY; }

int cudaHostAlloc(void **memory, size_t size, unsigned flags) { return cudaMallocHost(memory, size); }

int cudaFreeHost(void *memory) {
	free(memory);
	return SUCCESS;
}

// Whatever is read from the device is zero. An injected fault shows here, as a kernel's does when its results
// are fetched.
int cudaMemcpy(void *to, const void *from, size_t size, int kind) {
	switch (kind) {
	case HOST_TO_HOST:
		memcpy(to, from, size);
		break;
	case DEVICE_TO_HOST:
		memset(to, 0, size);
		return standin->fault;
	}
	return SUCCESS;
}

int cudaMemcpyAsync(void *to, const void *from, size_t size, int kind, void *stream) { return cudaMemcpy(to, from, size, kind); }

// A stream is always idle, so the function is due at once. The provider frees buffers in it.
int cudaLaunchHostFunc(void *stream, void (*function)(void *), void *argument) {
	function(argument);
	return SUCCESS;
}

int cudaStreamIsCapturing(void *stream, int *status) {
	*status = 0;
	return SUCCESS;
}

int cublasCreate_v2(void **handle) {
	standin->handles++;
	*handle = standin;
	return SUCCESS;
}

int cublasGetMathMode(void *handle, int *mode) {
	*mode = 0;
	return SUCCESS;
}

const char *cudaGetErrorString(int error) {
	switch (error) {
	case OUT_OF_MEMORY:
		return "out of memory";
	case INVALID_DEVICE:
		return "invalid device ordinal";
	case ILLEGAL_ADDRESS:
		return "an illegal memory access was encountered";
	}
	return "unknown error";
}

const char *cudaGetErrorName(int error) { return cudaGetErrorString(error); }

void *__cudaRegisterFatBinary(void *kernels) { return &standin; }
