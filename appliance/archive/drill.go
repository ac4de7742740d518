package archive

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"time"

	"gatehouse/appliance/access"
	"gatehouse/store/audit"
	"gatehouse/store/backup"
	"gatehouse/store/command"
)

const (
	// drillEvery so often the backup is restored to see that it works, and
	// drillAgain after one that failed.
	drillEvery = 7 * 24 * time.Hour
	drillAgain = 24 * time.Hour
	// undrilled for so long there is an alarm: a week, and a day.
	undrilled = drillEvery + 24*time.Hour
)

// drill where it is time for one: the nodes wait an hour each for those before them.
func (a *Archiver) drill(ctx context.Context) error {
	a.mu.Lock()
	s, now := a.status, a.Now()
	last := s.Enabled.Add(-drillEvery)
	if s.Drilled.After(last) {
		last = s.Drilled
	}
	// A new backup has all pictures only after a while.
	due := !s.Copied.IsZero() && !a.pass.IsZero() && now.Sub(last) >= drillEvery+time.Duration(a.place())*360*a.Every && now.Sub(a.tried) >= drillAgain
	if due {
		a.tried = now
	}
	a.mu.Unlock()
	if !due {
		return a.failed // until it is tried again
	}
	a.failed = nil
	o, err := a.open(ctx)
	if o == nil || err != nil {
		return err
	}
	facts, err := a.tryOut(ctx, o)
	if err == nil {
		err = o.Drilled(ctx, now)
	}
	e := &command.Event{Action: string(audit.BackupDrill), ObjectType: "backup", Result: string(audit.OK), Facts: facts}
	if err != nil {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		e.Result, e.Reason = string(audit.Failed), reasonOf(err)
		a.failed = fmt.Errorf("a drill has failed: %w", err)
	}
	return errors.Join(a.failed, a.Record(ctx, access.Caller{}, e))
}

func (a *Archiver) tryOut(ctx context.Context, o *opened) (map[string]string, error) {
	size, err := o.Room(ctx, o.branch)
	if err != nil {
		return nil, err
	}
	if !a.Room(uint64(size)) {
		return nil, fmt.Errorf("%w: it needs %d MiB on the data disk. Free some space, or run 'gatehouse backup drill' elsewhere", errRoom, size>>20)
	}
	facts, err := a.Drill(ctx, o.Archive, o.keys, o.branch, filepath.Join(a.Dir, "drill"))
	return maps.Clone(facts), err
}

var errRoom = errors.New("there is no room for it")

// reasonOf a failure, for the audit log.
func reasonOf(err error) string {
	switch {
	case errors.Is(err, errRoom):
		return "no_room"
	case errors.Is(err, backup.ErrMissing):
		return "piece_missing"
	case errors.Is(err, backup.ErrDamaged):
		return "piece_damaged"
	}
	return "failed"
}
