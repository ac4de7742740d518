package onnx

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	ort "github.com/yalue/onnxruntime_go"

	"gatehouse/engine/onnx/rewrite"
)

// Session runs one model. It is initialised on first use, so that a command loads only the models that it
// needs. It is safe for concurrent use.
type Session struct {
	rt      *Runtime
	name    string
	model   []byte
	adapt   func(model []byte) ([]byte, error) // changes the model when it is loaded; may be nil
	input   string
	outputs []string
	size    Size        // of its input; 0 where it is free or unknown
	lines   *lineFormat // nil unless it belongs to a LineNetwork
	id      string      // names the model in the runtime's cache; empty if it is not cached

	mu     sync.RWMutex // held for reading by runs, for writing by Close
	once   sync.Once
	s      *ort.DynamicAdvancedSession
	err    error
	closed bool

	gpuShapes []Shape // none: the model runs only on the CPU
	queuesMu  sync.Mutex
	queues    []*batchQueue // one per GPU

	compare Comparison
	samples sampler                       // nil: the model is placed without a measurement
	cpuTime atomic.Pointer[time.Duration] // for one sample

	shapes  shapeCache
	buffers sync.Pool // pool of *[]float32, for outputs of known shape

	runs, gpuRuns, nanos atomic.Int64
}

// NewSession returns a session for an ONNX model, whose bytes must stay in memory. Only inputs that fit into one of
// gpuShapes may run on a GPU.
func (r *Runtime) NewSession(name string, model []byte, input string, outputs []string, gpuShapes ...Shape) *Session {
	return &Session{rt: r, name: name, model: model, input: input, outputs: outputs, gpuShapes: gpuShapes, compare: CompareVectors}
}

// Warm initialises the session now, on the CPU and in each of its shapes on every GPU. What a GPU cannot load or run
// moves to the CPU, as at any later time; Runtime.Devices reports it.
func (s *Session) Warm() error {
	s.mu.RLock()
	defer s.mu.RUnlock()
	// Reading metadata loads the model, unless a test's cache knows that it loads.
	if _, err := s.metadata(""); err != nil {
		return err
	}
	for _, c := range s.rt.gpus() {
		if err := s.warmOn(c, s.rt.patience); err != nil {
			return err
		}
	}
	return nil
}

// warmOn loads the model on a GPU, and waits for that at most limit, unless that is zero. The caller holds s.mu.
func (s *Session) warmOn(c *gpu, limit time.Duration) error {
	if s.closed || len(s.gpuShapes) == 0 {
		return nil
	}
	s.queueOn(c)
	return c.arrangeWithin(limit)
}

// DeclaredGPUShapes returns the shapes in which the model may run on a GPU. The caller must not change them.
func (s *Session) DeclaredGPUShapes() []Shape { return s.gpuShapes }

// FitsGPU reports whether one of the declared shapes holds an input, or a line once it has its margin.
func (s *Session) FitsGPU(input Shape) bool {
	return slices.ContainsFunc(s.gpuShapes, func(shape Shape) bool { return shape.holds(input) || s.lines != nil && input[3] <= shape[3] })
}

// GPUModel returns the model as a GPU runs it in FP32.
func (s *Session) GPUModel() ([]byte, error) {
	model, err := s.adapted()
	if err != nil {
		return nil, err
	}
	if model, err = rewrite.NativePReLUs(model); err != nil {
		return nil, err
	}
	model, err = rewrite.EqualPadding(model, s.input, s.size.Width, s.size.Height)
	if err != nil || s.lines == nil {
		return model, err
	}
	return s.lines.forGPU(model)
}

func (s *Session) adapted() ([]byte, error) {
	if s.adapt == nil {
		return s.model, nil
	}
	return s.adapt(s.model)
}

// GPUShapes returns the shapes in which the model is ready to run on a device.
func (s *Session) GPUShapes(device string) (ready []Shape) {
	s.queuesMu.Lock()
	defer s.queuesMu.Unlock()
	for _, l := range s.queues {
		for _, n := range l.networks {
			if l.gpu.Name() == device && n.isReady() {
				ready = append(ready, n.shape)
			}
		}
	}
	return ready
}

func (s *Session) ensureLoaded() error {
	if s.closed {
		return fmt.Errorf("%s: %w", s.name, ErrClosed)
	}
	s.once.Do(func() { s.s, s.err = s.newORTSession() })
	return s.err
}

func (s *Session) newORTSession() (*ort.DynamicAdvancedSession, error) {
	o, err := ort.NewSessionOptions()
	if err != nil {
		return nil, fmt.Errorf("%s: %w: %v", s.name, ErrModel, err)
	}
	defer o.Destroy()
	// Use one core per inference and no spinning. Concurrent inferences gave the best measured throughput.
	for _, err := range []error{
		o.SetIntraOpNumThreads(1), o.SetInterOpNumThreads(1),
		o.SetGraphOptimizationLevel(ort.GraphOptimizationLevelEnableAll),
		o.AddSessionConfigEntry("session.intra_op.allow_spinning", "0"),
		// Weights stay out of the shared arena, which never shrinks, so that closing a model frees them.
		s.rt.chooseArena(o), o.AddSessionConfigEntry("session.use_device_allocator_for_initializers", "1"),
	} {
		if err != nil {
			return nil, fmt.Errorf("%s: %w: %v", s.name, ErrModel, err)
		}
	}
	defer s.rt.beginLoad()()
	model, err := s.adapted()
	if err != nil {
		return nil, fmt.Errorf("%s: %w: %v", s.name, ErrModel, err)
	}
	defer preferHugePages()()
	session, err := ort.NewDynamicAdvancedSessionWithONNXData(model, []string{s.input}, s.outputs, o)
	if err != nil {
		return nil, fmt.Errorf("%s: %w: %v", s.name, ErrModel, err)
	}
	return session, nil
}

// Metadata returns an entry of the model's metadata, or "" if it is absent.
func (s *Session) Metadata(key string) (string, error) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.metadata(key)
}

func (s *Session) metadata(key string) (string, error) {
	if s.id == "" || s.closed {
		return s.readMetadata(key)
	}
	return s.rt.cache.Metadata(s.id, key, func() (string, error) { return s.readMetadata(key) })
}

func (s *Session) readMetadata(key string) (string, error) {
	if err := s.ensureLoaded(); err != nil {
		return "", err
	}
	m, err := s.s.GetModelMetadata()
	if err != nil {
		return "", fmt.Errorf("%s: %w: %v", s.name, ErrModel, err)
	}
	defer m.Destroy()
	v, _, err := m.LookupCustomMetadataMap(key)
	if err != nil {
		return "", fmt.Errorf("%s: %w: %v", s.name, ErrModel, err)
	}
	return v, nil
}

// Output is one result: its shape and values.
type Output struct {
	Shape []int64
	Data  []float32
}

// Run runs the model on one float32 tensor. use receives the outputs, which are valid only until it returns.
// If ctx is cancelled, Run interrupts the inference and returns ctx's error.
func (s *Session) Run(ctx context.Context, shape []int64, data []float32, use func([]Output) error) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.closed {
		return fmt.Errorf("%s: %w", s.name, ErrClosed)
	}
	l := s.pickQueue(shape)
	if l == nil || int64(len(data)) != Shape(shape).Values() {
		return s.runOnCPU(ctx, shape, data, use)
	}
	start := time.Now()
	failed, err := l.run(ctx, shape, data, func(n *gpuNetwork, out []Output) error {
		if s.rt.dryRun {
			return s.runOnCPU(ctx, shape, data, use)
		}
		if n.needsCrossCheck(out) {
			return s.crossCheck(ctx, n, shape, data, out, use)
		}
		s.runs.Add(1)
		s.gpuRuns.Add(1)
		s.nanos.Add(int64(time.Since(start)))
		return use(out)
	})
	if failed == nil {
		return err
	}
	if errors.Is(failed, errNotLoaded) || errors.Is(failed, ErrMemoryLimit) { // The GPU itself works.
		return s.runOnCPU(ctx, shape, data, use)
	}
	// Do not blame the GPU if the CPU fails too.
	if err = s.runOnCPU(ctx, shape, data, use); err == nil || !errors.Is(err, ErrModel) && ctx.Err() == nil {
		l.rejectFP16()
		l.gpu.recordFailure(failed)
	}
	return err
}

// runOnCPU runs an inference on the CPU.
func (s *Session) runOnCPU(ctx context.Context, shape []int64, data []float32, use func([]Output) error) error {
	leave, err := s.rt.workers.acquire(ctx)
	if err != nil {
		return err
	}
	defer leave()
	return s.lines.adapt(s.inferCached)(ctx, shape, data, use)
}

// inferCached is infer behind the runtime's cache, if it has one.
func (s *Session) inferCached(ctx context.Context, shape []int64, data []float32, use func([]Output) error) error {
	if s.id == "" {
		return s.infer(ctx, shape, data, use)
	}
	outputs, err := s.rt.cache.Outputs(s.id, shape, data, func() (own []Output, err error) {
		err = s.infer(ctx, shape, data, func(out []Output) error {
			own = cloneOutputs(out)
			return nil
		})
		return own, err
	})
	if err != nil {
		return err
	}
	return use(outputs)
}

// infer runs the model with ONNX Runtime. The caller holds a worker.
func (s *Session) infer(ctx context.Context, shape []int64, data []float32, use func([]Output) error) error {
	if err := s.ensureLoaded(); err != nil {
		return err
	}
	in, err := ort.NewTensor(ort.NewShape(shape...), data)
	if err != nil {
		return fmt.Errorf("%s: %w: %v", s.name, ErrModel, err)
	}
	defer in.Destroy()
	out, known := s.pooledOutputs(shape)
	defer func() { s.releaseOutputs(out, known) }()
	start := time.Now()
	err = s.run(ctx, in, out)
	if err != nil && known && ctx.Err() == nil {
		// The output shapes do not depend on the input shape alone.
		s.releaseOutputs(out, known)
		s.shapes.forget(shape)
		out, known = make([]ort.Value, len(s.outputs)), false
		err = s.run(ctx, in, out)
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if err != nil {
		return fmt.Errorf("%s: %w: %v", s.name, ErrModel, err)
	}
	s.runs.Add(1)
	s.nanos.Add(int64(time.Since(start)))
	results := make([]Output, len(out))
	for i, v := range out {
		t, ok := v.(*ort.Tensor[float32])
		if !ok {
			return fmt.Errorf("%s: %w: output %s is not float32", s.name, ErrModel, s.outputs[i])
		}
		results[i] = Output{t.GetShape(), t.GetData()}
	}
	if !known {
		s.shapes.put(shape, results)
	}
	return use(results)
}

// run runs the model, and stops early if ctx is cancelled.
func (s *Session) run(ctx context.Context, in ort.Value, out []ort.Value) error {
	defer flushDenormals()()
	defer preferHugePages()()
	if ctx.Done() == nil {
		return s.s.Run([]ort.Value{in}, out)
	}
	o, err := ort.NewRunOptions()
	if err != nil {
		return err
	}
	defer o.Destroy()
	ended := make(chan struct{})
	stop := context.AfterFunc(ctx, func() {
		defer close(ended)
		// Terminate fails only on destroyed options, and these outlive ended.
		_ = o.Terminate()
	})
	err = s.s.RunWithOptions([]ort.Value{in}, out, o)
	if !stop() {
		<-ended
	}
	return err
}

// InferenceStats returns the number of inferences and their total duration.
func (s *Session) InferenceStats() (runs int64, total time.Duration) {
	return s.runs.Load(), time.Duration(s.nanos.Load())
}

// GPUInferences returns the number of inferences whose result came from a GPU.
func (s *Session) GPUInferences() int64 { return s.gpuRuns.Load() }

// Close waits for running inferences and frees the session.
func (s *Session) Close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return nil
	}
	var err error
	for _, l := range s.queues {
		err = errors.Join(err, l.close())
	}
	s.closed = true // only now, as a GPU that was loading the model may have run it on the CPU
	if s.s == nil {
		return err
	}
	return errors.Join(err, s.s.Destroy())
}
