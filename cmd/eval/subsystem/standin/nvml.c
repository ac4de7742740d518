// NVML, which reports an idle T4 and the memory that cudaMalloc has handed out.
#include "standin.h"

enum { INVALID_ARGUMENT = 2 }; // nvmlReturn_t

struct memory {
	unsigned long long total, available, used;
};

struct utilisation {
	unsigned gpu, memory;
};

int nvmlInit_v2(void) { return SUCCESS; }

int nvmlDeviceGetHandleByIndex_v2(unsigned index, void **device) {
	*device = standin;
	return index == 0 ? SUCCESS : INVALID_ARGUMENT;
}

int nvmlDeviceGetMemoryInfo(void *device, struct memory *m) {
	int64_t used = standin->used;
	*m = (struct memory){DEVICE_BYTES, DEVICE_BYTES - used, used};
	return SUCCESS;
}

int nvmlDeviceGetUtilizationRates(void *device, struct utilisation *u) {
	*u = (struct utilisation){0, 0};
	return SUCCESS;
}

int nvmlDeviceGetTemperature(void *device, int sensor, unsigned *degrees) {
	*degrees = 40;
	return SUCCESS;
}

int nvmlDeviceGetTemperatureThreshold(void *device, int threshold, unsigned *degrees) {
	*degrees = 93;
	return SUCCESS;
}
