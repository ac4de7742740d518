package document

import (
	"math"
	"slices"

	"gatehouse/engine/document/mrz"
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

// visualZone is the part of a page above its MRZ. Doc 9303 fixes its size and place, so only
// this part is searched for text, upright and always at the same scale.
type visualZone struct {
	view
	origin        vec     // upper left corner, in pixels
	mm            vec     // one millimetre in the reading direction, in pixels
	width, height float64 // in millimetres, with margins
}

// newVisualZone locates the visual zone in a view, given the MRZ's rectangle in the whole picture.
func newVisualZone(v view, place quad, f mrz.Format) visualZone {
	toView, _ := v.toWhole.Invert()
	place = place.through(toView)
	length := pitch * float64(f.Length())
	z := visualZone{view: v, mm: place.side(0).times(1 / length), width: length + 2*pageMargin}
	switch f { // The page's height less that of the MRZ (Doc 9303-4 to -7).
	case mrz.TD1:
		z.height = 38
	case mrz.TD2, mrz.MRVB, mrz.FRID:
		z.height = 57
	default:
		z.height = 69
	}
	z.height += pageMargin
	z.origin = place[0].sub(z.mm.times(pageMargin)).sub(z.mm.normal().times(z.height))
	return z
}

// pixelAt returns the pixel that lies x millimetres to the right of the origin and y below it.
func (z visualZone) pixelAt(x, y float64) vec {
	return z.origin.add(z.mm.times(x)).add(z.mm.normal().times(y))
}

func (z visualZone) readingDirection() vec { return z.mm.times(1 / z.mm.length()) }

// contains reports whether a box lies entirely in the visual zone or the MRZ below it.
func (z visualZone) contains(b box) bool {
	const mrzHeight = 20
	corners := b.corners()
	return !slices.ContainsFunc(corners[:], func(c vec) bool {
		d := c.sub(z.origin).times(1 / z.mm.dot(z.mm))
		x, y := d.dot(z.mm), d.dot(z.mm.normal())
		return x < 0 || x > z.width || y < 0 || y > z.height+mrzHeight
	})
}

// extract returns the visual zone as an upright picture with scale pixels per millimetre.
func (z visualZone) extract(scale float64) *picture.Picture {
	du := z.mm.times(1 / scale)
	dv := du.normal()
	return z.p.Extract(int(z.width*scale), int(z.height*scale), picture.Affine(du.x, dv.x, z.origin.x, du.y, dv.y, z.origin.y), picture.Replicate)
}

// region returns the visual zone as the detector sees it.
func (z visualZone) region() region {
	return region{z.origin, z.mm.times(1 / detectorScale), vec{z.width, z.height}.times(detectorScale)}
}

// cardArea returns the area of a card, assuming that its lines of text span nearly the width of an ID-1 card.
func (s *sheet) cardArea() visualZone {
	const textWidth, maxHeight = 78, 160 // millimetres
	left, top, right, bottom := math.Inf(1), math.Inf(1), math.Inf(-1), math.Inf(-1)
	down := s.right.normal()
	for _, l := range s.lines {
		for _, c := range l.corners() {
			x, y := c.dot(s.right), c.dot(down)
			left, top, right, bottom = min(left, x), min(top, y), max(right, x), max(bottom, y)
		}
	}
	mm := max(right-left, 1) / textWidth
	return visualZone{view: s.view, origin: s.right.times(left - pageMargin*mm).add(down.times(top - pageMargin*mm)), mm: s.right.times(mm),
		width: textWidth + 2*pageMargin, height: min((bottom-top)/mm, maxHeight) + 2*pageMargin}
}
