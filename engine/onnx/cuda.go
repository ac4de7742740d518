package onnx

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	ort "github.com/yalue/onnxruntime_go"
)

// CUDA is a GPU, identified by its index. It needs the runtime from a CUDA pack.
type CUDA int

// Name returns the device name, as accepted by --device.
func (c CUDA) Name() string { return fmt.Sprint("cuda:", int(c)) }

// ParseCUDA parses a name returned by Name.
func ParseCUDA(name string) (CUDA, bool) {
	n, err := strconv.ParseUint(strings.TrimPrefix(name, "cuda:"), 10, 8)
	return CUDA(n), err == nil && CUDA(n).Name() == name
}

// Load implements Device.
func (c CUDA) Load(n NetworkSpec) (LoadedModel, error) {
	return loadPinned(func() (LoadedModel, error) { return c.load(n) })
}

// load creates the network on the calling thread.
func (c CUDA) load(n NetworkSpec) (LoadedModel, error) {
	o, err := ort.NewSessionOptions()
	if err != nil {
		return nil, err
	}
	defer o.Destroy()
	// Without thread counts, each network starts a pool of threads and pins them to cores, which the service's
	// sandbox forbids. A memory pattern would allocate the intermediate tensors a second time.
	if err := errors.Join(o.SetIntraOpNumThreads(1), o.SetInterOpNumThreads(1), o.SetMemPattern(false)); err != nil {
		return nil, err
	}
	// Each error is also returned, and reaching the memory limit during the warm-up is no fault to report.
	if err := o.SetLogSeverityLevel(ort.LoggingLevelFatal); err != nil {
		return nil, err
	}
	p, err := ort.NewCUDAProviderOptions()
	if err != nil {
		return nil, classifyCUDAError(err)
	}
	defer p.Destroy()
	// From Ampere on, TF32 rounds the factors of FP32 to 10 bits. Without it, the provider avoids Tensor Cores for FP16 too.
	// "0" is only a preference: a convolution that has no other plan silently gets TF32, so the cross-check must judge it.
	tf32 := "0"
	if n.FP16 {
		tf32 = "1"
	}
	err = p.Update(map[string]string{
		"device_id":                    strconv.Itoa(int(c)),
		"gpu_mem_limit":                strconv.FormatInt(n.MemoryLimit, 10),
		"arena_extend_strategy":        "kSameAsRequested",
		"cudnn_conv_algo_search":       "HEURISTIC", // With cuDNN 9, EXHAUSTIVE times nothing either: it is another heuristic.
		"cudnn_conv_use_max_workspace": "0",         // This does not bound cuDNN 9's plans; only gpu_mem_limit does.
		"use_tf32":                     tf32,
		"use_ep_level_unified_stream":  "1", // a stream of the session's own would bring a second pair of handles
	})
	if err == nil {
		err = o.AppendExecutionProviderCUDA(p)
	}
	if err != nil {
		return nil, classifyCUDAError(err)
	}
	c.sleepWhileWaiting()
	s, err := ort.NewDynamicAdvancedSessionWithONNXData(n.Model, []string{n.Input}, n.Outputs, o)
	if err != nil {
		return nil, classifyCUDAError(err)
	}
	return &cudaModel{s, make([]ort.Value, len(n.Outputs))}, nil
}

// remedy returns what to do about an error that keeps every model from a GPU, or "" for any other error.
func remedy(why string) string {
	switch {
	case strings.Contains(why, "libcuda.so"):
		return "install NVIDIA's driver, 580 or later"
	case strings.Contains(why, "driver version is insufficient"):
		return "update NVIDIA's driver to 580 or later"
	case strings.Contains(why, "cannot open shared object file"):
		return "install the missing library"
	case strings.Contains(why, "invalid device ordinal"), strings.Contains(why, "no CUDA-capable device"):
		return "run 'nvidia-smi -L' to list the available GPUs"
	case strings.Contains(why, "no kernel image"):
		return "check with 'gatehouse doctor' that this release supports the GPU"
	case strings.Contains(why, "cudaSetDevice"), strings.Contains(why, "cudaGetDeviceCount"):
		return "check the GPU with 'nvidia-smi'"
	}
	return ""
}

// cudaModel is a model loaded on a GPU.
type cudaModel struct {
	s   *ort.DynamicAdvancedSession
	out []ort.Value
}

func (l *cudaModel) Run(shape []int64, data []float32) ([]Output, error) {
	l.destroyOutputs()
	in, err := ort.NewTensor(ort.NewShape(shape...), data)
	if err != nil {
		return nil, err
	}
	defer in.Destroy()
	if err := l.s.Run([]ort.Value{in}, l.out); err != nil {
		return nil, classifyCUDAError(err)
	}
	all := make([]Output, len(l.out))
	for i, v := range l.out {
		t, ok := v.(*ort.Tensor[float32])
		if !ok {
			return nil, fmt.Errorf("%w: output %d is not float32", ErrModel, i)
		}
		all[i] = Output{t.GetShape(), t.GetData()}
	}
	return all, nil
}

func (l *cudaModel) destroyOutputs() {
	for i, v := range l.out {
		if v != nil {
			v.Destroy()
			l.out[i] = nil
		}
	}
}

func (l *cudaModel) Close() error {
	l.destroyOutputs()
	return l.s.Destroy()
}

// stickyErrors are the errors after which CUDA fails every call in this process (driver_types.h: "must be
// terminated and relaunched"), and an uncorrectable memory error. The provider reports a failed call by number, and
// a failed kernel by name.
var stickyErrors = map[int]string{
	214: "cudaErrorECCUncorrectable",
	226: "cudaErrorContained",
	700: "cudaErrorIllegalAddress",
	702: "cudaErrorLaunchTimeout",
	710: "cudaErrorAssert",
	714: "cudaErrorHardwareStackError",
	715: "cudaErrorIllegalInstruction",
	716: "cudaErrorMisalignedAddress",
	717: "cudaErrorInvalidAddressSpace",
	718: "cudaErrorInvalidPc",
	719: "cudaErrorLaunchFailure",
	721: "cudaErrorTensorMemoryLeak",
	810: "cudaErrorMpsClientTerminated",
	911: "cudaErrorExternalDevice",
}

// classifyCUDAError adds ErrLost, ErrMemoryLimit, ErrOutOfMemory or ErrUnusable to an error of the provider, where one applies.
func classifyCUDAError(err error) error {
	text := err.Error()
	for number, name := range stickyErrors {
		if strings.Contains(text, fmt.Sprintf("CUDA failure %d:", number)) || strings.Contains(text, name+":") {
			return fmt.Errorf("%w: %w", ErrLost, err)
		}
	}
	if strings.Contains(text, "is smaller than requested bytes") { // the arena's words for gpu_mem_limit
		return fmt.Errorf("%w: %w", ErrMemoryLimit, err)
	}
	for _, words := range []string{"CUDA failure 2:", "Failed to allocate memory for requested buffer", "CUBLAS failure 3:"} {
		if strings.Contains(text, words) {
			return fmt.Errorf("%w: %w", ErrOutOfMemory, err)
		}
	}
	next := remedy(text)
	if next == "" {
		return err
	}
	if _, loader, ok := strings.Cut(text, " with error: "); ok {
		text = loader
	}
	return fmt.Errorf("%w: %s; %s", ErrUnusable, strings.TrimSpace(text), next)
}
