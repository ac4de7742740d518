// Package task runs a node's background work, on every node or on the leader only.
package task

import (
	"cmp"
	"context"
	"runtime/pprof"
	"sync"
	"time"
)

// Scope says which nodes of a cluster perform a periodic task.
type Scope int

// The scopes.
const (
	EveryNode Scope = iota
	Leader
)

// Task is a piece of background work. Loop, Critical and Periodic create one.
type Task struct {
	name string
	run  func(ctx context.Context, leading func() bool) error
}

// Loop returns a task that calls run once, on every node. Run must return when its context ends.
func Loop(name string, run func(context.Context)) Task {
	return Critical(name, func(ctx context.Context) error {
		run(ctx)
		return nil
	})
}

// Critical is like Loop, for work that is essential to the node: the Runner reports its error.
func Critical(name string, run func(context.Context) error) Task {
	return Task{name, func(ctx context.Context, _ func() bool) error { return run(ctx) }}
}

// Schedule says where and when a periodic task runs.
type Schedule struct {
	On    Scope
	Every time.Duration
	First time.Duration // the delay before the first step; zero means Every
}

// Periodic returns a task that calls step on a schedule. Steps never overlap. With the scope Leader, a
// step is skipped if the node does not lead when it is due. A step that has begun is not cancelled
// when the node loses the lead, so it must change the state only through Raft.
func Periodic(name string, s Schedule, step func(context.Context)) Task {
	return Task{name, func(ctx context.Context, leading func() bool) error {
		due := time.NewTimer(cmp.Or(s.First, s.Every))
		defer due.Stop()
		for {
			select {
			case <-ctx.Done():
				return nil
			case <-due.C:
			}
			due.Reset(s.Every)
			if s.On == EveryNode || leading() {
				step(ctx)
			}
		}
	}}
}

// Once returns tasks that each wait until isReady reports true, and then run as they would have.
func Once(isReady func() bool, tasks ...Task) (waiting []Task) {
	const pollEvery = 200 * time.Millisecond
	for _, t := range tasks {
		waiting = append(waiting, Task{t.name, func(ctx context.Context, leading func() bool) error {
			for !isReady() {
				if Sleep(ctx, pollEvery) != nil {
					return nil
				}
			}
			return t.run(ctx, leading)
		}})
	}
	return waiting
}

// Runner runs tasks that are stopped together.
type Runner struct {
	Leading func() bool // reports whether this node is the leader
	Failed  func(error) // receives the error of a critical task

	running sync.WaitGroup
}

// Start runs each task in a goroutine until ctx ends. The goroutine carries the task's name as a
// profiler label.
func (r *Runner) Start(ctx context.Context, tasks ...Task) {
	for _, t := range tasks {
		r.running.Go(func() {
			pprof.Do(ctx, pprof.Labels("task", t.name), func(ctx context.Context) {
				if err := t.run(ctx, r.Leading); err != nil {
					r.Failed(err)
				}
			})
		})
	}
}

// Wait blocks until all started tasks have returned.
func (r *Runner) Wait() { r.running.Wait() }
