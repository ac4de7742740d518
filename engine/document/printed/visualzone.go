package printed

import (
	"math"
	"slices"

	"gatehouse/engine/document/geom"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/document/ocr"
	"gatehouse/engine/document/outline"
	"gatehouse/engine/picture"
)

const (
	// pitch is the distance between MRZ characters in millimetres (Doc 9303-3, section 4).
	pitch = 2.54
	// detectorScale is the pixels per millimetre at which the detector sees the visual zone.
	// Captions are 1.2 mm high and still found.
	detectorScale = 5.3
	// pageMargin is added around the page, in millimetres: the MRZ is narrower than the page,
	// and perspective moves the far corners.
	pageMargin = 10
)

// VisualZone is the part of a page above its MRZ. Doc 9303 fixes its size and place, so only
// this part is searched for text, upright and always at the same scale.
type VisualZone struct {
	outline.View
	origin        geom.Vec // upper left corner, in pixels
	mm            geom.Vec // one millimetre in the reading direction, in pixels
	width, height float64  // in millimetres, with margins
}

// NewVisualZone locates the visual zone in a view, given the MRZ's rectangle in the whole picture.
func NewVisualZone(v outline.View, place geom.Quad, f mrz.Format) VisualZone {
	toView, _ := v.ToWhole.Invert()
	place = place.Through(toView)
	length := pitch * float64(f.Length())
	z := VisualZone{View: v, mm: place.Side(0).Times(1 / length), width: length + 2*pageMargin}
	switch f { // The page's height less that of the MRZ (Doc 9303-4 to -7).
	case mrz.TD1:
		z.height = 38
	case mrz.TD2, mrz.MRVB, mrz.FRID:
		z.height = 57
	default:
		z.height = 69
	}
	z.height += pageMargin
	z.origin = place[0].Sub(z.mm.Times(pageMargin)).Sub(z.mm.Normal().Times(z.height))
	return z
}

// pixelAt returns the pixel that lies x millimetres to the right of the origin and y below it.
func (z VisualZone) pixelAt(x, y float64) geom.Vec {
	return z.origin.Add(z.mm.Times(x)).Add(z.mm.Normal().Times(y))
}

// ReadingDirection returns the unit vector along the lines.
func (z VisualZone) ReadingDirection() geom.Vec { return z.mm.Times(1 / z.mm.Length()) }

// Contains reports whether a box lies entirely in the visual zone or the MRZ below it.
func (z VisualZone) Contains(b geom.Box) bool {
	const mrzHeight = 20
	corners := b.Corners()
	return !slices.ContainsFunc(corners[:], func(c geom.Vec) bool {
		d := c.Sub(z.origin).Times(1 / z.mm.Dot(z.mm))
		x, y := d.Dot(z.mm), d.Dot(z.mm.Normal())
		return x < 0 || x > z.width || y < 0 || y > z.height+mrzHeight
	})
}

// extract returns the visual zone as an upright picture with scale pixels per millimetre.
func (z VisualZone) extract(scale float64) *picture.Picture {
	du := z.mm.Times(1 / scale)
	dv := du.Normal()
	return z.Picture.Extract(int(z.width*scale), int(z.height*scale), picture.Affine(du.X, dv.X, z.origin.X, du.Y, dv.Y, z.origin.Y), picture.Replicate)
}

// Region returns the visual zone as the detector sees it.
func (z VisualZone) Region() ocr.Region {
	return ocr.Region{Origin: z.origin, Pixel: z.mm.Times(1 / detectorScale), Size: geom.XY(z.width, z.height).Times(detectorScale)}
}

// CardArea returns the area of a card, assuming that its lines of text span nearly the width of an ID-1 card.
func (s *Sheet) CardArea() VisualZone {
	const textWidth, maxHeight = 78, 160 // millimetres
	left, top, right, bottom := math.Inf(1), math.Inf(1), math.Inf(-1), math.Inf(-1)
	down := s.Right.Normal()
	for _, l := range s.Lines {
		for _, c := range l.Corners() {
			x, y := c.Dot(s.Right), c.Dot(down)
			left, top, right, bottom = min(left, x), min(top, y), max(right, x), max(bottom, y)
		}
	}
	mm := max(right-left, 1) / textWidth
	return VisualZone{View: s.View, origin: s.Right.Times(left - pageMargin*mm).Add(down.Times(top - pageMargin*mm)), mm: s.Right.Times(mm),
		width: textWidth + 2*pageMargin, height: min((bottom-top)/mm, maxHeight) + 2*pageMargin}
}
