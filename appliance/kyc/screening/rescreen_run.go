package screening

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strconv"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/base/walk"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// This file is the leader's work on one run.

const (
	// maxBatch bounds the hits of one log entry: each is a few kilobytes.
	maxBatch = 16
)

// rescreenRun continues a run from its stored progress.
type rescreenRun struct {
	runPart
	s      *Service
	worker *walk.Worker
	caller access.Caller
	paces  map[string]*pace // by node

	stored  place
	skipped map[string]error // causes, by session

	raised, withdrawn, unnamed int
}

// place is the progress that a command stores.
type place struct {
	milder  bool
	after   string
	skipped []string
}

// progress is a place with the numbers of the sessions that lead to it from the stored one.
type progress struct {
	place
	passed, compared uint64
}

// rescreen continues a run until it has finished, or its sanctions have. A customer who cannot be read, or whose hit cannot be
// recorded, holds up no other: the run goes on, and ends with an error.
func (s *Service) rescreen(ctx context.Context, w *walk.Worker, tenant, name string, startedNs int64) error {
	r := &rescreenRun{s: s, worker: w, caller: access.Caller{Tenant: tenant}, paces: map[string]*pace{}, skipped: map[string]error{}}
	r.runPart = runPart{Tenant: tenant, List: name, StartedNs: startedNs, Part: sanctionsPart}
	l, stored, err := s.loadRun(r.runPart)
	if err != nil {
		return err
	}
	r.Version, r.stored = l.Repeat.Version, place{stored.Milder, stored.After, stored.Skipped}
	if err := r.prepare(ctx, l, stored); err != nil {
		return err
	}

	if err := r.walk(ctx); err != nil {
		return err
	}
	if r.Part == sanctionsPart {
		if !r.canAdvance() {
			return skippedError(r.skipped)
		}
		if isLeft, err := r.leaveMilderPart(ctx); isLeft || err != nil {
			return err
		}
	}
	if err := r.retry(ctx, stored.Skipped); err != nil {
		return err
	}
	if err := r.withdrawHits(ctx); err != nil {
		return err
	}
	if len(r.skipped) > 0 {
		return r.keepSkipped(ctx)
	}
	return r.finish(ctx)
}

// prepare takes over the stored cursor. It stores the changes of a new run at once, because the next version deletes what they are
// computed from.
func (r *rescreenRun) prepare(ctx context.Context, l *command.List, stored *command.Repeat) (err error) {
	if stored.Milder {
		r.Part = milderPart
	}
	for _, session := range stored.Skipped {
		r.skipped[session] = errors.New("it is not tried again yet")
	}
	if stored.Total > 0 {
		return nil
	}

	p := &command.RepeatScreening{}
	if p.Changes, err = r.s.changesOf(ctx, l, stored); err != nil {
		return err
	}
	if p.Total, err = r.s.countSessions(ctx, r.worker, r.Tenant); err != nil {
		return err
	}
	return r.propose(ctx, p, progress{place: r.stored})
}

// walk compares the sessions after the stored cursor with the entries of the run's present part.
func (r *rescreenRun) walk(ctx context.Context) error {
	for after := r.stored.after; ; {
		c, err := r.s.comparisonFor(ctx, r.runPart) // anew in each round, so that no outdated index stays in memory
		if c == nil {
			return err
		}
		shares, err := r.divide(after)
		if len(shares) == 0 || err != nil {
			return err
		}
		if err := r.screenShares(ctx, c, shares); err != nil {
			return err
		}

		var noted []*customer
		made := progress{place: r.stored}
		for _, one := range shares {
			noted = append(noted, one.noted...)
			made.after = one.sessions[len(one.sessions)-1]
			made.passed += uint64(len(one.sessions))
			made.compared += one.compared
		}
		if err := r.record(ctx, noted, made); err != nil {
			return err
		}
		after = made.after
	}
}

// canAdvance reports whether the state can hold the skipped sessions. Otherwise its cursor stays before them.
func (r *rescreenRun) canAdvance() bool { return len(r.skipped) <= state.MaxSkipped }

// leaveMilderPart leaves the entries that are no sanctions to a job of less priority, and reports whether there are any.
func (r *rescreenRun) leaveMilderPart(ctx context.Context) (bool, error) {
	r.Part = milderPart
	c, err := r.s.comparisonFor(ctx, r.runPart)
	if c == nil {
		return false, err
	}
	return true, r.propose(ctx, &command.RepeatScreening{}, progress{place: place{milder: true}})
}

// retry compares the sessions that were skipped earlier with all of the run's entries.
func (r *rescreenRun) retry(ctx context.Context, sessions []string) error {
	if len(sessions) == 0 {
		return nil
	}
	noted, err := r.screenWhole(ctx, r.StartedNs, sessions)
	if err != nil {
		return err
	}
	for _, session := range sessions {
		delete(r.skipped, session)
	}
	return r.recordHits(ctx, r.takeNote(noted), nil)
}

// screenWhole compares some sessions with all entries of one of the list's runs.
func (r *rescreenRun) screenWhole(ctx context.Context, startedNs int64, sessions []string) ([]*customer, error) {
	whole := r.runPart
	whole.StartedNs, whole.Part = startedNs, allParts
	c, err := r.s.comparisonFor(ctx, whole)
	if c == nil {
		return nil, err
	}
	_, noted, err := r.s.screenSessions(ctx, r.worker, c, sessions)
	return noted, err
}

// keepSkipped stores that only the skipped sessions are left, and returns the error that names them.
func (r *rescreenRun) keepSkipped(ctx context.Context) error {
	isStored := r.stored.after == state.AfterAll && slices.Equal(r.stored.skipped, slices.Sorted(maps.Keys(r.skipped)))
	if r.canAdvance() && !isStored {
		if err := r.propose(ctx, &command.RepeatScreening{}, progress{place: place{milder: true, after: state.AfterAll}}); err != nil {
			return err
		}
	}
	return skippedError(r.skipped)
}

// record stores what a round has found. Its progress goes with the last hits.
func (r *rescreenRun) record(ctx context.Context, noted []*customer, made progress) error {
	hits := r.takeNote(noted)
	if len(hits) > 0 || r.canAdvance() {
		return r.recordHits(ctx, hits, &made)
	}
	return nil
}

// takeNote notes the customers who could not be compared, and returns the hits of the others.
func (r *rescreenRun) takeNote(noted []*customer) []customerHit {
	for _, f := range noted {
		if f.unreadable != nil {
			r.skip(f.session, f.unreadable)
		}
		if f.unnamed {
			r.unnamed++
			r.s.Log.Warn("a customer has no name on file, and cannot be rescreened", "session", f.session, "list", r.List)
		}
	}
	return slices.DeleteFunc(hitsOf(noted), func(f customerHit) bool { return f.hit.List != r.List }) // true matches on other lists
}

// recordHits records hits in as few log entries as it may, the last of them with made. That is nil if the cursor stays.
func (r *rescreenRun) recordHits(ctx context.Context, hits []customerHit, made *progress) error {
	for len(hits) > maxBatch {
		if err := r.recordBatch(ctx, hits[:maxBatch], nil); err != nil {
			return err
		}
		hits = hits[maxBatch:]
	}
	return r.recordBatch(ctx, hits, made)
}

// recordBatch records hits in one log entry. If that is rejected, it records them one by one, and skips the customers whose hits are
// rejected again.
func (r *rescreenRun) recordBatch(ctx context.Context, hits []customerHit, made *progress) error {
	p, events := &command.RepeatScreening{}, []*command.Event{}
	for _, f := range hits {
		one, err := f.seal()
		if err != nil {
			r.skip(f.session, err)
			continue
		}
		e, err := r.s.hitEvent(r.caller, &f)
		if err != nil {
			return err
		}
		p.Raised, events = append(p.Raised, one), append(events, e)
	}

	to := progress{place: r.stored}
	if made != nil && r.canAdvance() {
		to = *made
	} else if len(events) == 0 {
		return nil
	}

	switch err := r.propose(ctx, p, to, events...); {
	case err == nil:
		r.raised += len(p.Raised)
		return nil
	case !isRejected(err) || len(hits) == 0:
		return err
	case len(hits) == 1:
		r.skip(hits[0].session, err)
	default:
		for one := range slices.Chunk(hits, 1) {
			if err := r.recordBatch(ctx, one, nil); err != nil {
				return err
			}
		}
	}
	return r.recordBatch(ctx, nil, made)
}

// propose proposes p with the run's progress. A session leaves the stored skipped ones only when the cursor moves, and so not
// before all its hits are recorded.
func (r *rescreenRun) propose(ctx context.Context, p *command.RepeatScreening, to progress, events ...*command.Event) (err error) {
	if p.Triage, err = r.s.MonitoringTriage(r.Tenant, HitReason); err != nil {
		return err
	}
	if p.Matcher, err = r.s.matcherVersion(); err != nil {
		return err
	}
	if to.milder != r.stored.milder || to.after != r.stored.after || (to.skipped == nil && r.canAdvance()) {
		to.skipped = slices.Sorted(maps.Keys(r.skipped))
	}

	p.List, p.Version = r.List, r.Version
	p.StartedNs = r.StartedNs
	p.Reason = HitReason
	p.Milder, p.After = to.milder, to.after
	p.Skipped = to.skipped
	p.Passed, p.Compared = to.passed, to.compared
	if _, err := r.s.Propose(ctx, r.caller, command.Type_REPEAT_SCREENING, p, nil, events...); err != nil {
		return err
	}
	r.stored = to.place
	return nil
}

// isRejected reports whether a command failed because of its content, and not because the list has changed or
// the cluster is unavailable.
func isRejected(err error) bool {
	refused := errors.As(err, new(*problem.Problem)) && !isListChanged(err)
	return refused || errors.Is(err, command.ErrTooLarge)
}

func (r *rescreenRun) skip(session string, cause error) {
	r.s.Log.Error("rescreening skips a customer, and will try again", "session", session, "list", r.List, "error", cause)
	r.skipped[session] = cause
}

func (r *rescreenRun) finish(ctx context.Context) error {
	_, stored, err := r.s.loadRun(r.runPart)
	if err != nil {
		return err
	}

	e := proposal.Event(r.caller, audit.ScreeningRepeat, "list", r.List)
	e.Facts = map[string]string{
		"version":   stored.Version,
		"compared":  strconv.FormatUint(stored.Compared, 10),
		"hits":      strconv.Itoa(r.raised),
		"withdrawn": strconv.Itoa(r.withdrawn),
	}
	r.s.addContent(e, "content", stored.Version)
	if r.unnamed > 0 {
		e.Facts["unnamed"] = strconv.Itoa(r.unnamed)
	}
	return r.propose(ctx, &command.RepeatScreening{Finished: true}, progress{place: place{milder: r.stored.milder, after: r.stored.after}}, e)
}
