package face

import (
	"context"
	"fmt"
	"math"

	"gatehouse/engine/onnx"
	"gatehouse/engine/pack"
	"gatehouse/engine/picture"
)

// Verdict is the result of presentation attack detection.
type Verdict string

const (
	Live          Verdict = "live"
	Attack        Verdict = "attack"
	Unsure        Verdict = "unsure"         // take another picture
	NotAssessable Verdict = "not_assessable" // too little background, or a quality defect; never a pass
)

// Liveness is the result of presentation attack detection on one frame. It comes from small models and is a
// signal, never proof.
type Liveness struct {
	Live    float64 `json:"live"` // the three probabilities sum to 1
	Spoof2D float64 `json:"spoof_2d"`
	// Spoof3D is 0 for models that do not distinguish attack types; Spoof2D then covers all attacks.
	Spoof3D float64 `json:"spoof_3d"`
	// ContextRatio is the picture's size, without padding, divided by the face box's, along the axis where that is smaller.
	ContextRatio float64 `json:"context_ratio"`
	Verdict      Verdict `json:"verdict"`
	Threshold    float64 `json:"threshold"`
	// Defect is the quality defect or the failed check that prevents a pass, if any.
	Defect Defect `json:"obstacle,omitempty"`
	// Framed is true if the face would have passed, but the whole picture seems to show a screen or a print around it.
	Framed bool `json:"framed,omitempty"`
	// Background is true if the face has not passed, and the look at the whole picture speaks against it. Unlike Framed, it does not
	// depend on whether the verdict is Attack or Unsure, so that advice can rest on it without telling an attacker which it is.
	Background bool `json:"background,omitempty"`
	// Inconclusive is true if the score is that of an attack, but comes from a model that gives it to many live faces too.
	Inconclusive bool `json:"inconclusive,omitempty"`
}

// ScoresAsAttack reports whether the face was assessed and has the score of an attack, whether or not that is conclusive.
func (l Liveness) ScoresAsAttack() bool {
	return l.Verdict == Attack || (l.Verdict == Unsure && l.Inconclusive)
}

// boxScale is the side of the crop, in face boxes, for a model without a pack.LivenessConfig.
const boxScale = 2.7

// AssessLiveness assesses one face by the mean probabilities of the pack's liveness models. Digital bars and borders do not count
// as its surroundings.
func (a *Analyser) AssessLiveness(ctx context.Context, p *picture.Picture, f *Face) (Liveness, error) {
	cal := &a.calibration.Liveness
	l := Liveness{Threshold: cal.Live, Verdict: NotAssessable}
	aligned, err := f.Align(p)
	if err != nil { // degenerate landmarks: not assessable
		return l, nil
	}
	l.Defect = f.Defect(aligned)
	p, box, err := a.locateInContent(ctx, p, f)
	if err != nil {
		return Liveness{}, err
	}
	w, h := float64(p.Width), float64(p.Height)
	if box.W <= 0 || box.H <= 0 {
		return l, nil
	}
	l.ContextRatio = min((h-1)/box.H, (w-1)/box.W)
	for _, n := range a.liveness {
		crops := livenessCrops(n, box, w, h)
		weight := 1 / float64(len(a.liveness)*len(crops))
		for _, crop := range crops {
			live, flat, solid, err := classifyLiveness(ctx, n, p, crop)
			if err != nil {
				return Liveness{}, err
			}
			l.Live, l.Spoof2D, l.Spoof3D = l.Live+weight*live, l.Spoof2D+weight*flat, l.Spoof3D+weight*solid
		}
	}
	if l.ContextRatio >= cal.MinContext && l.Defect == "" {
		a.setVerdict(&l)
	}
	return l, nil
}

// livenessCrops returns a model's input crops for a width × height picture: the face with its surroundings,
// shrunk and shifted to fit the picture.
func livenessCrops(n *onnx.Network, box Box, width, height float64) []picture.Transform {
	t := n.Target
	crop := func(w, h, scale float64) picture.Transform {
		scale = min(scale, (width-1)/w, (height-1)/h)
		x, y, w, h := fitInside(box.X+box.W/2, box.Y+box.H/2, w*scale, h*scale, width, height)
		return picture.Crop(x, y, w, h, t.Width, t.Height)
	}
	if n.Model.Liveness == nil {
		c := crop(box.W, box.H, boxScale)
		return []picture.Transform{c, picture.Affine(-1, 0, float64(t.Width-1), 0, 1, 0).Then(c)}
	}
	var crops []picture.Transform
	side := math.Sqrt(box.W * box.H)
	for _, scale := range n.Model.Liveness.CropScales {
		crops = append(crops, crop(side, side, scale))
	}
	return crops
}

// classifyLiveness returns a model's probabilities of a live face, a 2-D attack and a 3-D attack. The crop is
// point-sampled, as in training: averaging would remove the texture of a print or a screen.
func classifyLiveness(ctx context.Context, n *onnx.Network, p *picture.Picture, crop picture.Transform) (live, flat, solid float64, err error) {
	t := n.Target
	err = n.Feed(ctx, t, 1, func(_ int, dst []float32) { p.Warp(dst, &t, crop, picture.Replicate|picture.Point) }, func(out []onnx.Output) error {
		if len(out[0].Data) != pack.LivenessClasses {
			return fmt.Errorf("%s: %w: %d classes", n.Model.Name, ErrUnsuitable, len(out[0].Data))
		}
		c := softmax(out[0].Data)
		if use := n.Model.Liveness; use != nil {
			live, flat = c[use.LiveClass], 1-c[use.LiveClass]
		} else {
			live, flat, solid = c[0], c[1], c[2]
		}
		return nil
	})
	return live, flat, solid, err
}

// setVerdict judges a score. Nothing else calls a face an attack, so the starter pack accuses nobody on any channel.
func (a *Analyser) setVerdict(l *Liveness) {
	thresholds := &a.calibration.Liveness
	switch {
	case l.Live >= thresholds.Live:
		l.Verdict = Live
	case l.Live < thresholds.Attack && !a.isStarter:
		l.Verdict = Attack
	default:
		l.Verdict = Unsure
		l.Inconclusive = l.Live < thresholds.Attack
	}
}

// FuseLiveness combines the frames of one capture by averaging the assessable frames. If there are none, the
// result is NotAssessable. If any frame scores as an attack, the verdict is at best Unsure.
func (a *Analyser) FuseLiveness(frames []Liveness) Liveness {
	if len(frames) == 1 {
		return frames[0]
	}
	out := Liveness{Verdict: NotAssessable, Threshold: a.calibration.Liveness.Live}
	n, attacked := 0.0, false
	for _, f := range frames {
		if f.Verdict == NotAssessable {
			out.ContextRatio, out.Defect = max(out.ContextRatio, f.ContextRatio), f.Defect
			continue
		}
		n++
		attacked = attacked || f.ScoresAsAttack()
		out.Live, out.Spoof2D, out.Spoof3D = out.Live+f.Live, out.Spoof2D+f.Spoof2D, out.Spoof3D+f.Spoof3D
		out.ContextRatio = max(out.ContextRatio, f.ContextRatio)
	}
	if n > 0 {
		out.Defect = ""
		out.Live, out.Spoof2D, out.Spoof3D = out.Live/n, out.Spoof2D/n, out.Spoof3D/n
		a.setVerdict(&out)
		if attacked && out.Verdict == Live {
			out.Verdict = Unsure
		}
	}
	return out
}

// fitInside shifts a rectangle centred on cx, cy into the picture, and truncates it to whole pixels.
func fitInside(cx, cy, w, h, width, height float64) (x, y, cw, ch float64) {
	l, t, r, b := cx-w/2, cy-h/2, cx+w/2, cy+h/2
	if l < 0 {
		l, r = 0, r-l
	}
	if t < 0 {
		t, b = 0, b-t
	}
	if r > width-1 {
		l, r = l-(r-width+1), width-1
	}
	if b > height-1 {
		t, b = t-(b-height+1), height-1
	}
	l, t, r, b = math.Trunc(max(l, 0)), math.Trunc(max(t, 0)), math.Trunc(r), math.Trunc(b)
	return l, t, r - l + 1, b - t + 1
}

func softmax(v []float32) []float64 {
	top := float64(v[0])
	for _, x := range v {
		top = max(top, float64(x))
	}
	out, sum := make([]float64, len(v)), 0.0
	for i, x := range v {
		out[i] = math.Exp(float64(x) - top)
		sum += out[i]
	}
	for i := range out {
		out[i] /= sum
	}
	return out
}
