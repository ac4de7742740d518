package document

import (
	"cmp"
	"context"
	"maps"
	"weak"

	"gatehouse/engine/onnx"
	"gatehouse/engine/picture"
)

// Costs are about milliseconds of one core. They follow from the size of the input, so that a result does not depend on the machine.
const (
	detectorCost   = 0.00035 // for each pixel
	generalCost    = 0.09    // for each column of a line
	smallModelCost = 0.004
)

// work runs the models on one picture and its parts, within one budget. Once that is exhausted, or a model has failed, it finds and
// reads nothing more. The caller must therefore ask isExhausted and failure before it believes that something is absent.
//
// It remembers its results, but charges each reading once for those that it uses,
// so that a second reading of a picture ends as a first one would.
type work struct {
	*textModels
	bill       bill
	budget     float64
	err        error
	detected   map[detectionKey][]box
	recognised map[lineKey][]onnx.Step
}

// bill is what a reading has been charged for.
type bill struct {
	total float64
	items map[any]bool // by detectionKey or lineKey
}

// detectionKey and lineKey name a result without keeping its picture in memory.
type detectionKey struct {
	p      weak.Pointer[picture.Picture]
	region region
}

type lineKey struct {
	model *recogniser
	p     weak.Pointer[picture.Picture]
	cut   cut
}

// newWork returns the work on a new picture. It has no budget before begin.
func (m *textModels) newWork() *work {
	return &work{textModels: m, detected: map[detectionKey][]box{}, recognised: map[lineKey][]onnx.Step{}}
}

// begin starts a reading of the picture, or continues one that had run up a bill.
func (w *work) begin(budget float64, from bill) {
	w.budget, w.bill, w.err = budget, bill{from.total, map[any]bool{}}, nil
	maps.Copy(w.bill.items, from.items)
}

// charge adds a result to the bill unless it is on it, and reports whether it is now.
func (w *work) charge(ctx context.Context, key any, cost float64) bool {
	if !w.bill.items[key] {
		w.bill.total += cost
		w.bill.items[key] = !w.isOver(ctx)
	}
	return w.bill.items[key] && w.err == nil
}

// isHalfSpent reports whether a search should stop, to leave enough for the checks.
func (w *work) isHalfSpent() bool { return 2*w.bill.total > w.budget }

// isExhausted reports whether something was left unread for lack of budget.
func (w *work) isExhausted() bool { return w.bill.total > w.budget }

// isOver reports whether nothing more will be read.
func (w *work) isOver(ctx context.Context) bool { return w.failure(ctx) != nil || w.isExhausted() }

// failure returns the first error of a model, or that of ctx.
func (w *work) failure(ctx context.Context) error { return cmp.Or(w.err, ctx.Err()) }
