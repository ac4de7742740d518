package forwarding

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"sync"
	"time"

	"gatehouse/appliance/base/task"
	"gatehouse/store/disk"
)

// Source provides this node's audit logs.
type Source interface {
	// Logs returns the names of all logs: the tenants' and the system log.
	Logs() ([]string, error)
	// Size returns a log's origin, with the epoch, and its size. It counts only durable events, which survive
	// a restart: a log that is shorter than what was sent is taken to be restored, and is sent from its
	// beginning.
	Size(log string) (origin string, size int64, err error)
	// Scan calls do for the leaves from ≤ seq < to, in order, and stops at do's first error. The leaf is
	// valid only during the call.
	Scan(ctx context.Context, log string, from, to int64, do func(seq int64, leaf []byte) error) error
}

// Config configures a Forwarder. Zero fields take the defaults given in parentheses.
type Config struct {
	Dir   string // holds the cursor files
	Sinks []Target
	Logs  Source
	// IsLeader reports whether this node forwards for its cluster (default: always). The other nodes track
	// the leader's progress through SetLeaderPositions.
	IsLeader func() bool
	// Poll is the interval between checks for new events (1 s).
	Poll time.Duration

	// Host, Node and Version identify the sender in syslog messages: the host name (the system's), the node
	// ID and the program version.
	Host, Node, Version string

	// Timeout limits connecting and each step of a transfer, and is the time between confirmations (10 s).
	Timeout time.Duration
	// Backoff returns the delay after n consecutive failures (random, 1 s to 60 s).
	Backoff func(n int) time.Duration
	// AlarmAfter is how long an event may wait for a sink before the alarm is raised (5 min).
	AlarmAfter time.Duration
	Log        *slog.Logger
	Now        func() time.Time
}

// Forwarder sends audit events to the configured sinks. It is safe for concurrent use.
type Forwarder struct {
	Config
	sinks []*sink
}

// New reads the cursors and returns a Forwarder, which sends nothing until Run is called. Unreadable
// certificates fail only their sink, not the node. A damaged cursor is set aside and its sink starts from the
// beginning, because duplicates are better than lost events.
func New(c Config) (*Forwarder, error) {
	c.setDefaults()
	if err := disk.MkdirAll(c.Dir); err != nil {
		return nil, err
	}
	f := &Forwarder{Config: c}
	if err := checkDistinct(c.Sinks); err != nil {
		return nil, err
	}
	for _, t := range c.Sinks {
		s, err := newSink(&f.Config, t)
		if err != nil {
			return nil, fmt.Errorf("sink %s: %w", t.Name, err)
		}
		f.sinks = append(f.sinks, s)
	}
	return f, nil
}

func (c *Config) setDefaults() {
	if c.Poll <= 0 {
		c.Poll = time.Second
	}
	if c.Timeout <= 0 {
		c.Timeout = 10 * time.Second
	}
	if c.Backoff == nil {
		c.Backoff = backoff
	}
	if c.AlarmAfter <= 0 {
		c.AlarmAfter = 5 * time.Minute
	}
	if c.Host == "" {
		c.Host, _ = os.Hostname() // on error the field stays empty
	}
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	if c.Now == nil {
		c.Now = time.Now
	}
}

// Run sends events until ctx ends. It fails only with disk.ErrSync, if a cursor could not be synced to disk.
func (f *Forwarder) Run(ctx context.Context) error {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	var running sync.WaitGroup
	errs := make([]error, len(f.sinks))
	for i, s := range f.sinks {
		running.Go(func() {
			if errs[i] = s.run(ctx); errs[i] != nil {
				stop()
			}
		})
	}
	f.pollSinks(ctx)
	running.Wait()
	return errors.Join(errs...)
}

// pollSinks periodically wakes the sinks and measures their lag, which a stuck sink cannot do itself.
func (f *Forwarder) pollSinks(ctx context.Context) {
	for task.Sleep(ctx, f.Poll) == nil {
		f.measureLag(ctx)
		for _, s := range f.sinks {
			s.wake()
		}
	}
}

// Errors of this package, wrapped with the sink or the file concerned.
var (
	// ErrSink means that a sink's address is invalid.
	ErrSink = errors.New("invalid sink address")
	// ErrCursor means that a cursor file is damaged. The file is set aside, and the sink starts from the
	// beginning.
	ErrCursor = errors.New("invalid cursor file")
	// ErrUndelivered means that a sink did not confirm a batch. The batch is sent again.
	ErrUndelivered = errors.New("not delivered")
	// ErrSource means that an audit log could not be read.
	ErrSource = errors.New("audit log cannot be read for forwarding")
)
