package recapture

import (
	"math"
	"slices"

	"gatehouse/engine/document"
	"gatehouse/engine/face"
	"gatehouse/engine/picture"
)

// A page is a part of the picture that lies within the document.
type page struct {
	area picture.Transform // maps the unit square to the picture's pixels
	face face.Box          // the face's box, in the picture's pixels
	// whole maps the unit square to the whole document. It is nil if only the portrait locates the page.
	whole *picture.Transform
}

// minPageWidth is the width of the smallest page that is examined, in pixels. On a smaller one the tiles
// overlap so much that they share every pattern.
const minPageWidth = 4 * tileSide

// locatePage finds the page within its outline or above its MRZ, whichever first holds the portrait, or else beside the portrait.
func locatePage(p *picture.Picture, d *document.Document, portrait face.Box) page {
	k := 1 / p.Reduction()
	reduce := picture.Affine(k, 0, 0, 0, k, 0)
	f := face.Box{X: k * portrait.X, Y: k * portrait.Y, W: k * portrait.W, H: k * portrait.H}
	if d.Outline != nil {
		const x, y = 0.03, 0.045 // The margins exceed the error of an outline's corners, which is about 2 % of the width.
		whole := d.Outline.Transform(p)
		if pg := (page{picture.Affine(1-2*x, 0, x, 0, 1-2*y, y).Then(whole), f, &whole}); pg.holdsFace() {
			return pg
		}
	}
	if d.Place != nil {
		area := areaAboveMRZ(d.Place).Then(reduce)
		if d.Mirrored {
			area = area.Then(picture.Affine(-1, 0, float64(p.Width-1), 0, 1, 0))
		}
		whole := picture.Affine(1.11, 0, -0.055, 0, 1.29, -0.195).Then(area) // a passport's page, which is the tallest format
		if pg := (page{area, f, &whole}); pg.holdsFace() {
			return pg
		}
	}
	return page{areaBesideFace(portrait, towardsPrint(p, d, portrait)).Then(reduce), f, nil}
}

// core reports for each cell whether it lies on the portrait or on the print beside it. These belong to the document even if its
// outline or its MRZ has run on into the lines of a newspaper under it.
func (pg page) core() []bool {
	const above, below, beside = 0.2, 0.5, 4 // in faces. A passport's page reaches further even if its portrait is the largest allowed.
	back, _ := pg.area.Invert()
	var us, vs []float64
	for _, middle := range [][2]float64{{0, 0.5}, {1, 0.5}, {0.5, 0}, {0.5, 1}} {
		u, v := back.Apply(pg.face.X+middle[0]*pg.face.W, pg.face.Y+middle[1]*pg.face.H)
		us, vs = append(us, u), append(vs, v)
	}
	left, right := slices.Min(us), slices.Max(us)
	top, bottom := slices.Min(vs), slices.Max(vs)
	width, height := right-left, bottom-top
	if left+right < 1 {
		right = left + beside*width
	} else {
		left = right - beside*width
	}

	inside := make([]bool, cells)
	for i := range inside {
		u, v := (float64(i%columns)+0.5)/columns, (float64(i/columns)+0.5)/rows
		inside[i] = u > left && u < right && v > top-above*height && v < bottom+below*height
	}
	return inside
}

// holdsFace reports whether the middle of the face lies on the page.
func (pg page) holdsFace() bool {
	back, ok := pg.area.Invert()
	x, y := back.Apply(pg.face.X+pg.face.W/2, pg.face.Y+pg.face.H/2)
	return ok && min(x, y) > 0 && max(x, y) < 1
}

// areaAboveMRZ returns the area of the MRZ and the visual zone above it.
func areaAboveMRZ(mrz *document.MRZLocation) picture.Transform {
	// Each format of Doc 9303 reaches at least 0.66 of the MRZ's width above the last line. The rest allows for perspective.
	const height = 0.63
	left, right := mrz[3], mrz[2]
	x, y := right[0]-left[0], right[1]-left[1]
	return picture.Affine(1, 0, 0, 0, -1, 1).Then(picture.Affine(x, height*y, left[0], y, -height*x, left[1]))
}

// towardsPrint returns the angle from the face to the middle of the lines that were read near it, which follows a rotated
// or skewed card. Without such lines it points sideways from the face, to where the picture has more room.
func towardsPrint(p *picture.Picture, d *document.Document, f face.Box) float64 {
	const reach, fewest = 3, 3 // A card is about three faces long, and has at least two names and a date.
	x, y := f.X+f.W/2, f.Y+f.H/2
	var right, down []float64
	for _, line := range d.Text {
		dx, dy := line.Box[0]+line.Box[2]/2-x, line.Box[1]+line.Box[3]/2-y
		if math.Hypot(dx, dy) < reach*max(f.W, f.H) {
			right, down = append(right, dx), append(down, dy)
		}
	}
	switch {
	case len(right) >= fewest && !d.Mirrored:
		return math.Atan2(quantile(down, 0.5), quantile(right, 0.5))
	case f.W > f.H: // The face lies on its side.
		return math.Atan2(p.Reduction()*float64(p.Height)/2-y, 0)
	}
	return math.Atan2(0, p.Reduction()*float64(p.Width)/2-x)
}

// areaBesideFace returns the area of the face and of the printed data that lies at an angle from it.
func areaBesideFace(f face.Box, angle float64) picture.Transform {
	// A face on a card of 86 × 54 mm is at most about 22 × 28 mm.
	across := min(f.W, f.H)
	width, height := 3.2*across, 1.4*max(f.W, f.H)
	sin, cos := math.Sincos(angle)
	return picture.Affine(width, 0, -across/2, 0, height, -height/2).Then(picture.Affine(cos, -sin, f.X+f.W/2, sin, cos, f.Y+f.H/2))
}

// width returns the page's width in pixels.
func (pg page) width() float64 {
	x0, y0 := pg.area.Apply(0, 0.5)
	x1, y1 := pg.area.Apply(1, 0.5)
	return math.Hypot(x1-x0, y1-y0)
}

// splitLumaChroma returns a pixel's luma, and its chroma as Cb + i·Cr (ITU-R BT.601).
func splitLumaChroma(rgb []byte) (luma float64, chroma complex128) {
	return lumaAndChroma(float64(rgb[0]), float64(rgb[1]), float64(rgb[2]))
}

func lumaAndChroma(r, g, b float64) (luma float64, chroma complex128) {
	luma = 0.299*r + 0.587*g + 0.114*b
	return luma, complex(0.564*(b-luma), 0.713*(r-luma))
}
