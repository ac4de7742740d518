package document

import (
	"math"
	"sort"

	"gatehouse/engine/picture"
)

// convexHull returns the convex hull of pts, without collinear points (Andrew 1979).
func convexHull(pts []vec) []vec {
	sort.Slice(pts, func(i, j int) bool { return pts[i].x < pts[j].x || pts[i].x == pts[j].x && pts[i].y < pts[j].y })
	if len(pts) < 3 {
		return pts
	}
	var h []vec
	grow := func(p vec, floor int) {
		for len(h) >= floor+2 && h[len(h)-1].sub(h[len(h)-2]).cross(p.sub(h[len(h)-1])) <= 0 {
			h = h[:len(h)-1]
		}
		h = append(h, p)
	}
	for _, p := range pts {
		grow(p, 0)
	}
	floor := len(h) - 1
	for i := len(pts) - 2; i >= 0; i-- {
		grow(pts[i], floor)
	}
	return h[:len(h)-1]
}

// box is a rotated rectangle: a line of text, or a part of one. u is the unit
// vector along its longer side, pointing right (down where it is vertical).
type box struct {
	c     vec
	u     vec
	long  float64
	short float64
	score float64
	// snapped is true if the extents were copied from a neighbouring line.
	snapped bool
}

func (b box) v() vec         { return b.u.normal() }
func (b box) ratio() float64 { return b.long / b.short }

// corners returns the corners in order: along u, then along v.
func (b box) corners() [4]vec {
	l, s := b.u.times(b.long/2), b.v().times(b.short/2)
	return [4]vec{b.c.sub(l).sub(s), b.c.add(l).sub(s), b.c.add(l).add(s), b.c.sub(l).add(s)}
}

// boxOf makes a box from four corners in order.
func boxOf(p [4]vec) box {
	a, b := p[1].sub(p[0]), p[2].sub(p[1])
	if a.length() < b.length() {
		a, b = b, a
	}
	out := box{c: centre(p[0], p[1], p[2], p[3]), long: a.length(), short: b.length(), u: vec{1, 0}}
	if out.long > 0 {
		out.u = a.times(1 / out.long)
	}
	if out.u.x < -1e-6 || math.Abs(out.u.x) <= 1e-6 && out.u.y < 0 {
		out.u = out.u.times(-1)
	}
	return out
}

// minimumBox returns the minimum-area rectangle around pts. One of its sides lies on an edge of their convex
// hull (Freeman and Shapira 1975).
func minimumBox(pts []vec) box {
	h := convexHull(pts)
	if len(h) == 1 {
		return box{c: h[0], u: vec{1, 0}}
	}
	best, bestArea := box{}, math.Inf(1)
	for i, p := range h {
		u := h[(i+1)%len(h)].sub(p)
		if u.length() == 0 {
			continue
		}
		u = u.times(1 / u.length())
		v := u.normal()
		minU, maxU, minV, maxV := math.Inf(1), math.Inf(-1), math.Inf(1), math.Inf(-1)
		for _, q := range h {
			a, b := q.dot(u), q.dot(v)
			minU, maxU, minV, maxV = min(minU, a), max(maxU, a), min(minV, b), max(maxV, b)
		}
		if area := (maxU - minU) * (maxV - minV); area < bestArea {
			bestArea = area
			at := func(a, b float64) vec { return u.times(a).add(v.times(b)) }
			best = boxOf([4]vec{at(minU, minV), at(maxU, minV), at(maxU, maxV), at(minU, maxV)})
		}
	}
	return best
}

// transform returns the box with the function to applied to its corners.
func (b box) transform(to func(vec) vec) box {
	p := b.corners()
	for i := range p {
		p[i] = to(p[i])
	}
	out := boxOf(p)
	out.score, out.snapped = b.score, b.snapped
	return out
}

// bounds returns the pixel range that the box covers in a w × h picture.
func (b box) bounds(w, h int) (x0, y0, x1, y1 int) {
	minX, minY, maxX, maxY := math.Inf(1), math.Inf(1), math.Inf(-1), math.Inf(-1)
	for _, c := range b.corners() {
		minX, minY, maxX, maxY = min(minX, c.x), min(minY, c.y), max(maxX, c.x), max(maxY, c.y)
	}
	return max(0, int(math.Floor(minX))), max(0, int(math.Floor(minY))), min(w-1, int(math.Ceil(maxX))), min(h-1, int(math.Ceil(maxY)))
}

// boundingBox returns the axis-aligned bounding box as x, y, w, h in original pixels.
func (b box) boundingBox(reduction float64) [4]float64 {
	minX, minY, maxX, maxY := math.Inf(1), math.Inf(1), math.Inf(-1), math.Inf(-1)
	for _, c := range b.corners() {
		minX, minY, maxX, maxY = min(minX, c.x), min(minY, c.y), max(maxX, c.x), max(maxY, c.y)
	}
	round := func(v float64) float64 { return math.Round(10*v*reduction) / 10 }
	return [4]float64{round(minX), round(minY), round(maxX - minX), round(maxY - minY)}
}

// isAlong reports whether b is a line of several characters that runs roughly along right.
func (b box) isAlong(right vec) bool { return b.ratio() > 3 && math.Abs(b.u.dot(right)) > 0.95 }

// through returns the box around the corners that a transform gives.
func (b box) through(t picture.Transform) box {
	return b.transform(func(v vec) vec { return v.through(t) })
}
