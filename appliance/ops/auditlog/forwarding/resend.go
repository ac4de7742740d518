package forwarding

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sort"
	"time"
)

// ErrRange means that a Range names no log or no syslog sink of this node.
var ErrRange = errors.New("nothing can be sent again")

// Range selects events of the current epoch. Its zero value selects all.
type Range struct {
	Sink         string    // the name of one syslog sink
	Log          string    // a tenant, or the system log
	From, To     int64     // sequence numbers; To is exclusive, and 0 means the end
	Since, Until time.Time // Until is exclusive
}

// Resend sends a range of events to the syslog sinks again, on connections of its own, and returns how many each has
// confirmed. It leaves the cursors alone, so any node can do it. Errors: ErrRange, ErrUndelivered, ErrSource.
func (f *Forwarder) Resend(ctx context.Context, r Range) (events int64, err error) {
	logs, err := f.Logs.Logs()
	if err != nil {
		return 0, fmt.Errorf("%w: %w", ErrSource, err)
	}
	if logs = slices.DeleteFunc(slices.Clone(logs), func(log string) bool { return r.Log != "" && log != r.Log }); len(logs) == 0 {
		return 0, fmt.Errorf("%w: there is no log %.64q", ErrRange, r.Log)
	}
	err = fmt.Errorf("%w: this node has no such syslog sink", ErrRange)
	for _, t := range f.Sinks {
		if t.Kind != KindSyslog || r.Sink != "" && t.Name != r.Sink {
			continue
		}
		s := &sink{Config: &f.Config, target: t, out: f.newSyslogReceiver(t), limit: maxBatch}
		if events, err = s.resend(ctx, logs, r); err != nil {
			return 0, fmt.Errorf("sink %s: %w", t.Name, err)
		}
	}
	return events, err
}

func (s *sink) resend(ctx context.Context, logs []string, r Range) (events int64, err error) {
	defer s.out.close()
	for _, log := range logs {
		h, err := s.readLogHead(log)
		if err != nil {
			return 0, err
		}
		if r.To > 0 {
			h.size = min(h.size, r.To)
		}
		if !r.Until.IsZero() {
			h.size = s.firstEventFrom(ctx, h, r.Until)
		}
		for next := max(r.From, s.firstEventFrom(ctx, h, r.Since)); next < h.size; {
			end, err := s.fillBatch(ctx, h, next)
			if err != nil {
				return 0, sourceError(log, err)
			}
			if err := s.out.send(ctx, s.batch); err != nil {
				return 0, fmt.Errorf("%w: %w", ErrUndelivered, err)
			}
			events, next = events+end-next, end
		}
	}
	if err := s.out.confirm(ctx); err != nil {
		return 0, fmt.Errorf("%w: %w", ErrUndelivered, err)
	}
	return events, nil
}

// firstEventFrom returns the sequence number of a log's first event at or after t. The nodes' clocks agree to within
// seconds, and so does the order of the events.
func (s *sink) firstEventFrom(ctx context.Context, h logHead, t time.Time) int64 {
	return int64(sort.Search(int(h.size), func(seq int) bool { return !s.eventTime(ctx, h.log, int64(seq)).Before(t) }))
}
