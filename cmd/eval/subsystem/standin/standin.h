// The stand-in implements the functions of NVIDIA's libraries whose results the CUDA provider reads. It uses
// none of NVIDIA's headers: the types and numbers here are those of the libraries' binary interfaces.
#pragma once

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

// Every library returns 0 for success.
enum { SUCCESS = 0 };

// A T4 has 16 GB, of which the driver offers 15,360 MiB.
#define DEVICE_BYTES ((int64_t)15360 << 20)

// state is shared with other processes through a file. It has the layout of Counts in state.go.
struct state {
	_Atomic int64_t fault;       // the CUDA error that copies from the device return; set from outside
	_Atomic int64_t plans;       // cuDNN execution plans built
	_Atomic int64_t executions;  // runs of such plans
	_Atomic int64_t handles;     // cuBLAS and cuDNN handles created, each of which takes memory on a real GPU
	_Atomic int64_t used, peak;  // bytes of device memory
	_Atomic int64_t sleeps;      // waits for the device in which the thread would sleep
	_Atomic int64_t spins;       // waits in which it would keep its core busy
};

extern struct state *standin;

// CREATES defines a function that returns a handle. Callers only test it for NULL and pass it back.
#define CREATES(name) \
	int name(void **handle) { \
		*handle = standin; \
		return SUCCESS; \
	}

// REPORTS defines a function that returns a constant through its only parameter.
#define REPORTS(name, value) \
	int name(int *result) { \
		*result = (value); \
		return SUCCESS; \
	}
