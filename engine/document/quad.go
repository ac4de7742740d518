package document

import (
	"math"

	"gatehouse/engine/picture"
)

// quad is a convex quadrilateral in a picture's pixels. Its corners run clockwise, and its first side is a long one.
type quad [4]vec

// transform maps the unit square onto q.
func (q quad) transform() picture.Transform {
	return picture.Perspective([4][2]float64{{q[0].x, q[0].y}, {q[1].x, q[1].y}, {q[2].x, q[2].y}, {q[3].x, q[3].y}})
}

func (q quad) through(t picture.Transform) quad {
	for i := range q {
		q[i] = q[i].through(t)
	}
	return q
}

func (q quad) side(i int) vec { return q[(i+1)%4].sub(q[i]) }
func (q quad) centre() vec    { return centre(q[0], q[1], q[2], q[3]) }
func (q quad) area() float64  { return q[2].sub(q[0]).cross(q[3].sub(q[1])) / 2 }

// right returns the mean of the upper and the lower side.
func (q quad) right() vec { return q.side(0).sub(q.side(2)).times(0.5) }

// turned returns q with its corners named as if it were upside down.
func (q quad) turned() quad { return quad{q[2], q[3], q[0], q[1]} }

// facing returns q or its half turn, whichever is read along right.
func (q quad) facing(right vec) quad {
	if q.right().dot(right) < 0 {
		return q.turned()
	}
	return q
}

func (q quad) contains(p vec) bool {
	for i := range q {
		if q.side(i).cross(p.sub(q[i])) < 0 {
			return false
		}
	}
	return true
}

// overlaps reports whether either quadrilateral holds the centre of the other, or that of one of its quarters.
func (q quad) overlaps(o quad) bool {
	for i := range q {
		if q.contains(o[i].add(o.centre()).times(0.5)) || o.contains(q[i].add(q.centre()).times(0.5)) {
			return true
		}
	}
	return q.contains(o.centre()) || o.contains(q.centre())
}

// isKeystoned reports whether q is so far from a rectangle that rotating it does not make its lines level and their ends plumb.
func (q quad) isKeystoned() bool {
	const most = 0.06 // the cosine of a corner
	for i := range q {
		if a, b := q.side(i), q.side((i+1)%4); math.Abs(a.dot(b)) > most*a.length()*b.length() {
			return true
		}
	}
	return false
}

func (q quad) isConvex() bool {
	for i := range q {
		if !(q.side(i).cross(q.side((i+1)%4)) > 0) {
			return false
		}
	}
	return true
}

// shape returns the aspect ratio of the parallelogram that q shows in a picture of the given size, the cosine of its corners, and
// one minus the cosine of its tilt. It assumes a phone's main camera; the focal length matters little unless the tilt is strong.
func (q quad) shape(size vec) (aspect, skew, tilt float64) {
	focal := 0.8 * max(size.x, size.y)
	t := q.transform().Then(picture.Affine(1/focal, 0, -size.x/2/focal, 0, 1/focal, -size.y/2/focal))
	u, v := math.Sqrt(t[0]*t[0]+t[3]*t[3]+t[6]*t[6]), math.Sqrt(t[1]*t[1]+t[4]*t[4]+t[7]*t[7])
	return max(u/v, v/u), math.Abs(t[0]*t[1]+t[3]*t[4]+t[6]*t[7]) / (u * v), 1 - math.Abs(t[0]*t[4]-t[1]*t[3])/(u*v)
}
