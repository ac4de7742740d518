package ocr

import (
	"cmp"
	"context"
	"maps"
	"math"
	"weak"

	"gatehouse/engine/document/geom"
	"gatehouse/engine/onnx"
	"gatehouse/engine/picture"
)

// Costs are about milliseconds of one core. They follow from the size of the input, so that a result does not depend on the machine.
const (
	detectorCost   = 0.00035 // for each pixel
	generalCost    = 0.09    // for each column of a line
	westernCost    = 0.045
	smallModelCost = 0.0035
)

// Work runs the models on one picture and its parts, within one budget. Once that is exhausted, or a model has failed, it finds and
// reads nothing more. The caller must therefore ask IsExhausted and Failure before it believes that something is absent.
//
// It remembers its results, but charges each reading once for those that it uses,
// so that a second reading of a picture ends as a first one would.
type Work struct {
	*Models
	Bill       Bill
	budget     float64
	err        error
	detected   map[detectionKey][]geom.Box
	recognised map[lineKey][]onnx.Step
	spelled    map[spellingKey]Spelling
}

// Bill is what a reading has been charged for.
type Bill struct {
	Total float64
	items map[any]bool // by detectionKey, lineKey or spellingKey
}

// detectionKey and lineKey name a result without keeping its picture in memory.
type detectionKey struct {
	p      weak.Pointer[picture.Picture]
	region Region
}

type lineKey struct {
	model *Recogniser
	p     weak.Pointer[picture.Picture]
	cut   Cut
}

// NewWork returns the work on a new picture. It has no budget before Begin.
func (m *Models) NewWork() *Work {
	return &Work{Models: m, detected: map[detectionKey][]geom.Box{}, recognised: map[lineKey][]onnx.Step{}, spelled: map[spellingKey]Spelling{}}
}

// Begin starts a reading of the picture, or continues one that had run up a bill.
func (w *Work) Begin(budget float64, from Bill) {
	w.budget, w.Bill, w.err = budget, Bill{from.Total, map[any]bool{}}, nil
	maps.Copy(w.Bill.items, from.items)
}

// charge adds a result to the bill unless it is on it, and reports whether it is now.
func (w *Work) charge(ctx context.Context, key any, cost float64) bool {
	if !w.Bill.items[key] {
		w.Bill.Total += cost
		w.Bill.items[key] = !w.IsOver(ctx)
	}
	return w.Bill.items[key] && w.err == nil
}

// Exhaust records that the caller leaves something unread, because there is too much of it.
func (w *Work) Exhaust() { w.Bill.Total = math.Inf(1) }

// IsHalfSpent reports whether a search should stop, to leave enough for the checks.
func (w *Work) IsHalfSpent() bool { return 2*w.Bill.Total > w.budget }

// IsExhausted reports whether something was left unread for lack of budget.
func (w *Work) IsExhausted() bool { return w.Bill.Total > w.budget }

// IsOver reports whether nothing more will be read.
func (w *Work) IsOver(ctx context.Context) bool { return w.Failure(ctx) != nil || w.IsExhausted() }

// Failure returns the first error of a model, or that of ctx.
func (w *Work) Failure(ctx context.Context) error { return cmp.Or(w.err, ctx.Err()) }
