package document

import (
	"math"

	"gatehouse/engine/picture"
)

// Outline holds the corners of a card or of a passport's data page, in original pixels. They run clockwise from the
// upper left as the document is read, and lie outside the picture if it cuts the document off.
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
