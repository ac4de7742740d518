package tier

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/base/walk"
	"gatehouse/store/audit"
	"gatehouse/store/backup"
	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/state/tiered"
)

// rewordSteps is the number of steps after which a lasting problem is reported again if its text has changed.
const rewordSteps = 10

// work is the leader's progress under one configuration. Nothing in it must survive: a new leader passes over
// the pictures that have moved, and continues the scrub where the report says.
type work struct {
	revision    uint64
	move, drain scan
	deletions   map[uint32]*scan
	scrub       scrub
	reportedAt  time.Time
}

// Step does a bounded part of the leader's work, and reports whether more is due at once. Problems with a target go
// into the tier's status, and only other errors are returned.
func (s *Service) Step(ctx context.Context) (more bool, err error) {
	if t, err := s.config(); err != nil || len(t.Targets) == 0 {
		s.work = &work{revision: t.GetRevision()}
		s.showPasses(nil)
		return false, err
	}
	if err := s.CatchUp(ctx); err != nil {
		return false, err
	}
	if err := s.State.Commit(); err != nil { // the scans see only what is committed
		return false, err
	}
	t, err := s.config()
	if err != nil {
		return false, err
	}
	report, err := state.Read(s.State, (*state.View).TierReport)
	if err != nil {
		return false, err
	}
	if s.work == nil || s.work.revision != t.Revision {
		s.startWork(ctx, t, report)
	}
	r := &round{Service: s, tier: t, report: proto.CloneOf(report)}
	if err := r.run(ctx); err != nil {
		return false, err
	}
	s.showPasses(r.passes)
	return r.more, s.publish(ctx, report, r.report)
}

// startWork forgets the progress. A new leader resumes the scrub's schedule, and a new configuration starts a scrub.
func (s *Service) startWork(ctx context.Context, t *command.Tier, report *command.TierReport) {
	w := &work{revision: t.Revision, deletions: map[uint32]*scan{}}
	if s.work == nil {
		w.scrub.resume(report, scrubSteps*s.Every)
	}
	s.work = w
	if row := tiered.TierTarget(t, t.Current); row != nil && !row.Detached {
		_ = s.target(row).do(ctx, 0, func(_ context.Context, in *backup.Tier) error { return in.Clean() }) // the claim reports a failing target
	}
}

// round is one call of Step.
type round struct {
	*Service
	tier     *command.Tier
	report   *command.TierReport
	archives []*backup.Archive // the backups, once a batch has needed them
	problem  error
	more     bool
	passes   []walk.Job
}

func (r *round) run(ctx context.Context) error {
	var current *target // nil unless it may be written to
	var held int64      // by current
	draining := false
	for _, row := range r.tier.Targets {
		u, err := r.usage(row.Number)
		if err != nil {
			return err
		}
		draining = draining || row.Number != r.tier.Current && u.Pictures > 0
		t := r.target(row)
		if !row.Detached {
			if err := r.claim(ctx, t); err != nil {
				r.problem = cmp.Or(r.problem, err)
				continue
			}
			if row.Number == r.tier.Current {
				current, held = t, u.Pictures
			}
		}
		if r.work.deletions[row.Number] == nil {
			r.work.deletions[row.Number] = &scan{}
		}
		if err := r.runScan(ctx, r.work.deletions[row.Number], r.deleteJob(t), "pictures cannot be deleted"); err != nil {
			return err
		}
	}
	var err error
	switch {
	case draining && r.tier.Current == 0:
		err = r.runScan(ctx, &r.work.drain, r.recallJob(), "pictures cannot be brought back")
	case draining && current != nil:
		err = r.runScan(ctx, &r.work.drain, r.transferJob(current), "pictures cannot be moved to the new target")
	}
	if err == nil && current != nil {
		err = errors.Join(r.runScan(ctx, &r.work.move, r.moveJob(current), "pictures stay on the nodes"), r.runScrub(ctx, current))
	}
	if draining {
		r.showPass("tier_change", &r.work.drain, 0)
	}
	if current != nil {
		r.showPass("tier_move", &r.work.move, 0)
		r.showPass("tier_scrub", &r.work.scrub.scan, held)
	}
	if r.report.Problem = ""; r.problem != nil {
		text := strings.ReplaceAll(r.problem.Error(), "\n", "; ")
		r.report.Problem = strings.ToValidUTF8(text[:min(len(text), tiered.MaxTierProblem)], "")
	}
	return cmp.Or(ctx.Err(), err)
}

// runScan advances a scan, and notes its problem with what that means.
func (r *round) runScan(ctx context.Context, c *scan, j job, effect string) error {
	more, _, err := r.advance(ctx, c, j)
	r.more = r.more || more
	r.noteProblem(effect, c.problem)
	return err
}

func (r *round) noteProblem(effect string, err error) {
	if err != nil && r.problem == nil {
		r.problem = fmt.Errorf("%s: %w", effect, err)
	}
}

// publish commits a report that tells something new.
func (s *Service) publish(ctx context.Context, before, now *command.TierReport) error {
	reworded := before.Problem != "" && now.Problem != "" && before.ScrubbedNs == now.ScrubbedNs && before.Lost == now.Lost &&
		before.ScrubAfter == now.ScrubAfter
	if proto.Equal(before, now) || reworded && s.Now().Sub(s.work.reportedAt) < rewordSteps*s.Every {
		return nil
	}
	e := proposal.Event(access.Caller{}, audit.TierReport, "tier", "")
	e.Facts = map[string]string{"repaired": fmt.Sprint(now.Repaired), "lost": fmt.Sprint(now.Lost)}
	if now.Problem != "" || now.Lost > 0 {
		e.Result = string(audit.Failed)
		s.Log.Error("the storage tier has a problem", "error", now.Problem, "lost", now.Lost)
	}
	s.work.reportedAt = s.Now()
	_, err := s.Propose(ctx, access.Caller{}, command.Type_REPORT_TIER, now, nil, e)
	return err
}

// committer returns a job's commit, which proposes a batch of a target.
func (r *round) committer(typ command.Type, action audit.Action, target uint32) func(context.Context, []string) error {
	return func(ctx context.Context, names []string) error {
		e := proposal.Event(access.Caller{}, action, "tier", "")
		e.Facts = map[string]string{"target": fmt.Sprint(target), "pictures": fmt.Sprint(len(names))}
		_, err := r.Propose(ctx, access.Caller{}, typ, &command.TierBatch{Target: target, Blobs: names}, nil, e)
		r.more = r.more || err == nil // a move may have queued deletions
		return err
	}
}
