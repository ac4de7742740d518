package measurement

import (
	"context"
	"slices"

	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine/document"
	"gatehouse/engine/face"
	"gatehouse/store/state"
)

// SelfieCheck is what a selfie says when it arrives.
type SelfieCheck struct {
	// Retake is the code of a reason for another picture that has nothing to do with liveness. It is empty if there is none, or if the
	// full verification must decide.
	Retake string
	// Advice is the like for liveness. An attack gets the same as a doubt, so that nobody learns which it was.
	Advice string
	// IsOpenToChallenge means that the advice is not needed if a challenge follows, because that settles a doubt.
	IsOpenToChallenge bool
	// Judged is the value for Evidence.Judged.
	Judged string
}

// CheckSelfie checks a selfie on its own, by the rules that need no other input. It leaves its measurements in in.Memo.
// Errors: *InputError, and those of ctx, the rules or the engine.
func (v *Verifier) CheckSelfie(ctx context.Context, in Evidence) (SelfieCheck, error) {
	if v.sceneOf != nil {
		return v.SimulateSelfieCheck(ctx, v.sceneOf(in).SelfieFault)
	}
	w := &verification{v: v, clock: newStopwatch()}
	taken, err := w.judgeStill(ctx, in)
	if err != nil {
		return SelfieCheck{}, err
	}
	w.picture = taken.Picture
	return w.checkSelfie(ctx)
}

func (v *verification) checkSelfie(ctx context.Context) (c SelfieCheck, err error) {
	l := &signalList{}
	l.addSelfie(v.foreground, v.selfie, 0) // a bystander only matters if the face fails liveness, which has its own advice
	why, err := v.firstRetake(ctx, l)
	c = SelfieCheck{Retake: why.Code, Judged: state.JudgedHarmless}
	own := v.lastStill()
	if err != nil || !own.isClear || own.liveness.Defect != "" || own.liveness.Verdict == face.Live {
		return c, err
	}

	showsDocument, err := v.showsMRZ(ctx)
	if err != nil {
		return c, err
	}

	c.Judged = state.JudgedDoubt
	if showsDocument {
		l.addFact(ruleset.NotDocument, false, 0)
		why, err = v.firstRetake(ctx, l, ruleset.NotDocument)
		c.Advice = why.Code
		return c, err
	}

	if own.liveness.Verdict == face.NotAssessable {
		v.addLivenessSignals(l, 0)
	} else {
		c.IsOpenToChallenge = v.v.maySettleDoubts(v.v.policy)
		if own.isAttack() {
			c.Judged = state.JudgedAttack
		}
		cal := v.v.engine.Pack().Calibration.Liveness
		score := (cal.Attack + cal.Live) / 2 // a tenant's rules may read it
		l.addMeasured(ruleset.NoAttack, score, cal.Attack, true, 0)
		l.addMeasured(ruleset.Liveness, score, cal.Live, false, 0)
	}
	why, err = v.firstRetake(ctx, l, ruleset.NoAttack, ruleset.Liveness)
	c.Advice = adviceFor(why, v.alone)
	return c, err
}

// showsMRZ reports whether the selfie is a document that was sent in the wrong slot, which no other place or light would help.
func (v *verification) showsMRZ(ctx context.Context) (bool, error) {
	if v.picture == nil { // a specimen
		return false, nil
	}
	d, err := v.v.engine.Documents.Read(ctx, v.picture, document.Options{Today: v.v.now()})
	return err == nil && d.MRZ != nil, err
}

// firstRetake returns the first reason for a retake of the rules that need only the selfie and more. It is zero if there is none.
func (v *verification) firstRetake(ctx context.Context, l *signalList, more ...string) (ruleset.Reason, error) {
	d, err := v.v.policy.Rules.Subset(append(selfieOnlySignals(), more...)...).Decide(ctx, l.signals)
	i := slices.IndexFunc(d.Reasons, func(r ruleset.Reason) bool { return r.Class == ruleset.Retake })
	if err != nil || i < 0 || d.Outcome == ruleset.Rejected {
		return ruleset.Reason{}, err
	}
	return d.Reasons[i], nil
}
