package models

import (
	"context"
	"errors"
	"math"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/proposal"
	"gatehouse/engine/onnx"
	"gatehouse/store/audit"
)

const (
	// maxRepeats bounds the queue. It holds no pictures: a repeat reads them again, one session at a time.
	maxRepeats = 32
	// repeatTimeout ends a repeat that hangs, or that other work starves.
	repeatTimeout = 20 * time.Second
	// maxEvents bounds the sessions that one batch names in a tenant's audit log.
	maxEvents = 5
	// minFMR bounds the common scale of scores, because each calibration ends at another rate.
	minFMR = 1e-6
)

// ErrSkipped means that a repeat was given up for a reason that says nothing about the pack.
var ErrSkipped = errors.New("the session was not repeated")

// Repeat is a committed verification that the other pack is to repeat.
type Repeat struct {
	Session
	// Run repeats the verification. Errors: ErrSkipped; any other is the pack's.
	Run func(context.Context) (*Comparison, error)
}

// Comparison holds what both packs made of one session.
type Comparison struct{ Active, Next Verdict }

// Verdict is what one pack made of a session, by its own thresholds. Similarities of two packs are not comparable,
// so it holds none.
type Verdict struct {
	Outcome string
	// Match compares portrait and selfie, and Stranger the selfie and another customer.
	Match, Liveness, Stranger Check
	FMR                       float64 // of portrait and selfie, if they were compared
	Duplicate                 bool    // the face is on file under another name, or on the blocklist
	Took                      time.Duration
}

// Check is a score's position relative to its two thresholds.
type Check int

// A score can be missing, below both thresholds, between them, or above both.
const (
	Unmeasured Check = iota
	Refuted
	Doubtful
	Passed
)

// Enqueue queues a repeat, or counts it as skipped if the queue is full. It never blocks.
func (m *Monitor) Enqueue(r Repeat) {
	select {
	case m.repeats <- r:
	default:
		m.count(r.Session, countSkipped)
	}
}

func (m *Monitor) count(s Session, name string) {
	m.record(s, func(b *batch) finding { b.counts[name]++; return 0 })
}

// RunRepeats runs the queued repeats, one at a time, until ctx is done.
func (m *Monitor) RunRepeats(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case r := <-m.repeats:
			m.repeat(ctx, r)
		}
	}
}

// repeat runs one repeat. A shadow uses only spare capacity. A canary's sessions are repeated on a busy node too,
// because its rollback depends on them.
func (m *Monitor) repeat(ctx context.Context, r Repeat) {
	shadow := !r.isCanary()
	if shadow && m.IsBusy() {
		m.count(r.Session, countSkipped)
		return
	}
	limited, cancel := context.WithTimeout(onnx.Claim{Owner: r.Tenant, Background: shadow}.Context(ctx), repeatTimeout)
	defer cancel()
	timer := m.StartTimer(true, false)
	c, err := r.Run(limited)
	starved := timer.Stop().Yielded && limited.Err() != nil
	switch {
	case err == nil:
		m.record(r.Session, func(b *batch) finding { return b.addComparison(r.ID, c) })
	case errors.Is(err, ErrSkipped), starved, ctx.Err() != nil, !shadow: // beside a canary, the active pack has failed
		m.count(r.Session, countSkipped)
	default:
		m.Store.Log.Warn("the next model pack failed in the shadow", "session", r.ID, "error", err)
		m.count(r.Session, countErrors)
	}
}

// addComparison counts the differences between two verdicts, and names a session with different outcomes in its
// tenant's audit log.
func (b *batch) addComparison(session string, c *Comparison) finding {
	active, next := c.Active, c.Next
	for name, holds := range map[string]bool{
		countCompared: true,
		outcomePrefix + active.Outcome + "." + next.Outcome: true,
		countMatchOnlyActive:     active.Match == Passed && next.Match != Passed,
		countMatchOnlyNext:       active.Match != Passed && next.Match == Passed,
		countDuplicateOnlyActive: active.Duplicate && !next.Duplicate,
		countDuplicateOnlyNext:   !active.Duplicate && next.Duplicate,
	} {
		if holds {
			b.counts[name]++
		}
	}
	b.counts[countActiveTime] += active.Took.Microseconds()
	b.counts[countNextTime] += next.Took.Microseconds()
	if active.Match != Unmeasured && next.Match != Unmeasured {
		b.counts[countScored]++
		b.counts[countShift] += int64(math.Round(1000 * math.Log10(max(active.FMR, minFMR)/max(next.FMR, minFMR))))
	}
	if active.Outcome != next.Outcome && len(b.events) < maxEvents {
		e := proposal.Event(access.Caller{}, audit.ModelDiffer, "session", session)
		e.Facts = map[string]string{"active": active.Outcome, "next": next.Outcome}
		b.events = append(b.events, e)
	}
	return c.finding()
}

func (c *Comparison) finding() finding {
	f := paired
	for _, both := range [][2]Check{{c.Active.Match, c.Next.Match}, {c.Active.Liveness, c.Next.Liveness}} {
		switch active, next := both[0], both[1]; {
		case active == Passed && next != Passed:
			f |= lost
		case active == Refuted && next == Passed:
			f |= gained | reversed
		case active != Passed && next == Passed:
			f |= gained
		}
	}
	if c.Active.Stranger == Refuted && c.Next.Stranger != Unmeasured {
		if f |= stranger; c.Next.Stranger == Passed {
			f |= confused
		}
	}
	return f
}
