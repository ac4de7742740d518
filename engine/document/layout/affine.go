package layout

import "math"

type point struct{ x, y float64 }

// pair says that a point of a picture is a point of a design.
type pair struct {
	from, to point
	weight   float64
}

// affine maps x and y each by three factors: for x, for y, and for 1.
type affine [2][3]float64

func (t affine) apply(p point) point {
	return point{t[0][0]*p.x + t[0][1]*p.y + t[0][2], t[1][0]*p.x + t[1][1]*p.y + t[1][2]}
}

func (t affine) inverse() affine {
	d := t[0][0]*t[1][1] - t[0][1]*t[1][0]
	u := affine{{t[1][1] / d, -t[0][1] / d}, {-t[1][0] / d, t[0][0] / d}}
	shift := u.apply(point{t[0][2], t[1][2]})
	u[0][2], u[1][2] = -shift.x, -shift.y
	return u
}

// fitAffine returns the map that fits the pairs best. Where they say little, as across a single row, it neither stretches nor shears.
func fitAffine(pairs []pair) affine {
	var from, to point
	total := 0.0
	for _, p := range pairs {
		from, to = point{from.x + p.weight*p.from.x, from.y + p.weight*p.from.y}, point{to.x + p.weight*p.to.x, to.y + p.weight*p.to.y}
		total += p.weight
	}
	from, to = point{from.x / total, from.y / total}, point{to.x / total, to.y / total}

	var spread, with [2][2]float64 // of from with itself, and of to with from
	for _, p := range pairs {
		a, b := [2]float64{p.from.x - from.x, p.from.y - from.y}, [2]float64{p.to.x - to.x, p.to.y - to.y}
		for i := range 2 {
			for j := range 2 {
				spread[i][j] += p.weight * a[i] * a[j]
				with[i][j] += p.weight * b[i] * a[j]
			}
		}
	}

	const stiffness = 0.02
	size := math.Max(spread[0][0]+spread[1][1], 1e-9)
	cos, sin := (with[0][0]+with[1][1])/size, (with[1][0]-with[0][1])/size
	similar, pull := [2][2]float64{{cos, -sin}, {sin, cos}}, stiffness*size
	undo := affine{{spread[0][0] + pull, spread[0][1]}, {spread[1][0], spread[1][1] + pull}}.inverse()
	var t affine
	for i := range t {
		row := undo.apply(point{with[i][0] + pull*similar[i][0], with[i][1] + pull*similar[i][1]})
		t[i] = [3]float64{row.x, row.y}
	}
	origin := t.apply(from)
	t[0][2], t[1][2] = to.x-origin.x, to.y-origin.y
	return t
}

// through returns a line in another frame.
func (l Line) through(t affine) Line {
	left, right := t.apply(l.pointAt(l.X)), t.apply(l.pointAt(l.X+l.W))
	l.W, l.H = right.x-left.x, l.H*t[1][1]
	l.X, l.Y = left.x, (left.y+right.y-l.H)/2
	l.Slope = (right.y - left.y) / l.W
	return l
}
