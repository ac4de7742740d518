package face

import (
	"context"
	"fmt"
	"math"

	"gatehouse/engine/onnx"
	"gatehouse/engine/picture"
)

// MeshPoints is the number of points of a Mesh.
const MeshPoints = 468

// Mesh is the surface of a face.
type Mesh struct {
	// Points holds x and y in pixels of the upright picture, and the depth, which grows away from the camera, on the same scale.
	Points [MeshPoints][3]float64
	// Presence is the model's logit that it sees an upright face.
	Presence float64
}

// Indices of Mesh.Points. Left and right are as seen in the picture.
const (
	noseTip, forehead, chin                                   = 1, 10, 152
	leftEyeOuter, leftEyeInner, leftLidTop, leftLidBottom     = 33, 133, 159, 145
	rightEyeOuter, rightEyeInner, rightLidTop, rightLidBottom = 263, 362, 386, 374
	leftMouth, rightMouth                                     = 61, 291
	leftCheek, rightCheek                                     = 234, 454
)

// meshCrop is the square that the mesh model sees, in pixels of the upright picture.
type meshCrop struct {
	centre     Point
	side, roll float64
}

// meshMargin is the side of a crop in sizes of the face, as in MediaPipe.
const meshMargin = 1.5

// cropOfBox returns the crop for a detector's box, which is a tenth higher than the mesh.
func cropOfBox(b Box) meshCrop { return meshCrop{b.Centre(), meshMargin * b.Long() / 1.1, 0} }

// crop returns the crop in which the face is centred and level.
func (m *Mesh) crop() meshCrop {
	roll := m.roll()
	level := picture.Rotation(-roll, 0, 0)
	left, top, right, bottom := math.Inf(1), math.Inf(1), math.Inf(-1), math.Inf(-1)
	for _, p := range &m.Points {
		x, y := level.Apply(p[0], p[1])
		left, top, right, bottom = min(left, x), min(top, y), max(right, x), max(bottom, y)
	}
	x, y := picture.Rotation(roll, 0, 0).Apply((left+right)/2, (top+bottom)/2)
	return meshCrop{Point{x, y}, meshMargin * max(right-left, bottom-top), roll}
}

// fitMesh runs the mesh model on a crop, and then on the crop that its result suggests, until that hardly changes.
func (a *Analyser) fitMesh(ctx context.Context, p *picture.Picture, c meshCrop) (m *Mesh, err error) {
	const maxPasses, settledRoll, settledShare = 3, 5 * math.Pi / 180, 0.05
	for range maxPasses {
		if m, err = a.runMesh(ctx, p, c); err != nil {
			return nil, err
		}
		next := m.crop()
		moved := math.Hypot(next.centre[0]-c.centre[0], next.centre[1]-c.centre[1]) + math.Abs(next.side-c.side)/2
		if !(next.side > 0) || math.Abs(next.roll-c.roll) < settledRoll && moved < settledShare*c.side {
			break
		}
		c = next
	}
	return m, nil
}

// levelMesh returns the mesh of a tilted head, fitted in a level crop. The model underestimates a tilt so much that fitMesh stops
// short of it. This must follow the choice of the quarter turn, because it also finds a face that lies on its side.
func (a *Analyser) levelMesh(ctx context.Context, p *picture.Picture, m *Mesh) (*Mesh, error) {
	const tilted, shortfall = 20 * math.Pi / 180, 15 * math.Pi / 180
	c := m.crop()
	if !(math.Abs(c.roll) > tilted && c.side > 0) {
		return m, nil
	}
	c.roll += math.Copysign(shortfall, c.roll)
	return a.fitMesh(ctx, p, c)
}

func (a *Analyser) runMesh(ctx context.Context, p *picture.Picture, c meshCrop) (*Mesh, error) {
	t, m := a.mesh.Target, &Mesh{}
	crop := picture.Crop(c.centre[0]-c.side/2, c.centre[1]-c.side/2, c.side, c.side, t.Width, t.Height).
		Then(picture.Rotation(c.roll, c.centre[0], c.centre[1]))
	return m, a.mesh.Feed(ctx, t, 1, func(_ int, dst []float32) { p.Warp(dst, &t, crop, picture.Replicate) }, func(out []onnx.Output) error {
		v := out[0].Data
		if len(v) != 3*MeshPoints || len(out[1].Data) != 1 {
			return fmt.Errorf("%s: %w: %d and %d values", a.mesh.Model.Name, ErrUnsuitable, len(v), len(out[1].Data))
		}
		for i := range m.Points {
			x, y := crop.Apply(float64(v[3*i])-0.5, float64(v[3*i+1])-0.5) // the model counts from the edge of the first pixel
			m.Points[i] = [3]float64{x, y, float64(v[3*i+2]) * c.side / float64(t.Width)}
		}
		m.Presence = float64(out[1].Data[0])
		return nil
	})
}

// mean returns the mean of some points.
func (m *Mesh) mean(ids ...int) (p [3]float64) {
	for _, i := range ids {
		for k := range p {
			p[k] += m.Points[i][k] / float64(len(ids))
		}
	}
	return p
}

// fivePoints returns the points by which a face is aligned.
func (m *Mesh) fivePoints() (five [5]Point) {
	for i, ids := range [][]int{
		{leftEyeOuter, leftEyeInner, leftLidTop, leftLidBottom}, {rightEyeOuter, rightEyeInner, rightLidTop, rightLidBottom},
		{noseTip}, {leftMouth}, {rightMouth},
	} {
		p := m.mean(ids...)
		five[i] = Point{p[0], p[1]}
	}
	return five
}

// roll returns the clockwise angle of the eye line, in radians.
func (m *Mesh) roll() float64 {
	l, r := m.Points[leftEyeOuter], m.Points[rightEyeOuter]
	return math.Atan2(r[1]-l[1], r[0]-l[0])
}

// Angles returns the pose of the head in degrees. Yaw is positive towards the right of the picture, pitch upwards, and roll clockwise.
func (m *Mesh) Angles() (yaw, pitch, roll float64) {
	const degrees = 180 / math.Pi
	// recede returns the angle by which the line from a to b runs away from the camera.
	recede := func(a, b [3]float64) float64 {
		return degrees * math.Atan2(b[2]-a[2], math.Hypot(b[0]-a[0], b[1]-a[1]))
	}
	return recede(m.mean(leftEyeOuter, leftCheek), m.mean(rightEyeOuter, rightCheek)), recede(m.Points[chin], m.Points[forehead]), degrees * m.roll()
}

// Size returns the root mean square of the points' distances from their centre, which a turn hardly changes.
func (m *Mesh) Size() float64 {
	var variance float64
	for k := range 3 {
		var sum, squares float64
		for _, p := range &m.Points {
			sum, squares = sum+p[k]/MeshPoints, squares+p[k]*p[k]/MeshPoints
		}
		variance += squares - sum*sum
	}
	return math.Sqrt(variance)
}

// EyeSpan returns the distance between the outer corners of the eyes, in space.
func (m *Mesh) EyeSpan() float64 { return m.distance(leftEyeOuter, rightEyeOuter) }

func (m *Mesh) distance(a, b int) float64 {
	p, q := m.Points[a], m.Points[b]
	return math.Hypot(math.Hypot(p[0]-q[0], p[1]-q[1]), p[2]-q[2]) + 1e-9
}

// lidOpening returns the gap between the lids of the less open eye, in widths of the eye.
func (m *Mesh) lidOpening() float64 {
	left := m.distance(leftLidTop, leftLidBottom) / m.distance(leftEyeOuter, leftEyeInner)
	return min(left, m.distance(rightLidTop, rightLidBottom)/m.distance(rightEyeOuter, rightEyeInner))
}
