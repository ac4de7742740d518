package challenge

import "math"

// A displacement is a weighted sum of these terms: 1, u, v, u², uv and v², which describe any view of a flat or bent
// picture to second order, a fold along the nose, and the relief of a nose.
const (
	terms    = 8
	noseTerm = terms - 1
)

// warp holds the weights of the terms for the displacement in u, and then for that in v.
type warp [2 * terms]float64

// measureParallax returns how far the nose has moved to the customer's left, in eye distances and beyond what any sheet of
// paper explains, and the correlation of the two faces' textures after registration. It registers them twice: starting as if
// they were flat, and as the landmarks suggest. The better fit wins, so that wrong landmarks cannot lend depth to a picture.
func measureParallax(frontal, peak *sighting) (left, fit float64) {
	u0, v0 := locateNose(&frontal.face)
	u1, v1 := locateNose(&peak.face)
	var starts [2]warp
	starts[1][noseTerm], starts[1][terms+noseTerm] = u1-u0, v1-v0
	var fits [2]float64
	for _, side := range []int{32, 64} { // the coarse level bridges the landmarks' errors
		fixed, moving := sampleFace(extractFace(frontal, side).detail(), u0, v0), extractFace(peak, side).detail()
		for i := range starts {
			starts[i], fits[i] = register(fixed, moving, starts[i])
		}
	}
	best := 0
	if fits[1] > fits[0] {
		best = 1
	}
	return starts[best][noseTerm], fits[best]
}

// sample is a pixel of the frontal face, with its gradient by u and v and the terms' values.
type sample struct {
	x, y, value, du, dv float64
	terms               [terms]float64
}

// sampleFace returns the pixels from the brows to the lips. It leaves out the outline, where the background shows.
func sampleFace(p plane, noseU, noseV float64) []sample {
	const (
		centreV, radiusU, radiusV = 0.4, 0.8, 0.8
		// A nose is 35 mm wide. It rises over the 40 mm from the eyes to its tip, and ends 12 mm below that.
		noseWidth, noseAbove, noseBelow = 0.2, 0.3, 0.14
	)
	var samples []sample
	scale := float64(p.side) / planeSpan
	for y := 1; y < p.side-1; y++ {
		for x := 1; x < p.side-1; x++ {
			u, v := (float64(x)+0.5)/scale-planeSpan/2, (float64(y)+0.5)/scale+planeTop
			w := v - centreV
			if math.Hypot(u/radiusU, w/radiusV) > 1 {
				continue
			}
			a, b := (u-noseU)/noseWidth, max((noseV-v)/noseAbove, (v-noseV)/noseBelow)
			i := y*p.side + x
			samples = append(samples, sample{
				float64(x), float64(y), float64(p.pix[i]),
				float64(p.pix[i+1]-p.pix[i-1]) * scale / 2, float64(p.pix[i+p.side]-p.pix[i-p.side]) * scale / 2,
				[terms]float64{1, u, w, u * u, u * w, w * w, math.Abs(u - noseU), math.Exp(-(a*a + b*b) / 2)},
			})
		}
	}
	return samples
}

// register improves a warp by the method of Lucas and Kanade, and returns it with the textures' correlation. Cauchy
// weights let it ignore what only one frame shows, such as a blink.
func register(fixed []sample, moving plane, w warp) (warp, float64) {
	const maxSteps, converged = 12, 0.001 // eye distances
	const damping = 1                     // keeps a face without texture solvable
	scale := float64(moving.side) / planeSpan
	var correlation float64
	for range maxSteps {
		var equations normalEquations
		var fm, ff, mm float64
		for i := range fixed {
			s := &fixed[i]
			var slope warp
			var du, dv float64
			for k, t := range &s.terms {
				du, dv = du+w[k]*t, dv+w[terms+k]*t
				slope[k], slope[terms+k] = s.du*t, s.dv*t
			}
			m := moving.at(s.x+du*scale, s.y+dv*scale)
			fm, ff, mm = fm+s.value*m, ff+s.value*s.value, mm+m*m
			residual := s.value - m
			equations.add(&slope, residual, 1/(1+residual*residual))
		}
		correlation = fm / math.Sqrt(ff*mm+1e-9)
		largest := 0.0
		for k, step := range equations.solve(damping) {
			w[k] += step
			largest = max(largest, math.Abs(step))
		}
		if largest < converged {
			break
		}
	}
	return w, correlation
}

// normalEquations collects a weighted problem of least squares. a holds only its upper triangle.
type normalEquations struct {
	a [2 * terms]warp
	b warp
}

// add asks that row·x be value.
func (e *normalEquations) add(row *warp, value, weight float64) {
	for k := range row {
		weighted := weight * row[k]
		e.b[k] += weighted * value
		for j := k; j < len(row); j++ {
			e.a[k][j] += weighted * row[j]
		}
	}
}

// solve returns the best x. The damping pulls it towards 0.
func (e normalEquations) solve(damping float64) warp {
	a, b := e.a, e.b
	for i := range a {
		a[i][i] += damping
		for row := i + 1; row < len(a); row++ {
			factor := a[i][row] / a[i][i]
			for column := row; column < len(a); column++ {
				a[row][column] -= factor * a[i][column]
			}
			b[row] -= factor * b[i]
		}
	}
	for i := len(a) - 1; i >= 0; i-- {
		for column := i + 1; column < len(a); column++ {
			b[i] -= a[i][column] * b[column]
		}
		b[i] /= a[i][i]
	}
	return b
}
