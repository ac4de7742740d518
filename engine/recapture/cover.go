package recapture

import (
	"math"
	"math/cmplx"
	"slices"
)

// uncovered returns 1 for the cells that show the page, and 0 for those on or next to a blob of another colour that
// reaches in from the edge: a finger, a clip or the table. Coloured letters and lines are too thin to be blobs. Nothing
// covers the face, or it would not have been found.
func (c pageColours) uncovered() []float64 {
	const (
		minContrast = 0.07      // Pale skin differs from white paper by about 0.08, and most skin by 0.15 or more.
		maxCovered  = cells / 7 // Three fingertips cover less. More is the print's own colour, or a lamp's.
		thinnest    = 2         // A fingertip reaches at least this many cells from its middle.
		fringe      = 3         // Blur and shadow surround a finger by this many cells.
	)
	contrast := erode(c.contrastWithPaper(), thinnest)
	covered, n := floodFromEdge(contrast, minContrast)
	for limit := minContrast; (n > maxCovered || c.hasEdges && isBand(covered)) && limit < 1; {
		limit *= 1.3
		covered, n = floodFromEdge(contrast, limit)
	}
	shown := make([]float64, cells)
	for i, near := range covered.boxSum(thinnest + fringe) {
		x, y := i%columns, i/columns
		onRim := min(x, y, columns-1-x, rows-1-y) < thinnest // where a blob may show too little of itself
		if near == 0 && !onRim || c.onFace[i] {
			shown[i] = 1
		}
	}
	return shown
}

// isBand reports whether the marked cells run along most of the upper or lower edge, as a printed heading does and no finger.
func isBand(marked plane) bool {
	upper, lower := marked[:columns], marked[cells-columns:]
	return max(real(dot(upper, upper)), real(dot(lower, lower))) > columns/2
}

// contrastWithPaper returns how far each cell's colour is from the page's median, whatever its brightness. It is 0 on the
// face, and infinite outside the picture.
func (c pageColours) contrastWithPaper() []float64 {
	const dark = 0.1 // added to the brightness, because the hue of black is noise
	cb, cr := make([]float64, cells), make([]float64, cells)
	for i, v := range c.chroma {
		cb[i], cr[i] = real(v)/(c.brightness[i]+dark), imag(v)/(c.brightness[i]+dark)
	}
	paper := complex(quantile(cb, 0.5), quantile(cr, 0.5))
	contrast := make([]float64, cells)
	for i, l := range c.brightness {
		switch {
		case !c.inPicture[i]:
			contrast[i] = math.Inf(1)
		case !c.onFace[i]:
			contrast[i] = cmplx.Abs(c.chroma[i]-scaleComplex(paper, l+dark)) / (l + 2*dark)
		}
	}
	return contrast
}

// erode returns the least value within radius cells of each cell.
func erode(values []float64, radius int) []float64 {
	across, out := make([]float64, cells), make([]float64, cells)
	for i := range cells {
		x := i % columns
		across[i] = slices.Min(values[i-min(x, radius) : i+min(columns-1-x, radius)+1])
	}
	for i := range cells {
		out[i] = across[i]
		for j := max(i-radius*columns, i%columns); j <= min(i+radius*columns, cells-1); j += columns {
			out[i] = min(out[i], across[j])
		}
	}
	return out
}

// floodFromEdge marks and counts the cells that are connected to the edge by values above a limit.
func floodFromEdge(values []float64, limit float64) (marked plane, n int) {
	marked = make(plane, cells)
	var spread func(x, y int)
	spread = func(x, y int) {
		if i := y*columns + x; x >= 0 && y >= 0 && x < columns && y < rows && marked[i] == 0 && values[i] > limit {
			marked[i] = 1
			n++
			spread(x-1, y)
			spread(x+1, y)
			spread(x, y-1)
			spread(x, y+1)
		}
	}
	for x := range columns {
		spread(x, 0)
		spread(x, rows-1)
	}
	for y := range rows {
		spread(0, y)
		spread(columns-1, y)
	}
	return marked, n
}
