package specimen

import (
	"math"
	"slices"

	"gatehouse/engine/picture"
)

// Landmarks are the eyes, the nose's tip and the mouth's corners of a face, in the pixels of its picture.
type Landmarks [5][2]float64

// WithMask returns a copy of p with a plain drawing of a medical mask on the face.
func WithMask(p *picture.Picture, at Landmarks) *picture.Picture {
	return at.cover(p, [3]byte{150, 190, 220}, [][2]float64{{0, .22}, {1.05, .4}, {.95, 1.2}, {.45, 1.7}, {0, 1.7}})
}

// WithDarkGlasses returns a copy of p with a plain drawing of opaque glasses on the face.
func WithDarkGlasses(p *picture.Picture, at Landmarks) *picture.Picture {
	return at.cover(p, [3]byte{28, 28, 32}, [][2]float64{{0, -.2}, {1, -.25}, {.95, .2}, {.7, .33}, {.25, .3}, {.1, 0}, {0, -.05}})
}

// cover fills a polygon and its mirror image. Its corners are in eye distances to the side, and in distances from the
// eyes to the mouth downwards.
func (l Landmarks) cover(p *picture.Picture, rgb [3]byte, corners [][2]float64) *picture.Picture {
	x, y := (l[0][0]+l[1][0])/2, (l[0][1]+l[1][1])/2
	toFace, _ := picture.Affine(l[1][0]-l[0][0], (l[3][0]+l[4][0])/2-x, x, l[1][1]-l[0][1], (l[3][1]+l[4][1])/2-y, y).Invert()
	out := *p
	out.Pix = slices.Clone(p.Pix)
	for i := range p.Width * p.Height {
		u, v := toFace.Apply(float64(i%p.Width), float64(i/p.Width))
		inside, a := false, corners[len(corners)-1]
		for _, b := range corners {
			if a[1] > v != (b[1] > v) && math.Abs(u) < a[0]+(v-a[1])/(b[1]-a[1])*(b[0]-a[0]) {
				inside = !inside
			}
			a = b
		}
		if inside {
			copy(out.Pix[3*i:], rgb[:])
		}
	}
	return &out
}

// InGrey returns a copy of p without colour. The tint multiplies red, green and blue, as a sepia filter or an infrared camera does.
func InGrey(p *picture.Picture, tint [3]float32) *picture.Picture {
	out := picture.New(p.Width, p.Height)
	for i, luma := range p.Luma(p.Width, p.Height) {
		for c, k := range tint {
			out.Pix[3*i+c] = byte(min(255, k*luma))
		}
	}
	return out
}
