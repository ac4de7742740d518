package document

import (
	"cmp"
	"math"
	"slices"

	"gatehouse/engine/picture"
)

// Aspect ratios of ISO/IEC 7810. ID-2 has that of ID-3.
const (
	cardAspect     = 85.6 / 53.98
	passportAspect = 125.0 / 88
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

// scoredQuad is a possible outline. Clear edges on all sides of a rectangle with a document's shape score about 1.
type scoredQuad struct {
	quad
	score float64
}

// arm is an edge that leaves another one at a corner.
type arm struct {
	*edge
	corner, up vec
	position   float64 // of the corner, on the other edge
}

// quads returns the likeliest outlines that the edges form, best first and in the picture's pixels.
func (m *edgeMap) quads() []scoredQuad {
	var found []scoredQuad
	floor, seen := minQuadScore, map[[2]vec]bool{}
	keep := func(q quad, sides [4]*edge) {
		score := m.scoreQuad(q, sides, floor)
		if score <= floor {
			return
		}
		if q.side(0).length()+q.side(2).length() < q.side(1).length()+q.side(3).length() {
			q = quad{q[1], q[2], q[3], q[0]}
		}
		q = q.facing(vec{1, 0})
		key := [2]vec{{math.Round(q[0].x), math.Round(q[0].y)}, {math.Round(q[2].x), math.Round(q[2].y)}}
		if !seen[key] { // Each side may be the base.
			seen[key], found = true, append(found, scoredQuad{q, score})
		}
		if len(found) == 2*maxQuads {
			found = bestQuads(found)
			floor = found[len(found)-1].score
		}
	}
	for _, base := range m.edges {
		for _, side := range [...]float64{1, -1} {
			arms := m.armsOf(base, base.along.normal().times(side))
			for k, left := range arms {
				for _, right := range arms[k+1:] {
					m.closeQuads(base, left, right, keep)
				}
			}
		}
	}
	found = bestQuads(found)
	for i := range found {
		found[i].quad = found[i].through(picture.Affine(m.scale, 0, m.scale/2, 0, m.scale, m.scale/2))
	}
	return found
}

func bestQuads(all []scoredQuad) []scoredQuad {
	slices.SortStableFunc(all, func(a, b scoredQuad) int { return cmp.Compare(b.score, a.score) })
	return all[:min(len(all), maxQuads)]
}

// armsOf returns the edges that leave base towards one side, in their order along it.
func (m *edgeMap) armsOf(base *edge, towards vec) (arms []arm) {
	for _, e := range m.edges {
		if math.Abs(e.along.dot(base.along)) > cornerCosine {
			continue
		}
		corner, sign := base.crossing(e), math.Copysign(1, e.along.dot(towards))
		if from := e.position(corner); e.mean(from, from+sign*minOutlineSide) >= minArmSupport {
			arms = append(arms, arm{e, corner, e.along.times(sign), base.position(corner)})
		}
	}
	slices.SortFunc(arms, func(a, b arm) int { return cmp.Compare(a.position, b.position) })
	return arms
}

// closeQuads passes each quadrilateral with the sides left, base and right to keep. The fourth side may be cut off or invisible,
// as a passport's fold often is, so it is also placed where a document's shape wants it.
func (m *edgeMap) closeQuads(base *edge, left, right arm, keep func(quad, [4]*edge)) {
	length := right.position - left.position
	if length < minOutlineSide || left.up.dot(right.up) < parallelCosine || base.mean(left.position, right.position) < minBaseSupport {
		return
	}
	a, b := left.corner, right.corner
	try := func(c, d vec, fourth *edge) {
		if base.along.cross(left.up) > 0 {
			keep(quad{a, b, c, d}, [4]*edge{base, right.edge, fourth, left.edge})
		} else {
			keep(quad{b, a, d, c}, [4]*edge{base, left.edge, fourth, right.edge})
		}
	}
	const least, most = 0.45, 2.2 // the height as a multiple of the base
	for _, e := range m.edges {
		if math.Abs(e.along.dot(base.along)) > parallelCosine {
			d := e.crossing(left.edge)
			if k := d.sub(a).dot(left.up) / length; k > least && k < most {
				try(e.crossing(right.edge), d, e)
			}
		}
	}
	for _, k := range [...]float64{cardAspect, 1 / cardAspect, passportAspect, 1 / passportAspect} {
		try(b.add(right.up.times(k*length)), a.add(left.up.times(k*length)), nil)
	}
}

// scoreQuad rates an outline by its edges and its shape. It may return 0 for one that cannot exceed floor.
func (m *edgeMap) scoreQuad(q quad, sides [4]*edge, floor float64) float64 {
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
		} else if !m.contains(q[i].add(q.side(i).times(0.5))) {
			support = unseenSupport
		}
		mean, weakest = mean+support/4, min(weakest, support)
	}
	score := (1-perWeakest)*mean + perWeakest*weakest - perOvershoot*overshoot
	if score+perSize <= floor || !q.isConvex() || !m.contains(q.centre()) {
		return 0
	}
	aspect, skew, tilt := q.shape(vec{float64(m.w), float64(m.h)})
	misfit := min(math.Abs(math.Log(aspect/cardAspect)), math.Abs(math.Log(aspect/passportAspect)))
	size := min(1, math.Sqrt(q.area())/float64(min(m.w, m.h)))
	return score + perSize*size - perAspect*max(0, misfit-tolerance) - perSkew*max(0, skew-tolerance) - perTilt*tilt
}
