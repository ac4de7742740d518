package challenge

import (
	"cmp"
	"math"
	"slices"

	"gatehouse/engine/face"
)

// Depth is what a frontal and a turned frame show of the face's relief.
type Depth struct {
	// Residual is how far the mesh's points miss the best homography, in spans of the eyes. The mesh lends some depth to a
	// picture too, so this tells only in a wide turn, and is 0 otherwise.
	Residual float64
	// Shift is the nose's parallax in the direction of the turn, and Fit the correlation of the registration that measured it.
	Shift, Fit float64
}

const (
	// wideTurn and minResidual lie between pictures that are bent and tilted by 50°, and the London set's turns, which measure
	// 26° and 0.094 at least.
	wideTurn, minResidual = 25, 0.09
	// minShift lies between the recorded turns of 15° to 20°, which show 0.08 eye distances or more, and the errors of the
	// registration on strongly bent pictures, which reach 0.044.
	minShift = 0.055
	// minFit separates a registration that found the face from one that failed, whose shift means nothing. Blinks,
	// reflections in glasses and moving shadows spoil less than half of a face.
	minFit = 0.5
	// minFlatFit is reached if nothing but the view has changed. A head that turns also changes its shading.
	minFlatFit = 0.85
)

// finding returns "" for a head, Flat for a picture, and otherwise Unclear.
func (d Depth) finding() Finding {
	switch {
	case d.Fit >= minFlatFit && d.Shift < minShift/4:
		return Flat
	case d.Fit >= minFit && d.Shift >= minShift, d.Fit < minFlatFit && d.Residual >= minResidual:
		return ""
	}
	return Unclear
}

// measureDepth compares each peak of a turn with another frame from before it, and returns the median result, so that neither a
// blurred frame nor a lucky one decides.
func measureDepth(k Kind, seen []sighting, peaks []int) Depth {
	var all []Depth
	for n, peak := range peaks {
		if all = append(all, compare(k, seen, peak, n)); n == 1 && all[0].finding() == all[1].finding() {
			break
		}
	}
	rank := map[Finding]int{Flat: 0, Unclear: 1, "": 2}
	slices.SortFunc(all, func(a, b Depth) int { return cmp.Compare(rank[a.finding()], rank[b.finding()]) })
	median := all[(len(all)-1)/2]
	if median.finding() == Flat && all[len(all)/2].finding() != Flat {
		return Depth{}
	}
	// A steep view of a bent picture can mislead the registration, but the view on the way there does not.
	onTheWay := slices.IndexFunc(seen, func(s sighting) bool { return extent(k, seen[0].pose, s.pose) >= 0.4 })
	if median.finding() == "" && median.Fit < minFlatFit && compare(k, seen, onTheWay, 0).finding() == Flat {
		return Depth{}
	}
	return median
}

// compare measures a turned frame against the n-th most frontal of the frames from before the turn.
func compare(k Kind, seen []sighting, turned, n int) (d Depth) {
	to := &seen[turned]
	far := min(1, extent(k, seen[0].pose, to.pose)) * 0.9 * minTurn
	before := slices.DeleteFunc(slices.Clone(seen[:turned]), func(s sighting) bool {
		return s.index != seen[0].index && math.Abs(to.pose.yaw-s.pose.yaw) < far
	})
	slices.Reverse(before) // of equally frontal frames, the latest has changed least in other ways
	slices.SortStableFunc(before, func(a, b sighting) int {
		return cmp.Compare(max(math.Abs(a.pose.yaw), restingYaw), max(math.Abs(b.pose.yaw), restingYaw))
	})
	from := &before[min(n, len(before)-1)]
	if math.Abs(to.pose.yaw) >= wideTurn {
		d.Residual = measureResidual(from.face.Mesh(), to.face.Mesh())
	}
	if d.Shift, d.Fit = measureParallax(from, to); k == TurnRight {
		d.Shift = -d.Shift
	}
	return d
}

// measureResidual returns the root mean square of the distances between the points of to and their best homography from those of from.
func measureResidual(from, to *face.Mesh) float64 {
	centred := func(m *face.Mesh, i int) (x, y float64) {
		return (m.Points[i][0] - m.Points[0][0]) / m.EyeSpan(), (m.Points[i][1] - m.Points[0][1]) / m.EyeSpan()
	}
	var e normalEquations
	for i := range face.MeshPoints {
		x, y := centred(from, i)
		u, v := centred(to, i)
		e.add(&warp{x, y, 1, 0, 0, 0, -x * u, -y * u}, u, 1)
		e.add(&warp{0, 0, 0, x, y, 1, -x * v, -y * v}, v, 1)
	}
	h, squares := e.solve(1e-9), 0.0
	for i := range face.MeshPoints {
		x, y := centred(from, i)
		u, v := centred(to, i)
		w := h[6]*x + h[7]*y + 1
		squares += math.Pow((h[0]*x+h[1]*y+h[2])/w-u, 2) + math.Pow((h[3]*x+h[4]*y+h[5])/w-v, 2)
	}
	return math.Sqrt(squares / face.MeshPoints)
}
