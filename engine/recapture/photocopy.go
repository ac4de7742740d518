package recapture

import (
	"math"
	"math/cmplx"
	"slices"

	"gatehouse/engine/picture"
)

// minColourfulness is 2.4 times the median of real copies, and a third of that of genuine documents. The palest
// public specimen comes close to it, as do copies in very dim or strongly coloured light.
const minColourfulness = 0.02

// coreShare is the share of minColourfulness that the core of a passport's page must reach by itself. That of nine real copies in ten stays
// below it, and that of the palest specimen has about twice as much.
const coreShare = 0.6

// colourMargin returns the page's colour as a multiple of its limit. A passport's page has colour all over, so colour that lies only
// near its edges is that of the newspaper under a copy. A card may have none but a flag in its corner.
func colourMargin(p *picture.Picture, pg page, isPassport bool) float64 {
	c := samplePage(p, pg)
	shown := c.uncovered()
	margin := c.colourfulness(shown) / minColourfulness
	if !isPassport {
		return margin
	}

	left := 0.0
	for i, isInside := range pg.core() {
		if !isInside {
			shown[i] = 0
		}
		left += shown[i]
	}
	if left < cells/5 { // Then the face is not the portrait, or too little of the print is in view.
		return margin
	}
	return min(margin, c.colourfulness(shown)/(coreShare*minColourfulness))
}

// A pageColours holds the colour of each cell, in fractions of the paper's brightness.
type pageColours struct {
	brightness        []float64 // the mean of the channels, because luma nearly vanishes under a blue or purple lamp
	chroma            plane
	onFace, inPicture []bool
	paper             float64 // its level
	hasEdges          bool    // The document's edges are known, so the cells do not reach far beyond them.
}

func samplePage(p *picture.Picture, pg page) pageColours {
	grid := picture.Affine(1.0/columns, 0, 0.5/columns, 0, 1.0/rows, 0.5/rows).Then(pg.area)
	c := pageColours{make([]float64, cells), make(plane, cells), make([]bool, cells), make([]bool, cells), 0, pg.whole != nil}
	for i, rgb := range withoutClipping(p.Extract(columns, rows, grid, picture.Replicate)) {
		c.brightness[i] = (rgb[0] + rgb[1] + rgb[2]) / 3
		_, c.chroma[i] = lumaAndChroma(rgb[0], rgb[1], rgb[2])
		x, y := grid.Apply(float64(i%columns), float64(i/columns))
		c.onFace[i] = x >= pg.face.X && y >= pg.face.Y && x < pg.face.X+pg.face.W && y < pg.face.Y+pg.face.H
		c.inPicture[i] = x >= 0 && y >= 0 && x < float64(p.Width) && y < float64(p.Height)
	}
	c.paper = max(quantile(slices.Clone(c.brightness), 0.9), 1)
	for i := range cells {
		c.brightness[i] /= c.paper
		c.chroma[i] = scaleComplex(c.chroma[i], 1/c.paper)
	}
	return c
}

// withoutClipping returns the colours of the cells. A strongly coloured lamp drives one channel to its limit on the paper and not on the
// toner, which makes two hues of grey print. That channel is then estimated from the others, which still show the colours of real ink.
// That costs a pale document much of its colour, so it is not done in warm or cool white light, in which honest people take pictures.
func withoutClipping(page *picture.Picture) [][3]float64 {
	const (
		clipped = 240 // Cameras bend their curve before they reach 255.
		strong  = 80  // levels above the weakest channel. White light that is too bright clips all three.
		enough  = cells / 10
	)
	colours := make([][3]float64, cells)
	var counts [3]int
	var sums [3]float64
	for i := range colours {
		px := page.Pix[3*i:][:3]
		isWhiteLight := px[1] >= min(px[0], px[2]) && px[1] <= max(px[0], px[2]) // From a candle to the sky, green lies in between.
		for k, v := range px {
			colours[i][k] = float64(v)
			sums[k] += float64(v)
			if v >= clipped && v-slices.Min(px) >= strong && !isWhiteLight {
				counts[k]++
			}
		}
	}

	worst := slices.Index(counts[:], slices.Max(counts[:]))
	if counts[worst] < enough {
		return colours
	}
	a, b := (worst+1)%3, (worst+2)%3
	for i, rgb := range colours {
		colours[i][worst] = (rgb[a] + rgb[b]) * sums[worst] / max(sums[a]+sums[b], 1)
	}
	return colours
}

// colourfulness returns the chroma of the print in the shown cells, as a fraction of the paper's brightness. It is that of the
// most colourful cells, because some genuine cards have no colour except for one flag or chip.
func (c pageColours) colourfulness(shown []float64) float64 {
	const (
		enough = cells / 100 // a square of about 8 mm
		// Cameras blur and compress chroma, and clip channels, so in coloured light the saturation of a copy varies. The
		// allowance for that grows with the cast and the print's contrast, and weakens what remains under a strong cast.
		// Both were set on real copies.
		bleeding, strongCast = 0.75, 0.3
		// Noise and rounding leave about one level of chroma, however dark the picture is. Below this level, that would pass for ink.
		dimPaper = 70
	)
	rest, cast := c.removeLight(shown)
	level := localFit(shown, 2)(newPlane(func(i int) complex128 { return complex(c.brightness[i], 0) }))
	mean := localFit(shown, 1)
	contrast := mean(newPlane(func(i int) complex128 { return complex(math.Abs(c.brightness[i]-real(level[i])), 0) }))
	sizes := make([]float64, cells)
	for i, around := range mean(rest) {
		if shown[i] == 0 {
			continue
		}
		strength := cmplx.Abs(cast[i]) + 1e-9
		v := scaleComplex((rest[i]+around)*cmplx.Conj(cast[i]+1e-9), 0.5/strength) // The real part changes saturation, the other hue.
		saturation := max(0, math.Abs(real(v))-bleeding*strength*real(contrast[i]))
		sizes[i] = math.Hypot(saturation/math.Hypot(1, strength*strength/(strongCast*strongCast)), imag(v))
	}
	slices.Sort(sizes)
	return sizes[cells-enough] * min(1, c.paper/dimPaper)
}

// removeLight returns the chroma that toner on paper cannot explain, and the colour cast of each cell.
//
// Tinted paper, lamps and a wrong white balance give a copy chroma that is proportional to its brightness, by a factor
// that changes slowly across the page. Ink changes the colour from one millimetre to the next. The toner's own tint and
// the camera's tone curve bend the proportion, but in the same way everywhere, so they are fitted for the whole page.
func (c pageColours) removeLight(shown []float64) (rest, cast plane) {
	const reach = 9 // cells: less than a lamp's pool of light, and more than most of a design's figures
	l := make([]float64, cells)
	for i := range l {
		l[i] = c.brightness[i] * shown[i]
	}
	castOf := localFit(l, reach, reach)
	detail := func(v plane) plane {
		out := castOf(v)
		for i := range out {
			out[i] = scaleComplex(v[i], shown[i]) - scaleComplex(out[i], l[i])
		}
		return out
	}
	rest, cast = detail(c.chroma), castOf(c.chroma)
	toner := newPlane(func(int) complex128 { return 1 })
	curve := newPlane(func(i int) complex128 { return scaleComplex(cast[i], l[i]*l[i]) })
	removeFit(rest, detail(toner), detail(cast), detail(curve))
	return rest, cast
}

// quantile returns the q-quantile of values, which it sorts in place.
func quantile(values []float64, q float64) float64 {
	slices.Sort(values)
	return values[int(q*float64(len(values)))]
}
