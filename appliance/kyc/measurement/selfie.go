package measurement

import (
	"context"
	"slices"

	"gatehouse/appliance/kyc/policy/ruleset"
	"gatehouse/engine/face"
)

// CheckSelfie checks a selfie on its own, by the rules that need no other input. It returns the reason for a
// retake, or nil if none is needed or the full verification must decide. It leaves its measurements in in.Memo.
// Errors: *InputError, and those of ctx, the rules or the engine.
func (v *Verifier) CheckSelfie(ctx context.Context, in Evidence) (*ruleset.Reason, error) {
	if v.sceneOf != nil {
		return v.SimulateSelfieCheck(ctx, v.sceneOf(in).SelfieFault)
	}
	w := &verification{v: v, clock: newStopwatch()}
	p, err := w.findSelfieFace(ctx, in)
	if err != nil {
		return nil, err
	}
	if err := v.assessVisibility(ctx, p, w.selfie); err != nil {
		return nil, err
	}
	return v.retakeReason(ctx, w.faces, w.selfie)
}

// retakeReason returns why a selfie must be retaken, given its number of faces and the largest one.
func (v *Verifier) retakeReason(ctx context.Context, faces int, who *alignedFace) (*ruleset.Reason, error) {
	l := &signalList{}
	l.addSelfie(faces, who, 0)
	d, err := v.policy.Rules.Subset(selfieOnlySignals()...).Decide(ctx, l.signals)
	if err != nil {
		return nil, err
	}
	i := slices.IndexFunc(d.Reasons, func(r ruleset.Reason) bool { return r.Class == ruleset.Retake })
	if i < 0 || d.Outcome == ruleset.Rejected {
		return nil, nil
	}
	return &d.Reasons[i], nil
}

func (v *verification) measureSelfie(ctx context.Context, in Evidence) error {
	taken, err := v.findSelfieFace(ctx, in)
	if err != nil || v.selfie == nil {
		return err
	}
	p, faces := taken.Picture, v.v.engine.Faces
	v.picture = p
	done := v.clock.startStage("face")
	if v.selfie.template, err = faces.Embed(ctx, p, &v.selfie.face); err != nil {
		return err
	}
	done()
	if v.second.start != nil {
		v.second.start(p, v.selfie.face)
	}
	v.template <- v.selfie.template
	done = v.clock.startStage("quality")
	if v.quality, err = face.MeasureQuality(p, &v.selfie.face); err != nil {
		return err
	}
	if err := v.v.assessVisibility(ctx, taken, v.selfie); err != nil {
		return err
	}
	done()
	defer v.clock.startStage("liveness")()
	l, err := faces.AssessLiveness(ctx, p, &v.selfie.face)
	if err != nil {
		return err
	}
	v.liveness = &l
	if err := v.compareWithChallenge(ctx, in.ChallengeFace); err != nil {
		return err
	}
	return v.fuseFrames(ctx, in.Frames)
}

// findSelfieFace decodes the selfie, and detects and aligns its face, if there is one.
func (v *verification) findSelfieFace(ctx context.Context, in Evidence) (*shot, error) {
	p, err := v.open(ctx, in.Memo, Selfie, in.Selfie)
	if err != nil {
		return nil, err
	}
	defer v.clock.startStage("face")()
	found, err := p.detectFaces(ctx, v.v.engine.Faces, 0)
	v.faces, v.foreground = len(found), len(face.Foreground(found))
	if v.faces > 0 {
		v.selfie, err = p.align(v.v.engine.Faces, found[0])
	}
	return p, err
}

// fuseFrames averages liveness over the assessable frames, and counts the frames that show someone other than
// the selfie.
func (v *verification) fuseFrames(ctx context.Context, frames [][]byte) error {
	faces := v.v.engine.Faces
	assessed := []face.Liveness{*v.liveness}
	for i, data := range frames {
		p, err := v.decode(ctx, Frame, i, data)
		if err != nil {
			return err
		}
		found, err := faces.Detect(ctx, p)
		if err != nil {
			return err
		}
		if len(found) == 0 {
			continue
		}
		who, err := v.embed(ctx, p, found[0])
		if err != nil {
			return err
		}
		if who == nil {
			continue
		}
		v.frames++
		c, err := faces.Compare(v.selfie.template, who.template)
		if err != nil {
			return err
		}
		if !c.Match && !c.Review && who.defect == "" && v.selfie.visibility.Defect() == "" {
			v.otherPersonFrames++
		}
		l, err := faces.AssessLiveness(ctx, p, &found[0])
		if err != nil {
			return err
		}
		assessed = append(assessed, l)
	}
	fused, err := faces.ConcludeLiveness(ctx, v.picture, &v.selfie.face, faces.FuseLiveness(assessed), v.selfie.visibility)
	v.liveness = &fused
	return err
}
