package measurement

import (
	"context"
	"errors"
	"slices"

	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine"
	"gatehouse/engine/document"
	"gatehouse/engine/face"
)

// Presence is what a session holds about whether the customer was there.
type Presence struct {
	ruleset.Origin
	Attended bool
	// VouchedBy is the client or user who vouches for the selfie. NeedsVoucher means that only they or the challenge let it pass.
	VouchedBy    string
	NeedsVoucher bool
	Tries        []ChallengeTry
	// HasRecording is only told to the rules, and shows no presence.
	HasRecording bool
}

// WithPresence returns a copy of m that is decided with what is known of the customer's presence.
func (m *Measurements) WithPresence(p Presence) *Measurements {
	own := *m
	own.presence = p
	return &own
}

// still is a selfie of the session, the last one or one that it has replaced.
type still struct {
	liveness face.Liveness
	// isClear means that the face is fit to be judged. A mask or a filter misleads the models.
	isClear bool
	// showsDocument means that it is a picture of the document, which people send in the wrong slot.
	showsDocument bool
}

func (s still) mayAccuse() bool { return s.isClear && !s.showsDocument }
func (s still) isAttack() bool  { return s.mayAccuse() && s.liveness.Verdict == face.Attack }

// decidePresence is the one decision on whether a live person was there. It rests on everything that the session has seen, and
// corrects the signals, which so far speak of the last selfie alone. It reports whether there was a clear attack, which nothing
// that comes later undoes.
func (m *Measurements) decidePresence(l *signalList) (isAttack bool) {
	w := m.work
	if !w.v.scope.hasSelfie() {
		return false
	}
	noAttack, live := l.find(ruleset.NoAttack), l.find(ruleset.Liveness)
	earlier := slices.IndexFunc(w.replaced, still.isAttack)
	last := w.lastStill()
	isAttack = true
	switch {
	case last.mayAccuse() && noAttack.Status == engine.Failed:
	case last.isAttack():
		noAttack.Status, noAttack.Note = engine.Failed, "the selfie clearly shows a print or a screen, although its frames do not"
	case earlier >= 0:
		noAttack.Value, noAttack.Threshold = &w.replaced[earlier].liveness.Live, &w.v.engine.Pack().Calibration.Liveness.Attack
		noAttack.Status, noAttack.Note = engine.Failed, "a selfie that was sent earlier clearly shows a print or a screen"
	case slices.ContainsFunc(m.presence.Tries, ChallengeTry.IsAttack):
		noAttack.Status, noAttack.Note = engine.Failed, "a try at the challenge clearly shows a print or a screen"
	default:
		isAttack = false
	}

	if !isAttack && m.isSettledByChallenge(l) {
		// A score would be the selfie's, and would pull the session's score into review.
		*live = engine.Signal{Name: ruleset.Liveness, Status: engine.Passed, Note: "the selfie alone was doubtful, but its person has passed the challenge"}
	}
	if faces := l.find(ruleset.SingleFace); live.Status == engine.Passed && w.foreground == 1 && w.faces > 1 {
		faces.Status, faces.Value = engine.Passed, new(1.0)
		faces.Note = "smaller faces in the background were ignored"
	}
	return isAttack
}

// isSettledByChallenge reports whether the selfie is doubtful, and the same person, who is the holder, has passed the challenge.
func (m *Measurements) isSettledByChallenge(l *signalList) bool {
	w := m.work
	if w.liveness == nil || w.liveness.Verdict != face.Unsure || w.hasAttackFrame || w.holderMatch == nil || !w.v.maySettleDoubts(m.policy) {
		return false
	}

	// Whoever has recordings of all movements can play the right one, so movements alone say nothing about a screen.
	if !slices.ContainsFunc(m.presence.Tries, func(t ChallengeTry) bool { return t.Result == TryPassed && t.HasColours }) {
		return false
	}

	holder := &signalList{}
	threshold := w.v.engine.Pack().Calibration.Match.Match
	s := holder.addMeasured(ruleset.Match, w.holderMatch.Similarity, threshold, w.holderMatch.Similarity >= threshold, 0)
	s.FMR, s.Model = &w.holderMatch.FMR, w.holderMatch.Model
	holder.signals = m.policy.Reevaluate(holder.signals, ruleset.Attributes{})
	return holder.find(ruleset.Match).Status == engine.Passed && ruleset.Presence(l.signals) == ruleset.PresenceChallenge
}

// maySettleDoubts reports whether a challenge can stand for a selfie's liveness. The starter pack sees no attack in either, and nobody
// has measured the challenge against a tenant's own limit on attacks.
func (v *Verifier) maySettleDoubts(p *ruleset.Policy) bool {
	return !v.engine.Pack().IsStarter() && p.Thresholds[ruleset.Liveness] <= v.engine.Pack().Calibration.Liveness.Live
}

// lastStill returns the selfie on its own, without its frames.
func (v *verification) lastStill() still {
	if v.selfie == nil || v.alone == nil {
		return still{}
	}
	isCopy := v.v.scope.hasDocument() && v.copied != nil && v.copied.isCopy
	return still{liveness: *v.alone, isClear: v.selfie.visibility.Defect() == "", showsDocument: isCopy || v.isSwapped}
}

// findSwap notes whether a selfie that looks like an attack holds the document that the session lacks. It gains an attacker nothing,
// because the selfie is judged again when the document has come.
func (v *verification) findSwap(ctx context.Context, own *document.Document) error {
	if !v.v.scope.hasDocument() || own.UsableIdentity() != nil || !v.lastStill().isAttack() {
		return nil
	}
	d, err := v.v.engine.Documents.Read(ctx, v.picture, document.Options{Today: v.v.now()})
	v.isSwapped = err == nil && d.UsableIdentity() != nil
	return err
}

// measureReplaced judges the selfies that the session has replaced. It needs the portrait.
func (v *verification) measureReplaced(ctx context.Context, selfies [][]byte) error {
	for _, data := range selfies {
		w := &verification{v: v.v, clock: v.clock}
		taken, err := w.judgeStill(ctx, Evidence{Selfie: data})
		if _, isUnusable := errors.AsType[*InputError](err); isUnusable {
			continue
		}
		if err != nil {
			return err
		}

		w.picture = taken.Picture
		if err := w.findSwap(ctx, v.document); err != nil {
			return err
		}
		if w.lastStill().isAttack() && v.portrait != nil {
			if w.selfie.template, err = v.v.engine.Faces.Embed(ctx, w.picture, &w.selfie.face); err != nil {
				return err
			}
			if _, w.copied, err = w.compareSelfie(ctx, v.portrait); err != nil {
				return err
			}
		}
		v.replaced = append(v.replaced, w.lastStill())
	}
	return nil
}

// RetakeCode returns the code that tells a customer what to do about a reason of the result.
func (r *Result) RetakeCode(reason ruleset.Reason) string { return adviceFor(reason, r.Face.Liveness) }

// adviceFor returns the reason's code, or a more helpful one if the background has kept the selfie from passing.
func adviceFor(reason ruleset.Reason, l *face.Liveness) string {
	if reason.Code == ruleset.ReasonDoubtful && l != nil && l.Background {
		return ruleset.ReasonBackground
	}
	return reason.Code
}
