package kyc

import (
	"context"
	"sync"
	"time"
)

const (
	// maxRowsInFlight keeps a node busy. It enrols one face at a time, so more would only wait there.
	maxRowsInFlight = 8
	// slowAnswer is the time from which fewer rows are sent. A node ends a request that has stalled for many times as long.
	slowAnswer = 10 * time.Second
	// A node is gone once it has taken no row for rowPatience, which outlasts an election and a restart, and has failed minFailures
	// times. The rows in flight may all stall together, so half of those were sent alone.
	rowPatience = 2 * time.Minute
	minFailures = 2 * maxRowsInFlight
)

// rowWindow limits the rows in flight to what a node answers promptly. It is safe for concurrent use.
type rowWindow struct {
	free chan struct{} // holds a token for each further row that may be sent

	mu           sync.Mutex
	size, flying int // flying includes the free tokens
	failures     int // since the last answer
	firstFailure time.Time
}

// newRowWindow begins with one row, because nothing is known about the node.
func newRowWindow() *rowWindow {
	w := &rowWindow{free: make(chan struct{}, maxRowsInFlight), size: 1, flying: 1}
	w.free <- struct{}{}
	return w
}

// enter waits until a row may be sent. The caller must then call answered or failed.
func (w *rowWindow) enter(ctx context.Context) error {
	select {
	case <-w.free:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// answered records how long an answer took. One that is not final says nothing about the work that a row takes.
func (w *rowWindow) answered(took time.Duration, isFinal bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.failures = 0
	switch {
	case took > slowAnswer:
		w.leave(w.size / 2)
	case took < slowAnswer/2 && isFinal:
		w.leave(w.size + 1)
	default:
		w.leave(w.size)
	}
}

// failed records a row that must be sent again. It returns for how long all have failed, and whether to give up.
func (w *rowWindow) failed() (silence time.Duration, isGone bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.failures++; w.failures == 1 {
		w.firstFailure = time.Now()
	}
	w.leave(w.size / 2)
	silence = time.Since(w.firstFailure)
	return silence, w.failures >= minFailures && silence >= rowPatience
}

// leave ends a row's flight, and gives the window a new size.
func (w *rowWindow) leave(size int) {
	w.size = min(max(size, 1), maxRowsInFlight)
	for w.flying--; w.flying > w.size; w.flying-- {
		select {
		case <-w.free:
		default:
			return
		}
	}
	for ; w.flying < w.size; w.flying++ {
		w.free <- struct{}{}
	}
}
