package forgery

import (
	"math"

	"gatehouse/engine/picture"
)

// Toner selects how a copier renders tones.
type Toner string

// The modes of an office copier.
const (
	Grey          Toner = "grey"            // continuous tones, with more contrast than the original
	BlackAndWhite Toner = "black-and-white" // toner or none: tones become a halftone screen
)

// Photocopy returns a scan of a monochrome copy of p, of the same size. The
// paper is slightly tinted, as real paper and a scanner's lamp make it. Pass the
// result to specimen.Photograph for a photograph of the copy.
func Photocopy(p *picture.Picture, toner Toner, seed uint64) *picture.Picture {
	r := randomStream(seed, streamCopier)
	black, white := 10+40*r.Float64(), 215+35*r.Float64() // levels that the copier clips
	gamma := 0.8 + 0.5*r.Float64()
	noise := 0.01 + 0.03*r.Float64()
	cell := 2 * math.Pi / (3 + 1.5*r.Float64()) / math.Sqrt2 // 70 to 100 lines an inch at 305 dpi, at 45°
	tint := [3]float64{240 + 12*r.Float64(), 240 + 8*r.Float64(), 228 + 24*r.Float64()}
	darkest := 0.08 + 0.1*r.Float64() // reflectance of toner

	out := picture.New(p.Width, p.Height)
	for i, luma := range p.Luma(p.Width, p.Height) {
		tone := math.Pow(min(max((float64(luma)-black)/(white-black), 0), 1), gamma) + noise*r.NormFloat64()
		if toner == BlackAndWhite {
			x, y := float64(i%p.Width), float64(i/p.Width)
			threshold := 0.5 + 0.2*(math.Cos(cell*(x+y))+math.Cos(cell*(x-y)))
			tone = 0.5 + 8*(tone-threshold) // the scanner softens the edges of the dots
		}
		reflectance := darkest + (1-darkest)*min(max(tone, 0), 1)
		for c, paper := range tint {
			out.Pix[3*i+c] = clampToByte(paper * reflectance)
		}
	}
	return out
}

// AddThumb returns p with a thumb that reaches in from the right edge, above the MRZ. Its skin is anything from pale to dark.
func AddThumb(p *picture.Picture, seed uint64) *picture.Picture {
	r := randomStream(seed, streamThumb)
	w, h := float64(p.Width), float64(p.Height)
	middle, length, radius := (0.3+0.2*r.Float64())*h, (0.08+0.08*r.Float64())*w, (0.06+0.03*r.Float64())*w
	dark := r.Float64()
	skin := [3]float64{235 - 125*dark, 190 - 120*dark, 170 - 120*dark}
	return recolour(p, func(x, y float64, c int, v float64) float64 {
		d := math.Hypot((x-w)/length, (y-middle)/radius)
		cover := min(max(20*(1-d), 0), 1)
		return v + cover*(skin[c]*(1-0.25*d*d)-v)
	})
}

// AddLamp returns p with a pool of pink, yellow or turquoise light on it.
func AddLamp(p *picture.Picture, seed uint64) *picture.Picture {
	r := randomStream(seed, streamLamp)
	x0, y0, radius := r.Float64()*float64(p.Width), r.Float64()*float64(p.Height), (0.2+0.2*r.Float64())*float64(p.Width)
	lacking, depth := r.IntN(3), 0.2+0.2*r.Float64()
	return recolour(p, func(x, y float64, c int, v float64) float64 {
		if c != lacking {
			return v
		}
		return v * (1 - depth*math.Exp(-((x-x0)*(x-x0)+(y-y0)*(y-y0))/(2*radius*radius)))
	})
}

// recolour returns a copy of p in which a function has changed the value v of each channel c.
func recolour(p *picture.Picture, change func(x, y float64, c int, v float64) float64) *picture.Picture {
	out := picture.New(p.Width, p.Height)
	for i, v := range p.Pix {
		out.Pix[i] = clampToByte(change(float64(i/3%p.Width), float64(i/3/p.Width), i%3, float64(v)))
	}
	return out
}
