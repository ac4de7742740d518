// cuDNN, which offers one engine for every convolution and needs no workspace. Like some real versions, it refuses unequal padding.
#include "standin.h"

#include <stdlib.h>
#include <string.h>

enum { ALLOCATION_FAILED = 4003 }; // cudnnStatus_t
enum { NOT_SUPPORTED = 3000 };     // cudnnStatus_t
enum { EXECUTION_PLAN = 5 };       // cudnnBackendDescriptorType_t
enum { TYPE_INT64 = 3 };           // cudnnBackendAttributeType_t
enum {                             // cudnnBackendAttributeName_t
	CONVOLUTION_POST_PADDINGS = 104,
	CONVOLUTION_PRE_PADDINGS = 105,
	ENGINECFG_KNOB_CHOICES = 302,
	ENGINECFG_SHARED_MEMORY_USED = 304,
	ENGINE_KNOB_INFO = 1302,
	ENGINE_NUMERICAL_NOTE = 1303,
	ENGINE_BEHAVIOR_NOTE = 1305,
};

struct descriptor {
	int type;
	int64_t before[3], after[3]; // the padding of a convolution
};

CREATES(cudnnCreateActivationDescriptor)
CREATES(cudnnCreateConvolutionDescriptor)
CREATES(cudnnCreateDropoutDescriptor)
CREATES(cudnnCreateFilterDescriptor)
CREATES(cudnnCreateLRNDescriptor)
CREATES(cudnnCreatePoolingDescriptor)
CREATES(cudnnCreateRNNDataDescriptor)
CREATES(cudnnCreateRNNDescriptor)
CREATES(cudnnCreateReduceTensorDescriptor)
CREATES(cudnnCreateTensorDescriptor)

int cudnnCreate(void **handle) {
	standin->handles++;
	*handle = standin;
	return SUCCESS;
}

size_t cudnnGetVersion(void) { return 92900; }

const char *cudnnGetErrorString(int status) { return "an error of the stand-in"; }

void cudnnGetLastErrorString(char *message, size_t size) {
	if (size > 0)
		*message = 0;
}

int cudnnGetReductionWorkspaceSize(void *handle, void *reduction, void *input, void *output, size_t *size) {
	*size = 0;
	return SUCCESS;
}

int cudnnGetReductionIndicesSize(void *handle, void *reduction, void *input, void *output, size_t *size) {
	*size = 0;
	return SUCCESS;
}

int cudnnBackendCreateDescriptor(int type, struct descriptor **d) {
	if (!(*d = calloc(1, sizeof **d)))
		return ALLOCATION_FAILED;
	(*d)->type = type;
	return SUCCESS;
}

int cudnnBackendDestroyDescriptor(struct descriptor *d) {
	free(d);
	return SUCCESS;
}

int cudnnBackendSetAttribute(struct descriptor *d, int name, int type, int64_t count, const void *elements) {
	if ((name == CONVOLUTION_PRE_PADDINGS || name == CONVOLUTION_POST_PADDINGS) && count <= 3)
		memcpy(name == CONVOLUTION_PRE_PADDINGS ? d->before : d->after, elements, count * sizeof(int64_t));
	return SUCCESS;
}

// Finalising an execution plan is the costly step on a real GPU.
int cudnnBackendFinalize(struct descriptor *d) {
	if (memcmp(d->before, d->after, sizeof d->before))
		return NOT_SUPPORTED;
	if (d->type == EXECUTION_PLAN)
		standin->plans++;
	return SUCCESS;
}

int cudnnBackendExecute(void *handle, struct descriptor *plan, struct descriptor *tensors) {
	standin->executions++;
	return SUCCESS;
}

// An engine has no knobs, and no notes for which the provider could reject it. Every other attribute has one
// element. A number is 0, and a descriptor stays as the caller created it.
int cudnnBackendGetAttribute(struct descriptor *d, int name, int type, int64_t capacity, int64_t *count, void *elements) {
	int empty = name == ENGINECFG_KNOB_CHOICES || name == ENGINE_KNOB_INFO || name == ENGINE_NUMERICAL_NOTE || name == ENGINE_BEHAVIOR_NOTE;
	if (count)
		*count = !empty;
	if (!elements || capacity == 0)
		return SUCCESS;
	if (type == TYPE_INT64)
		*(int64_t *)elements = 0;
	else if (name == ENGINECFG_SHARED_MEMORY_USED)
		*(int32_t *)elements = 0;
	return SUCCESS;
}
