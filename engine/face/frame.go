package face

import (
	"cmp"
	"context"
	"math"
	"slices"

	"gatehouse/engine/picture"
)

// DetectInFrame returns the largest face of an upright video frame, and the size of the second largest relative to
// it, or 0 if there is none. Unlike Detect, it runs the detector once whatever the frame shows, so its cost is fixed.
// Error: ErrNoFace.
func (a *Analyser) DetectInFrame(ctx context.Context, p *picture.Picture) (f Face, second float64, err error) {
	v := newRotatedView(p, 0)
	boxes, err := a.detectBoxes(ctx, v, picture.Identity(), v.small.Width, v.small.Height)
	if err != nil {
		return f, 0, err
	}
	slices.SortStableFunc(boxes, func(x, y scoredBox) int { return cmp.Compare(y.area(), x.area()) })
	if len(boxes) == 0 || boxes[0].area() == 0 {
		return f, 0, ErrNoFace
	}
	if len(boxes) > 1 {
		second = math.Sqrt(boxes[1].area() / boxes[0].area())
	}
	b := boxes[0]
	f = Face{Score: b.score, box: Box{b.x1 * v.scale, b.y1 * v.scale, (b.x2 - b.x1) * v.scale, (b.y2 - b.y1) * v.scale}}
	for range 2 { // the second pass sees the face straightened
		if err := a.relocate(ctx, v, &f); err != nil {
			return f, 0, err
		}
	}
	return f, second, nil
}

// FollowInFrame locates the face in a frame between two others, at a sixth of the cost of DetectInFrame, which must
// have found before and after. share is the frame's position between them, 0 to 1. It assumes that the face is there.
func (a *Analyser) FollowInFrame(ctx context.Context, p *picture.Picture, before, after *Face, share float64) (Face, error) {
	mix := func(x, y float64) float64 { return x + share*(y-x) }
	x, y := before.box, after.box
	f := Face{Score: min(before.Score, after.Score), box: Box{mix(x.X, y.X), mix(x.Y, y.Y), mix(x.W, y.W), mix(x.H, y.H)}}
	v := newRotatedView(p, 0)
	if err := a.relocate(ctx, v, &f); err != nil {
		return f, err
	}
	// Faces do not move at an even speed, so move the box by the landmarks' mean offset from where they were expected.
	for i, found := range f.points {
		f.box.X += (found[0] - mix(before.points[i][0], after.points[i][0])) / float64(len(f.points))
		f.box.Y += (found[1] - mix(before.points[i][1], after.points[i][1])) / float64(len(f.points))
	}
	err := a.relocate(ctx, v, &f)
	return f, err
}

// relocate finds the landmarks in f's box, straightened by the roll of the landmarks that f has so far.
func (a *Analyser) relocate(ctx context.Context, v *rotatedView, f *Face) (err error) {
	b := f.box
	straighten := picture.Rotation(f.roll(), b.X+b.W/2, b.Y+b.H/2)
	if f.points, err = a.runLandmarkModel(ctx, v, scoredBox{b.X, b.Y, b.X + b.W, b.Y + b.H, f.Score}, straighten); err != nil {
		return err
	}
	f.fivePoints = fivePoints(&f.points)
	a.mapToOriginal(v, f)
	return nil
}
