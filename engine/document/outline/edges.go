package outline

// #cgo CFLAGS: -O3
// #include <stdint.h>
// void gh_steepest(int16_t *dx, int16_t *dy, const uint8_t *px, int64_t w, int64_t h);
import "C"

import (
	"cmp"
	"math"
	"slices"

	"gatehouse/engine/document/geom"
	"gatehouse/engine/document/grey"
	"gatehouse/engine/picture"
)

// Parameters of the search for straight edges. Lengths are pixels of the downscaled picture, and steps are grey levels.
const (
	edgeSide    = 640 // long side; a card that spans a fifth of it is still 80 pixels high
	strokeWidth = 5   // dark marks up to this size are print, not edges
	minStep     = 3   // less is sensor noise
	clearStep   = 16  // a larger step is no better evidence of an edge
	minSegment  = 14
	maxEdges    = 90
	edgeCosine  = 0.94 // 20 degrees between a gradient and the normal of its edge
	// unseenSupport is the evidence that an edge is credited with outside the picture: more than where it is visibly absent, and
	// less than where it is seen.
	unseenSupport = 0.4
)

// edgeMap holds the gradients of a downscaled picture without its print, and the straight edges among them.
type edgeMap struct {
	w, h     int
	scale    float64 // pixels of the picture for each of the map
	gradient []gradient
	edges    []*edge
}

// gradient is the step in brightness or colour across a pixel.
type gradient struct{ x, y, step float32 }

// edge is a straight line through the whole map.
type edge struct {
	at, along geom.Vec
	// support holds the running sum of the evidence for the edge, from -reach to reach pixels along it.
	support []float32
}

func newEdgeMap(p *picture.Picture) *edgeMap {
	scale := max(1, float64(max(p.Width, p.Height))/edgeSide)
	m := &edgeMap{w: max(3, int(float64(p.Width)/scale)), h: max(3, int(float64(p.Height)/scale)), scale: scale}
	small := p.Extract(m.w, m.h, picture.Crop(0, 0, float64(m.w)*scale, float64(m.h)*scale, m.w, m.h), picture.Replicate)
	m.gradient = steepestGradients(opponentChannels(small))
	for _, s := range mergeSegments(m.segments()) {
		m.edges = append(m.edges, m.newEdge(s.line()))
	}
	return m
}

// opponentChannels returns the brightness without dark strokes, and two colour differences. The colours tell a pale card from a
// table of the same brightness.
func opponentChannels(p *picture.Picture) [3]grey.Image {
	luma, red, blue := grey.New(p.Width, p.Height), grey.New(p.Width, p.Height), grey.New(p.Width, p.Height)
	for i := range luma.Pix {
		r, g, b := int(p.Pix[3*i]), int(p.Pix[3*i+1]), int(p.Pix[3*i+2])
		luma.Pix[i], red.Pix[i], blue.Pix[i] = byte((r+2*g+b)/4), byte(min(max(128+r-g, 0), 255)), byte(min(max(128+b-(r+g)/2, 0), 255))
	}
	return [3]grey.Image{luma.Close(strokeWidth, strokeWidth).Blur(), red.Blur().Blur(), blue.Blur().Blur()}
}

// steepestGradients returns each pixel's Sobel gradient in the channel in which it is strongest.
func steepestGradients(channels [3]grey.Image) []gradient {
	const gain = 3 // of the operator, on a blurred step
	out := make([]gradient, len(channels[0].Pix))
	dx, dy := make([]C.int16_t, len(out)), make([]C.int16_t, len(out))
	for _, g := range channels {
		C.gh_steepest(&dx[0], &dy[0], (*C.uint8_t)(&g.Pix[0]), C.int64_t(g.W), C.int64_t(g.H))
	}
	for i := range out {
		x, y := float32(dx[i])/gain, float32(dy[i])/gain
		if squared := x*x + y*y; squared > minStep*minStep {
			step := float32(math.Sqrt(float64(squared)))
			out[i] = gradient{x / step, y / step, step}
		}
	}
	return out
}

func (g gradient) evidence() float32 { return min(1, float32(math.Sqrt(float64(g.step/clearStep)))) }

// segment holds the weighted moments of the pixels of a straight piece of an edge.
type segment struct{ weight, x, y, xx, xy, yy float64 }

func (s segment) plus(o segment) segment {
	return segment{s.weight + o.weight, s.x + o.x, s.y + o.y, s.xx + o.xx, s.xy + o.xy, s.yy + o.yy}
}

func pointSegment(q geom.Vec, weight float64) segment {
	return segment{weight, weight * q.X, weight * q.Y, weight * q.X * q.X, weight * q.X * q.Y, weight * q.Y * q.Y}
}

// covariance returns the centre of the pixels and their second moments about it.
func (s segment) covariance() (at geom.Vec, xx, xy, yy float64) {
	at = geom.XY(s.x/s.weight, s.y/s.weight)
	return at, s.xx/s.weight - at.X*at.X, s.xy/s.weight - at.X*at.Y, s.yy/s.weight - at.Y*at.Y
}

// line returns the line that fits the pixels best.
func (s segment) line() (at, along geom.Vec) {
	at, xx, xy, yy := s.covariance()
	sin, cos := math.Sincos(math.Atan2(2*xy, xx-yy) / 2)
	return at, geom.XY(cos, sin)
}

// distance returns the root mean square distance of the pixels from a line.
func (s segment) distance(through, along geom.Vec) float64 {
	at, xx, xy, yy := s.covariance()
	n := along.Normal()
	off := at.Sub(through).Dot(n)
	return math.Sqrt(max(0, off*off+n.X*n.X*xx+2*n.X*n.Y*xy+n.Y*n.Y*yy))
}

// ridges marks the pixels at which the step is largest across their edge.
func (m *edgeMap) ridges() []bool {
	const diagonal = 0.38 // the sine of 22.5 degrees
	sign := func(v float32) int {
		switch {
		case v > diagonal:
			return 1
		case v < -diagonal:
			return -1
		}
		return 0
	}
	on := make([]bool, len(m.gradient))
	for i, g := range m.gradient {
		if g.step > 0 { // The map's border has no gradient, so the neighbours exist.
			across := sign(g.y)*m.w + sign(g.x)
			on[i] = g.step > m.gradient[i-across].step && g.step >= m.gradient[i+across].step
		}
	}
	return on
}

// segments chains ridge pixels of one direction, as the Line Segment Detector does (von Gioi 2010).
func (m *edgeMap) segments() (found []segment) {
	free := m.ridges()
	var chain []int
	for start := range free {
		if !free[start] {
			continue
		}
		chain, free[start] = append(chain[:0], start), false
		normal := geom.XY(float64(m.gradient[start].x), float64(m.gradient[start].y))
		for k := 0; k < len(chain); k++ {
			i := chain[k]
			for _, j := range [...]int{i - 1, i + 1, i - m.w - 1, i - m.w, i - m.w + 1, i + m.w - 1, i + m.w, i + m.w + 1} {
				if !free[j] {
					continue
				}
				g := geom.XY(float64(m.gradient[j].x), float64(m.gradient[j].y))
				if cos := g.Dot(normal); cos*cos > edgeCosine*edgeCosine*normal.Dot(normal) {
					chain, free[j], normal = append(chain, j), false, normal.Add(g.Times(math.Copysign(1, cos)))
				}
			}
		}
		if len(chain) >= minSegment {
			var s segment
			for _, i := range chain {
				s = s.plus(pointSegment(geom.XY(float64(i%m.w), float64(i/m.w)), float64(m.gradient[i].evidence())))
			}
			found = append(found, s)
		}
	}
	return found
}

// mergeSegments joins the segments of one line, and returns the strongest lines.
func mergeSegments(all []segment) (lines []segment) {
	const tolerance = 1.2 // pixels
	byWeight := func(a, b segment) int { return cmp.Compare(b.weight, a.weight) }
	slices.SortStableFunc(all, byWeight)
	all = all[:min(len(all), 5*maxEdges)]
	for len(all) > 0 {
		line := all[0]
		at, along := line.line()
		all = slices.DeleteFunc(all[1:], func(s segment) bool {
			if s.distance(at, along) > 5*tolerance {
				return false
			}
			both := line.plus(s)
			through, direction := both.line()
			if s.distance(through, direction) > tolerance || line.distance(through, direction) > tolerance {
				return false
			}
			line, at, along = both, through, direction
			return true
		})
		lines = append(lines, line)
	}
	slices.SortStableFunc(lines, byWeight)
	return lines[:min(len(lines), maxEdges)]
}

// reach is the distance from the map's centre up to which edges are measured. It leaves room for corners outside the picture.
const reach = edgeSide

// newEdge measures the evidence along a line.
func (m *edgeMap) newEdge(through, along geom.Vec) *edge {
	centre := geom.XY(float64(m.w), float64(m.h)).Times(0.5)
	e := &edge{at: through.Add(along.Times(centre.Sub(through).Dot(along))), along: along, support: make([]float32, 2*reach+1)}
	for i := range 2 * reach {
		e.support[i+1] = e.support[i] + m.evidenceAt(e.at.Add(along.Times(float64(i-reach))), along.Normal())
	}
	return e
}

// contains reports whether the gradients around q are known.
func (m *edgeMap) contains(q geom.Vec) bool {
	return q.X >= 2 && q.Y >= 2 && q.X < float64(m.w-3) && q.Y < float64(m.h-3)
}

// evidenceAt returns how clearly an edge with the given normal passes within a pixel of q, from 0 to 1.
func (m *edgeMap) evidenceAt(q, normal geom.Vec) (best float32) {
	if !m.contains(q) {
		return unseenSupport
	}
	for _, off := range [...]float64{-1, 0, 1} {
		at := q.Add(normal.Times(off))
		g := m.gradient[int(at.Y+0.5)*m.w+int(at.X+0.5)]
		if math.Abs(float64(g.x)*normal.X+float64(g.y)*normal.Y) > edgeCosine {
			best = max(best, g.evidence())
		}
	}
	return best
}

// position returns the distance along the edge at which q lies.
func (e *edge) position(q geom.Vec) float64 { return q.Sub(e.at).Dot(e.along) }

// mean returns the mean evidence between two positions.
func (e *edge) mean(from, to float64) float64 {
	i, j := min(max(int(from)+reach, 0), 2*reach), min(max(int(to)+reach, 0), 2*reach)
	if i == j {
		return 0
	}
	return float64(e.support[j]-e.support[i]) / float64(j-i)
}

// crossing returns the point that two edges share. They must not be parallel.
func (e *edge) crossing(o *edge) geom.Vec {
	return e.at.Add(e.along.Times(o.at.Sub(e.at).Cross(o.along) / e.along.Cross(o.along)))
}
