package barcode

import (
	"cmp"
	"math"
	"slices"

	"github.com/ericlevine/zxinggo/bitutil"
)

const (
	codewordModules = 17
	// maxGuards bounds the guards that are followed at once, and so the work for a picture full of stripes.
	maxGuards = 64
)

// guard is the start or the stop pattern of a PDF417 symbol, followed across the lines that cross it.
type guard struct {
	stop bool
	// reading is the direction along the lines in which the pattern was read.
	reading point
	// first and last are the centres of the pattern's 17 modules on the first and the last line.
	first, last point
	width       float64 // mean length of those modules along the lines
	centres     []point // of every line
}

// findGuards returns the guards that the rows cross, or the columns if vertical is set, the longest first. Between them, rows
// and columns find a symbol at any angle.
func findGuards(bits *bitutil.BitMatrix, vertical bool) []*guard {
	along, across := point{1, 0}, point{0, 1}
	if vertical {
		bits, along, across = transpose(bits), across, along
	}
	var open, all []*guard
	for line, edges := range rowEdges(bits, 1+bits.Height()/800) {
		origin := across.times(float64(line) + 0.5)
		open = slices.DeleteFunc(open, func(g *guard) bool {
			return origin.minus(g.last).dot(across) > min(float64(4*len(g.centres)+4), 2*g.width)
		})
		for _, reading := range []point{along, along.times(-1)} {
			for i := 0; i+8 < len(edges); i += 2 {
				stop, ok := matchGuard(edges[i : i+9])
				if !ok {
					continue
				}
				centre := origin.plus(along.times(float64(edges[i]+edges[i+8]) / 2))
				g := &guard{stop, reading, centre, centre, math.Abs(float64(edges[i+8] - edges[i])), []point{centre}}
				if !slices.ContainsFunc(open, func(o *guard) bool { return o.extend(g) }) && len(open) < maxGuards {
					open, all = append(open, g), append(all, g)
				}
			}
			slices.Reverse(edges)
		}
	}
	all = slices.DeleteFunc(all, func(g *guard) bool { return len(g.centres) < 4 || g.height() < g.width/4 })
	slices.SortStableFunc(all, func(a, b *guard) int { return cmp.Compare(len(b.centres), len(a.centres)) })
	all = all[:min(len(all), maxGuards)]
	for _, g := range all {
		g.fitLine(along, across)
	}
	return all
}

// fitLine moves the ends onto the least-squares line through all centres. An error of one pixel at the end of a guard would
// otherwise be several rows at the other end of the symbol.
func (g *guard) fitLine(along, across point) {
	var mean point
	for _, c := range g.centres {
		mean = mean.plus(c.times(1 / float64(len(g.centres))))
	}
	var covariance, variance float64
	for _, c := range g.centres {
		d := c.minus(mean)
		covariance, variance = covariance+d.dot(along)*d.dot(across), variance+d.dot(across)*d.dot(across)
	}
	way := across.plus(along.times(covariance / variance))
	g.first, g.last = mean.plus(way.times(g.first.minus(mean).dot(across))), mean.plus(way.times(g.last.minus(mean).dot(across)))
}

// matchGuard reports whether nine edges enclose a start or a stop pattern. It compares the widths of a bar and a space together,
// which spreading ink and blur do not change.
func matchGuard(edges []int) (stop, ok bool) {
	module := math.Abs(float64(edges[8]-edges[0])) / codewordModules
	if bar := math.Abs(float64(edges[1] - edges[0])); bar < 5.5*module || bar > 9.5*module {
		return false, false
	}
	matches := func(pairs [7]float64) bool {
		for i, want := range pairs {
			if math.Abs(math.Abs(float64(edges[i+2]-edges[i]))/module-want) > 0.6+want/15 {
				return false
			}
		}
		return true
	}
	stop = matches([7]float64{8, 2, 4, 4, 2, 2, 3})
	return stop, stop || matches([7]float64{9, 2, 2, 2, 2, 2, 4})
}

// extend adds the pattern of one more line to g, if it continues g.
func (g *guard) extend(next *guard) bool {
	step := next.first.minus(g.last)
	drift, gap := math.Abs(step.dot(g.reading)), math.Abs(step.cross(g.reading))
	if next.stop != g.stop || next.reading != g.reading || drift > min(gap+g.width/8, g.width) || math.Abs(next.width-g.width) > g.width/6 {
		return false
	}
	g.centres = append(g.centres, next.last)
	g.last, g.width = next.last, g.width+(next.width-g.width)/float64(len(g.centres))
	return true
}

func (g *guard) height() float64 { return g.last.minus(g.first).length() }
func (g *guard) centre() point   { return g.first.plus(g.last).times(0.5) }

// ends returns the guard's top and bottom, as the symbol is read.
func (g *guard) ends() (top, bottom point) {
	if g.reading.cross(g.last.minus(g.first)) < 0 {
		return g.last, g.first
	}
	return g.first, g.last
}

// right returns the direction of the symbol's rows, if there is no perspective.
func (g *guard) right() point {
	top, bottom := g.ends()
	down := bottom.minus(top).unit()
	return point{down.y, -down.x}
}

// module returns the width of a module in pixels.
func (g *guard) module() float64 { return g.width * g.right().dot(g.reading) / codewordModules }

// guardPair is the guards of one symbol. One may be nil: a compact symbol has no stop pattern, and a thumb can hide either.
type guardPair struct{ start, stop *guard }

// pairGuards gives each guard the longest partner that can belong to the same symbol, and keeps their order.
func pairGuards(guards []*guard) []guardPair {
	var pairs []guardPair
	paired := map[*guard]bool{}
	for _, g := range guards {
		if paired[g] || g.module() < 0.7 {
			continue
		}
		partner := g.findPartner(guards)
		paired[partner] = true
		if g.stop {
			pairs = append(pairs, guardPair{partner, g})
		} else {
			pairs = append(pairs, guardPair{g, partner})
		}
	}
	return pairs
}

func (g *guard) findPartner(guards []*guard) *guard {
	for _, o := range guards {
		way := o.centre().minus(g.centre())
		if g.stop {
			way = way.times(-1)
		}
		similar := o.reading == g.reading && o.width < 2*g.width && g.width < 2*o.width
		if o.stop != g.stop && similar && way.unit().dot(g.right()) > 0.9 && way.length() > 2*g.width {
			return o
		}
	}
	return nil
}
