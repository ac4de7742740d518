package challenge

import "math"

// Parallax is how far the nose moved against the rest of the face, between the frontal frame and the peak. It is
// measured on pixels, because a landmark model infers depth from a tilted picture too.
type Parallax struct {
	// Left is the shift to the customer's left in eye distances, beyond what any smooth surface explains.
	Left float64 `json:"left"`
	// Fit is the correlation of the two faces' textures after registration.
	Fit float64 `json:"fit"`
}

const (
	// minParallax is half of the least that a head shows. A low nose stands 10 mm above the curve of the cheeks, and at
	// the least turn it moves by 10 mm × tan 14° = 0.04 eye distances. On a picture, flat or bent, it does not move.
	minParallax = 0.02
	// minFit separates a registration that found the face from one that failed, whose parallax means nothing. Blinks,
	// reflections in glasses and moving shadows spoil less than half of a face.
	minFit = 0.5
)

// showsDepth reports whether the nose moved in the direction of the step.
func (p Parallax) showsDepth(k Kind) bool {
	return p.Fit >= minFit && (k == TurnLeft && p.Left >= minParallax || k == TurnRight && p.Left <= -minParallax)
}

// A displacement is a weighted sum of these terms: 1, u, v, u², uv and v², which describe any view of a flat or bent
// picture to second order, and the relief of a nose.
const (
	terms    = 7
	noseTerm = terms - 1
)

// warp holds the weights of the terms for the displacement in u, and then for that in v.
type warp [2 * terms]float64

// measureParallax registers the two faces twice: starting as if they were flat, and as the landmarks suggest. The better
// fit wins, so that wrong landmarks cannot lend depth to a picture.
func measureParallax(frontal, peak *sighting) Parallax {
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
	return Parallax{Left: round(starts[best][noseTerm]), Fit: round(fits[best])}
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
				[terms]float64{1, u, w, u * u, u * w, w * w, math.Exp(-(a*a + b*b) / 2)},
			})
		}
	}
	return samples
}

// register improves a warp by the method of Lucas and Kanade, and returns it with the textures' correlation. Cauchy
// weights let it ignore what only one frame shows, such as a blink.
func register(fixed []sample, moving plane, w warp) (warp, float64) {
	const maxSteps, converged = 12, 0.001 // eye distances
	scale := float64(moving.side) / planeSpan
	var correlation float64
	for range maxSteps {
		var hessian [len(w)]warp
		var descent warp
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
			weight := 1 / (1 + residual*residual)
			for k := range slope {
				weighted := weight * slope[k]
				descent[k] += weighted * residual
				for j := k; j < len(slope); j++ {
					hessian[k][j] += weighted * slope[j]
				}
			}
		}
		correlation = fm / math.Sqrt(ff*mm+1e-9)
		largest := 0.0
		for k, step := range solve(hessian, descent) {
			w[k] += step
			largest = max(largest, math.Abs(step))
		}
		if largest < converged {
			break
		}
	}
	return w, correlation
}

// solve returns x with a·x = b, given the upper triangle of a symmetric a without negative eigenvalues.
func solve(a [2 * terms]warp, b warp) warp {
	const damping = 1 // keeps a face without texture solvable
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
