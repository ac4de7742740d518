package models

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"
)

const (
	// DefaultBudget is the product's goal for the p95 of a verification on the server.
	DefaultBudget = 3 * time.Second
	// slowerThanActive raises the default budget on a slow or overloaded node, relative to the active pack's p95.
	slowerThanActive = 1.5
	// minDeadline and maxDeadline bound the time after which a canary counts as hung. Two hangs in a row end it
	// within a minute.
	minDeadline, maxDeadline = 15 * time.Second, 25 * time.Second
	// paceSessions is the number of the active pack's sessions whose slowest stands for its p95.
	paceSessions = 20
)

// pace tracks how long this node's verifications take.
type pace struct {
	recent      []time.Duration // of the active pack
	running     map[*Timer]bool // of the active pack
	interactive uint64          // verifications started or finished, other than batch jobs
	crashed     bool            // a crash was blamed on the canary since this process started
}

// Timer times one verification.
type Timer struct {
	m           *Monitor
	start       time.Time
	background  bool
	interactive uint64
	once        sync.Once
	timing      Timing
}

// StartTimer starts timing a verification. background means that it yields to interactive work, and control that
// the active pack decides it beside a canary.
func (m *Monitor) StartTimer(background, control bool) *Timer {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !background {
		m.pace.interactive++
	}
	t := &Timer{m: m, start: m.Store.Now(), background: background, interactive: m.pace.interactive}
	if control {
		if m.pace.running == nil {
			m.pace.running = map[*Timer]bool{}
		}
		m.pace.running[t] = true
	}
	return t
}

// Timing is the duration of a verification.
type Timing struct {
	Took time.Duration
	// Yielded means that it ran in the background beside interactive work, so that Took says nothing about the pack.
	Yielded bool
}

// Stop returns the verification's timing. Later calls return the same.
func (t *Timer) Stop() Timing {
	t.once.Do(func() { t.timing = t.stop() })
	return t.timing
}

func (t *Timer) stop() Timing {
	t.m.mu.Lock()
	defer t.m.mu.Unlock()
	p := &t.m.pace
	timing := Timing{Took: t.m.Store.Now().Sub(t.start), Yielded: t.background && p.interactive != t.interactive}
	if !t.background {
		p.interactive++
	}
	if p.running[t] && !timing.Yielded {
		p.recent = append(p.recent[max(0, len(p.recent)-paceSessions+1):], timing.Took)
	}
	delete(p.running, t)
	return timing
}

// budget returns the time that a canary's session may take now. Sessions of the active pack that are still running
// count too, so that a sudden overload does not blame the canary.
func (m *Monitor) budget(s Session) time.Duration {
	if s.Models.CanaryBudgetNs > 0 {
		return time.Duration(s.Models.CanaryBudgetNs)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	var active time.Duration
	if len(m.pace.recent) > 0 {
		active = slices.Max(m.pace.recent)
	}
	for t := range m.pace.running {
		if !t.background {
			active = max(active, m.Store.Now().Sub(t.start))
		}
	}
	return max(DefaultBudget, time.Duration(slowerThanActive*float64(active)))
}

// deadline returns how long a canary may measure a session before the active pack takes it over.
func (m *Monitor) deadline(s Session) time.Duration {
	return max(minDeadline, min(2*m.budget(s), maxDeadline), 2*time.Duration(s.Models.CanaryBudgetNs))
}

// ErrHung means that a canary has exceeded its deadline.
var ErrHung = errors.New("the canary did not measure the session in time")

// Try runs a canary's verification, which calls measured before it decides. From then on it has no deadline, so
// that a slow commit is not blamed on the pack. Try does not wait for a verification that hangs: its context is
// cancelled, so it can commit nothing. A panic is returned as an error.
func (m *Monitor) Try(ctx context.Context, s Session, background bool, verify func(ctx context.Context, measured func()) error) (Timing, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	timer, hung, done := m.StartTimer(background, false), make(chan struct{}), make(chan error, 1)
	alarm := time.AfterFunc(m.deadline(s), func() { cancel(ErrHung); close(hung) })
	defer alarm.Stop()
	measured := sync.OnceFunc(func() {
		if timer.Stop(); !alarm.Stop() {
			<-ctx.Done()
		}
	})
	go func() {
		defer func() {
			if p := recover(); p != nil {
				done <- fmt.Errorf("panic of type %T in a canary's verification", p)
			}
		}()
		done <- verify(ctx, measured)
	}()
	select {
	case <-hung:
		return timer.Stop(), ErrHung
	case err := <-done:
		if err != nil && errors.Is(context.Cause(ctx), ErrHung) {
			err = ErrHung
		}
		return timer.Stop(), err
	}
}

// RecordDecided records that the canary has decided a session.
func (m *Monitor) RecordDecided(s Session, t Timing) {
	budget := m.budget(s)
	m.record(s, func(b *batch) finding {
		b.counts[countDecided]++
		switch {
		case t.Yielded:
			return tried
		case t.Took > budget:
			b.counts[countOverBudget]++
			return tried | timed | slow
		}
		return tried | timed
	})
}

// Failure is the way in which a canary failed on a session.
type Failure int

// A canary can return an error, exceed its deadline, or be running when its node crashes. It also runs beside the
// active pack, for a face's second template; a crash then counts like an error.
const (
	Errored Failure = iota
	Hung
	Crashed
	CrashedBeside
)

// RecordFailure records that the canary failed on a session, which the active pack has then verified. A hang counts
// only if the active pack took less than half as long, because otherwise the node is overloaded. A crash counts once,
// however many sessions it interrupted. The failure is committed at once, before the canary can crash the node.
func (m *Monitor) RecordFailure(ctx context.Context, s Session, how Failure, canary, active Timing) {
	m.record(s, func(b *batch) finding {
		if how != CrashedBeside {
			b.counts[countDecided]++
		}
		crash := how == Crashed || how == CrashedBeside
		if how == Hung && (canary.Yielded || 2*active.Took > canary.Took) || crash && m.pace.crashed {
			return 0
		}
		m.pace.crashed = m.pace.crashed || crash
		if b.counts[countErrors]++; how == Errored || how == CrashedBeside {
			return tried | failed
		}
		return tried | failed | stuck
	})
	m.flushOrWarn(ctx)
}
