package recapture

import "math/cmplx"

// The page is divided into cells of 0.6 to 1.3 mm, in which noise and the coloured fringes of sharp edges average out.
const (
	columns, rows = 96, 64
	cells         = columns * rows
)

// A plane holds a value for each cell, by rows.
type plane []complex128

// newPlane returns the plane of a function of the cell's index.
func newPlane(at func(i int) complex128) plane {
	out := make(plane, cells)
	for i := range out {
		out[i] = at(i)
	}
	return out
}

// boxSum replaces each value by the sum over the square that reaches radius cells from it, and returns v.
func (v plane) boxSum(radius int) plane {
	var running [max(columns, rows) + 1]complex128
	sumLine := func(first, step, n int) {
		for i := range n {
			running[i+1] = running[i] + v[first+i*step]
		}
		for i := range n {
			v[first+i*step] = running[min(i+radius+1, n)] - running[max(i-radius, 0)]
		}
	}
	for y := range rows {
		sumLine(y*columns, 1, columns)
	}
	for x := range columns {
		sumLine(x, columns, rows)
	}
	return v
}

// localFit returns a function that fits a plane around each cell as a multiple of basis, by least squares, and returns the
// factors. Each radius is one pass of a box filter. Cells whose basis is 0 are left out.
func localFit(basis []float64, radii ...int) func(plane) plane {
	sum := func(at func(i int) complex128) plane {
		out := newPlane(func(i int) complex128 { return scaleComplex(at(i), basis[i]) })
		for _, r := range radii {
			out.boxSum(r)
		}
		return out
	}
	norm := sum(func(i int) complex128 { return complex(basis[i], 0) })
	return func(v plane) plane {
		out := sum(func(i int) complex128 { return v[i] })
		for i := range out {
			out[i] = scaleComplex(out[i], 1/(real(norm[i])+1e-6))
		}
		return out
	}
}

// removeFit subtracts from values their least-squares fit by the terms, which it makes orthogonal in place (modified
// Gram-Schmidt).
func removeFit(values plane, terms ...plane) {
	all := append(terms, values)
	for t, term := range terms {
		norm := dot(term, term)
		if real(norm) < 1e-9 { // the earlier terms cover it, as on a page of one brightness
			continue
		}
		for _, later := range all[t+1:] {
			share := dot(term, later) / norm
			for i, v := range term {
				later[i] -= share * v
			}
		}
	}
}

func dot(a, b plane) (sum complex128) {
	for i, v := range a {
		sum += cmplx.Conj(v) * b[i]
	}
	return sum
}
