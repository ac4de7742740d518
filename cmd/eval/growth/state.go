package growth

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"gatehouse/cmd/eval/figure"
)

const stateRounds = 5

// operation is a command or query whose cost should not depend on the amount of data.
type operation struct {
	name, text string
	run        func(*bank) error
}

func operations() []operation {
	return []operation{
		{"verification", "the five commands of a verification", (*bank).verify},
		{"tick", "a TICK, and the check for due work", (*bank).tick},
		{"claim", "claiming the most urgent case, and releasing it", (*bank).claimAndRelease},
		{"session_page", "the newest 50 sessions", (*bank).listSessions},
		{"case_page", "the first 50 cases, and the queue's counts", (*bank).listCases},
	}
}

// compareStates compares a state that has the given number of sessions with a larger one.
func compareStates(ctx context.Context, r *figure.Report, sessions int) (err error) {
	if err := os.MkdirAll(figure.BuildDir, 0o755); err != nil {
		return err
	}
	dir, err := os.MkdirTemp(figure.BuildDir, "growth-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	var banks [2]*bank
	var file, heap [2]float64
	for i, n := range []int{sessions, factor * sessions} {
		before := liveHeap()
		if banks[i], err = openBank(filepath.Join(dir, fmt.Sprint(n, ".db"))); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, banks[i].state.Close()) }()
		size, err := banks[i].fill(ctx, n)
		if err != nil {
			return err
		}
		file[i], heap[i] = size/float64(n), (liveHeap()-before)/float64(n)
	}
	c := newComparison(r, "Ten times the sessions and cases", sessions, fmt.Sprintf("By the number of sessions, half of which have an open case. "+
		"Commands are applied to the state directly, with commits but without syncs. CPU time; medians of %d alternating rounds.", stateRounds))
	for _, o := range operations() {
		var costs [2][]cost
		for turn := range 2 * stateRounds {
			b, n := banks[turn%2], max(1, sessions/25)
			one, err := measure(float64(n), func() error { return b.repeat(o, n) })
			if err := errors.Join(err, ctx.Err()); err != nil {
				return fmt.Errorf("%s: %w", o.text, err)
			}
			costs[turn%2] = append(costs[turn%2], one)
		}
		c.addCosts(o.name, o.text, costs)
	}
	c.add("state_file", "the file, per session", "bytes", file[0], file[1])
	c.add("state_heap", "the heap that the open state keeps, per session", "bytes", heap[0], heap[1])
	r.Table(c.table)
	return nil
}

// repeat runs an operation n times, and commits.
func (b *bank) repeat(o operation, n int) error {
	for range n {
		if err := o.run(b); err != nil {
			return err
		}
	}
	return b.state.Commit()
}
