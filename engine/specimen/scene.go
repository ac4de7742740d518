package specimen

import (
	"math"
	"slices"

	"gatehouse/engine/picture"
)

// Sides returns the two sides of a drawn TD1 card: the front without its MRZ, and a back that has nothing else.
func (s *Specimen) Sides() (front, back *picture.Picture) {
	p := s.Image
	edge := 3 * p.Width * int(float64(p.Height)*(1-mrzHeight/layouts[s.Format].height)+1)
	paper := p.Pix[len(p.Pix)-3*(p.Width*pixelsPerMM+p.Width/2):][:3]
	front, back = picture.New(p.Width, p.Height), picture.New(p.Width, p.Height)
	copy(front.Pix, slices.Repeat(paper, p.Width*p.Height))
	copy(back.Pix, front.Pix)
	copy(front.Pix, p.Pix[:edge])
	copy(back.Pix[edge:], p.Pix[edge:])
	return front, back
}

// Item is something that lies in a scene.
type Item struct {
	*picture.Picture
	// X and Y are its centre and Size its width, in the scene's pixels. Degrees turns it clockwise.
	X, Y, Size, Degrees float64
}

// Corners returns where the item's corners lie, clockwise from its upper left.
func (it Item) Corners() (corners [4][2]float64) {
	sin, cos := math.Sincos(it.Degrees * math.Pi / 180)
	w, h := it.Size/2, it.Size/2*float64(it.Height)/float64(it.Width)
	for i, c := range [4][2]float64{{-w, -h}, {w, -h}, {w, h}, {-w, h}} {
		corners[i] = [2]float64{it.X + c[0]*cos - c[1]*sin, it.Y + c[0]*sin + c[1]*cos}
	}
	return corners
}

// Table returns a picture of an empty table.
func Table(width, height int, seed uint64) *picture.Picture {
	t, p := newTabletop(randomStream(seed, streamCamera)), picture.New(width, height)
	for i := range width * height {
		for c, v := range t.colourAt(i%width, i/width, math.Inf(1)) {
			p.Pix[3*i+c] = uint8(v + 0.5)
		}
	}
	return p
}

// Lay returns a background with items laid on it, one after the other.
func Lay(background *picture.Picture, items ...Item) *picture.Picture {
	out := *background
	out.Pix = slices.Clone(background.Pix)
	for _, it := range items {
		toUnit, _ := picture.Perspective(it.Corners()).Invert()
		toItem := toUnit.Then(picture.Affine(float64(it.Width), 0, -0.5, 0, float64(it.Height), -0.5))
		seen := it.Extract(out.Width, out.Height, picture.Affine(1, 0, 0.5, 0, 1, 0.5).Then(toItem), picture.Replicate)
		for i := range out.Width * out.Height {
			if x, y := toUnit.Apply(float64(i%out.Width)+0.5, float64(i/out.Width)+0.5); min(x, y) >= 0 && max(x, y) <= 1 {
				copy(out.Pix[3*i:][:3], seen.Pix[3*i:])
			}
		}
	}
	return &out
}
