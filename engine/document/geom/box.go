package geom

import (
	"math"
	"sort"

	"gatehouse/engine/picture"
)

// convexHull returns the convex hull of pts, without collinear points (Andrew 1979).
func convexHull(pts []Vec) []Vec {
	sort.Slice(pts, func(i, j int) bool { return pts[i].X < pts[j].X || pts[i].X == pts[j].X && pts[i].Y < pts[j].Y })
	if len(pts) < 3 {
		return pts
	}
	var h []Vec
	grow := func(p Vec, floor int) {
		for len(h) >= floor+2 && h[len(h)-1].Sub(h[len(h)-2]).Cross(p.Sub(h[len(h)-1])) <= 0 {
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

// Box is a rotated rectangle: a line of text, or a part of one. Along is the unit
// vector along its longer side, pointing right (down where it is vertical).
type Box struct {
	Centre Vec
	Along  Vec
	Long   float64
	Short  float64
	Score  float64
	// Snapped is true if the extents were copied from a neighbouring line.
	Snapped bool
}

// Across returns the unit vector along the shorter side.
func (b Box) Across() Vec { return b.Along.Normal() }

// Ratio returns the length as a multiple of the height.
func (b Box) Ratio() float64 { return b.Long / b.Short }

// Corners returns the corners in order: first along the box, then across it.
func (b Box) Corners() [4]Vec {
	l, s := b.Along.Times(b.Long/2), b.Across().Times(b.Short/2)
	return [4]Vec{b.Centre.Sub(l).Sub(s), b.Centre.Add(l).Sub(s), b.Centre.Add(l).Add(s), b.Centre.Sub(l).Add(s)}
}

// boxOf makes a box from four corners in order.
func boxOf(p [4]Vec) Box {
	a, b := p[1].Sub(p[0]), p[2].Sub(p[1])
	if a.Length() < b.Length() {
		a, b = b, a
	}
	out := Box{Centre: centre(p[0], p[1], p[2], p[3]), Long: a.Length(), Short: b.Length(), Along: Vec{1, 0}}
	if out.Long > 0 {
		out.Along = a.Times(1 / out.Long)
	}
	if out.Along.X < -1e-6 || math.Abs(out.Along.X) <= 1e-6 && out.Along.Y < 0 {
		out.Along = out.Along.Times(-1)
	}
	return out
}

// MinimumBox returns the minimum-area rectangle around pts. One of its sides lies on an edge of their convex
// hull (Freeman and Shapira 1975).
func MinimumBox(pts []Vec) Box {
	h := convexHull(pts)
	if len(h) == 1 {
		return Box{Centre: h[0], Along: Vec{1, 0}}
	}
	best, bestArea := Box{}, math.Inf(1)
	for i, p := range h {
		u := h[(i+1)%len(h)].Sub(p)
		if u.Length() == 0 {
			continue
		}
		u = u.Times(1 / u.Length())
		v := u.Normal()
		minU, maxU, minV, maxV := math.Inf(1), math.Inf(-1), math.Inf(1), math.Inf(-1)
		for _, q := range h {
			a, b := q.Dot(u), q.Dot(v)
			minU, maxU, minV, maxV = min(minU, a), max(maxU, a), min(minV, b), max(maxV, b)
		}
		if area := (maxU - minU) * (maxV - minV); area < bestArea {
			bestArea = area
			at := func(a, b float64) Vec { return u.Times(a).Add(v.Times(b)) }
			best = boxOf([4]Vec{at(minU, minV), at(maxU, minV), at(maxU, maxV), at(minU, maxV)})
		}
	}
	return best
}

// Transform returns the box with the function to applied to its corners.
func (b Box) Transform(to func(Vec) Vec) Box {
	p := b.Corners()
	for i := range p {
		p[i] = to(p[i])
	}
	out := boxOf(p)
	out.Score, out.Snapped = b.Score, b.Snapped
	return out
}

// Bounds returns the pixel range that the box covers in a w × h picture.
func (b Box) Bounds(w, h int) (x0, y0, x1, y1 int) {
	minX, minY, maxX, maxY := math.Inf(1), math.Inf(1), math.Inf(-1), math.Inf(-1)
	for _, c := range b.Corners() {
		minX, minY, maxX, maxY = min(minX, c.X), min(minY, c.Y), max(maxX, c.X), max(maxY, c.Y)
	}
	return max(0, int(math.Floor(minX))), max(0, int(math.Floor(minY))), min(w-1, int(math.Ceil(maxX))), min(h-1, int(math.Ceil(maxY)))
}

// BoundingBox returns the axis-aligned bounding box as x, y, w, h in original pixels.
func (b Box) BoundingBox(reduction float64) [4]float64 {
	minX, minY, maxX, maxY := math.Inf(1), math.Inf(1), math.Inf(-1), math.Inf(-1)
	for _, c := range b.Corners() {
		minX, minY, maxX, maxY = min(minX, c.X), min(minY, c.Y), max(maxX, c.X), max(maxY, c.Y)
	}
	round := func(v float64) float64 { return math.Round(10*v*reduction) / 10 }
	return [4]float64{round(minX), round(minY), round(maxX - minX), round(maxY - minY)}
}

// IsAlong reports whether b is a line of several characters that runs roughly along right.
func (b Box) IsAlong(right Vec) bool { return b.Ratio() > 3 && math.Abs(b.Along.Dot(right)) > 0.95 }

// Through returns the box around the corners that a transform gives.
func (b Box) Through(t picture.Transform) Box {
	return b.Transform(func(v Vec) Vec { return v.Through(t) })
}
