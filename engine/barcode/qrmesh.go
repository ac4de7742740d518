package barcode

import "math"

// mesh maps the modules of a QR symbol to pixels. The finders give a perspective, and the alignment patterns correct it locally,
// for bent paper and the distortion of the lens.
type mesh struct {
	corner
	size int // modules on a side
	// The depths are the distances of two finders from the camera, relative to the top left one.
	rightDepth, bottomDepth float64
	inverted                bool

	nodes  []int     // rows and columns of the alignment patterns
	shifts [][]point // by row and column, in modules
}

// project returns the pixel of a position in modules, by the finders alone.
func (m *mesh) project(p point) point {
	u, v := (p.x-3.5)/float64(m.size-7), (p.y-3.5)/float64(m.size-7)
	a, b, c := 1-u-v, u*m.rightDepth, v*m.bottomDepth
	return m.topLeft.centre.times(a).plus(m.topRight.centre.times(b)).plus(m.bottomLeft.centre.times(c)).times(1 / (a + b + c))
}

// locate returns the pixel of a position in modules, shifted like the nearest alignment patterns.
func (m *mesh) locate(p point) point {
	if m.shifts == nil {
		return m.project(p)
	}
	cell := func(at float64) (i int, fraction float64) {
		for i+2 < len(m.nodes) && at > float64(m.nodes[i+1]) {
			i++
		}
		return i, (at - 0.5 - float64(m.nodes[i])) / float64(m.nodes[i+1]-m.nodes[i])
	}
	x, fx := cell(p.x)
	y, fy := cell(p.y)
	row := func(shifts []point) point { return shifts[x].times(1 - fx).plus(shifts[x+1].times(fx)) }
	return m.project(p.plus(row(m.shifts[y]).times(1 - fy)).plus(row(m.shifts[y+1]).times(fy)))
}

// align looks for each alignment pattern where its neighbours suggest it. It reports whether there are several and nearly all
// were found, which shows that the finders belong to a symbol. It gives up on a dense symbol whose first rows have none.
func (m *mesh) align(g *grey, nodes []int) bool {
	if len(nodes) < 2 {
		return false
	}
	last, found, missed := len(nodes)-1, 0, 0
	shifts := make([][]point, len(nodes))
	for y := range nodes {
		shifts[y] = make([]point, len(nodes))
		for x := range nodes {
			var expected point
			switch {
			case x == 0 && (y == 0 || y == last), x == last && y == 0: // a finder
				continue
			case x == 0:
				expected = shifts[y-1][x]
			case y == 0:
				expected = shifts[y][x-1]
			default:
				expected = shifts[y-1][x].plus(shifts[y][x-1]).minus(shifts[y-1][x-1])
			}
			nominal := point{float64(nodes[x]) + 0.5, float64(nodes[y]) + 0.5}
			at, ok := m.findAlignment(g, nominal.plus(expected))
			if ok {
				shifts[y][x], found = at.minus(nominal), found+1
			} else {
				shifts[y][x], missed = expected, missed+1
			}
			if missed > found+4 {
				return false
			}
		}
	}
	m.nodes, m.shifts = nodes, shifts
	return found > 4*missed+1
}

// findAlignment returns the centre of the alignment pattern near a position, in modules.
func (m *mesh) findAlignment(g *grey, near point) (point, bool) {
	const minCorrelation = 0.6
	best, score := near, math.Inf(-1)
	for _, search := range []struct{ reach, step float64 }{{3.5, 0.5}, {0.375, 0.125}} {
		centre := best
		for y := -search.reach; y <= search.reach; y += search.step {
			for x := -search.reach; x <= search.reach; x += search.step {
				p := centre.plus(point{x, y})
				if s := m.correlate(g, p) - 0.03*p.minus(near).length(); s > score { // Data can resemble the pattern: the nearer wins.
					best, score = p, s
				}
			}
		}
	}
	return best, score > minCorrelation
}

// correlate returns the correlation of the 5 × 5 modules around centre with an alignment pattern, whose 8 light modules form a ring.
func (m *mesh) correlate(g *grey, centre point) float64 {
	origin := m.project(centre)
	right, down := m.project(centre.plus(point{1, 0})).minus(origin), m.project(centre.plus(point{0, 1})).minus(origin)
	var sum, squares, ring float64
	for y := -2; y <= 2; y++ {
		for x := -2; x <= 2; x++ {
			v := g.at(origin.plus(right.times(float64(x))).plus(down.times(float64(y))))
			sum, squares = sum+v, squares+v*v
			if max(x, -x, y, -y) == 1 {
				ring += v
			}
		}
	}
	r := (ring - sum*8/25) / math.Sqrt((squares-sum*sum/25+1)*8*17/25)
	if m.inverted {
		return -r
	}
	return r
}
