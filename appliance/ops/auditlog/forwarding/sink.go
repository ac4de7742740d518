package forwarding

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"sync"
	"time"

	"gatehouse/appliance/base/task"
	"gatehouse/store/disk"
)

const (
	// maxBatch is the most bytes that a sink buffers and sends at a time.
	maxBatch = 256 << 10
	// headerOverhead bounds the bytes that a message adds to its event. The header fields take at most 720.
	headerOverhead = 1 << 10
	// The cursor is saved after unsavedEvents events or after unsavedTime, which bounds what is sent again
	// after a crash.
	unsavedEvents = 1000
	unsavedTime   = time.Second
	// lastConfirmation is how long a stopping node waits for the receiver.
	lastConfirmation = time.Second
	// batchDelay is how long an idle sink waits for more events after the first, so that a file is not synced
	// for each one.
	batchDelay = 100 * time.Millisecond
)

// receiver is the destination of a sink: a file or a syslog server.
type receiver interface {
	// append adds an event, a line of JSON, to a batch.
	append(batch, line []byte) []byte
	// send returns nil once the batch has left. After an error, the batches since the last confirm may be lost too.
	send(ctx context.Context, batch []byte) error
	// confirm returns nil if the receiver has all batches since the last call.
	confirm(ctx context.Context) error
	// isBroken reports whether confirm would fail at once.
	isBroken() bool
	close()
}

type sink struct {
	*Config
	target Target
	path   string // path of the cursor file
	out    receiver
	wakeup chan struct{}

	batch       []byte
	limit       int                     // current batch size limit; shrinks after a failure
	unsaved     int                     // events sent since the cursor was saved
	changed     bool                    // the cursor differs from the saved one
	saved       time.Time               // last attempt to save the cursor
	saveErr     error                   // result of that attempt
	unconfirmed time.Time               // when the oldest unconfirmed batch was sent; zero if there is none
	waits       map[string]pendingEvent // used only by Forwarder.pollSinks

	mu          sync.Mutex
	at          positions // how far the logs were sent
	confirmed   positions // how far the receiver is known to have them; the cursor
	fromLeader  positions // positions received from the leader; nil if there are no new ones
	initialised bool      // the start positions in at have been set
	sent        uint64
	lag         int64
	oldest      time.Time
	alarm       bool
	lastError   string
	since       time.Time
}

func newSink(c *Config, t Target) (*sink, error) {
	s := &sink{Config: c, target: t, path: cursorPath(c.Dir, t.Name), wakeup: make(chan struct{}, 1), limit: maxBatch, since: c.Now()}
	switch t.Kind {
	case KindSyslog:
		if _, err := t.tlsConfig(); err != nil { // not fatal: the files are read again for each connection
			c.Log.Error("a sink's certificates cannot be used", "sink", t.Name, "error", err)
		}
		s.out = c.newSyslogReceiver(t)
	case KindFile:
		s.out = &fileReceiver{path: t.path, log: c.Log}
	default:
		return nil, fmt.Errorf("%w: the target was not created by ParseSink", ErrSink)
	}
	at, err := readCursor(s.path, t.Name)
	if errors.Is(err, ErrCursor) {
		aside := s.path + ".damaged"
		c.Log.Warn("a cursor is damaged: all events are sent again", "sink", t.Name, "error", err, "kept", aside)
		at, err = positions{}, replaceCursor(s.path, aside, t.Name)
	}
	if err != nil {
		return nil, err
	}
	if s.initialised = at != nil; s.initialised {
		s.at = at
	} else {
		s.at = positions{}
	}
	s.confirmed = maps.Clone(s.at)
	return s, nil
}

func (s *sink) wake() { task.Signal(s.wakeup) }

// run sends until ctx ends. It fails only if the cursor cannot be synced to disk.
func (s *sink) run(ctx context.Context) error {
	defer s.out.close()
	failures := 0
	for ctx.Err() == nil {
		more, err := s.sendRound(ctx)
		if errors.Is(s.saveErr, disk.ErrSync) {
			return s.saveErr
		}
		if ctx.Err() != nil {
			break // err only reports the cancellation
		}
		s.setError(errors.Join(err, s.saveErr))
		switch {
		case errors.Is(err, ErrUndelivered):
			failures++
			_ = task.Sleep(ctx, s.Backoff(failures))
			continue
		case !more:
			select {
			case <-s.wakeup:
				_ = task.Sleep(ctx, batchDelay)
			case <-ctx.Done():
			}
		}
		failures = 0
	}
	last, cancel := context.WithTimeout(context.WithoutCancel(ctx), lastConfirmation)
	defer cancel()
	_ = s.confirm(last, true) // without it, the next start sends these events again
	s.saveCursor(true)
	if errors.Is(s.saveErr, disk.ErrSync) {
		return s.saveErr
	}
	s.setError(s.saveErr)
	return nil
}

// sendRound sends one batch from each log that has unsent events, so that a long or unreadable log does not
// delay the others.
func (s *sink) sendRound(ctx context.Context) (more bool, err error) {
	defer s.saveCursor(false)
	leads := s.IsLeader == nil || s.IsLeader()
	if err := s.confirm(ctx, !leads); err != nil {
		return false, err
	}
	if !leads {
		s.adoptLeaderPositions()
		return false, nil
	}
	logs, err := s.Logs.Logs()
	if err != nil {
		return false, fmt.Errorf("%w: %w", ErrSource, err)
	}
	if err := s.initPositions(logs); err != nil {
		return false, err
	}
	var errs []error
	for _, log := range logs {
		left, err := s.sendNextBatch(ctx, log)
		more = more || left
		if err != nil {
			errs = append(errs, err)
		}
		if errors.Is(err, ErrUndelivered) || ctx.Err() != nil {
			break
		}
	}
	return more, errors.Join(errs...)
}

// initPositions sets the start positions of a new sink.
func (s *sink) initPositions(logs []string) error {
	if s.initialised { // no lock needed: only this goroutine writes it
		return nil
	}
	at := positions{}
	if s.target.fromNow {
		for _, log := range logs {
			h, err := s.readLogHead(log)
			if err != nil {
				return err
			}
			at[h.key] = position{h.origin, h.size}
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.at, s.confirmed, s.initialised, s.changed = at, maps.Clone(at), true, true
	return nil
}

// sendNextBatch sends the next batch of a log, closed epochs first, and reports whether more is left.
func (s *sink) sendNextBatch(ctx context.Context, log string) (left bool, err error) {
	h, err := s.readLogHead(log)
	if err != nil {
		return false, err
	}
	closed, err := s.unsentEpochs(h, s.at) // no lock needed: only this goroutine writes s.at
	if err != nil {
		return false, sourceError(log, err)
	}
	if len(closed) > 0 {
		_, err := s.sendBatch(ctx, closed[0])
		return err == nil, err
	}
	return s.sendBatch(ctx, h)
}

// sendBatch sends one batch of a log, and reports whether more is left.
func (s *sink) sendBatch(ctx context.Context, h logHead) (left bool, err error) {
	at, other := s.at.lookup(h)
	if other != "" {
		s.Log.Warn("an audit log is not the one that was forwarded before: it is sent again from the beginning",
			"sink", s.target.Name, "log", h.origin, "because", other)
		s.setPosition(h.key, at, 0)
	}
	if at.next == h.size {
		return false, nil
	}
	next, err := s.fillBatch(ctx, h, at.next)
	if next > at.next { // send the events before an unreadable one
		if err := s.out.send(ctx, s.batch); err != nil {
			return false, s.rewind(err)
		}
		s.setPosition(h.key, position{h.origin, next}, int(next-at.next))
		// After a failure each batch is confirmed, so that a receiver that often breaks the connection still gets on.
		if err := s.confirm(ctx, s.target.Kind == KindFile || s.limit < maxBatch); err != nil {
			return false, err
		}
		s.limit = min(2*s.limit, maxBatch)
		s.saveCursor(false)
	}
	if err != nil {
		return false, sourceError(h.log, err)
	}
	return next < h.size, nil
}

// errBatchFull ends a scan.
var errBatchFull = errors.New("the batch is full")

// fillBatch fills the batch with at least one event, and returns the next sequence number.
func (s *sink) fillBatch(ctx context.Context, h logHead, from int64) (next int64, err error) {
	s.batch, next = s.batch[:0], from
	err = s.Logs.Scan(ctx, h.log, from, min(h.size, from+unsavedEvents), func(seq int64, leaf []byte) error {
		if seq != next {
			return fmt.Errorf("got event %d instead of %d", seq, next)
		}
		l := jsonLine(h.origin, seq, leaf)
		if len(s.batch) > 0 && len(s.batch)+len(l)+headerOverhead > s.limit {
			return errBatchFull
		}
		s.batch = s.out.append(s.batch, l)
		next++
		return nil
	})
	if errors.Is(err, errBatchFull) {
		err = nil
	} else if err == nil && next == from {
		err = fmt.Errorf("event %d is missing", from)
	}
	return next, err
}

// setPosition sets the position in a log and counts the events that were sent.
func (s *sink) setPosition(key string, to position, events int) {
	if s.unsaved += events; s.unconfirmed.IsZero() {
		s.unconfirmed = time.Now()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.at[key] = to
	s.sent += uint64(events)
}

// confirm advances the cursor to what was sent, if the receiver confirms that, and otherwise goes back to the cursor.
// Unless now is set, it waits until the oldest batch is as old as the timeout, because it costs a connection.
func (s *sink) confirm(ctx context.Context, now bool) error {
	if s.unconfirmed.IsZero() || !now && !s.out.isBroken() && time.Since(s.unconfirmed) < s.Timeout {
		return nil
	}
	if err := s.out.confirm(ctx); err != nil {
		return s.rewind(err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.confirmed, s.unconfirmed, s.changed = maps.Clone(s.at), time.Time{}, true
	return nil
}

// rewind goes back to the cursor after a failure, and returns that as ErrUndelivered. It shrinks the batch, or a receiver
// that cannot accept all of it within the timeout would get the same batch for ever.
func (s *sink) rewind(cause error) error {
	s.limit = max(s.limit/2, 1)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.at, s.unconfirmed = maps.Clone(s.confirmed), time.Time{}
	return fmt.Errorf("%w: %w", ErrUndelivered, cause)
}

// saveCursor saves the cursor if that is due or now is set. The sink continues after a failure, because
// delivering events matters more than avoiding duplicates.
func (s *sink) saveCursor(now bool) {
	if !s.changed || !now && s.unsaved < unsavedEvents && s.Now().Sub(s.saved) < unsavedTime {
		return
	}
	s.saved = s.Now()
	s.saveErr = writeCursor(s.path, s.target.Name, s.confirmed)
	if s.saveErr == nil {
		s.unsaved, s.changed = 0, false
	}
}

// setError records the sink's current error, and logs when the sink fails or recovers.
func (s *sink) setError(err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	was := s.lastError
	if s.lastError = ""; err != nil {
		s.lastError = err.Error()
	}
	switch {
	case was == "" && err != nil:
		s.since = s.Now()
		s.Log.Warn("audit events are not forwarded", "sink", s.target.Name, "error", err)
	case was != "" && err == nil:
		s.since = s.Now()
		s.Log.Info("audit events are forwarded again", "sink", s.target.Name)
	}
}

func sourceError(log string, err error) error {
	return fmt.Errorf("%w: %s: %w", ErrSource, log, err)
}

// Limits of the delay before a retry.
const (
	minBackoff = time.Second
	maxBackoff = time.Minute
)

// backoff returns a random delay of up to 2ⁿ seconds after n consecutive failures, so that nodes do not all
// reconnect to a recovering receiver at once.
func backoff(n int) time.Duration {
	most := min(minBackoff<<min(n, 6), maxBackoff) // 2⁶ s already exceeds maxBackoff
	return minBackoff + rand.N(most-minBackoff+1)
}
