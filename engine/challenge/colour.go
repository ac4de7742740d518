package challenge

import (
	"math"
	"slices"

	"gatehouse/engine/picture"
)

// Response is the face's response to the colours, beyond that of the background.
type Response struct {
	// Strength is the root mean square of the tint's changes. 0.01 is one per cent of the face's light.
	Strength float64 `json:"strength"`
	// Correlation compares the tint with the colours at the best plausible lag, which is LagMS.
	Correlation float64 `json:"correlation"`
	LagMS       int64   `json:"lag_ms"`
	// Mistimed is the best correlation at any other lag.
	Mistimed float64 `json:"mistimed"`
}

const (
	// Painting takes a screen 16 to 50 ms, and a camera needs 30 ms in good light and up to 300 ms in dim light on a slow
	// device. The lower limit allows for the error of the estimate.
	minLagMS, maxLagMS = -50, 400
	// minCorrelation is reached by one other sequence in 1,000, or in 50 if there are only eight frames.
	// A true response reaches 0.9 under a lamp of any colour.
	minCorrelation = 0.75
	// minStrength is a tenth of a grey level at mid-grey, which is about what the mean of a JPEG's blocks can resolve.
	minStrength = 0.002
	// minColourFrames gives each colour a frame, on average. With fewer, other sequences fit by chance.
	minColourFrames = colourCount
)

// isConfirmed reports whether the face reflected the colours in time. Lags cannot be told apart between two frames, so a
// mistimed fit must be clearly better to count. Daylight, a slow camera or a lamp can spoil the response, so its absence proves nothing.
func (r *Response) isConfirmed() bool {
	return r.Strength >= minStrength && r.Correlation >= minCorrelation && r.Correlation >= r.Mistimed-0.05
}

// tint is a colour without its brightness, on two orthogonal axes: red against green, and blue against both.
type tint [2]float64

func newTint(r, g, b float64) tint { return tint{(r - g) / math.Sqrt2, (2*b - r - g) / math.Sqrt(6)} }

// gamma approximates the sRGB curve.
const gamma = 2.2

// measureTints returns, for each frame, how the tints of the face and of the background differ from their trends.
func measureTints(pictures []*picture.Picture, seen []sighting) (onFace, behind []tint) {
	const faceSide, gridSide = 10, 16 // cells
	var faceCells, backCells []int
	for i := range faceSide * faceSide {
		if x, y := i%faceSide, i/faceSide; x >= 2 && x < faceSide-2 && y < faceSide-2 { // from the forehead to the lips
			faceCells = append(faceCells, i)
		}
	}
	width, height := float64(pictures[0].Width), float64(pictures[0].Height)
	grid := picture.Crop(0, 0, width, height, gridSide, gridSide)
	for i := range gridSide * gridSide {
		x, y := grid.Apply(float64(i%gridSide), float64(i/gridSide))
		if !slices.ContainsFunc(seen, func(s sighting) bool { return s.covers(x, y) }) {
			backCells = append(backCells, i)
		}
	}
	var faces, backs [][]float32
	for i, p := range pictures {
		nearest := slices.MinFunc(seen, func(a, b sighting) int { return max(a.index-i, i-a.index) - max(b.index-i, i-b.index) })
		faces = append(faces, cellColours(p, faceSide, faceTransform(&nearest, faceSide)))
		backs = append(backs, cellColours(p, gridSide, grid))
	}
	return medianChanges(faces, faceCells), medianChanges(backs, backCells)
}

// covers reports whether a point may belong to the customer, who is as near to the screen as the face is: the head with
// its hair, and everything below the chin.
func (s *sighting) covers(x, y float64) bool {
	b := s.face.Box
	return y > b.Y+b.H || y > b.Y-0.45*b.H && math.Abs(x-b.X-b.W/2) < 0.75*b.W
}

// cellColours returns the mean red, green and blue of side × side cells.
func cellColours(p *picture.Picture, side int, m picture.Transform) []float32 {
	cells := make([]float32, 3*side*side)
	t := picture.Target{Width: side, Height: side, Colour: picture.RGB, Interleaved: true, Mean: []float32{0, 0, 0}, Std: []float32{1, 1, 1}}
	p.Warp(cells, &t, m, picture.Replicate)
	return cells
}

// medianChanges returns, for each frame, the median over the cells of the change of their tint. The median ignores
// cells that an edge, a passer-by or a reflection crosses. Cells that are ever black or clipped are left out.
func medianChanges(frames [][]float32, cells []int) []tint {
	const darkest, brightest, minCells = 10, 250, 5
	changes := make([][len(tint{})][]float64, len(frames))
	for _, c := range cells {
		if slices.ContainsFunc(frames, func(f []float32) bool {
			return slices.Min(f[3*c:3*c+3]) < darkest || slices.Max(f[3*c:3*c+3]) > brightest
		}) {
			continue
		}
		series := make([]tint, len(frames))
		for i, f := range frames {
			series[i] = newTint(gamma*math.Log(float64(f[3*c])), gamma*math.Log(float64(f[3*c+1])), gamma*math.Log(float64(f[3*c+2])))
		}
		for i, t := range detrend(series) {
			changes[i][0], changes[i][1] = append(changes[i][0], t[0]), append(changes[i][1], t[1])
		}
	}
	medians := make([]tint, len(frames))
	for i := range changes {
		for axis, values := range changes[i] {
			if len(values) >= minCells {
				slices.Sort(values)
				medians[i][axis] = values[len(values)/2]
			}
		}
	}
	return medians
}

// detrend removes the mean and the linear drift of a series, in place.
func detrend(series []tint) []tint {
	n := float64(len(series))
	for axis := range len(tint{}) {
		var sum, moment, squares float64
		for i, t := range series {
			x := float64(i) - (n-1)/2
			sum, moment, squares = sum+t[axis], moment+x*t[axis], squares+x*x
		}
		for i := range series {
			series[i][axis] -= sum/n + moment/squares*(float64(i)-(n-1)/2)
		}
	}
	return series
}

// measureResponse correlates the colours with the face's tint minus the background's, at every lag up to three colours
// early or late. Exposure and white balance multiply the whole picture, so they cancel in this difference of
// logarithms. So does the response of a photograph whose background is as near to the screen as its face.
func measureResponse(colours []Colour, timesMS []int64, onFace, behind []tint) Response {
	const lagStepMS = 25
	if len(timesMS) < minColourFrames {
		return Response{}
	}
	tints := make([]tint, len(timesMS))
	for i := range tints {
		tints[i] = tint{onFace[i][0] - behind[i][0], onFace[i][1] - behind[i][1]}
	}
	tints = detrend(tints)
	energy := dot(tints, tints)
	// A television behind the customer changes the difference, but not the face.
	r := Response{Strength: round(math.Sqrt(min(energy, dot(onFace, onFace)) / float64(len(tints))))}
	for lag := -3 * ColourTime.Milliseconds(); lag <= 3*ColourTime.Milliseconds(); lag += lagStepMS {
		shown := make([]tint, len(tints))
		for i, at := range timesMS {
			shown[i] = shownTint(colours, at-lag)
		}
		shown = detrend(shown)
		c := round(dot(tints, shown) / math.Sqrt(energy*dot(shown, shown)+1e-18))
		if lag < minLagMS || lag > maxLagMS {
			r.Mistimed = max(r.Mistimed, c)
		} else if c > r.Correlation {
			r.Correlation, r.LagMS = c, lag
		}
	}
	return r
}

// shownTint returns the screen's mean tint around a time: exposure and the clock's jitter blur the changes by some
// 30 ms either way. The screen is neutral before the first colour, and keeps the last.
func shownTint(colours []Colour, atMS int64) tint {
	var light [3]float64
	for _, t := range []int64{atMS - 30, atMS, atMS + 30} {
		if t < 0 {
			continue
		}
		for i, v := range colours[min(t/ColourTime.Milliseconds(), int64(len(colours)-1))] {
			light[i] += math.Pow(float64(v)/255, gamma)
		}
	}
	return newTint(light[0], light[1], light[2])
}

func dot(a, b []tint) (sum float64) {
	for i := range a {
		sum += a[i][0]*b[i][0] + a[i][1]*b[i][1]
	}
	return sum
}
