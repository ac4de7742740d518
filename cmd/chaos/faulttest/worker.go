package faulttest

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/chaos/history"
	"gatehouse/cmd/internal/process"
	"gatehouse/store/audit"
)

// askTime is a client's timeout.
const askTime = 20 * time.Second

// The clients' numbers in the history. Workers are numbered from firstWorker.
const (
	writerClient = iota
	checkerClient
	firstWorker
)

// worker simulates a branch. It verifies one person after another, each step at a random node, and looks at
// earlier sessions in between. What a fault interrupts, it resumes with the same key.
type worker struct {
	*checker
	number  int
	atOnce  int // sessions that it has open
	random  *rand.Rand
	clients []*client.Client // one for each node

	sessions         []*session
	verified, failed int // verifications that have settled; those of them without a decision
}

// hire returns count workers, each of which keeps atOnce sessions open.
func (c *checker) hire(count, atOnce int) (all []*worker) {
	for number := firstWorker; number < firstWorker+count; number++ {
		all = append(all, &worker{checker: c, number: number, atOnce: atOnce, random: rand.New(rand.NewPCG(c.Seed, uint64(10+number)))})
	}
	return all
}

// run sends requests until ctx ends or one is refused without a reason. While draining is true, it only
// finishes its open sessions, and then returns.
func (w *worker) run(ctx context.Context, draining func() bool) {
	for failures, at := 0, 0; ctx.Err() == nil; at++ {
		open, last := w.unfinished(), draining()
		if last && len(open) == 0 {
			return
		}
		if failures == 0 { // otherwise the next node is tried
			at = w.random.IntN(len(w.clients))
		}
		limit, cancel := context.WithTimeout(ctx, askTime)
		err := w.step(limit, w.clients[at%len(w.clients)], open, last)
		cancel()
		if err == nil {
			failures = 0
			continue
		}
		if w.isUnexplained(fmt.Sprint("branch ", w.number), err) {
			return
		}
		failures++
		process.Sleep(ctx, min(time.Duration(failures)*200*time.Millisecond, 2*time.Second))
	}
}

// unfinished returns the sessions that need another step.
func (w *worker) unfinished() (open []*session) {
	for _, s := range w.sessions {
		if !Settled(s.state) || s.unsure || s.erasing && !s.erased {
			open = append(open, s)
		}
	}
	return open
}

// step advances an open session. Unless last is set, it may look at an earlier session or begin a new one instead.
func (w *worker) step(ctx context.Context, n *client.Client, open []*session, last bool) error {
	if !last && len(w.sessions) > 0 && w.random.IntN(3) == 0 {
		if s := w.sessions[w.random.IntN(len(w.sessions))]; Settled(s.state) && s.erasing == s.erased {
			return w.inspect(ctx, n, s)
		}
	}
	if !last && len(open) < w.atOnce && (len(open) == 0 || w.random.IntN(2) == 0) {
		s := &session{key: fmt.Sprintf("v%d-%d", w.number, len(w.sessions)+1), single: w.random.IntN(3) == 0,
			state: api.SessionStateCreated, evidence: map[api.Slot]string{}}
		w.sessions, open = append(w.sessions, s), []*session{s}
	}
	s := open[w.random.IntN(len(open))]
	err := w.advance(ctx, n, s)
	// A conflict means that an earlier try succeeded or that the session has expired. The session shows which.
	if Status(err) == http.StatusConflict && s.id != "" {
		s.unsure = true
	}
	return err
}

// advance takes the next step with a session.
func (w *worker) advance(ctx context.Context, n *client.Client, s *session) error {
	wait := time.Duration(w.random.IntN(300)) * time.Millisecond
	op := history.Op{Client: w.number, Session: s.key, Pictures: map[string]string{}}
	switch {
	case s.erasing && !s.erased && !s.unsure:
		return w.erase(ctx, n, s)
	case s.unsure || !isOpen(s.state):
		return w.learn(s)(w.read(ctx, n, w.number, s.key, s.id, wait))
	case s.single:
		op.Kind = history.Verify
		for _, slot := range slots() {
			op.Pictures[string(slot)] = s.key // each session has its own picture for a slot
		}
		return w.learn(s)(w.record(op, func() (history.Answer, error) {
			return answer(Verify(ctx, n, s.key, wait, w.request(s.key), w.picture(s.key, api.SlotDocumentFront), w.picture(s.key, api.SlotSelfie)))
		}))
	case s.id == "":
		return w.learn(s)(w.create(ctx, n, w.number, s.key))
	}
	for _, slot := range slots() {
		if s.evidence[slot] != "" {
			continue
		}
		op.Kind, op.Pictures[string(slot)] = history.Evidence, s.key
		return w.learn(s)(w.record(op, func() (history.Answer, error) {
			e, err := Upload(ctx, n, s.id, slot, w.picture(s.key, slot))
			if err != nil {
				return history.Answer{}, err
			}
			return history.Answer{ID: s.id, Evidence: map[string]string{string(e.Slot): e.Id}}, nil
		}))
	}
	op.Kind, op.Key = history.Submit, "submit "+s.key
	return w.learn(s)(w.record(op, func() (history.Answer, error) { return answer(n.Submit(ctx, op.Key, s.id, wait)) }))
}

// learn returns a function that takes what a response says into s.
func (w *worker) learn(s *session) func(history.Answer, error) error {
	return func(a history.Answer, err error) error {
		if err != nil {
			return err
		}
		if s.id == "" {
			s.id, s.subject = a.ID, a.Subject
		}
		for slot, id := range a.Evidence {
			s.evidence[api.Slot(slot)] = id
		}
		if a.State == "" {
			return nil
		}
		state := api.SessionState(a.State)
		if Settled(state) && !Settled(s.state) {
			w.verified++
			if a.Decision == "" {
				w.failed++
			}
		}
		s.state, s.decided, s.unsure = state, a.Decision != "", false
		return nil
	}
}

// inspect reads an earlier session or the log, and occasionally erases a person.
func (w *worker) inspect(ctx context.Context, n *client.Client, s *session) error {
	switch choice := w.random.IntN(12); {
	case s.erased || s.state == api.SessionStateExpired:
		return w.learn(s)(w.read(ctx, n, w.number, s.key, s.id, 0))
	case choice == 0:
		return w.erase(ctx, n, s)
	case choice < 4:
		slot := slots()[w.random.IntN(2)]
		return w.comparePicture(ctx, n, s.key, s.id, slot, s.evidence[slot])
	case choice < 6 && s.decided:
		_, err := n.Result(ctx, s.id, api.PurposeReview)
		return w.accessed(audit.AccessResult, s.id, err)
	case choice < 8:
		_, err := n.Subject(ctx, s.subject, api.PurposeCompliance)
		return w.accessed(audit.AccessSubject, s.subject, err)
	case choice < 10 && !s.single:
		_, err := w.create(ctx, n, w.number, s.key)
		return err
	}
	signed, err := n.Checkpoint(ctx, api.LogTenant)
	if err == nil {
		w.locked(func() { w.tenant.received = append(w.tenant.received, signed) })
	}
	return err
}

// erase erases a person. It is repeated if the response was lost.
func (w *worker) erase(ctx context.Context, n *client.Client, s *session) error {
	_, err := w.record(history.Op{Client: w.number, Session: s.key, Kind: history.Erase}, func() (history.Answer, error) {
		_, err := n.EraseSubject(ctx, s.subject, api.ErasureReasonSubjectRequest)
		if s.erasing && Status(err) == http.StatusGone { // nobody else erases this person, so an earlier try did
			err = nil
		}
		return history.Answer{}, err
	})
	s.erasing, s.erased, s.unsure = true, err == nil, err == nil
	return err
}
