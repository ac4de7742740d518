package onnx

import (
	"errors"
	"fmt"
	"strings"
	"time"
)

// What cannot run on a GPU runs on the CPU, is reported in DeviceStatus, and is tried again after gpuCooldown. No caller gets
// an error for it. A model that fails to load or warm up moves alone, unless the cause lies with the whole GPU.

// refusal records why a model does not run on a GPU that may still run others.
type refusal struct {
	cause string
	until time.Time
}

// moveToCPU takes the model, or the whole GPU, out of use after an error.
func (q *batchQueue) moveToCPU(err error) {
	g := q.gpu
	err = fmt.Errorf("%s on %s: %w", q.session.name, g.Name(), err)
	// A recogniser of lines may differ from the CPU on a sound GPU, if its rewrite does not hide the margin.
	isWrong := errors.Is(err, errGPUMismatch) && q.session.lines == nil
	if isWrong || errors.Is(err, ErrLost) || errors.Is(err, ErrOutOfMemory) || errors.Is(err, ErrUnusable) {
		g.recordFailure(err)
		return
	}
	g.modelFailures.Add(1)
	q.refusal.Store(&refusal{err.Error(), time.Now().Add(gpuCooldown)})
	for _, n := range q.networks {
		n.loadedAt.Store(0)
	}
	g.outdated.Store(true)
	time.AfterFunc(gpuCooldown, func() { g.outdated.Store(true) })
}

// isDue reports whether the model may be loaded. r is nil if it was not refused.
func (r *refusal) isDue(now time.Time) bool { return r == nil || !now.Before(r.until) }

// forgetRefusals ends the refusals of the models that were due at the given time, and have not failed again.
func (g *gpu) forgetRefusals(tried time.Time) {
	for _, n := range g.networks() {
		if r := n.queue.refusal.Load(); r.isDue(tried) {
			n.queue.refusal.CompareAndSwap(r, nil)
		}
	}
}

// refusals describes the models that the GPU has refused, and reports whether it has no others.
func (g *gpu) refusals() (text string, all bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	var names []string
	for _, q := range g.queues {
		if r := q.refusal.Load(); r != nil {
			names, text = append(names, q.session.name), r.cause
		}
	}
	if len(names) == 0 {
		return "", false
	}
	return fmt.Sprintf("the CPU runs %s: %s", strings.Join(names, ", "), text), len(names) == len(g.queues)
}
