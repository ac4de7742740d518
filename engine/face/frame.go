package face

import (
	"cmp"
	"context"
	"math"
	"slices"

	"gatehouse/engine/picture"
)

// DetectInFrame returns the largest face of an upright video frame, and whether it has company: another face in the Foreground.
// Unlike Detect, it runs the detector once whatever the frame shows, so its cost is fixed. Error: ErrNoFace.
func (a *Analyser) DetectInFrame(ctx context.Context, p *picture.Picture) (f Face, hasCompany bool, err error) {
	return a.DetectAgainInFrame(ctx, p, nil)
}

// DetectAgainInFrame is DetectInFrame for a later frame of a video that began with the face first. Of the faces in the Foreground it
// returns the nearest to that one, so that a passer-by does not take its place. Error: ErrNoFace, also if only bystanders are left.
func (a *Analyser) DetectAgainInFrame(ctx context.Context, p *picture.Picture, first *Face) (f Face, hasCompany bool, err error) {
	v := newRotatedView(p, 0)
	boxes, err := a.detectBoxes(ctx, v, picture.Identity(), v.small.Width, v.small.Height)
	if err != nil {
		return f, false, err
	}
	var found []Face
	for _, b := range largestFirst(boxes) {
		if box := b.scaled(v.scale).box(); b.area() > 0 {
			found = append(found, Face{Score: b.score, Box: box, box: box})
		}
	}
	if f, hasCompany, err = chooseTracked(found, first); err == nil {
		err = a.locateInFrame(ctx, v, &f, cropOfBox(f.box))
	}
	return f, hasCompany, err
}

// chooseTracked returns the face to follow among those of a frame, which are largest first. first is nil at the start.
func chooseTracked(found []Face, first *Face) (f Face, hasCompany bool, err error) {
	found = Foreground(found)
	if len(found) == 0 || (first != nil && found[0].box.isBehind(first.box)) {
		return f, false, ErrNoFace
	}
	if first == nil {
		return found[0], len(found) > 1, nil
	}
	distance := func(b Box) float64 {
		return math.Hypot(b.X+b.W/2-first.box.X-first.box.W/2, b.Y+b.H/2-first.box.Y-first.box.H/2)
	}
	return slices.MinFunc(found, func(x, y Face) int { return cmp.Compare(distance(x.box), distance(y.box)) }), len(found) > 1, nil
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
