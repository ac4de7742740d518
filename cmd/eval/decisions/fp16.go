package decisions

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/rig"
	"gatehouse/engine/onnx"
	"gatehouse/engine/onnx/onnxtest"
)

// FP16 verifies the camera pictures on a simulated GPU that rounds to FP16, and lets the CPU repeat every inference. The GPU is
// sound, so it must never be suspended. It takes the designs that no tolerance was set on, or with --only tuning, the others.
func FP16(ctx context.Context, r *figure.Report, o rig.Options) (err error) {
	r.Declare(
		figure.Info("fp16_pictures", "pictures", 0),
		figure.Info("fp16_inferences", "inferences", 0),
		figure.Goal("fp16_models_not_in_fp16", "models", 0, "<=", 0),
		figure.Goal("fp16_failures", "failures", 0, "<=", 0),
		figure.Goal("fp16_tolerance_used", "%", 0, "<=", 100),
	)
	e := &evaluation{Options: o, report: r}
	if !exists(e.path(cameraDir)) || !exists(e.path(londonDir)) {
		fmt.Fprintf(r.Out, "%s and %s are not in %s, so nothing was measured; name the data's folder with --data.\n\n", cameraDir, londonDir, o.Data)
		r.Skip("no-data")
		return nil
	}

	library := onnx.Library{Path: filepath.Join(figure.BuildDir, "assets", "libonnxruntime.so")}
	gpu := &onnxtest.GPU{}
	if gpu.Runtime, err = onnx.Open(onnx.Config{Runtime: library}); err != nil {
		return err
	}
	seen := &differences{largest: map[string]onnx.Difference{}, counts: map[string]int{}}
	e.engine, err = rig.OpenEngineWith(onnx.Config{
		Runtime:  library,
		Devices:  []onnx.Device{gpu},
		Deadline: time.Hour,
		FP16:     true,
		Now:      gpu.Now,
		Compared: seen.add,
	})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, e.engine.Close(), gpu.Close()) }()

	pictures, err := e.verifyOnGPU(ctx)
	if err != nil {
		return err
	}
	notInFP16 := len(e.engine.Networks())
	for _, p := range e.engine.Placements() {
		switch {
		case p.Precision != onnx.FP16:
		case p.Placed:
			notInFP16--
		default:
			fmt.Fprintf(r.Progress, "%s is not in FP16: %s\n", p.Model, p.Why)
		}
	}
	r.Measure("fp16_pictures", float64(pictures))
	r.Measure("fp16_models_not_in_fp16", float64(notInFP16))
	r.Measure("fp16_failures", float64(e.engine.Devices()[0].Failures))
	seen.report(r)
	return nil
}

// verifyOnGPU verifies each picture with a stranger's selfie, and returns their number. The two halves have different strangers.
func (e *evaluation) verifyOnGPU(ctx context.Context) (int, error) {
	rules, err := ruleset.Default()
	if err != nil {
		return 0, err
	}
	shots, err := readShots(e.path(cameraDir))
	if err != nil {
		return 0, err
	}
	people, err := e.london()
	if err != nil {
		return 0, err
	}
	tuning, strangers := e.Only == "tuning", people[len(people)/2:]
	if tuning {
		strangers = people[:len(people)/2]
	}
	shots = slices.DeleteFunc(shots, func(s *shot) bool { return s.isForTuning() != tuning })
	shots = shots[:e.atMost(len(shots))]

	verifier := measurement.New(e.engine, rules, time.Now).WithSpecimenWaiver()
	for i, s := range shots {
		var in measurement.Evidence
		if in.Document, err = os.ReadFile(e.path(cameraDir + s.file)); err != nil {
			return 0, err
		}
		if in.Selfie, err = strangers[i%len(strangers)].selfie(); err != nil {
			return 0, err
		}
		if _, err := verifier.Verify(ctx, in); err != nil {
			return 0, fmt.Errorf("%s: %w", s.file, err)
		}
		if fault := e.engine.Devices()[0].Fault(); fault != "" {
			fmt.Fprintf(e.report.Progress, "after %s: %s\n", s.file, fault)
		}
	}
	return len(shots), nil
}

// differences keeps the largest difference of each kind, by model.
type differences struct {
	mu         sync.Mutex
	largest    map[string]onnx.Difference
	counts     map[string]int
	inferences int
}

func (all *differences) add(model string, found []onnx.Difference) {
	all.mu.Lock()
	defer all.mu.Unlock()
	all.inferences++
	for _, d := range found {
		key := model + "\t" + d.What
		all.counts[key]++
		if d.Size >= all.largest[key].Size {
			all.largest[key] = d
		}
	}
}

func (all *differences) report(r *figure.Report) {
	t := figure.Table{
		Title: "Differences between emulated FP16 and FP32",
		Head:  []string{"model", "what is compared", "comparisons", "largest difference", "tolerance"},
	}
	used := 0.0
	for _, key := range slices.Sorted(maps.Keys(all.largest)) {
		d := all.largest[key]
		model, _, _ := strings.Cut(key, "\t")
		t.Add(model, d.What, fmt.Sprint(all.counts[key]), fmt.Sprintf("%.2g", d.Size), fmt.Sprintf("%.2g", d.Tolerance))
		used = max(used, d.Size/d.Tolerance)
	}
	r.Table(t)
	r.Measure("fp16_inferences", float64(all.inferences))
	r.Measure("fp16_tolerance_used", 100*used)
}
