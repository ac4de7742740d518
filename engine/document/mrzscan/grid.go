package mrzscan

import (
	"math"

	"gatehouse/engine/document/geom"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/picture"
)

// strip is a greyscale crop of one MRZ line. All strips of an MRZ share the same left edge.
type strip struct {
	w, h int
	px   []float32
}

// stripPitch is the character spacing in a strip, in pixels. It is typical of photographs, and enough to
// sample a cell.
const stripPitch = 16

// grid locates the n cells of a line in its strip. MRZ characters have a fixed pitch (Doc 9303-3, 4.4), which
// perspective and page curl distort.
type grid struct {
	n      int
	x, y   [3]float64 // coordinates of the first cell's upper left corner, the line's middle and its end
	height [2]float64 // heights of the first and last cell, which differ under perspective
}

// column returns the x coordinate at a fraction (0..1) of the line, using the projective map that takes 0,
// 0.5 and 1 to g.x.
func (g *grid) column(at float64) float64 {
	far := (g.x[1] - g.x[0]) / (g.x[2] - g.x[1])
	return (g.x[0]*(1-at) + g.x[2]*at*far) / (1 - at + at*far)
}

// interpolateQuadratic evaluates the parabola that has the values v at 0, 0.5 and 1.
func interpolateQuadratic(v [3]float64, at float64) float64 {
	return v[0]*(1-at)*(1-2*at) + v[1]*4*at*(1-at) + v[2]*at*(2*at-1)
}

func (g *grid) pitch() float64 { return (g.x[2] - g.x[0]) / float64(g.n) }

// sample reads cell k, offset by dx and dy pitches.
func (s *strip) sample(g *grid, k int, dx, dy float64, out *cell) {
	from, to := float64(k)/float64(g.n), float64(k+1)/float64(g.n)
	x, y := g.column(from), interpolateQuadratic(g.y, (from+to)/2)
	w, h := (g.column(to)-x)/cellW, (g.height[0]+(g.height[1]-g.height[0])*from)/cellH
	x += g.pitch()*dx + w/2 - 0.5
	y += g.pitch()*dy + h/2 - 0.5
	s.sampleCell(out, x, y, w, h)
}

// fitScore returns how well text fits the grid, as the mean correlation of its cells. Negative correlations
// count as 0, so that hidden characters do not penalise the rest.
func (s *strip) fitScore(g *grid, text string, t *typeface) float64 {
	var c cell
	sum := 0.0
	for k := range g.n {
		if i := mrz.Index(text[k]); i >= 0 {
			s.sample(g, k, 0, 0, &c)
			sum += max(0, t.match(&c, i))
		}
	}
	return sum / float64(g.n)
}

// fitGrid adjusts the grid to fit text best. The initial grid must be correct to within half a character.
func (s *strip) fitGrid(g grid, text string, t *typeface) grid {
	best := s.fitScore(&g, text, t)
	try := func(next grid) bool {
		v := s.fitScore(&next, text, t)
		if v <= best {
			return false
		}
		best, g = v, next
		return true
	}
	pitch := g.pitch()
	// Fit the height first, because a box's margins are arbitrary.
	first := g
	for _, height := range []float64{1.15, 1.35, 1.55, 1.75} {
		for dy := -0.3; dy <= 0.3; dy += 0.15 {
			next := first.shiftDown((first.height[0]-height*pitch)/2 + dy*pitch)
			next.height = [2]float64{height * pitch, height * pitch}
			try(next)
		}
	}
	for step := 0.16; step > 0.01; step /= 2 { // in pitches
		for moved, rounds := true, 0; moved && rounds < 4; rounds++ {
			moved = false
			for i := range 8 {
				for _, d := range []float64{step * pitch, -step * pitch} {
					next := g
					switch {
					case i < 3:
						next.x[i] += d
					case i < 6:
						next.y[i-3] += d
					default:
						next.height[i-6] += d
					}
					if try(next) {
						moved = true
						break
					}
				}
			}
		}
	}
	return g
}

// shiftDown returns the grid moved down.
func (g grid) shiftDown(by float64) grid {
	for i := range g.y {
		g.y[i] += by
	}
	return g
}

// estimateGrid fits a grid to the character positions that the recogniser found, in strip pixels. Outliers
// are down-weighted.
func estimateGrid(at []float64, middle float64) grid {
	n := float64(len(at))
	weight := make([]float64, len(at))
	for i := range weight {
		weight[i] = 1
	}
	var left, pitch, stretch float64
	for range 4 {
		// Least squares, by the normal equations.
		var m [3][4]float64
		for k, x := range at {
			c := float64(k) + 0.5
			row := [4]float64{1, c, c * (c - n), x}
			for i := range 3 {
				for j := range 4 {
					m[i][j] += weight[k] * row[i] * row[j]
				}
			}
		}
		for i := range 3 {
			for j := range 3 {
				if j != i {
					f := m[j][i] / m[i][i]
					for c := range 4 {
						m[j][c] -= f * m[i][c]
					}
				}
			}
		}
		left, pitch, stretch = m[0][3]/m[0][0], m[1][3]/m[1][1], m[2][3]/m[2][2]
		for k, x := range at {
			c := float64(k) + 0.5
			off := (x - left - pitch*c - stretch*c*(c-n)) / pitch
			weight[k] = 1 / (1 + 9*off*off) // half weight at a third of a pitch
		}
	}
	height := cellRatio * pitch
	top := middle - height/2
	return grid{
		n: len(at), height: [2]float64{height, height},
		x: [3]float64{left, left + pitch*n/2 - stretch*n*n/4, left + pitch*n}, y: [3]float64{top, top, top},
	}
}

// cropStrips crops the lines of an MRZ with reading direction right, leaving a margin of two characters on
// each side, and estimates their grids.
func cropStrips(p *picture.Picture, lines []geom.Box, right geom.Vec, read []decodedLine) ([]strip, []grid) {
	pitch, from, to := 0.0, math.Inf(1), math.Inf(-1)
	for i, l := range lines {
		pitch = max(pitch, l.Long/float64(len(read[i].text)))
		middle := l.Centre.Dot(right)
		from, to = min(from, middle-l.Long/2), max(to, middle+l.Long/2)
	}
	from, to = from-2*pitch, to+2*pitch
	k := pitch / stripPitch // picture pixels per strip pixel
	strips, grids := make([]strip, len(lines)), make([]grid, len(lines))
	for i, l := range lines {
		u := l.Along
		if u.Dot(right) < 0 {
			u = u.Times(-1)
		}
		v := u.Normal()
		s := strip{w: int((to - from) / k), h: int(2.5 * stripPitch)}
		s.px = make([]float32, s.w*s.h)
		t := picture.Target{Width: s.w, Height: s.h, Colour: picture.Grey, Mean: []float32{0}, Std: []float32{1}}
		start := from - l.Centre.Dot(right)
		o := l.Centre.Add(u.Times(start + k/2)).Sub(v.Times(k * float64(s.h-1) / 2)).Sub(geom.XY(0.5, 0.5))
		p.Warp(s.px, &t, picture.Affine(u.X*k, v.X*k, o.X, u.Y*k, v.Y*k, o.Y), picture.Replicate)
		at := make([]float64, len(read[i].at))
		for j, share := range read[i].at {
			at[j] = ((share-0.5)*l.Long - start) / k
		}
		strips[i], grids[i] = s, estimateGrid(at, float64(s.h)/2)
	}
	return strips, grids
}
