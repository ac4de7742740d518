package specimen

import (
	"image"
	"math"
	"slices"

	"gatehouse/engine/picture"
)

// Landmarks are the eyes, the nose's tip and the mouth's corners of a face, in the pixels of its picture.
type Landmarks [5][2]float64

// WithMask returns a copy of p with a plain drawing of a medical mask on the face.
func WithMask(p *picture.Picture, at Landmarks) *picture.Picture {
	return at.cover(p, maskCorners(), func(rgb []byte, _, _ float64) { copy(rgb, []byte{150, 190, 220}) })
}

// WithClothMask returns a copy of p with a chequered mask in the colour of the face's nose.
func WithClothMask(p *picture.Picture, at Landmarks) *picture.Picture {
	skin := p.Extract(1, 1, picture.Crop(at[2][0]-5, at[2][1]-5, 10, 10, 1, 1), picture.Replicate).Pix
	return at.cover(p, maskCorners(), func(rgb []byte, u, v float64) {
		for c := range rgb {
			rgb[c] = byte(float64(skin[c]) * (0.85 + 0.15*math.Sin(15*u)*math.Sin(15*v)))
		}
	})
}

func maskCorners() [][2]float64 {
	return [][2]float64{{0, .22}, {1.05, .4}, {.95, 1.2}, {.45, 1.7}, {0, 1.7}}
}

// WithDarkGlasses returns a copy of p with a plain drawing of opaque glasses on the face.
func WithDarkGlasses(p *picture.Picture, at Landmarks) *picture.Picture {
	corners := [][2]float64{{0, -.2}, {1, -.25}, {.95, .2}, {.7, .33}, {.25, .3}, {.1, 0}, {0, -.05}}
	return at.cover(p, corners, func(rgb []byte, _, _ float64) { copy(rgb, []byte{28, 28, 32}) })
}

// WithClearGlasses returns a dim copy of p with thin glasses, whose lenses reflect a screen in blue.
func WithClearGlasses(p *picture.Picture, at Landmarks) *picture.Picture {
	return at.cover(Dim(p, 0.6), [][2]float64{{0, -1}, {1, -1}, {1, 1}, {0, 1}}, func(rgb []byte, u, v float64) {
		switch r := math.Hypot((math.Abs(u)-0.5)/0.42, v/0.3); {
		case r < 0.92:
			rgb[2] = byte(min(255, float64(rgb[2])+100*(1-r*r)))
		case r < 1:
			copy(rgb, []byte{35, 35, 40})
		}
	})
}

// Dim returns a copy of p with a share of its light.
func Dim(p *picture.Picture, share float64) *picture.Picture {
	out := picture.New(p.Width, p.Height)
	for i, v := range p.Pix {
		out.Pix[i] = byte(share * float64(v))
	}
	return out
}

// OnMonitor returns a plain drawing of a monitor on a table, which shows the top of p.
func OnMonitor(p *picture.Picture) *picture.Picture {
	const width, height, left, top = 800, 560, 100, 70
	out := picture.New(1000, 750)
	inner := p.Extract(width, height, picture.Crop(0, 0, float64(p.Width), 0.7*float64(p.Width), width, height), picture.Replicate)
	screen := inner.Bounds().Add(image.Pt(left, top))
	for i := range out.Width * out.Height {
		at, rgb := image.Pt(i%out.Width, i/out.Width), []byte{165, 170, 160}
		switch {
		case at.In(screen):
			rgb = inner.Pix[3*((at.Y-top)*width+at.X-left):][:3]
		case at.In(screen.Inset(-28)), at.In(image.Rect(450, 600, 550, 730)):
			rgb = []byte{18, 18, 20}
		case at.Y > 700:
			rgb = []byte{120, 90, 60}
		}
		copy(out.Pix[3*i:], rgb)
	}
	return out
}

// cover paints the pixels of a polygon and its mirror image. Its corners, and u and v, are in eye distances to the side, and in
// distances from the eyes to the mouth downwards.
func (l Landmarks) cover(p *picture.Picture, corners [][2]float64, paint func(rgb []byte, u, v float64)) *picture.Picture {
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
			paint(out.Pix[3*i:][:3], u, v)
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
