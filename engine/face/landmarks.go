package face

import (
	"context"
	"fmt"
	"math"

	"gatehouse/engine/onnx"
	"gatehouse/engine/picture"
)

// maxRoll is the eye line angle beyond which landmarks are located again in the straightened picture. On LFW
// at 45°, this raises the 5th percentile of the cosine to the upright template from .30 to .96.
const maxRoll = 10 * math.Pi / 180

// locateLandmarks finds the mesh and the landmarks in box b, which is given in v.small's pixels. known is the
// box's mesh, or nil.
func (a *Analyser) locateLandmarks(ctx context.Context, v *rotatedView, b scoredBox, known *Mesh) (f Face, err error) {
	f = Face{Score: b.score, quarterTurns: v.turn, box: b.scaled(v.scale).box(), mesh: known, alignment: a.alignment}
	if known == nil {
		if f.mesh, err = a.fitMesh(ctx, v.full, cropOfBox(f.box)); err != nil {
			return f, err
		}
	}
	if f.mesh, err = a.levelMesh(ctx, v.full, f.mesh); err != nil {
		return f, err
	}
	if f.fivePoints = f.mesh.fivePoints(); a.landmarks != nil {
		f.fivePoints, err = a.locateBy68(ctx, v, b)
	}
	f.mapToOriginal(v)
	return f, err
}

// locateBy68 finds the five points with a pack's 68-point model. Stored templates depend on every step of it. If the face is
// rolled, it repeats the detection with the picture rotated about the box's centre.
func (a *Analyser) locateBy68(ctx context.Context, v *rotatedView, b scoredBox) ([5]Point, error) {
	five, err := a.runLandmarkModel(ctx, v, b.scaled(v.scale), picture.Identity())
	angle := math.Atan2(five[1][1]-five[0][1], five[1][0]-five[0][0])
	if err != nil || math.Abs(angle) <= maxRoll {
		return five, err
	}
	c := b.centre()
	boxes, err := a.detectBoxes(ctx, v, picture.Rotation(angle, c[0], c[1]), v.small.Width, v.small.Height)
	for _, r := range boxes { // the best first
		if r.box().Contains(c) {
			return a.runLandmarkModel(ctx, v, r.scaled(v.scale), picture.Rotation(angle, c[0]*v.scale, c[1]*v.scale))
		}
	}
	return five, err
}

// runLandmarkModel runs the 68-point landmark model on a box of a rotated picture. m maps that picture's
// pixels to v.full's.
func (a *Analyser) runLandmarkModel(ctx context.Context, v *rotatedView, b scoredBox, m picture.Transform) ([5]Point, error) {
	var pts [68]Point
	t := a.landmarks.Target
	w, h := b.x2-b.x1, b.y2-b.y1
	crop := picture.Crop(b.x1, b.y1, w, h, t.Width, t.Height).Then(m)
	err := a.landmarks.Feed(ctx, t, 1, func(_ int, dst []float32) { v.full.Warp(dst, &t, crop, picture.Black) }, func(out []onnx.Output) error {
		if len(out[0].Data) != 2*len(pts) {
			return fmt.Errorf("%s: %w: %d values", a.landmarks.Model.Name, ErrUnsuitable, len(out[0].Data))
		}
		for i := range pts {
			x, y := m.Apply(b.x1+w*float64(out[0].Data[2*i]), b.y1+h*float64(out[0].Data[2*i+1]))
			pts[i] = Point{x, y}
		}
		return nil
	})
	return fivePoints(&pts), err
}

// fivePoints reduces the 68 landmarks to five: the eyes as means of their lid points, the nose tip, and the
// mouth corners as means of the outer and inner point.
func fivePoints(p *[68]Point) [5]Point {
	mean := func(ids ...int) Point {
		var m Point
		for _, i := range ids {
			m[0] += p[i][0] / float64(len(ids))
			m[1] += p[i][1] / float64(len(ids))
		}
		return m
	}
	return [5]Point{mean(37, 38, 40, 41), mean(43, 44, 46, 47), p[30], mean(48, 60), mean(54, 64)}
}

// mapToOriginal sets f.Landmarks and f.Box, in the original's pixels.
func (f *Face) mapToOriginal(v *rotatedView) {
	for i, p := range f.fivePoints {
		f.Landmarks[i] = v.toOriginal(p)
	}
	p, q := v.toOriginal(Point{f.box.X, f.box.Y}), v.toOriginal(Point{f.box.X + f.box.W, f.box.Y + f.box.H})
	x, y := min(p[0], q[0]), min(p[1], q[1])
	f.Box = Box{x, y, max(p[0], q[0]) - x, max(p[1], q[1]) - y}
}
