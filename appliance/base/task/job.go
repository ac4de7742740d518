package task

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// Job is background work that advances in steps. Its progress belongs in the replicated state, so that a new leader
// can continue it.
type Job struct {
	// When says whether this node takes steps now. Nil means always.
	When func() bool
	// Step does a bounded amount of work. If it reports more, the next step follows at once.
	Step func(context.Context) (more bool, err error)
	// Rest, if not nil, is called instead of Step while When is false, to drop what only a working node keeps.
	Rest func(context.Context)
	// Every is the time from the start of a step to the next, unless Wake is signalled earlier.
	Every time.Duration
	Wake  <-chan struct{}
	// Trouble is the warning for a failed step. It is logged only if the error differs from the previous one.
	Trouble string
	Log     *slog.Logger
}

// UnsealedLeader returns the condition of a job that needs the keys, and that only one node may do at a time.
func UnsealedLeader(leading func() bool, k *keys.Store) func() bool {
	return func() bool { return leading() && !k.Sealed() }
}

// Run does the job until ctx is done.
func (j Job) Run(ctx context.Context) {
	said := ""
	for range Every(ctx, j.Every, j.Wake) {
		for more := true; more && ctx.Err() == nil; {
			var err error
			more, err = j.step(ctx)
			if err == nil || ctx.Err() != nil || errors.Is(err, keys.ErrSealed) || errors.Is(err, state.ErrClosed) {
				said = ""
			} else if err.Error() != said {
				said = err.Error()
				j.Log.Warn(j.Trouble, "error", err)
			}
		}
	}
}

func (j Job) step(ctx context.Context) (more bool, err error) {
	if j.When == nil || j.When() {
		return j.Step(ctx)
	}
	if j.Rest != nil {
		j.Rest(ctx)
	}
	return false, nil
}
