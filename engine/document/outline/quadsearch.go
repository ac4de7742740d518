package outline

import (
	"cmp"
	"math"
	"slices"

	"gatehouse/engine/document/geom"
	"gatehouse/engine/picture"
)

// Aspect ratios of ISO/IEC 7810. ID-2 has that of ID-3.
const (
	CardAspect     = 85.6 / 53.98
	PassportAspect = 125.0 / 88
)

// Parameters of the search for outlines.
const (
	minOutlineSide = 45  // pixels of the edge map
	parallelCosine = 0.9 // between opposite sides
	cornerCosine   = 0.5 // between adjacent sides
	minBaseSupport = 0.5 // along the side from which the others are searched
	minArmSupport  = 0.3 // where the adjacent sides leave that one
	minQuadScore   = 0.3
	maxQuads       = 300
)

// Candidate is a possible outline. Clear edges on all sides of a rectangle with a document's shape score about 1.
type Candidate struct {
	geom.Quad
	Score float64
}

// arm is an edge that leaves another one at a corner.
type arm struct {
	*edge
	corner, up geom.Vec
	position   float64 // of the corner, on the other edge
}

// quads returns the likeliest outlines that the edges form, best first and in the picture's pixels.
func (m *edgeMap) quads() []Candidate {
	var found []Candidate
	floor, seen := minQuadScore, map[[2]geom.Vec]bool{}
	keep := func(q geom.Quad, sides [4]*edge) {
		score := m.scoreQuad(q, sides, floor)
		if score <= floor {
			return
		}
		if q.Side(0).Length()+q.Side(2).Length() < q.Side(1).Length()+q.Side(3).Length() {
			q = geom.Quad{q[1], q[2], q[3], q[0]}
		}
		q = q.Facing(geom.XY(1, 0))
		key := [2]geom.Vec{geom.XY(math.Round(q[0].X), math.Round(q[0].Y)), geom.XY(math.Round(q[2].X), math.Round(q[2].Y))}
		if !seen[key] { // Each side may be the base.
			seen[key], found = true, append(found, Candidate{q, score})
		}
		if len(found) == 2*maxQuads {
			found = bestQuads(found)
			floor = found[len(found)-1].Score
		}
	}
	for _, base := range m.edges {
		for _, side := range [...]float64{1, -1} {
			arms := m.armsOf(base, base.along.Normal().Times(side))
			for k, left := range arms {
				for _, right := range arms[k+1:] {
					m.closeQuads(base, left, right, keep)
				}
			}
		}
	}
	found = bestQuads(found)
	for i := range found {
		found[i].Quad = found[i].Through(picture.Affine(m.scale, 0, m.scale/2, 0, m.scale, m.scale/2))
	}
	return found
}

func bestQuads(all []Candidate) []Candidate {
	slices.SortStableFunc(all, func(a, b Candidate) int { return cmp.Compare(b.Score, a.Score) })
	return all[:min(len(all), maxQuads)]
}

// armsOf returns the edges that leave base towards one side, in their order along it.
func (m *edgeMap) armsOf(base *edge, towards geom.Vec) (arms []arm) {
	for _, e := range m.edges {
		if math.Abs(e.along.Dot(base.along)) > cornerCosine {
			continue
		}
		corner, sign := base.crossing(e), math.Copysign(1, e.along.Dot(towards))
		if from := e.position(corner); e.mean(from, from+sign*minOutlineSide) >= minArmSupport {
			arms = append(arms, arm{e, corner, e.along.Times(sign), base.position(corner)})
		}
	}
	slices.SortFunc(arms, func(a, b arm) int { return cmp.Compare(a.position, b.position) })
	return arms
}

// closeQuads passes each quadrilateral with the sides left, base and right to keep. The fourth side may be cut off or invisible,
// as a passport's fold often is, so it is also placed where a document's shape wants it.
func (m *edgeMap) closeQuads(base *edge, left, right arm, keep func(geom.Quad, [4]*edge)) {
	length := right.position - left.position
	if length < minOutlineSide || left.up.Dot(right.up) < parallelCosine || base.mean(left.position, right.position) < minBaseSupport {
		return
	}
	a, b := left.corner, right.corner
	try := func(c, d geom.Vec, fourth *edge) {
		if base.along.Cross(left.up) > 0 {
			keep(geom.Quad{a, b, c, d}, [4]*edge{base, right.edge, fourth, left.edge})
		} else {
			keep(geom.Quad{b, a, d, c}, [4]*edge{base, left.edge, fourth, right.edge})
		}
	}
	const least, most = 0.45, 2.2 // the height as a multiple of the base
	for _, e := range m.edges {
		if math.Abs(e.along.Dot(base.along)) > parallelCosine {
			d := e.crossing(left.edge)
			if k := d.Sub(a).Dot(left.up) / length; k > least && k < most {
				try(e.crossing(right.edge), d, e)
			}
		}
	}
	for _, k := range [...]float64{CardAspect, 1 / CardAspect, PassportAspect, 1 / PassportAspect} {
		try(b.Add(right.up.Times(k*length)), a.Add(left.up.Times(k*length)), nil)
	}
}

// scoreQuad rates an outline by its edges and its shape. It may return 0 for one that cannot exceed floor.
func (m *edgeMap) scoreQuad(q geom.Quad, sides [4]*edge, floor float64) float64 {
	const corner, beyond = 0.04, 0.15 // fractions of a side: the rounded corner, and where the edge must have ended
	const (
		// The weights were set on the tuning designs of 'eval camera'.
		perWeakest, perOvershoot, perSize = 0.2, 0.5, 0.1
		perAspect, perSkew, perTilt       = 2, 1, 0.3
		tolerance                         = 0.03 // of the shape, for which the focal length is a guess
	)
	mean, weakest, overshoot := 0.0, 1.0, 0.0
	for i, e := range sides {
		support := 0.0
		if e != nil {
			from, to := e.position(q[i]), e.position(q[(i+1)%4])
			n := to - from
			if support = e.mean(from+corner*n, to-corner*n); math.Abs(n) < minOutlineSide {
				return 0
			}
			overshoot += (e.mean(from-beyond*n, from-corner*n) + e.mean(to+corner*n, to+beyond*n)) / 8
		} else if !m.contains(q[i].Add(q.Side(i).Times(0.5))) {
			support = unseenSupport
		}
		mean, weakest = mean+support/4, min(weakest, support)
	}
	score := (1-perWeakest)*mean + perWeakest*weakest - perOvershoot*overshoot
	if score+perSize <= floor || !q.IsConvex() || !m.contains(q.Centre()) {
		return 0
	}
	aspect, skew, tilt := q.Shape(geom.XY(float64(m.w), float64(m.h)))
	misfit := min(math.Abs(math.Log(aspect/CardAspect)), math.Abs(math.Log(aspect/PassportAspect)))
	size := min(1, math.Sqrt(q.Area())/float64(min(m.w, m.h)))
	return score + perSize*size - perAspect*max(0, misfit-tolerance) - perSkew*max(0, skew-tolerance) - perTilt*tilt
}
