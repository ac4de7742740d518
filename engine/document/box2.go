package document

import (
	"math"

	"gatehouse/engine/picture"
)

// bounds returns the pixel range that the box covers in a w × h picture.
func (b box) bounds(w, h int) (x0, y0, x1, y1 int) {
	minX, minY, maxX, maxY := math.Inf(1), math.Inf(1), math.Inf(-1), math.Inf(-1)
	for _, c := range b.corners() {
		minX, minY, maxX, maxY = min(minX, c.x), min(minY, c.y), max(maxX, c.x), max(maxY, c.y)
	}
	return max(0, int(math.Floor(minX))), max(0, int(math.Floor(minY))), min(w-1, int(math.Ceil(maxX))), min(h-1, int(math.Ceil(maxY)))
}

// boundingBox returns the axis-aligned bounding box as x, y, w, h in original pixels.
func (b box) boundingBox(reduction float64) [4]float64 {
	minX, minY, maxX, maxY := math.Inf(1), math.Inf(1), math.Inf(-1), math.Inf(-1)
	for _, c := range b.corners() {
		minX, minY, maxX, maxY = min(minX, c.x), min(minY, c.y), max(maxX, c.x), max(maxY, c.y)
	}
	round := func(v float64) float64 { return math.Round(10*v*reduction) / 10 }
	return [4]float64{round(minX), round(minY), round(maxX - minX), round(maxY - minY)}
}

// isAlong reports whether b is a line of several characters that runs roughly along right.
func (b box) isAlong(right vec) bool { return b.ratio() > 3 && math.Abs(b.u.dot(right)) > 0.95 }

// through returns the box around the corners that a transform gives.
func (b box) through(t picture.Transform) box {
	return b.transform(func(v vec) vec { return v.through(t) })
}
