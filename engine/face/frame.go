package face

import (
	"context"
	"math"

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
	largestFirst(boxes)
	if len(boxes) == 0 || boxes[0].area() == 0 {
		return f, 0, ErrNoFace
	}
	if len(boxes) > 1 {
		second = math.Sqrt(boxes[1].area() / boxes[0].area())
	}
	f = Face{Score: boxes[0].score, box: boxes[0].scaled(v.scale).box()}
	err = a.locateInFrame(ctx, v, &f, cropOfBox(f.box))
	return f, second, err
}

// FollowInFrame locates the face in a frame between two others, at a fraction of the cost of DetectInFrame, which must
// have found before and after. share is the frame's position between them, 0 to 1. It assumes that the face is there.
func (a *Analyser) FollowInFrame(ctx context.Context, p *picture.Picture, before, after *Face, share float64) (Face, error) {
	mix := func(x, y float64) float64 { return x + share*(y-x) }
	x, y, from, to := before.box, after.box, before.mesh.crop(), after.mesh.crop()
	f := Face{Score: min(before.Score, after.Score), box: Box{mix(x.X, y.X), mix(x.Y, y.Y), mix(x.W, y.W), mix(x.H, y.H)}}
	c := meshCrop{Point{mix(from.centre[0], to.centre[0]), mix(from.centre[1], to.centre[1])}, mix(from.side, to.side), mix(from.roll, to.roll)}
	err := a.locateInFrame(ctx, newRotatedView(p, 0), &f, c)
	return f, err
}

// locateInFrame takes the landmarks from the mesh with every pack, so that a movement is measured alike with all of them.
func (a *Analyser) locateInFrame(ctx context.Context, v *rotatedView, f *Face, c meshCrop) (err error) {
	if f.mesh, err = a.fitMesh(ctx, v.full, c); err == nil {
		f.fivePoints, f.alignment = f.mesh.fivePoints(), a.alignment
		f.mapToOriginal(v)
	}
	return err
}
