package outline

import (
	"math"

	"gatehouse/engine/document/geom"
	"gatehouse/engine/picture"
)

// Outline holds the corners of a card or of a passport's data page, in original pixels. They run from the upper left to the upper
// right and on as the document is read, and lie outside the picture if it cuts the document off.
type Outline [4][2]float64

// Transform maps the unit square onto the outline, in the pixels of p.
func (o *Outline) Transform(p *picture.Picture) picture.Transform {
	k := 1 / p.Reduction()
	return picture.Perspective(*o).Then(picture.Affine(k, 0, -0.5, 0, k, -0.5))
}

// Width returns the mean length of the upper and the lower edge, in original pixels.
func (o *Outline) Width() float64 {
	return (math.Hypot(o[1][0]-o[0][0], o[1][1]-o[0][1]) + math.Hypot(o[2][0]-o[3][0], o[2][1]-o[3][1])) / 2
}

// Contains reports whether a point, in original pixels, lies on the document.
func (o *Outline) Contains(point [2]float64) bool {
	back, ok := picture.Perspective(*o).Invert()
	x, y := back.Apply(point[0], point[1])
	return ok && min(x, y) > 0 && max(x, y) < 1
}

// Skew returns the angle between the document's upper edge and the nearest of the picture's axes, in degrees.
func (o *Outline) Skew() float64 {
	angle := math.Atan2(o[1][1]-o[0][1], o[1][0]-o[0][0]) * 180 / math.Pi
	return math.Abs(math.Remainder(angle, 90))
}

// Page is a document as if it had been scanned: upright, without perspective, and with a narrow margin.
type Page struct {
	*picture.Picture
	// ToOriginal maps the page's pixels to the original's.
	ToOriginal picture.Transform
}

// PageBorder is the margin around a Page, as a fraction of its width. It allows for an outline that is slightly off.
const PageBorder = 0.03

// Rectify returns the document in p at the given width in pixels. Its height is that of the nearest standard format, and what the
// picture cuts off is black.
func (o *Outline) Rectify(p *picture.Picture, width int) Page {
	w, border := float64(width), math.Round(PageBorder*float64(width))
	h := math.Round(w / o.aspect(p))
	toSquare := picture.Affine(1/w, 0, -border/w, 0, 1/h, -border/h)
	sampled := picture.Affine(1, 0, 0.5, 0, 1, 0.5).Then(toSquare).Then(o.Transform(p))
	return Page{p.Extract(int(w+2*border), int(h+2*border), sampled, picture.Black), toSquare.Then(picture.Perspective(*o))}
}

// aspect returns the width of the document in p as a multiple of its height.
func (o *Outline) aspect(p *picture.Picture) float64 {
	q := geom.Quad{geom.XY(o[0][0], o[0][1]), geom.XY(o[1][0], o[1][1]), geom.XY(o[2][0], o[2][1]), geom.XY(o[3][0], o[3][1])}
	measured, _, _ := q.Shape(geom.XY(float64(p.Width), float64(p.Height)).Times(p.Reduction()))
	if measured*measured > CardAspect*PassportAspect {
		return CardAspect
	}
	return PassportAspect
}
