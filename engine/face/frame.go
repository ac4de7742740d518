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

// FollowInFrame locates the face of an earlier frame in p, at a fraction of the cost of DetectInFrame. Error: ErrNoFace, if the
// face is not clearly near its old place.
func (a *Analyser) FollowInFrame(ctx context.Context, p *picture.Picture, before *Face) (Face, error) {
	const minPresence = 8
	f, from := Face{Score: before.Score, box: before.box}, before.mesh.crop()
	v := newRotatedView(p, 0)
	if err := a.locateInFrame(ctx, v, &f, from); err != nil {
		return f, err
	}
	to := f.mesh.crop()
	if f.mesh.Presence < minPresence {
		return f, ErrNoFace
	}
	k := to.side / from.side
	f.box = Box{to.centre[0] + k*(f.box.X-from.centre[0]), to.centre[1] + k*(f.box.Y-from.centre[1]), k * f.box.W, k * f.box.H}
	f.mapToOriginal(v)
	return f, nil
}

// Mesh returns the surface of a face that was found in a frame.
func (f *Face) Mesh() *Mesh { return f.mesh }

// locateInFrame takes the landmarks from the mesh with every pack, so that a movement is measured alike with all of them.
func (a *Analyser) locateInFrame(ctx context.Context, v *rotatedView, f *Face, c meshCrop) (err error) {
	if f.mesh, err = a.fitMesh(ctx, v.full, c); err == nil {
		f.fivePoints, f.alignment = f.mesh.fivePoints(), a.alignment
		f.mapToOriginal(v)
	}
	return err
}
