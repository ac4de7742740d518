package recapture

import (
	"cmp"
	"math"
	"slices"

	"gatehouse/engine/document/geom"
	"gatehouse/engine/picture"
)

// surroundings is the plane in which a document lies, without perspective. The document reaches from (0, 0) to (1, height).
type surroundings struct {
	levels  []byte // of each pixel's brightest channel, so that a blue desktop is not dark
	width   int
	toPixel picture.Transform
	height  float64
}

// step is the distance between two samples of the surroundings. A phone's bezel is about ten wide.
const step = 1.0 / 300

// newSurroundings returns the plane of a document. whole maps the unit square to it.
func newSurroundings(p *picture.Picture, whole picture.Transform) *surroundings {
	length := func(from, to geom.Vec) float64 { return to.Through(whole).Sub(from.Through(whole)).Length() }
	width, height := length(geom.XY(0, 0.5), geom.XY(1, 0.5)), length(geom.XY(0.5, 0), geom.XY(0.5, 1))
	k := min(1, 1/(step*width))
	small := p.Resize(max(1, int(k*float64(p.Width))), max(1, int(k*float64(p.Height))))
	toPixel := picture.Affine(1, 0, 0, 0, width/height, 0).Then(whole).Then(picture.Affine(k, 0, 0, 0, k, 0))
	return &surroundings{small.Brightest(), small.Width, toPixel, height / width}
}

// at returns the level of a point, or false if it lies outside the picture.
func (s *surroundings) at(v geom.Vec) (level float64, ok bool) {
	v = v.Through(s.toPixel)
	if !(v.X >= 0 && v.Y >= 0 && v.X < float64(s.width) && v.Y < float64(len(s.levels)/s.width)) {
		return 0, false
	}
	return float64(s.levels[int(v.Y)*s.width+int(v.X)]), true
}

// paper returns the level of the document's bright parts.
func (s *surroundings) paper() float64 {
	const n = 10
	levels := make([]float64, n*n)
	for i := range levels {
		levels[i], _ = s.at(geom.XY((float64(i%n)+0.5)/n, s.height*(float64(i/n)+0.5)/n))
	}
	return quantile(levels, 0.8)
}

// A band is a straight, dark strip beside a document, with something brighter beyond it.
type band struct {
	middle, along geom.Vec // a point and the direction of its middle line
	gap, width    float64  // gap is its distance from the document
}

// A darkRun is where a ray crosses something dark, in distances from the document's edge.
type darkRun struct{ from, to float64 }

// bandsBeside returns the bands below a level along one edge, the nearest first. The edges are counted clockwise from the upper one.
func (s *surroundings) bandsBeside(edge int, dark float64) (bands []band) {
	const (
		rays, fewest = 16, 12 // A finger, a stand or a reflection may interrupt a bezel.
		steepest     = 0.2    // The picture on a screen may show a skewed document.
	)
	corners := [4]geom.Vec{geom.XY(0, 0), geom.XY(1, 0), geom.XY(1, s.height), geom.XY(0, s.height)}
	side := corners[(edge+1)%4].Sub(corners[edge])
	along := side.Times(1 / side.Length())
	out := geom.XY(along.Y, -along.X)
	spacing := 0.8 * side.Length() / rays
	foot := func(ray float64) geom.Vec {
		return corners[edge].Add(side.Times(0.5)).Add(along.Times((ray - (rays-1)/2.0) * spacing))
	}
	var runs [rays][]darkRun
	for i := range runs {
		runs[i] = s.darkRuns(foot(float64(i)), out, dark)
	}

	for i := range rays / 2 {
		for _, a := range runs[i] {
			for _, b := range runs[i+rays/2] {
				at := func(ray float64) darkRun {
					share := (ray - float64(i)) / (rays / 2)
					return darkRun{a.from + share*(b.from-a.from), a.to + share*(b.to-a.to)}
				}
				slope, centre := (b.to-a.to)/(spacing*rays/2), at((rays-1)/2.0)
				isParallel := math.Abs((b.to-b.from)-(a.to-a.from)) < 2*step+0.1*(a.to-a.from)
				isKnown := slices.ContainsFunc(bands, func(o band) bool { return centre.from < o.gap+o.width && o.gap < centre.to })
				if math.Abs(slope) < steepest && isParallel && !isKnown && countRays(runs[:], at) >= fewest {
					middle := foot((rays - 1) / 2.0).Add(out.Times((centre.from + centre.to) / 2))
					bands = append(bands, band{middle, along.Add(out.Times(slope)), centre.from, centre.to - centre.from})
				}
			}
		}
	}
	slices.SortFunc(bands, func(a, b band) int { return cmp.Compare(a.gap, b.gap) })
	return bands
}

// countRays returns how many rays have a run where it is expected.
func countRays(runs [][]darkRun, expected func(ray float64) darkRun) (n int) {
	const tolerance = 2.5 * step
	for ray, own := range runs {
		want := expected(float64(ray))
		if slices.ContainsFunc(own, func(r darkRun) bool { return max(math.Abs(r.from-want.from), math.Abs(r.to-want.to)) < tolerance }) {
			n++
		}
	}
	return n
}

// darkRuns returns the stretches of a ray that are below a level, and end in something clearly brighter.
func (s *surroundings) darkRuns(foot, out geom.Vec, dark float64) (runs []darkRun) {
	const (
		start, reach = -0.03, 2 // The start allows for the error of an outline.
		thinnest     = 3        // steps, which is also the width of a blurred edge
		contrast     = 1.6
	)
	var levels []float64
	for d := start; d < reach; d += step {
		level, ok := s.at(foot.Add(out.Times(d)))
		if !ok {
			break
		}
		levels = append(levels, level)
	}

	for from, to := 0, 0; from < len(levels); from = to + 1 {
		sum := 0.0
		for to = from; to < len(levels) && levels[to] < dark; to++ {
			sum += levels[to]
		}
		if to-from >= thinnest && to+thinnest < len(levels) && levels[to+thinnest] > contrast*sum/float64(to-from) {
			runs = append(runs, darkRun{start + float64(from)*step, start + float64(to)*step})
		}
	}
	return runs
}
