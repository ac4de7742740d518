package onnx

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"gatehouse/engine/onnx/rewrite"
)

// A GPU is not faster for every model, and FP16 is not accurate enough for every model. Before a model first runs
// on a GPU, it is therefore timed there in each allowed precision, and its results are compared with the CPU's.

const (
	// minFP16Agreement allows half of each tolerance, because the samples are few, and other pictures must stay within
	// minAgreement too.
	minFP16Agreement = 0.9995
	// maxFP16TimeShare is the share of FP32's time above which FP16's gain may be noise, and not worth its rounding.
	maxFP16TimeShare = 0.9
)

// CPU is the name of the CPU as a device.
const CPU = "cpu"

// Precision is the floating-point format in which a model computes.
type Precision string

// The precisions.
const (
	FP32 Precision = "fp32"
	FP16 Precision = "fp16"
)

// errPlaceAgain means that a trial has changed what a network needs, so the GPU's memory must be shared out again.
var errPlaceAgain = errors.New("the model must be placed again")

// Placement reports how one model did on one device in one precision.
type Placement struct {
	Model, Device string
	Precision     Precision
	// Single is the time for one picture, on a GPU with the padding of its smallest batch. PerPicture is the time for
	// each picture in a full batch of Batch pictures. Batch is 0 if nothing was measured.
	Single, PerPicture time.Duration
	Batch              int
	// Agreement is the lowest Difference.Agreement of its results with the CPU's.
	Agreement float64
	Placed    bool // the model runs there
	Wrong     bool // the device computes wrongly
	Why       string

	worst Difference
}

// placementState holds the outcome of placing one model on one GPU.
type placementState struct {
	rows       atomic.Pointer[[]Placement]
	half       atomic.Bool // the model runs in FP16
	halfFailed atomic.Bool // FP16 has failed after the trial, and is not tried again
	placeAgain atomic.Bool
}

// place decides whether the model runs on the queue's GPU. It returns the model file to load there, or nil to keep
// the model on the CPU. fit holds the networks for which the GPU has room. The caller holds gpu.loading.
func (q *batchQueue) place(fit []*gpuNetwork) (model []byte, err error) {
	s := q.session
	q.half.Store(false)
	if model, err = s.GPUModel(); err != nil {
		return nil, err
	}
	if s.samples == nil || s.rt.skipPlacement || s.rt.dryRun {
		q.report(q.newRow(FP32, true, "placed without a measurement"))
		return model, nil
	}
	t, err := q.newTrial(fit)
	if err != nil {
		return nil, err
	}
	full, err := t.measure(model, FP32)
	if err != nil {
		return nil, err
	}
	if full.Agreement < minAgreement {
		full.Wrong, full.Why = true, "WRONG: "+full.worst.String()
		q.report(full)
		return nil, fmt.Errorf("%w: %s", errGPUMismatch, full.worst)
	}
	half, halfModel, err := q.tryFP16(t, model)
	if err != nil {
		return nil, err
	}
	best := &full
	switch cpu := t.cpu.time; {
	case halfModel == nil:
	case half.Agreement < minFP16Agreement:
		half.Why = "rounding changes " + half.worst.What + " too much"
	case float64(half.Single+half.PerPicture) > maxFP16TimeShare*float64(full.Single+full.PerPicture),
		half.advantage(cpu, s.rt.Cores()) == "" && full.advantage(cpu, s.rt.Cores()) != "":
		half.Why = "not clearly faster than fp32"
	default:
		best, model, full.Why = &half, halfModel, "fp16 is faster"
	}
	if best.Why = best.advantage(t.cpu.time, s.rt.Cores()); best.Why == "" {
		best.Why, model = "not faster than the CPU", nil
	}
	best.Placed = model != nil
	q.half.Store(half.Placed)
	if s.rt.allowsFP16 {
		q.report(full, half)
	} else {
		q.report(full)
	}
	return model, nil
}

// advantage says why a GPU beats cores that each take cpu for a picture. It returns "" if it does not.
func (p *Placement) advantage(cpu time.Duration, cores int) string {
	switch {
	case p.Single < cpu:
		return "faster than a core"
	case p.PerPicture*time.Duration(cores) < cpu:
		return "in batches, faster than all cores together"
	}
	return ""
}

// tryFP16 measures the FP16 variant. If there is none that runs, it returns no model, and the row says why.
func (q *batchQueue) tryFP16(t *trial, full []byte) (row Placement, model []byte, err error) {
	if !q.session.rt.allowsFP16 {
		return row, nil, nil
	}
	if q.halfFailed.Load() {
		return q.newRow(FP16, false, "failed a later run or cross-check"), nil, nil
	}
	if model, err = rewrite.ToFP16(full); err == nil {
		row, err = t.measure(model, FP16)
	}
	if err == nil || errors.Is(err, ErrLost) || errors.Is(err, errPlaceAgain) {
		return row, model, err
	}
	return q.newRow(FP16, false, "cannot run: "+err.Error()), nil, nil
}

// rejectFP16 makes the model return to FP32, if it runs in FP16.
func (q *batchQueue) rejectFP16() {
	if q.half.Load() {
		q.halfFailed.Store(true)
		q.placeAgain.Store(true)
		for _, n := range q.networks {
			n.loadedAt.Store(0)
		}
	}
}

func (q *batchQueue) newRow(p Precision, placed bool, why string) Placement {
	return Placement{Model: q.session.name, Device: q.gpu.Name(), Precision: p, Placed: placed, Why: why}
}

// report keeps the rows of a placement, and passes them to Config.Placed after the CPU's.
func (q *batchQueue) report(rows ...Placement) {
	q.rows.Store(&rows)
	if tell := q.session.rt.onPlaced; tell != nil {
		tell(append([]Placement{q.session.cpuRow(rows)}, rows...))
	}
}

// cpuRow returns the CPU's row beside the given rows of GPUs.
func (s *Session) cpuRow(gpus []Placement) Placement {
	row := Placement{Model: s.name, Device: CPU, Precision: FP32, Placed: true, Why: "no GPU does better"}
	if t := s.cpuTime.Load(); t != nil {
		row.Single, row.PerPicture, row.Batch, row.Agreement = *t, *t, 1, 1
	}
	switch {
	case len(gpus) == 0:
		row.Why = "the only device"
	case slices.ContainsFunc(gpus, func(p Placement) bool { return p.Placed }):
		row.Placed, row.Why = false, "takes what the GPUs cannot"
	}
	return row
}

// Placements returns the rows of all open models, by model, each with the CPU first.
func (r *Runtime) Placements() (all []Placement) {
	r.mu.Lock()
	sessions := slices.SortedFunc(maps.Values(r.shared), func(a, b *sharedSession) int { return cmp.Compare(a.name, b.name) })
	r.mu.Unlock()
	for _, s := range sessions {
		var rows []Placement
		for _, c := range r.gpus() {
			rows = append(rows, s.rowsOn(c)...)
		}
		all = append(append(all, s.cpuRow(rows)), rows...)
	}
	return all
}

// rowsOn returns the model's rows for a GPU, or one that says why it was not measured there.
func (s *Session) rowsOn(c *gpu) []Placement {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, l := range c.queues {
		if r := l.refusal.Load(); l.session == s && r != nil {
			return []Placement{l.newRow(FP32, false, "cannot run: "+r.cause)}
		}
		if rows := l.rows.Load(); l.session == s && rows != nil {
			return *rows
		}
	}
	why := "not measured: it is still loading, or the GPU has no room"
	switch {
	case len(s.gpuShapes) == 0:
		why = "not measured: its input is tiny"
	case c.problem != "":
		why = "not measured: the GPU is suspended"
	}
	return []Placement{{Model: s.name, Device: c.Name(), Precision: FP32, Why: why}}
}
