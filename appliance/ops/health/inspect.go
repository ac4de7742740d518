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
	// inspectBurst is the most that one read counts for.
	inspectBurst = 16 << 20
	// The check waits for startup to finish, because that reads from the same disk. It polls every
	// inspectPoll, for at most inspectWait: the pages that it has yet to read cannot be reused meanwhile.
	inspectPoll = 500 * time.Millisecond
	inspectWait = 2 * time.Minute
	// The pause after a check is inspectPauseFactor times its duration, within limits: a small state is checked every
	// minute, and the largest daily.
	inspectPauseFactor = 200
	minInspectPause    = time.Minute
	maxInspectPause    = 24 * time.Hour
)

// Inspector reads every page and row of the state in the background, to find damage before a request does.
type Inspector struct {
	State    *state.State
	Started  func() bool     // reports whether the node has finished starting
	Replaced <-chan struct{} // signals that another node has sent its state
	Log      *slog.Logger
}

// Run checks the state after the start, after another node has sent one, and regularly, until ctx
// ends. It returns the state's error if a check fails.
func (i Inspector) Run(ctx context.Context) error {
	for late := time.Now().Add(inspectWait); time.Now().Before(late) && !i.Started(); {
		if task.Sleep(ctx, inspectPoll) != nil {
			return nil
		}
	}
	for level := slog.LevelInfo; ; {
		start := time.Now()
		if err := i.inspectOnce(ctx, level); err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return nil
		case <-i.Replaced:
			level = slog.LevelInfo
		case <-time.After(min(max(inspectPauseFactor*time.Since(start), minInspectPause), maxInspectPause)):
			level = slog.LevelDebug
		}
	}
}

func (i Inspector) inspectOnce(ctx context.Context, level slog.Level) error {
	pace, start := rate.NewLimiter(inspectRate, inspectBurst), time.Now()
	var all int64
	err := i.State.Inspect(func(bytes int) error {
		all += int64(bytes)
		return pace.WaitN(ctx, min(bytes, inspectBurst))
	})
	switch {
	case ctx.Err() != nil, errors.Is(err, state.ErrClosed):
		return nil
	case err == nil:
		i.Log.Log(ctx, level, "every page of the state was read and is intact", "bytes", all, "seconds", time.Since(start).Seconds())
	}
	return err
}
