package webhook

import (
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"gatehouse/appliance/base/egress"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/base/task"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

const (
	// pollInterval is how often to check for changes that Wake does not signal: a new leader, or a replaced
	// state.
	pollInterval = time.Second
	// alarmAfter is how long an event may wait before the alarm is raised, as for the audit log's sinks.
	alarmAfter = 5 * time.Minute
	// maxHistory is the number of recent attempts that are kept for each webhook.
	maxHistory = 100
	// attemptTimeout bounds a whole attempt, from the DNS lookup to the response. Standard Webhooks
	// recommends 15 to 30 s, but ten are plenty within a bank's network.
	attemptTimeout = 10 * time.Second
	// maxBody is how much of a response is read and discarded, so that the receiver sees an orderly close.
	maxBody = 4 << 10
)

// Config configures a Notifier. Zero fields take the defaults given in parentheses.
type Config struct {
	proposal.Backend
	IsLeader func() bool // reports whether this node sends for its cluster
	// LeaderAttempts fetches a webhook's recent attempts from the leader, if that is another node.
	LeaderAttempts func(ctx context.Context, webhook string) ([]Attempt, error)

	Allow     egress.Networks // networks that events may be sent to (the default of Dialer)
	Authority string          // file of CA certificates to trust in addition to the host's
	Dialer    egress.Dialer

	// RetryDelays are the delays after the first failed attempts (1 s, 5 s, 30 s, 5 min, 30 min). Later
	// attempts are RetryInterval apart (1 h), until the event is older than GiveUp (a day plus the sum of
	// RetryDelays). RetryInterval is also the pause after status 410, and the longest that Retry-After can ask for.
	RetryDelays           []time.Duration
	RetryInterval, GiveUp time.Duration
	// Timeout limits each attempt (10 s).
	Timeout time.Duration
}

// Notifier manages webhooks and delivers their events. It is safe for concurrent use.
type Notifier struct {
	Config
	sender  egress.Sender
	woken   chan struct{}
	settler *resultCommitter

	sent, failed atomic.Uint64 // attempts since the start

	mu       sync.Mutex
	attempts map[string][]Attempt // keyed by webhook ID; the newest attempt is last
}

// New returns a Notifier, which sends nothing until Run is called.
func New(c Config) *Notifier {
	if c.RetryDelays == nil {
		c.RetryDelays = []time.Duration{time.Second, 5 * time.Second, 30 * time.Second, 5 * time.Minute, 30 * time.Minute}
	}
	if c.RetryInterval == 0 {
		c.RetryInterval = time.Hour
	}
	if c.GiveUp == 0 {
		c.GiveUp = 24 * time.Hour
		for _, p := range c.RetryDelays {
			c.GiveUp += p
		}
	}
	if c.Timeout == 0 {
		c.Timeout = attemptTimeout
	}
	return &Notifier{Config: c, sender: egress.Sender{Allow: c.Allow, Authority: c.Authority, Dialer: c.Dialer}, woken: make(chan struct{}, 1),
		settler: &resultCommitter{Proposer: c.Proposer, log: c.Log, wakeup: make(chan struct{}, 1)}, attempts: map[string][]Attempt{}}
}

// Wake signals that a session or a webhook may have changed.
func (n *Notifier) Wake() { trySignal(n.woken) }

func trySignal(c chan struct{}) { task.Signal(c) }

// Run delivers events whenever this node is the leader, until ctx ends.
func (n *Notifier) Run(ctx context.Context) {
	tick := time.NewTicker(pollInterval)
	defer tick.Stop()
	for ctx.Err() == nil {
		// First catch up with the deliveries that the previous leader recorded, or they would be sent again.
		if n.IsLeader() && n.Cluster.Read(ctx) == nil {
			n.runAsLeader(ctx, tick.C)
		}
		select {
		case <-ctx.Done():
		case <-tick.C:
		}
	}
}

// runAsLeader runs a queue for each webhook while this node is the leader.
func (n *Notifier) runAsLeader(ctx context.Context, tick <-chan time.Time) {
	inner, stop := context.WithCancel(ctx)
	settling, end := context.WithCancel(context.WithoutCancel(ctx))
	var running, settler sync.WaitGroup
	settler.Go(func() { n.settler.run(settling) })
	lines := map[string]*endpointQueue{}
	for ctx.Err() == nil && n.IsLeader() {
		if err := n.syncQueues(inner, lines, &running); err != nil {
			n.Log.Warn("the webhooks cannot be read", "error", err)
		}
		select {
		case <-ctx.Done():
		case <-n.woken:
		case <-tick:
		}
	}
	stop()
	running.Wait()
	end()
	settler.Wait()
}

// syncQueues starts and stops queues to match the webhooks in the state, and wakes each queue.
func (n *Notifier) syncQueues(ctx context.Context, lines map[string]*endpointQueue, running *sync.WaitGroup) error {
	rows, err := state.Read(n.State, func(v *state.View) ([]*command.Webhook, error) { return v.Webhooks("") })
	if err != nil {
		return err
	}
	for _, w := range rows {
		l := lines[w.Id]
		if l == nil {
			l = newEndpointQueue(n, w.Tenant, w.Id)
			lines[w.Id] = l
			within, stop := context.WithCancel(ctx)
			l.stop = stop
			running.Go(func() {
				l.run(within)
				if ctx.Err() == nil { // the webhook was removed, and its last attempt has ended
					n.dropAttempts(w.Id)
				}
			})
		}
		trySignal(l.wakeup)
	}
	for _, id := range slices.Collect(maps.Keys(lines)) {
		if !slices.ContainsFunc(rows, func(w *command.Webhook) bool { return w.Id == id }) {
			lines[id].stop()
			delete(lines, id)
		}
	}
	return nil
}
