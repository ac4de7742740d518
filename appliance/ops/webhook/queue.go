package webhook

import (
	"cmp"
	"container/heap"
	"context"
	"errors"
	"io"
	"net/http"
	"time"

	"gatehouse/appliance/base/egress"
	"gatehouse/appliance/kyc/records"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
	"gatehouse/store/state/outbox"
)

const (
	// maxInFlight is the number of concurrent requests to one webhook. A receiver that always uses the whole
	// timeout gets about one event a second, and one that responds in 20 ms gets four hundred.
	maxInFlight = 8
	// outboxPageSize is the number of outbox rows that are read in one view of the state.
	outboxPageSize = 256
	// When this node stops sending, requests in flight get Timeout/graceDivisor to finish: two seconds by
	// default.
	graceDivisor = 5
	// If a webhook recovers after failing for outageThreshold, all its pending events become due immediately.
	outageThreshold = time.Minute
	// Retry delays for when this node cannot send, because it is sealed or its own data is damaged.
	sealedPause  = time.Second
	damagedPause = time.Minute
)

// endpointQueue delivers the events of one webhook. Each session has its own queue, so that its events stay
// in order and do not delay those of other sessions.
type endpointQueue struct {
	*Notifier
	tenant, webhook string
	stop            context.CancelFunc
	wakeup          chan struct{}
	results         chan attemptResult

	next     uint64 // number of the next event to load from the outbox
	sessions map[string]*sessionQueue
	due      dueHeap // session queues without a request in flight
	inFlight int
	failing  time.Time // start of the current outage; zero if deliveries succeed
	// pausedUntil is when a receiver that has said it is overloaded or away wants the next request.
	pausedUntil time.Time
	resends     uint64 // Backlog.Resends when it was last read
}

// sessionQueue holds a session's pending events, oldest first.
type sessionQueue struct {
	session   string
	notices   []pendingEvent
	at        time.Time // time of the next attempt
	heldUntil time.Time // the earliest time that the receiver's last answer allows
}

type pendingEvent struct {
	number  uint64
	since   time.Time
	tries   int
	wasGone bool // the receiver has answered 410
}

// attemptResult is the result of a delivery attempt.
type attemptResult struct {
	queue   *sessionQueue
	unready bool // this node could not make the attempt
	gone    bool // the event is no longer in the outbox, or the webhook was removed
	err     error
}

func newEndpointQueue(n *Notifier, tenant, webhook string) *endpointQueue {
	return &endpointQueue{Notifier: n, tenant: tenant, webhook: webhook, wakeup: make(chan struct{}, 1),
		results: make(chan attemptResult, maxInFlight), sessions: map[string]*sessionQueue{}}
}

func (l *endpointQueue) run(ctx context.Context) {
	timer := time.NewTimer(0)
	defer timer.Stop()
	for ctx.Err() == nil {
		if err := errors.Join(l.loadOutbox(), l.noticeResend()); err != nil {
			l.Log.Warn("the outbox of a webhook cannot be read", "webhook", l.webhook, "error", err)
		}
		now, idle := l.Now(), pollInterval
		for l.inFlight < maxInFlight && len(l.due) > 0 && !l.nextAttempt().After(now) {
			l.startAttempt(ctx, heap.Pop(&l.due).(*sessionQueue))
		}
		if l.inFlight < maxInFlight && len(l.due) > 0 {
			idle = min(idle, l.nextAttempt().Sub(now))
		}
		timer.Reset(idle)
		select {
		case <-ctx.Done():
		case <-l.wakeup:
		case <-timer.C:
		case o := <-l.results:
			l.finishAttempt(o)
		}
	}
	for l.inFlight > 0 {
		l.finishAttempt(<-l.results)
	}
}

// nextAttempt returns when the first of the due queues may be sent. There must be one.
func (l *endpointQueue) nextAttempt() time.Time { return later(l.due[0].at, l.pausedUntil) }

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

// loadOutbox queues the events that are new in the outbox.
func (l *endpointQueue) loadOutbox() error {
	for {
		rows, err := state.Read(l.State, func(v *state.View) ([]outbox.QueuedWebhookEvent, error) {
			return v.Outbox(l.tenant, l.webhook, l.next, outboxPageSize)
		})
		if err != nil {
			return err
		}
		for _, n := range rows {
			l.next = n.Number + 1
			w := pendingEvent{number: n.Number, since: time.Unix(0, n.SinceNs)}
			about := cmp.Or(n.Session, n.Subject) // one customer's event that fails must not delay the status of the others
			if a := l.sessions[about]; a != nil {
				a.notices = append(a.notices, w)
				continue
			}
			a := &sessionQueue{session: about, notices: []pendingEvent{w}, at: l.Now()}
			l.sessions[about] = a
			heap.Push(&l.due, a)
		}
		if len(rows) < outboxPageSize {
			return nil
		}
	}
}

// noticeResend ends the pauses between attempts if somebody has asked to resend everything.
func (l *endpointQueue) noticeResend() error {
	return l.State.View(func(v *state.View) error {
		b, err := v.Backlog(l.tenant, l.webhook)
		if err == nil && b.Resends != l.resends {
			l.resends = b.Resends
			l.releaseAll(l.Now())
		}
		return err
	})
}

// releaseAll is like makeAllDue, but also ends the pauses that the receiver has asked for.
func (l *endpointQueue) releaseAll(now time.Time) {
	l.pausedUntil = time.Time{}
	for _, a := range l.due {
		a.heldUntil = time.Time{}
	}
	l.makeAllDue(now)
}

// makeAllDue ends the pauses that this node has chosen.
func (l *endpointQueue) makeAllDue(now time.Time) {
	for _, a := range l.due {
		a.at = later(now, a.heldUntil)
	}
	heap.Init(&l.due)
}

// startAttempt starts delivering the first event of a session queue. When ctx ends, the request gets a grace
// period, because the next leader would otherwise resend an event that was received.
func (l *endpointQueue) startAttempt(ctx context.Context, a *sessionQueue) {
	l.inFlight++
	w := a.notices[0]
	try, cancel := context.WithCancel(context.WithoutCancel(ctx))
	release := context.AfterFunc(ctx, func() { time.AfterFunc(l.Timeout/graceDivisor, cancel) })
	go func() {
		defer cancel()
		defer release()
		o := l.deliver(try, w)
		o.queue = a
		l.results <- o
	}()
}

// deliver makes one attempt to deliver an event.
func (l *endpointQueue) deliver(ctx context.Context, w pendingEvent) attemptResult {
	var n *command.Notice
	var hook *command.Webhook
	var owner *command.Tenant
	err := l.State.View(func(v *state.View) (err error) {
		if n, err = v.WebhookEvent(l.tenant, l.webhook, w.number); err == nil {
			if hook, err = v.Webhook(l.tenant, l.webhook); err == nil {
				owner, err = v.Tenant(l.tenant)
			}
		}
		return err
	})
	if errors.Is(err, state.ErrNotFound) {
		return attemptResult{gone: true}
	}
	if err != nil {
		return attemptResult{unready: true, err: err}
	}
	personal, err := l.openPersonalData(hook, n)
	if err != nil {
		return attemptResult{unready: true, err: err}
	}
	if n.Type == state.EventDue && personal.Due == (records.Due{}) { // nothing is due for an erased person
		return attemptResult{}
	}
	b, err := encodeMessage(owner, l.State.IsTrial(), n, personal)
	if err != nil {
		return attemptResult{unready: true, err: err}
	}
	status, took, err := l.send(ctx, owner, hook, n.Id, b)
	var f *egress.Failure
	if err != nil && !errors.As(err, &f) {
		return attemptResult{unready: true, err: err}
	}
	t := Attempt{At: l.Now().UTC(), Notice: n.Id, Type: n.Type, Session: n.Session, Number: w.tries + 1, Status: status, Took: took}
	if f != nil {
		t.Failure = f.Text()
	}
	l.recordAttempt(l.webhook, t)
	return attemptResult{err: err}
}

// send signs a message and posts it to a webhook. The error is a *egress.Failure if the request failed; any other
// error means that this node cannot send.
func (n *Notifier) send(ctx context.Context, owner *command.Tenant, w *command.Webhook, id string, body []byte) (status int, took time.Duration, err error) {
	secrets, err := n.decryptSecrets(owner, w)
	if err != nil {
		return 0, 0, err
	}
	began := n.Now()
	m := egress.Message{URL: w.Url, ID: id, At: began, Secrets: secrets, Body: body, Timeout: n.Timeout}
	status, err = n.sender.Post(ctx, m, func(r io.Reader) error {
		_, _ = io.CopyN(io.Discard, r, maxBody) // only the status matters
		return nil
	})
	return status, n.Now().Sub(began), err
}

// finishAttempt records the final result of an event or schedules a retry, and requeues the event's session.
func (l *endpointQueue) finishAttempt(o attemptResult) {
	l.inFlight--
	a, now := o.queue, l.Now()
	w := &a.notices[0]
	a.at, a.heldUntil = now, time.Time{}
	var f *egress.Failure
	switch {
	case o.gone:
		l.pop(a)
	case o.unready:
		a.at = now.Add(sealedPause)
		if !errors.Is(o.err, keys.ErrSealed) {
			l.Log.Warn("this node cannot send to a webhook", "webhook", l.webhook, "error", o.err)
			a.at = now.Add(damagedPause)
		}
	case errors.As(o.err, &f):
		if l.failing.IsZero() {
			l.failing = now
		}
		asked := now.Add(min(f.RetryAfter, l.RetryInterval))
		if f.Status == http.StatusTooManyRequests || f.Status == http.StatusServiceUnavailable { // these are not about the event
			l.pausedUntil = later(l.pausedUntil, asked)
		}

		if w.tries++; w.tries > len(l.RetryDelays) && now.Sub(w.since) >= l.GiveUp {
			l.settler.add(&command.Settled{Tenant: l.tenant, Webhook: l.webhook, Number: w.number, Failure: f.Code, Status: uint32(f.Status)})
			l.pop(a)
			break
		}

		a.heldUntil = asked
		if w.wasGone = w.wasGone || f.Status == http.StatusGone; w.wasGone {
			a.heldUntil = now.Add(l.RetryInterval)
		}
		a.at = later(now.Add(l.retryDelay(w.tries)), a.heldUntil)
	default:
		l.settler.add(&command.Settled{Tenant: l.tenant, Webhook: l.webhook, Number: w.number})
		l.pop(a)
		if !l.failing.IsZero() && now.Sub(l.failing) >= outageThreshold {
			l.makeAllDue(now)
		}
		l.failing = time.Time{}
	}
	if len(a.notices) > 0 {
		heap.Push(&l.due, a)
	}
}

// retryDelay returns the delay after the given number of failed attempts.
func (l *endpointQueue) retryDelay(tries int) time.Duration {
	if tries <= len(l.RetryDelays) {
		return l.RetryDelays[tries-1]
	}
	return l.RetryInterval
}

// pop removes the first event of a session queue.
func (l *endpointQueue) pop(a *sessionQueue) {
	if a.notices = a.notices[1:]; len(a.notices) == 0 {
		delete(l.sessions, a.session)
	}
}

// dueHeap is a heap of session queues, ordered by due time and then by oldest event.
type dueHeap []*sessionQueue

func (q dueHeap) Len() int { return len(q) }
func (q dueHeap) Less(i, j int) bool {
	if !q[i].at.Equal(q[j].at) {
		return q[i].at.Before(q[j].at)
	}
	return q[i].notices[0].number < q[j].notices[0].number
}
func (q dueHeap) Swap(i, j int) { q[i], q[j] = q[j], q[i] }
func (q *dueHeap) Push(a any)   { *q = append(*q, a.(*sessionQueue)) }
func (q *dueHeap) Pop() any {
	old := *q
	last := old[len(old)-1]
	old[len(old)-1] = nil
	*q = old[:len(old)-1]
	return last
}
