package picture

// #include "sample.h"
import "C"

import (
	"math"

	"golang.org/x/sys/cpu"
)

// Mode selects how a warp samples.
type Mode int

const (
	Black     Mode = 0      // outside the source is zero; shrinking averages
	Replicate Mode = 1 << 0 // outside is the nearest pixel
	Point     Mode = 1 << 1 // shrinking takes single bilinear samples
)

// maxSamples bounds the samples averaged per pixel along each axis. Stronger downscaling skips source pixels.
const maxSamples = C.GH_SAMPLES

// Target describes a tensor that Warp fills: channel value v (0..255) becomes
// (v - Mean[c]) / Std[c], channels in the given order.
type Target struct {
	Width, Height int
	Colour        Colour
	Interleaved   bool // NHWC; else NCHW
	Mean, Std     []float32
}

// Colour is a tensor's channel order.
type Colour int

const (
	RGB Colour = iota
	BGR
	Grey
)

// Channels returns 1 or 3.
func (t *Target) Channels() int {
	if t.Colour == Grey {
		return 1
	}
	return 3
}

// Warp resamples p through m into the tensor dst, which holds Channels·Width·Height values. In one pass it
// interpolates bilinearly, averages when shrinking, and normalises.
func (p *Picture) Warp(dst []float32, t *Target, m Transform, mode Mode) {
	area := t.Width * t.Height
	p.resampleRows(t.Width, t.Height, m, mode, func(y int, row []float32) {
		switch at := y * t.Width; {
		case t.Colour == Grey:
			out, mean, std := dst[at:][:t.Width], t.Mean[0], t.Std[0]
			for x := range out {
				v := row[3*x : 3*x+3 : 3*x+3]
				out[x] = (rgbToLuma(v[0], v[1], v[2]) - mean) / std
			}
		case t.Interleaved:
			t.normalise(dst[3*at:], 3, 1, row)
		default:
			t.normalise(dst[at:], 1, area, row)
		}
	})
}

// normalise writes a row of RGB pixels to dst, where pixels lie step apart and channels lie plane apart.
func (t *Target) normalise(dst []float32, step, plane int, row []float32) {
	red, blue := 0, 2
	if t.Colour == BGR {
		red, blue = 2, 0
	}
	r, g, b := dst[red*plane:], dst[plane:], dst[blue*plane:]
	meanR, meanG, meanB := t.Mean[red], t.Mean[1], t.Mean[blue]
	scaleR, scaleG, scaleB := 1/t.Std[red], 1/t.Std[1], 1/t.Std[blue]
	for at := 0; len(row) >= 3; at, row = at+step, row[3:] {
		r[at], g[at], b[at] = (row[0]-meanR)*scaleR, (row[1]-meanG)*scaleG, (row[2]-meanB)*scaleB
	}
}

// rgbToLuma returns the luma of ITU-R BT.601.
func rgbToLuma(r, g, b float32) float32 { return 0.299*r + 0.587*g + 0.114*b }

// Extract makes a picture with the same sampling as Warp.
func (p *Picture) Extract(width, height int, m Transform, mode Mode) *Picture {
	out := New(width, height)
	p.resampleRows(width, height, m, mode, func(y int, row []float32) {
		d := out.Pix[3*y*width:][:3*width]
		for i := range d {
			d[i] = byte(row[i] + 0.5)
		}
	})
	return out
}

// Resize scales the whole picture.
func (p *Picture) Resize(width, height int) *Picture {
	return p.Extract(width, height, Crop(0, 0, float64(p.Width), float64(p.Height), width, height), Replicate)
}

// Luma returns the picture in grey, scaled to width × height.
func (p *Picture) Luma(width, height int) []float32 {
	out := make([]float32, width*height)
	t := Target{Width: width, Height: height, Colour: Grey, Mean: []float32{0}, Std: []float32{1}}
	p.Warp(out, &t, Crop(0, 0, float64(p.Width), float64(p.Height), width, height), Replicate)
	return out
}

// resampleRows computes the destination row by row, with three values per pixel.
func (p *Picture) resampleRows(width, height int, m Transform, mode Mode, emit func(y int, row []float32)) {
	kx, ky := 1, 1
	if mode&Point == 0 {
		if m.isAxisAligned() && (m[0] > 1 || m[4] > 1) {
			p.shrinkRows(width, height, m, mode, emit)
			return
		}
		kx, ky = m.samplesPerPixel(width, height)
	}
	row := make([]float32, 3*width)
	replicate := C.int32_t(mode & Replicate)
	for y := range height {
		C.gh_sample((*C.float)(&row[0]), C.int32_t(width), C.int32_t(y), (*C.uint8_t)(&p.Pix[0]), C.int32_t(p.Width), C.int32_t(p.Height),
			(*C.double)(&m[0]), C.int32_t(kx), C.int32_t(ky), replicate, C.bool(cpu.X86.HasAVX2))
		emit(y, row)
	}
}

// samplesPerPixel returns the samples needed per pixel along each axis, from the transform's scale at the
// picture's centre.
func (m Transform) samplesPerPixel(width, height int) (kx, ky int) {
	cx, cy := float64(width)/2, float64(height)/2
	x0, y0 := m.Apply(cx, cy)
	x1, y1 := m.Apply(cx+1, cy)
	x2, y2 := m.Apply(cx, cy+1)
	count := func(d float64) int {
		if !(d > 1) { // also NaN
			return 1
		}
		return int(min(math.Round(d), maxSamples))
	}
	return count(math.Hypot(x1-x0, y1-y0)), count(math.Hypot(x2-x0, y2-y0))
}
