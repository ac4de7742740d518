package subsystem

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/rig"
	"gatehouse/engine"
	"gatehouse/engine/onnx"
	"gatehouse/engine/onnx/rewrite"
)

// usualVerifications is the length of a full run.
const usualVerifications = 1000

// libraryPath is the dynamic loader's search path, which it reads only when a process starts.
const libraryPath = "LD_LIBRARY_PATH"

// GPU runs whole verifications through ONNX Runtime's real CUDA provider, over a stand-in for NVIDIA's libraries. It counts
// the execution plans and the device memory that the provider asks for, and must never report a time, because the stand-in
// computes nothing. It executes the program again to load the libraries, as a node does. Unlike a benchmark, it fails if a
// goal is missed.
func GPU(ctx context.Context, r *figure.Report, o rig.Options) (err error) {
	if o.Rows < 0 {
		return fmt.Errorf("%w: --rows must be positive", figure.ErrUsage)
	}
	dir, err := filepath.Abs(filepath.Join(figure.BuildDir, "gpu-check"))
	if err != nil {
		return err
	}
	if err := restartOverStandIn(ctx, dir); err != nil {
		return err
	}
	state, err := newStandInState(filepath.Join(dir, "counts"))
	if err != nil {
		return err
	}
	defer state.Close()
	c := &gpuCheck{report: r, state: state, device: &observedDevice{batches: map[network]int{}}}
	c.engine, err = rig.OpenEngineWith(onnx.Config{
		Runtime: onnx.Library{SOName: "libonnxruntime.so.1", Path: filepath.Join(dir, "libonnxruntime.so.1")},
		Devices: []onnx.Device{c.device}, DryRun: true,
	})
	if err != nil {
		return err
	}
	defer func(e *engine.Engine) { err = errors.Join(err, e.Close()) }(c.engine)
	return c.run(ctx, cmp.Or(o.Rows, usualVerifications))
}

// restartOverStandIn builds the stand-in and executes the program again, with the provider in dir and the
// stand-in first in the library path. It returns nil in the new process.
func restartOverStandIn(ctx context.Context, dir string) error {
	provider, libraries := filepath.Join(dir, "libonnxruntime_providers_cuda.so"), filepath.Join(dir, "standin")
	if _, err := os.Stat(provider); err != nil {
		return fmt.Errorf("%w; run make gpu-check, which fetches it", err)
	}
	first := dir + ":" + libraries
	if strings.HasPrefix(os.Getenv(libraryPath), first) {
		return nil
	}
	if err := buildStandIn(ctx, provider, libraries); err != nil {
		return err
	}
	self, err := os.Executable()
	if err != nil {
		return err
	}
	if err := os.Setenv(libraryPath, strings.TrimSuffix(first+":"+os.Getenv(libraryPath), ":")); err != nil {
		return err
	}
	return syscall.Exec(self, os.Args, os.Environ())
}

const (
	mebibyte = 1 << 20
	// heavyLoad is the concurrency from which each batch takes heavyLoadLatency, so that the larger batches form.
	heavyLoad, heavyLoadLatency = 8, 250 * time.Millisecond
	// freeingTime bounds the wait for a failed device's memory, which is freed in the background.
	freeingTime = time.Minute
)

// gpuCheck holds the parts of one run.
type gpuCheck struct {
	report *figure.Report
	engine *engine.Engine
	device *observedDevice
	state  *standInState
	studio *studio
	rules  *ruleset.Rules

	withMRZ, readRight atomic.Int64 // verifications
}

func (c *gpuCheck) run(ctx context.Context, count int) (err error) {
	warm, err := c.state.Counts()
	if err != nil {
		return err
	}
	status := c.engine.Devices()[0]
	if status.Health == nil || status.Fault() != "" {
		return fmt.Errorf("%s does not work after the warm-up: %+v", status.Name, status)
	}
	c.report.Declare(
		figure.Info("gpu_verifications", "verifications", 0),
		figure.Goal("gpu_mrz_read_right", "%", 1, ">=", 50), // with the stand-in's results it would be 0
		figure.Goal("gpu_models_never_run", "models", 0, "<=", 0),
		figure.Goal("gpu_shapes_not_loaded", "shapes", 0, "<=", 0),
		figure.Goal("gpu_originals_refused", "models", 0, ">=", 1), // for their unequal padding
		figure.Goal("gpu_failures", "failures", 0, "<=", 0),
		figure.Info("gpu_plans_in_warm_up", "plans", 0),
		figure.Goal("gpu_plans_after_warm_up", "plans", 0, "<=", 0),
		figure.Goal("gpu_plans_with_varying_shapes", "plans", 0, ">=", 1),
		figure.Goal("gpu_models_without_fp16", "models", 0, "<=", 0),
		figure.Goal("gpu_handles_per_network", "handles", 1, "<=", 2),
		figure.Goal("gpu_handles_after_warm_up", "handles", 0, "<=", 0),
		figure.Goal("gpu_waits_asleep", "%", 1, ">=", 100),
		figure.Goal("gpu_memory_growth", "bytes", 0, "<=", 0),
		figure.Goal("gpu_memory_peak", "MiB", 0, "<=", float64(status.MemoryLimit/mebibyte)),
		figure.Goal("gpu_memory_reserved_of_t4", "%", 1, "<=", 50),
		figure.Goal("gpu_memory_after_failure", "bytes", 0, "<=", 0),
	)
	declared := 0
	for _, n := range c.engine.Networks() {
		declared += len(n.DeclaredGPUShapes())
	}
	c.report.Measure("gpu_shapes_not_loaded", float64(declared-status.Networks))
	c.report.Measure("gpu_plans_in_warm_up", float64(warm.Plans))
	c.report.Measure("gpu_handles_per_network", float64(warm.Handles)/float64(c.device.loads.Load()))
	c.report.Measure("gpu_memory_reserved_of_t4", 100*float64(status.MemoryReserved)/float64(status.Health.Memory))
	if c.rules, err = ruleset.Default(); err != nil {
		return err
	}
	if c.studio, err = newStudio(ctx, c.engine); err != nil {
		return err
	}
	if err := c.measureLoad(ctx, count, warm); err != nil {
		return err
	}
	if err := c.measureVaryingShapes(); err != nil {
		return err
	}
	c.measureFP16()
	c.measureOriginals()
	if err := c.measureFailure(ctx); err != nil {
		return err
	}
	if missed := c.report.Missed(); len(missed) > 0 {
		return fmt.Errorf("goals missed: %s", strings.Join(missed, ", "))
	}
	return nil
}

// measureLoad makes the verifications in waves of varying concurrency, and compares the counts with those after
// the warm-up.
func (c *gpuCheck) measureLoad(ctx context.Context, count int, warm deviceCounts) error {
	c.device.takeBatches()
	waves := []int{1, 2, c.engine.Workers(), 3, 1, heavyLoad, 5, 12}
	most := warm.Used
	now := warm
	for done, wave := 0, 0; done < count; wave++ {
		size := min(waves[wave%len(waves)], count-done)
		err := c.verifyAtOnce(ctx, done, size)
		if err != nil {
			return err
		}
		if now, err = c.state.Counts(); err != nil {
			return err
		}
		done, most = done+size, max(most, now.Used)
		if wave%len(waves) == len(waves)-1 {
			fmt.Fprintf(c.report.Progress, "%d of %d verifications: %d new plans, %d MiB\n", done, count, now.Plans-warm.Plans, now.Used/mebibyte)
		}
	}
	if now.Executions == warm.Executions {
		return errors.New("no convolution reached cuDNN, so the counts would mean nothing")
	}
	if now.Peak > warm.Peak { // between two samples
		most = now.Peak
	}
	c.report.Measure("gpu_verifications", float64(count))
	c.report.Measure("gpu_mrz_read_right", 100*float64(c.readRight.Load())/float64(c.withMRZ.Load()))
	c.report.Measure("gpu_models_never_run", float64(c.tabulateModels()))
	c.report.Measure("gpu_failures", float64(c.engine.Devices()[0].Failures))
	c.report.Measure("gpu_plans_after_warm_up", float64(now.Plans-warm.Plans))
	c.report.Measure("gpu_handles_after_warm_up", float64(now.Handles-warm.Handles))
	c.report.Measure("gpu_waits_asleep", 100*float64(now.Sleeps)/float64(max(now.Sleeps+now.Spins, 1)))
	c.report.Measure("gpu_memory_growth", float64(most-warm.Used))
	c.report.Measure("gpu_memory_peak", float64(now.Peak)/mebibyte)
	return nil
}

// verifyAtOnce draws count cases, beginning with the number first, and then verifies them concurrently.
func (c *gpuCheck) verifyAtOnce(ctx context.Context, first, count int) error {
	c.device.latency.Store(0)
	if count >= heavyLoad {
		c.device.latency.Store(int64(heavyLoadLatency))
	}
	errs := make([]error, count)
	var drawn, verified sync.WaitGroup
	drawn.Add(count)
	for i := range count {
		verified.Go(func() {
			v, err := c.studio.draw(first + i)
			drawn.Done()
			drawn.Wait()
			if err == nil {
				err = c.verify(ctx, v)
			}
			if err != nil {
				errs[i] = fmt.Errorf("case %d: %w", first+i, err)
			}
		})
	}
	verified.Wait()
	return errors.Join(errs...)
}

func (c *gpuCheck) verify(ctx context.Context, v verification) error {
	result, err := measurement.New(c.engine, c.rules, time.Now).WithSpecimenWaiver().Verify(ctx, v.evidence)
	if err != nil || len(v.lines) == 0 {
		return err
	}
	c.withMRZ.Add(1)
	if d := result.Document; d != nil && d.MRZ != nil && slices.Equal(d.MRZ.Lines, v.lines) {
		c.readRight.Add(1)
	}
	return nil
}

// tabulateModels prints where each model ran. It returns the number of models that have shapes for a GPU, and
// did not run there.
func (c *gpuCheck) tabulateModels() (neverRun int) {
	batches := c.device.takeBatches()
	t := figure.Table{
		Title: "Batches through the CUDA provider, after the warm-up",
		Head:  []string{"model", "inferences in all", "shape", "batches"},
		Note:  "The stand-in counts no memory for workspaces, contexts or handles, so a real GPU holds more memory.",
	}
	for _, n := range c.engine.Networks() {
		name, ready, total := n.Model.Name, n.GPUShapes(c.device.Name()), 0
		runs, _ := n.InferenceStats()
		if len(n.DeclaredGPUShapes()) == 0 {
			t.Add(name, fmt.Sprint(runs), "CPU only", "-")
			continue
		}
		model := []string{name, fmt.Sprint(runs)}
		for _, shape := range n.DeclaredGPUShapes() {
			id := networkOf(name, shape)
			total += batches[id]
			count := "not loaded"
			if slices.ContainsFunc(ready, func(s onnx.Shape) bool { return slices.Equal(s, shape) }) {
				count = fmt.Sprint(batches[id])
			}
			t.Add(model[0], model[1], id.shape, count)
			model = []string{"", ""}
		}
		if total == 0 {
			neverRun++
		}
	}
	c.report.Table(t)
	return neverRun
}

// measureVaryingShapes shows that the count of plans can rise. It gives one network two batch sizes in turn, which
// the engine never does, and counts the plans that the provider builds when a known size returns.
func (c *gpuCheck) measureVaryingShapes() error {
	networks := c.engine.Networks()
	i := slices.IndexFunc(networks, func(n *onnx.Network) bool { return n.Model.Input.Batch == 0 && len(n.DeclaredGPUShapes()) > 0 })
	if i < 0 {
		return errors.New("no model of the pack takes batches of several sizes on a GPU")
	}
	model, err := networks[i].GPUModel()
	if err != nil {
		return err
	}
	plans, err := c.runAlone(networks[i], model, onnx.FP32, 1, 2, 1)
	if err == nil {
		c.report.Measure("gpu_plans_with_varying_shapes", float64(plans))
	}
	return err
}

// measureFP16 counts the models whose FP16 variant the provider cannot run, or runs only with new plans each time.
func (c *gpuCheck) measureFP16() {
	failed := 0
	for _, n := range c.engine.Networks() {
		if len(n.DeclaredGPUShapes()) == 0 {
			continue
		}
		batch, plans := n.DeclaredGPUShapes()[0][0], int64(0)
		model, err := n.GPUModel()
		if err == nil {
			model, err = rewrite.ToFP16(model)
		}
		if err == nil {
			plans, err = c.runAlone(n, model, onnx.FP16, batch, batch)
		}
		if err != nil || plans > 0 {
			fmt.Fprintf(c.report.Progress, "%s in FP16: %d new plans, error: %v\n", n.Model.Name, plans, err)
			failed++
		}
	}
	c.report.Measure("gpu_models_without_fp16", float64(failed))
}

// measureOriginals shows that the stand-in refuses unequal padding. It counts the face models that do not run as the pack has them.
func (c *gpuCheck) measureOriginals() {
	fmt.Fprintln(c.report.Progress, "loading models with unequal padding; ONNX Runtime may log that")
	refused := 0
	for _, n := range c.engine.Faces.Networks() {
		if shapes := n.DeclaredGPUShapes(); len(shapes) > 0 {
			if _, err := c.runAlone(n, c.engine.Pack().Bytes(n.Model), onnx.FP32, shapes[0][0]); err != nil {
				refused++
			}
		}
	}
	c.report.Measure("gpu_originals_refused", float64(refused))
}

// runAlone loads a model file for a network, outside the engine, and runs batches of the given sizes. It returns the
// number of plans that the last run built.
func (c *gpuCheck) runAlone(n *onnx.Network, model []byte, p onnx.Precision, batches ...int64) (plans int64, err error) {
	m, shape := n.Model, slices.Clone(n.DeclaredGPUShapes()[0])
	loaded, err := c.device.CUDA.Load(onnx.NetworkSpec{Name: m.Name, Model: model, Input: m.Input.Name, Outputs: m.Outputs,
		FP16: p == onnx.FP16, Shape: shape, MemoryLimit: c.engine.Devices()[0].MemoryLimit})
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, loaded.Close()) }()
	var before, after deviceCounts
	for _, shape[0] = range batches {
		before = after
		if _, err := loaded.Run(shape, make([]float32, shape.Values())); err != nil {
			return 0, err
		}
		if after, err = c.state.Counts(); err != nil {
			return 0, err
		}
	}
	return after.Plans - before.Plans, nil
}

// measureFailure lets the device fail under concurrent verifications, which must all finish, and waits for its
// memory to be freed.
func (c *gpuCheck) measureFailure(ctx context.Context) error {
	failures := c.engine.Devices()[0].Failures
	fmt.Fprintln(c.report.Progress, "injecting a failure; ONNX Runtime will log it")
	if err := c.state.Inject(outOfMemory); err != nil {
		return err
	}
	if err := c.verifyAtOnce(ctx, 0, int(documentKinds)); err != nil {
		return fmt.Errorf("with a failing device: %w", err)
	}
	if c.engine.Devices()[0].Failures == failures {
		return errors.New("the engine did not notice the injected failure")
	}
	for deadline := time.Now().Add(freeingTime); ctx.Err() == nil; time.Sleep(50 * time.Millisecond) {
		now, err := c.state.Counts()
		if err != nil {
			return err
		}
		if now.Used == 0 || time.Now().After(deadline) {
			c.report.Measure("gpu_memory_after_failure", float64(now.Used))
			return nil
		}
	}
	return ctx.Err()
}
