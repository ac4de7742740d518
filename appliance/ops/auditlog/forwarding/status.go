package forwarding

import (
	"context"
	"maps"
	"strings"
	"time"

	"gatehouse/store/audit"
)

// SinkStatus describes one sink. The lag is as of the last poll.
type SinkStatus struct {
	Name, Kind string
	Sent       uint64    // events sent since the start, repeats included
	Lag        int64     // events not yet sent
	LagSeconds float64   // age of the oldest unsent event
	Alarm      bool      // the oldest unsent event is older than Config.AlarmAfter, or the sink has been failing for that long
	LastError  string    // empty if the sink works
	Since      time.Time // when the sink last failed or recovered
}

// Status returns the status of each sink, in the order of the configuration.
func (f *Forwarder) Status() []SinkStatus {
	all := make([]SinkStatus, len(f.sinks))
	for i, s := range f.sinks {
		s.mu.Lock()
		all[i] = SinkStatus{Name: s.target.Name, Kind: s.target.Kind, Sent: s.sent, Lag: s.lag,
			LagSeconds: s.oldestUnsentAge().Seconds(), Alarm: s.alarm, LastError: s.lastError, Since: s.since}
		s.mu.Unlock()
	}
	return all
}

// logHead identifies a log and holds its current size.
type logHead struct {
	log, key, origin string
	size             int64
}

func (c *Config) readLogHead(log string) (logHead, error) {
	origin, size, err := c.Logs.Size(log)
	if err != nil {
		return logHead{}, sourceError(log, err)
	}
	key, err := logKey(origin)
	if err != nil {
		return logHead{}, sourceError(log, err)
	}
	return logHead{log, key, origin, size}, nil
}

// unsentEpochs returns the heads of a log's closed epochs that still have unsent events. A recovery can close
// a log before all of it was sent.
func (c *Config) unsentEpochs(h logHead, p positions) (left []logHead, err error) {
	at, known := p[h.key]
	if !known {
		at = position{origin: epochOrigin(h.key, 1)}
	}
	_, _, sent, err := audit.ParseOrigin(at.origin)
	if err != nil {
		return nil, err
	}
	_, _, present, err := audit.ParseOrigin(h.origin)
	for epoch := sent; epoch < present && err == nil; epoch++ {
		var old logHead
		// A log's name is its origin within the cluster.
		_, name, _ := strings.Cut(epochOrigin(h.key, epoch), "/")
		// If more events were sent than the log has, they were sent by a node that has since been lost.
		if old, err = c.readLogHead(name); err == nil && (old.origin != at.origin || at.next < old.size) && old.size > 0 {
			left = append(left, old)
		}
	}
	return left, err
}

// measureLag measures how far the sinks are behind. It reads their positions before the logs, so that no
// position appears to be beyond a log's end.
func (f *Forwarder) measureLag(ctx context.Context) {
	at := make([]positions, len(f.sinks))
	for i, s := range f.sinks {
		at[i] = s.positions()
	}
	logs, err := f.Logs.Logs()
	var heads []logHead
	for _, log := range logs {
		if h, err := f.readLogHead(log); err == nil { // the sinks report errors themselves
			heads = append(heads, h)
		}
	}
	for i, s := range f.sinks {
		if err == nil && at[i] != nil {
			due := heads
			for _, h := range heads {
				left, _ := f.unsentEpochs(h, at[i]) // the sinks report errors themselves
				due = append(left, due...)
			}
			s.measureLag(ctx, at[i], due)
		}
		s.updateAlarm()
	}
}

// positions returns a copy of the sink's positions, or nil if its start is not known yet.
func (s *sink) positions() positions {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.initialised && s.target.fromNow {
		return nil
	}
	return maps.Clone(s.at)
}

// pendingEvent is the oldest event of a log that a sink has not sent.
type pendingEvent struct {
	position
	since time.Time
}

func (s *sink) measureLag(ctx context.Context, p positions, heads []logHead) {
	var lag int64
	var oldest time.Time
	waits := map[string]pendingEvent{}
	for _, h := range heads {
		at := position{h.origin, p.nextSeq(h)}
		if at.next == h.size {
			continue
		}
		lag += h.size - at.next
		w, known := s.waits[h.origin]
		if !known || w.position != at {
			w = pendingEvent{at, s.eventTime(ctx, h.log, at.next)}
		}
		waits[h.origin] = w
		if oldest.IsZero() || w.since.Before(oldest) {
			oldest = w.since
		}
	}
	s.waits = waits
	s.mu.Lock()
	defer s.mu.Unlock()
	s.lag, s.oldest = lag, oldest
}

// updateAlarm raises or clears the alarm. A sink that has been failing for AlarmAfter also raises it, because
// the lag of an unreadable log cannot be measured.
func (s *sink) updateAlarm() {
	s.mu.Lock()
	defer s.mu.Unlock()
	late := s.oldestUnsentAge() > s.AlarmAfter || s.lastError != "" && s.Now().Sub(s.since) > s.AlarmAfter
	if late == s.alarm {
		return
	}
	if s.alarm = late; late {
		s.Log.Error("audit events have been waiting too long for a sink", "sink", s.target.Name, "events", s.lag,
			"age", s.oldestUnsentAge(), "error", s.lastError)
	} else {
		s.Log.Info("audit events are no longer delayed for a sink", "sink", s.target.Name, "events", s.lag)
	}
}

// eventTime returns the time of an event, or the current time if the event cannot be read.
func (s *sink) eventTime(ctx context.Context, log string, seq int64) time.Time {
	when := s.Now()
	_ = s.Logs.Scan(ctx, log, seq, seq+1, func(_ int64, leaf []byte) error { // the sink reports errors itself
		e := parseHeaderFields(leaf)
		if t, ok := e.time(); ok {
			when = t
		}
		return nil
	})
	return when
}

// oldestUnsentAge returns the age of the oldest unsent event. The caller holds s.mu.
func (s *sink) oldestUnsentAge() time.Duration {
	if s.lag == 0 {
		return 0
	}
	return max(0, s.Now().Sub(s.oldest)) // the nodes' clocks may differ
}
