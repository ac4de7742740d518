package task

import (
	"context"
	"sync"
	"time"
)

// progressEvery is the least time between two calls of a listener. The limits that listeners postpone are far longer.
const progressEvery = time.Second

type progressKey struct{}

// WithProgress returns a context whose work calls listen while it gets further, so that a time limit can apply to a stall
// instead of to work that grows. Calls never overlap.
func WithProgress(ctx context.Context, listen func()) context.Context {
	var mu sync.Mutex
	var last time.Time
	return context.WithValue(ctx, progressKey{}, func() {
		mu.Lock()
		defer mu.Unlock()
		if time.Since(last) >= progressEvery {
			last = time.Now()
			listen()
		}
	})
}

// NoteProgress tells the listener of ctx, if it has one, that the work has got further.
func NoteProgress(ctx context.Context) {
	if note, ok := ctx.Value(progressKey{}).(func()); ok {
		note()
	}
}
