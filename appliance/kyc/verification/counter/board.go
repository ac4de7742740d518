// Package counter takes a teller's request to read a chip from their browser to the program at their reader, and the reading's
// progress back. The two may reach different nodes.
//
// A request lives for minutes and can be made again, so it is not in the state. Each node keeps a copy in memory, and nodes
// compare their copies whenever somebody asks; the newer one wins. If all copies are lost, the teller asks again.
package counter

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"sync"
	"time"

	"gatehouse/appliance/api/chiprelay"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/task"
	"gatehouse/cluster/peer"
)

const (
	// placeTime is how long the reader waits for a document: time to fetch it from its cover, but not for the next customer to come.
	placeTime = 2 * time.Minute
	// maxTries limits the readings of one request, and leaves most of a session's for the teller's next.
	maxTries = 3
	// keepTime is how long a teller can see why a request has failed. A session at the counter is open for as long.
	keepTime = 30 * time.Minute
	// absenceTime covers the pause between two calls of a program that waits for a card.
	absenceTime = 5 * time.Second
	// maxCalls limits the waiting calls of one teller's program. It makes one, and a few may hang on dead connections.
	maxCalls = 4
	// watchInterval is how often Watch asks the other nodes. A reading takes a few seconds.
	watchInterval = 300 * time.Millisecond
)

// Stage says how far a request has come.
type Stage string

// The stages. A teller who has not asked, or has withdrawn, has the empty one.
const (
	Waiting Stage = "waiting" // for the document
	Reading Stage = "reading"
	Done    Stage = "done"
	Failed  Stage = "failed"
)

// Request is a teller's latest request.
type Request struct {
	Session string             `json:"session,omitempty"`
	CAN     string             `json:"can,omitempty"`
	Stage   Stage              `json:"stage,omitempty"`
	Percent int                `json:"percent,omitempty"`
	Failure *chiprelay.Failure `json:"failure,omitempty"` // of the latest reading; nil if no document came
	UntilNs int64              `json:"until_ns,omitempty"`

	// These order the copies: the teller's action, then its reading, then that reading's progress.
	AskedNs int64 `json:"asked_ns,omitempty"`
	Try     int   `json:"try,omitempty"`
	Step    int   `json:"step,omitempty"`
}

// IsOpen reports whether the reader may still read for the request.
func (r Request) IsOpen() bool { return r.Stage == Waiting || r.Stage == Reading }

func (r Request) isNewerThan(other Request) bool {
	return cmp.Or(cmp.Compare(r.AskedNs, other.AskedNs), cmp.Compare(r.Try, other.Try), cmp.Compare(r.Step, other.Step)) > 0
}

// Status is a teller's request, and what is known of their program.
type Status struct {
	Request
	IsConnected bool `json:"connected,omitempty"`
	IsUnplugged bool `json:"unplugged,omitempty"` // the program finds no reader
}

// Mark returns a text that changes whenever the teller would see something else.
func (s Status) Mark() string {
	return fmt.Sprintf("%s-%d-%d-%t-%t", s.Stage, s.Try, s.Percent, s.IsConnected, s.IsUnplugged)
}

// teller identifies a user.
type teller struct {
	Tenant string `json:"tenant"`
	User   string `json:"user"`
}

func tellerOf(c access.Caller) teller { return teller{c.Tenant, c.Client} }

// entry is what this node knows of a teller.
type entry struct {
	request     Request
	changed     chan struct{} // closed when the request is replaced
	calls       int           // of the program, which wait here
	calledAt    time.Time     // when the latest has ended
	isUnplugged bool
}

// Board holds the tellers' requests. It is safe for concurrent use.
type Board struct {
	peers peer.Members // may be nil
	now   func() time.Time

	mu      sync.Mutex
	entries map[teller]*entry
}

// NewBoard returns an empty board. peers may be nil.
func NewBoard(peers peer.Members, now func() time.Time) *Board {
	return &Board{peers: peers, now: now, entries: map[teller]*entry{}}
}

// Ask has the caller's reader read a chip into a session, in place of any earlier request. can may be empty.
func (b *Board) Ask(ctx context.Context, c access.Caller, session, can string) {
	b.replace(ctx, tellerOf(c), Request{Session: session, CAN: can, Stage: Waiting, UntilNs: b.now().Add(placeTime).UnixNano()})
}

// Withdraw ends the caller's request if it is for a session.
func (b *Board) Withdraw(ctx context.Context, c access.Caller, session string) {
	if b.Status(ctx, c).Session == session {
		b.replace(ctx, tellerOf(c), Request{})
	}
}

func (b *Board) replace(ctx context.Context, t teller, r Request) {
	r.AskedNs = max(b.now().UnixNano(), b.sync(ctx, t).AskedNs+1) // the nodes' clocks may differ
	b.merge(t, r)
	b.sync(ctx, t)
}

// Status returns the caller's request as the nodes know it.
func (b *Board) Status(ctx context.Context, c access.Caller) Status { return b.sync(ctx, tellerOf(c)) }

// Watch returns once the mark of the caller's status differs from the one that they see, or ctx is done.
func (b *Board) Watch(ctx context.Context, c access.Caller, mark string) {
	for b.Status(ctx, c).Mark() == mark {
		if task.Sleep(ctx, watchInterval) != nil {
			return
		}
	}
}

// Await is the call of the caller's program. It returns their request once that is open, or ctx is done.
func (b *Board) Await(ctx context.Context, c access.Caller, isUnplugged bool) (Request, error) {
	t := tellerOf(c)
	b.mu.Lock()
	defer b.mu.Unlock()
	e := b.entryOf(t)
	if e.calls >= maxCalls {
		return Request{}, problem.New(problem.TooMany, "several programs use this reader's credential").WithAdvice("close all but one")
	}
	e.calls++
	e.isUnplugged = isUnplugged

	b.mu.Unlock()
	b.sync(ctx, t)
	b.mu.Lock()
	for !b.statusOf(e).IsOpen() && ctx.Err() == nil {
		changed := e.changed
		b.mu.Unlock()
		select {
		case <-changed:
		case <-ctx.Done():
		}
		b.mu.Lock()
	}

	e.calls--
	e.calledAt = b.now()
	return b.statusOf(e).Request, nil
}

// Begin starts a reading for the caller's open request. It takes the place of an earlier reading, whose node may have died.
func (b *Board) Begin(ctx context.Context, c access.Caller) (*Attempt, error) {
	t := tellerOf(c)
	a := &Attempt{board: b, teller: t, request: b.sync(ctx, t).Request}
	if !a.request.IsOpen() {
		return nil, problem.New(problem.NotFound, "the teller has not asked to read a chip").WithAdvice("ask for it in the console")
	}

	a.request.Try++
	a.request.Step = 0
	if a.request.Try > maxTries {
		a.End(ctx, chiprelay.Fail(chiprelay.Interrupted, "the reading broke off several times"))
		return nil, problem.New(problem.TriesUsedUp, "the reading broke off several times").WithAdvice("ask for it again in the console")
	}
	a.request.Stage = Reading
	a.request.Failure = nil
	a.request.UntilNs = b.now().Add(chiprelay.ReadingTimeout).UnixNano()
	a.Progress(0)
	b.sync(ctx, t) // the try must count even if this node dies
	return a, nil
}

// Attempt is one reading for a request. It is not safe for concurrent use.
type Attempt struct {
	board   *Board
	teller  teller
	request Request
}

// Session returns the session that the reading is for.
func (a *Attempt) Session() string { return a.request.Session }

// IsWanted reports whether the teller has neither withdrawn the request nor made another, as far as this node knows.
func (a *Attempt) IsWanted() bool {
	return a.board.merge(a.teller, a.request).AskedNs == a.request.AskedNs
}

// Progress notes how far the reading is. It waits for no other node.
func (a *Attempt) Progress(percent int) {
	a.request.Percent = percent
	a.request.Step++
	a.board.merge(a.teller, a.request)
}

// End notes the reading's failure, or with nil its success. If another try may succeed, the request stays open.
func (a *Attempt) End(ctx context.Context, failure *chiprelay.Failure) {
	a.request.Failure = failure
	switch {
	case failure == nil:
		a.request.Stage = Done
	case failure.Again && a.request.Try < maxTries:
		a.request.Stage = Waiting
		a.request.UntilNs = a.board.now().Add(placeTime).UnixNano()
	default:
		a.request.Stage = Failed
	}
	if !a.request.IsOpen() {
		a.request.CAN = ""
	}
	a.Progress(0)
	a.board.sync(ctx, a.teller)
}

// merge keeps a copy of a request if it is newer than this node's, and returns this node's status.
func (b *Board) merge(t teller, r Request) Status {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.entries[t] == nil && r.AskedNs == 0 {
		return Status{}
	}
	e := b.entryOf(t)
	if r.isNewerThan(e.request) {
		e.request = r
		close(e.changed)
		e.changed = make(chan struct{})
	}
	return b.statusOf(e)
}

// entryOf returns a teller's entry. Before it adds one, it forgets those that nobody needs any more. The caller holds the lock.
func (b *Board) entryOf(t teller) *entry {
	if b.entries[t] == nil {
		old := b.now().Add(-keepTime)
		maps.DeleteFunc(b.entries, func(_ teller, e *entry) bool {
			return e.calls == 0 && e.calledAt.Before(old) && e.request.AskedNs < old.UnixNano()
		})
		b.entries[t] = &entry{changed: make(chan struct{})}
	}
	return b.entries[t]
}

// statusOf returns what an entry means now. The caller holds the lock.
func (b *Board) statusOf(e *entry) Status {
	if e.request.IsOpen() && b.now().UnixNano() >= e.request.UntilNs {
		e.request.Stage = Failed
		e.request.CAN = ""
	}
	isConnected := e.calls > 0 || b.now().Sub(e.calledAt) < absenceTime
	return Status{Request: e.request, IsConnected: isConnected, IsUnplugged: isConnected && e.isUnplugged}
}
