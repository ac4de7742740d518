package geom

import (
	"math"

	"gatehouse/engine/picture"
)

// Quad is a convex quadrilateral in a picture's pixels. Its corners run clockwise, and its first side is a long one.
type Quad [4]Vec

// Transform maps the unit square onto q.
func (q Quad) Transform() picture.Transform {
	return picture.Perspective([4][2]float64{{q[0].X, q[0].Y}, {q[1].X, q[1].Y}, {q[2].X, q[2].Y}, {q[3].X, q[3].Y}})
}

// Through applies a transform.
func (q Quad) Through(t picture.Transform) Quad {
	for i := range q {
		q[i] = q[i].Through(t)
	}
	return q
}

// Side returns the way from corner i to the next.
func (q Quad) Side(i int) Vec { return q[(i+1)%4].Sub(q[i]) }

// Centre returns the mean of the corners.
func (q Quad) Centre() Vec { return centre(q[0], q[1], q[2], q[3]) }

// Area returns the area in square pixels.
func (q Quad) Area() float64 { return q[2].Sub(q[0]).Cross(q[3].Sub(q[1])) / 2 }

// Right returns the mean of the upper and the lower side.
func (q Quad) Right() Vec { return q.Side(0).Sub(q.Side(2)).Times(0.5) }

// turned returns q with its corners named as if it were upside down.
func (q Quad) turned() Quad { return Quad{q[2], q[3], q[0], q[1]} }

// Facing returns q or its half turn, whichever is read along right.
func (q Quad) Facing(right Vec) Quad {
	if q.Right().Dot(right) < 0 {
		return q.turned()
	}
	return q
}

// Contains reports whether p lies inside or on the edge.
func (q Quad) Contains(p Vec) bool {
	for i := range q {
		if q.Side(i).Cross(p.Sub(q[i])) < 0 {
			return false
		}
	}
	return true
}

// Overlaps reports whether either quadrilateral holds the centre of the other, or that of one of its quarters.
func (q Quad) Overlaps(o Quad) bool {
	for i := range q {
		if q.Contains(o[i].Add(o.Centre()).Times(0.5)) || o.Contains(q[i].Add(q.Centre()).Times(0.5)) {
			return true
		}
	}
	return q.Contains(o.Centre()) || o.Contains(q.Centre())
}

// IsKeystoned reports whether q is so far from a rectangle that rotating it does not make its lines level and their ends plumb.
func (q Quad) IsKeystoned() bool {
	const most = 0.06 // the cosine of a corner
	for i := range q {
		if a, b := q.Side(i), q.Side((i+1)%4); math.Abs(a.Dot(b)) > most*a.Length()*b.Length() {
			return true
		}
	}
	return false
}

// IsConvex reports whether every corner turns clockwise.
func (q Quad) IsConvex() bool {
	for i := range q {
		if !(q.Side(i).Cross(q.Side((i+1)%4)) > 0) {
			return false
		}
	}
	return true
}

// Shape returns the aspect ratio of the parallelogram that q shows in a picture of the given size, the cosine of its corners, and
// one minus the cosine of its tilt. It assumes a phone's main camera; the focal length matters little unless the tilt is strong.
func (q Quad) Shape(size Vec) (aspect, skew, tilt float64) {
	focal := 0.8 * max(size.X, size.Y)
	t := q.Transform().Then(picture.Affine(1/focal, 0, -size.X/2/focal, 0, 1/focal, -size.Y/2/focal))
	u, v := math.Sqrt(t[0]*t[0]+t[3]*t[3]+t[6]*t[6]), math.Sqrt(t[1]*t[1]+t[4]*t[4]+t[7]*t[7])
	return max(u/v, v/u), math.Abs(t[0]*t[1]+t[3]*t[4]+t[6]*t[7]) / (u * v), 1 - math.Abs(t[0]*t[4]-t[1]*t[3])/(u*v)
}
