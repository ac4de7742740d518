package verification

import (
	"context"
	"errors"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/models"
	"gatehouse/appliance/kyc/packs"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/verification/jobs"
	"gatehouse/cluster"
	"gatehouse/store/state"
)

// verifyInRollout is verify for a cluster that may be trying out the next pack. It chooses the deciding pack, lets
// the active pack stand in for a canary that fails, and has the session repeated by the other pack. v starts with
// the active pack.
func (p *Pipeline) verifyInRollout(ctx context.Context, v *verification, set *packs.Set, background bool) error {
	s := models.Session{Tenant: v.session.Tenant, ID: v.session.Id, Models: set.Row}
	deciding, _ := set.ForSession(s.ID)
	canary := v.caller.Test == "" && deciding != set.Active
	isWhole := state.VerifiesPerson(v.session) && !state.HasWallet(v.session) // a trial compares a document's pictures and a selfie
	switch {
	case set.Other == nil || set.Row.Stage == state.StagePromoted || !isWhole:
		return p.verify(ctx, v)
	case v.session.Deaths > 0: // the next pack may have crashed the node
		v.other = nil
		_, err := p.verifyTimed(ctx, v, background, false)
		if err == nil && canary {
			p.rollout.RecordFailure(ctx, s, models.Crashed, models.Timing{}, models.Timing{})
		} else if err == nil && v.caller.Test == "" && set.Row.Stage == state.StageCanary {
			p.rollout.RecordFailure(ctx, s, models.CrashedBeside, models.Timing{}, models.Timing{})
		}
		return err
	case canary:
		return p.verifyAsCanary(ctx, v, s, background)
	}
	_, err := p.verifyTimed(ctx, v, background, v.caller.Test == "")
	if err == nil && v.caller.Test == "" && set.Row.Stage == state.StageShadow {
		p.enqueueRepeat(v, s)
	}
	return err
}

// verifyTimed is verify by the active pack. control means that its time is the measure for a canary's.
func (p *Pipeline) verifyTimed(ctx context.Context, v *verification, background, control bool) (models.Timing, error) {
	timer := p.rollout.StartTimer(background, control)
	v.onMeasured = func() { timer.Stop() }
	err := p.verify(ctx, v)
	return timer.Stop(), err
}

// verifyAsCanary verifies a session with the next pack or, if that fails, with the active one.
func (p *Pipeline) verifyAsCanary(ctx context.Context, v *verification, s models.Session, background bool) error {
	trial := &verification{job: v.job, caller: v.caller, session: v.session, pack: v.other, other: v.pack}
	timing, cause := p.rollout.Try(ctx, s, background, func(ctx context.Context, measured func()) error {
		trial.onMeasured = measured
		return p.verify(ctx, trial)
	})
	how := models.Errored
	var unusable *measurement.InputError
	switch {
	case cause == nil:
		p.rollout.RecordDecided(s, timing)
		p.enqueueRepeat(trial, s)
		return nil
	case errors.Is(cause, models.ErrHung): // trial may still be in use
		how = models.Hung
	case ctx.Err() != nil, trial.evidence == nil, errors.As(cause, &unusable), errors.Is(cause, cluster.ErrUnavailable),
		records.IsListsChanged(cause), records.IsModelsChanged(cause):
		v.evidence = trial.evidence
		return cause
	}
	p.store.Log.Warn("the canary failed; the active pack verifies the session", "session", s.ID, "pack", v.other.Ref.Name, "error", cause)
	v.other = nil // the recomputation adds the second template
	active, err := p.verifyTimed(ctx, v, background, false)
	if err == nil && !p.isTransient(cause) {
		p.rollout.RecordFailure(ctx, s, how, timing, active)
	}
	return err
}

// isTransient reports whether an error comes from the node's or the session's state, such as a gallery that is
// loading or an erasure, and so says nothing about a pack.
func (p *Pipeline) isTransient(err error) bool {
	classified := p.classifyError(err)
	return classified == nil || errors.Is(classified, jobs.ErrLater) || errors.Is(classified, jobs.ErrDeferred)
}
