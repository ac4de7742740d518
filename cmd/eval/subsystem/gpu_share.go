package subsystem

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/rig"
	"gatehouse/engine/onnx"
)

// GPUShare verifies real camera pictures on the CPU, and divides the CPU time into the inferences that a GPU would take,
// and all that would stay on the host. The spellers run only on the CPU and bypass the meter, so the share of the
// inferences is that of the other models.
func GPUShare(ctx context.Context, r *figure.Report, o rig.Options) (err error) {
	r.Declare(
		figure.Goal("gpu_share_without_spellers", "%", 1, ">=", 95),
		figure.Info("gpu_host_cpu", "ms", 0),
		figure.Info("gpu_cpu_without_gpu", "ms", 0),
	)
	dir := filepath.Join(o.Data, "documents", "camera")
	if _, err := os.Stat(dir); err != nil {
		r.Skip("no-data")
		return nil
	}
	rules, err := ruleset.Default()
	if err != nil {
		return err
	}
	selfie, err := os.ReadFile(rig.SamplePath("obama2.jpg"))
	if err != nil {
		return err
	}
	m := &inferenceMeter{spent: map[inferenceKind]float64{}}
	library := onnx.Library{Path: filepath.Join(figure.BuildDir, "assets", "libonnxruntime.so")}
	e, err := rig.OpenEngineWith(onnx.Config{Runtime: library, Workers: 1, Cache: m})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, e.Close()) }()
	m.networks = e.Networks()
	verify := func(files ...string) error {
		for _, file := range files {
			page, err := os.ReadFile(filepath.Join(dir, file))
			if err == nil {
				_, err = measurement.New(e, rules, time.Now).WithSpecimenWaiver().Verify(ctx, measurement.Evidence{Document: page, Selfie: selfie})
			}
			if err != nil {
				return fmt.Errorf("%s: %w", file, err)
			}
		}
		return nil
	}
	if err := verify("colour/02-3.jpg"); err != nil { // the warm-up
		return err
	}
	clear(m.spent)
	var files []string
	for _, shot := range append(rig.CameraPassports(), rig.CameraCards()...) {
		files = append(files, shot.File)
	}
	total, err := rig.Cost(func() error { return verify(files...) })
	if err == nil {
		m.report(r, total, float64(len(files)))
	}
	return err
}

// inferenceMeter is an onnx.Cache that keeps nothing, and adds up the CPU time of the inferences.
type inferenceMeter struct {
	networks []*onnx.Network

	mu    sync.Mutex
	spent map[inferenceKind]float64 // in milliseconds
}

type inferenceKind struct {
	network *onnx.Network
	fitsGPU bool
}

// Metadata implements onnx.Cache.
func (m *inferenceMeter) Metadata(_, _ string, read func() (string, error)) (string, error) {
	return read()
}

// Outputs implements onnx.Cache.
func (m *inferenceMeter) Outputs(model string, shape []int64, _ []float32, run func() ([]onnx.Output, error)) ([]onnx.Output, error) {
	i := slices.IndexFunc(m.networks, func(n *onnx.Network) bool { return strings.Contains(model, n.Model.SHA256) })
	if i < 0 {
		return nil, fmt.Errorf("the engine does not list the model %s", model)
	}
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	var before, after unix.Timespec
	clockErr := unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &before)
	out, err := run()
	err = errors.Join(err, clockErr, unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &after))
	m.mu.Lock()
	defer m.mu.Unlock()
	m.spent[inferenceKind{m.networks[i], m.networks[i].FitsGPU(shape)}] += rig.Milliseconds(time.Duration(after.Nano() - before.Nano()))
	return out, err
}

func (m *inferenceMeter) report(r *figure.Report, total, verifications float64) {
	t := figure.Table{Title: "CPU time of a verification, in ms", Head: []string{"work", "in a GPU's shapes", "on the host"}}
	each := func(ms float64) string { return fmt.Sprintf("%.0f", ms/verifications) }
	var gpu, host float64
	for _, n := range m.networks {
		fits, rest := m.spent[inferenceKind{n, true}], m.spent[inferenceKind{n, false}]
		gpu, host = gpu+fits, host+rest
		t.Add(n.Model.Name, each(fits), each(rest))
	}
	t.Add("the spellers, and all outside the models", "-", each(total-gpu-host))
	r.Table(t)
	r.Measure("gpu_share_without_spellers", 100*gpu/(gpu+host))
	r.Measure("gpu_host_cpu", (total-gpu)/verifications)
	r.Measure("gpu_cpu_without_gpu", total/verifications)
}
