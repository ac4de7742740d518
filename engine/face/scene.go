package face

import (
	"context"
	"fmt"
	"math"

	"gatehouse/engine/onnx"
	"gatehouse/engine/picture"
)

// AssessSelfie returns the liveness and the checks of a face in a selfie that has no further frames. Error: ErrDegenerate.
func (a *Analyser) AssessSelfie(ctx context.Context, p *picture.Picture, f *Face) (l Liveness, v Visibility, err error) {
	if v, err = a.AssessVisibility(ctx, p, f); err != nil {
		return l, nil, err
	}
	if l, err = a.AssessLiveness(ctx, p, f); err != nil {
		return l, nil, err
	}
	l, err = a.ConcludeLiveness(ctx, p, f, l, v)
	return l, v, err
}

// ConcludeLiveness completes the liveness l of the face f in a selfie, with the selfie's checks and a look at the whole picture.
// It comes after FuseLiveness, so that further frames cannot outweigh either.
func (a *Analyser) ConcludeLiveness(ctx context.Context, p *picture.Picture, f *Face, l Liveness, v Visibility) (Liveness, error) {
	if l = l.withChecks(v); l.Verdict == NotAssessable {
		return l, nil
	}
	p, _ = f.withoutPadding(p)
	logit, err := a.assessScene(ctx, p)
	if err != nil {
		return Liveness{}, err
	}
	return l.withScene(logit, a.calibration.Liveness.Attack), nil
}

// withChecks returns the result for a face that may have failed a check. The models take a cat for a live person, so such a face
// never passes. An attack remains one, except in a grey picture, which the models take for a print.
func (l Liveness) withChecks(v Visibility) Liveness {
	if v.Defect() == "" || !v.Explains(l.Defect) {
		return l
	}
	l.Defect = v.Defect()
	if l.Verdict != Attack || v.has(Grey) {
		l.Verdict = NotAssessable
	}
	return l
}

// assessScene returns the logit that an upright picture shows a person, and not a screen or a print of one. The liveness
// models see only the face's surroundings, and miss a bezel.
func (a *Analyser) assessScene(ctx context.Context, p *picture.Picture) (logit float64, err error) {
	t := a.scene.Target
	whole := picture.Crop(0, 0, float64(p.Width), float64(p.Height), t.Width, t.Height)
	fill := func(_ int, dst []float32) { p.Warp(dst, &t, whole, picture.Replicate) }
	err = a.scene.Feed(ctx, t, 1, fill, func(out []onnx.Output) error {
		if len(out[1].Data) != 1 {
			return fmt.Errorf("%s: %w: %d values for the scene", a.scene.Model.Name, ErrUnsuitable, len(out[1].Data))
		}
		logit = float64(out[1].Data[0])
		return nil
	})
	return logit, err
}

// withScene adds the scene's logit to that of a live face's score. It never raises the score, so that hiding a bezel gains nothing.
// Nor does it lower it below the threshold of an attack, because the layer was fitted on drawings and must accuse nobody.
// A face that has not passed keeps its score.
func (l Liveness) withScene(logit, attack float64) Liveness {
	const surest = 0.995 // sharp screens reach this too, so a higher score says no more
	if logit >= 0 {
		return l
	}
	if l.Verdict == Live {
		lowered := max(attack, 1/(1+(1/min(l.Live, surest)-1)*math.Exp(-logit)))
		l.Live, l.Spoof2D = lowered, l.Spoof2D+l.Live-lowered
		if l.Live < l.Threshold {
			l.Verdict, l.Framed = Unsure, true
		}
	}
	l.Background = l.Verdict != Live
	return l
}
