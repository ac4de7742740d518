package health

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"golang.org/x/time/rate"

	"gatehouse/appliance/base/task"
	"gatehouse/store/state"
)

const (
	// inspectRate limits the background check of the state, in bytes per second. We chose a fifth of a SATA
	// disk's read rate; 14 GB take two minutes.
	inspectRate = 100 << 20
	// inspectBurst is the most that is read at once. No page of the state is larger.
	inspectBurst = 16 << 20
	// The check waits for startup to finish, because that reads from the same disk. It polls every
	// inspectPoll, for at most inspectWait: the pages that it has yet to read cannot be reused meanwhile.
	inspectPoll = 500 * time.Millisecond
	inspectWait = 2 * time.Minute
)

// Inspector reads every page of the state file in the background, to find damage before a request does.
type Inspector struct {
	State    *state.State
	Started  func() bool     // reports whether the node has finished starting
	Replaced <-chan struct{} // signals that another node has sent its state
	Log      *slog.Logger
}

// Run checks the pages that startup has not read, and every state that another node sends later, until ctx
// ends. It returns the state's error if a check fails.
func (i Inspector) Run(ctx context.Context) error {
	for {
		if err := i.inspectOnce(ctx); err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return nil
		case <-i.Replaced:
		}
	}
}

func (i Inspector) inspectOnce(ctx context.Context) error {
	for late := time.Now().Add(inspectWait); time.Now().Before(late) && !i.Started(); {
		if task.Sleep(ctx, inspectPoll) != nil {
			return nil
		}
	}
	pace, start := rate.NewLimiter(inspectRate, inspectBurst), time.Now()
	var all int64
	err := i.State.Inspect(func(bytes int) error {
		all += int64(bytes)
		return pace.WaitN(ctx, bytes)
	})
	switch {
	case ctx.Err() != nil, errors.Is(err, state.ErrClosed):
		return nil
	case err == nil && all > 0:
		i.Log.Info("every page of the state was read and is intact", "bytes", all, "seconds", time.Since(start).Seconds())
	}
	return err
}
