package measurement

import (
	"context"
	"slices"

	"gatehouse/engine/face"
)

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
	if err := v.judgeAlone(ctx, taken); err != nil {
		return err
	}
	if err := v.compareWithChallenge(ctx, in.ChallengeFace); err != nil {
		return err
	}
	return v.fuseFrames(ctx, taken, in.Frames)
}

// judgeStill measures what a selfie says on its own.
func (v *verification) judgeStill(ctx context.Context, in Evidence) (*shot, error) {
	taken, err := v.findSelfieFace(ctx, in)
	if err != nil || v.selfie == nil {
		return taken, err
	}
	if err := v.v.assessVisibility(ctx, taken, v.selfie); err != nil {
		return nil, err
	}
	return taken, v.judgeAlone(ctx, taken)
}

// judgeAlone judges the selfie's liveness without its frames. It needs the face's visibility.
func (v *verification) judgeAlone(ctx context.Context, taken *shot) error {
	type key faceKey
	faces, who := v.v.engine.Faces, v.selfie
	alone, err := remember(taken, key(keyOf(faces, &who.face)), func() (face.Liveness, error) {
		l, err := taken.assessLiveness(ctx, faces, &who.face)
		if err != nil {
			return l, err
		}
		return faces.ConcludeLiveness(ctx, taken.Picture, &who.face, l, who.visibility)
	})
	v.alone, v.liveness = &alone, &alone
	return err
}

// findSelfieFace decodes the selfie, and detects and aligns its face, if there is one.
func (v *verification) findSelfieFace(ctx context.Context, in Evidence) (*shot, error) {
	p, err := v.open(ctx, in.Memo, Selfie, in.Selfie)
	if err != nil {
		return nil, err
	}
	defer v.clock.startStage("face")()
	found, err := p.detectPeople(ctx, v.v.engine.Faces)
	v.faces, v.foreground = len(found), len(face.Foreground(found))
	if v.faces > 0 {
		v.selfie, err = p.align(v.v.engine.Faces, found[0])
	}
	return p, err
}

// fuseFrames averages liveness over the assessable frames, and counts the frames that show someone other than
// the selfie.
func (v *verification) fuseFrames(ctx context.Context, taken *shot, frames [][]byte) error {
	if len(frames) == 0 {
		return nil
	}
	faces := v.v.engine.Faces
	own, err := taken.assessLiveness(ctx, faces, &v.selfie.face)
	if err != nil {
		return err
	}

	assessed := []face.Liveness{own}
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
	v.hasAttackFrame = slices.ContainsFunc(assessed, face.Liveness.ScoresAsAttack)
	fused, err := faces.ConcludeLiveness(ctx, v.picture, &v.selfie.face, faces.FuseLiveness(assessed), v.selfie.visibility)
	v.liveness = &fused
	return err
}
