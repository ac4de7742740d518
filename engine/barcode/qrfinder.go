package barcode

import (
	"cmp"
	"math"
	"slices"

	"github.com/ericlevine/zxinggo/bitutil"
)

// Limits that bound the work for a picture full of finder patterns.
const (
	maxCandidates = 1000
	maxFinders    = 24
	maxCorners    = 6
)

// finder is one of the three concentric squares in the corners of a QR symbol.
type finder struct {
	centre point
	module float64
	lines  int // rows that cross its core
}

// findFinders returns the most distinct finder patterns. They are light on dark if inverted is set.
func findFinders(bits *bitutil.BitMatrix, inverted bool) []finder {
	var all []finder
	first := 0
	if inverted {
		first = 1
	}
	for y, edges := range rowEdges(bits, 1+bits.Height()/1200) {
		if len(all) >= maxCandidates {
			break
		}
		for i := first; i+5 < len(edges); i += 2 {
			var e [6]float64
			for k := range e {
				e[k] = float64(edges[i+k])
			}
			if !isFinder(e) {
				continue
			}
			f, ok := confirmFinder(bits, point{(e[2] + e[3]) / 2, float64(y) + 0.5}, e[5]-e[0])
			if !ok {
				continue
			}
			k := slices.IndexFunc(all, func(o finder) bool { return o.centre.minus(f.centre).length() < 2*f.module })
			if k < 0 {
				all = append(all, f)
				continue
			}
			o := &all[k]
			o.lines++
			o.centre = o.centre.plus(f.centre.minus(o.centre).times(1 / float64(o.lines)))
			o.module += (f.module - o.module) / float64(o.lines)
		}
	}
	slices.SortStableFunc(all, func(a, b finder) int { return cmp.Compare(b.lines, a.lines) })
	return all[:min(len(all), maxFinders)]
}

// isFinder reports whether six edges enclose runs in the ratio 1:1:3:1:1. Like matchGuard, it compares pairs of runs.
func isFinder(e [6]float64) bool {
	module := finderModule(e)
	for i, want := range [4]float64{2, 4, 4, 2} {
		if math.Abs(e[i+2]-e[i]-want*module) > 0.6*module+0.3 {
			return false
		}
	}
	return e[3]-e[2] > 1.9*module && e[3]-e[2] < 4.1*module
}

func finderModule(e [6]float64) float64 { return (e[5] - e[0] + e[4] - e[1]) / 12 }

// confirmFinder checks a pattern that a row has crossed in three more directions, and centres it.
func confirmFinder(bits *bitutil.BitMatrix, centre point, width float64) (finder, bool) {
	module := math.Inf(1)
	for i, way := range []point{{0, 1}, {1, 0}, {math.Sqrt2 / 2, math.Sqrt2 / 2}} {
		e, ok := crossFinder(bits, centre, way, 1.2*width, 1)
		if !ok {
			return finder{}, false
		}
		if i < 2 {
			centre = centre.plus(way.times((e[0] + e[1] + e[2] + e[3] + e[4] + e[5]) / 6))
		}
		module = min(module, finderModule(e))
	}
	return finder{centre, module, 1}, true
}

// crossFinder returns the distances from centre to the three nearest edges on either side, and whether they are a finder's.
func crossFinder(bits *bitutil.BitMatrix, centre, way point, reach, step float64) (e [6]float64, ok bool) {
	for _, side := range []int{-1, 1} {
		dark, found := isDark(bits, centre), 0
		for d := step; found < 3; d += step {
			if d > reach {
				return e, false
			}
			if isDark(bits, centre.plus(way.times(float64(side)*d))) != dark {
				e[(5+side)/2+side*found] = float64(side) * (d - step/2)
				dark, found = !dark, found+1
			}
		}
	}
	return e, isFinder(e)
}

func isDark(bits *bitutil.BitMatrix, p point) bool {
	return p.x >= 0 && p.y >= 0 && p.x < float64(bits.Width()) && p.y < float64(bits.Height()) && bits.Get(int(p.x), int(p.y))
}

// moduleAlong measures the finder's module in a direction of the symbol.
func (f finder) moduleAlong(bits *bitutil.BitMatrix, way point) float64 {
	sum, n := 0.0, 0.0
	for _, offset := range []float64{-0.8, -0.4, 0, 0.4, 0.8} {
		if e, ok := crossFinder(bits, f.centre.plus(point{-way.y, way.x}.times(offset*f.module)), way, 8*f.module, 0.25); ok {
			sum, n = sum+finderModule(e), n+1
		}
	}
	if n == 0 {
		return f.module
	}
	return sum / n
}

// corner is three finders that may belong to one symbol.
type corner struct {
	topLeft, topRight, bottomLeft finder
	distortion                    float64
}

// findCorners returns the triples of finders that are closest to a right isosceles triangle of equal patterns.
func findCorners(finders []finder) []corner {
	var all []corner
	for _, a := range finders {
		for _, b := range finders {
			for _, c := range finders {
				right, down := b.centre.minus(a.centre), c.centre.minus(a.centre)
				if right.cross(down) <= 0 {
					continue
				}
				sizes := max(a.module, b.module, c.module) / min(a.module, b.module, c.module)
				sides := max(right.length(), down.length()) / min(right.length(), down.length())
				cosine, modules := math.Abs(right.unit().dot(down.unit())), right.length()/a.module
				if sizes < 2 && sides < 1.8 && cosine < 0.5 && modules > 9 && modules < 220 {
					all = append(all, corner{a, b, c, sizes + sides + cosine + 1/float64(min(a.lines, b.lines, c.lines))})
				}
			}
		}
	}
	slices.SortStableFunc(all, func(a, b corner) int { return cmp.Compare(a.distortion, b.distortion) })
	return all[:min(len(all), maxCorners)]
}
