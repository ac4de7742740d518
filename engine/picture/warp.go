package picture

// #cgo CFLAGS: -O3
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
const maxSamples = 16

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
	n, area := C.int64_t(t.Width), t.Width*t.Height
	dst = dst[:t.Channels()*area]
	step, plane := 1, area // between pixels, and between channels
	if t.Interleaved {
		step, plane = 3, 1
	}
	order := [3]int{0, 1, 2}
	if t.Colour == BGR {
		order = [3]int{2, 1, 0}
	}
	p.resampleRows(t.Width, t.Height, m, mode, func(y int, row []float32) {
		if t.Colour == Grey {
			C.gh_luma(cFloats(dst[y*t.Width:]), cFloats(row), n, C.float(t.Mean[0]), C.float(t.Std[0]))
			return
		}
		for c, from := range order {
			out := dst[c*plane+y*t.Width*step:]
			C.gh_normalise(cFloats(out), C.int64_t(step), cFloats(row[from*t.Width:]), n, C.float(t.Mean[c]), C.float(1/t.Std[c]))
		}
	})
}

func cFloats(v []float32) *C.float { return (*C.float)(&v[0]) }
func cBytes(v []byte) *C.uint8_t   { return (*C.uint8_t)(&v[0]) }
func hasAVX2() C.bool              { return C.bool(cpu.X86.HasAVX2) }

// Extract makes a picture with the same sampling as Warp.
func (p *Picture) Extract(width, height int, m Transform, mode Mode) *Picture {
	out := New(width, height)
	p.resampleRows(width, height, m, mode, func(y int, row []float32) {
		C.gh_pack(cBytes(out.Pix[3*y*width:]), cFloats(row), C.int64_t(width), hasAVX2())
	})
	return out
}

// Resize scales the whole picture.
func (p *Picture) Resize(width, height int) *Picture {
	return p.Extract(width, height, Crop(0, 0, float64(p.Width), float64(p.Height), width, height), Replicate)
}

// resampleRows computes the destination row by row, each as its red, then its green, then its blue values.
func (p *Picture) resampleRows(width, height int, m Transform, mode Mode, emit func(y int, row []float32)) {
	kx, ky := 1, 1
	if mode&Point == 0 {
		if m.isAxisAligned() && (m[0] > 1 || m[4] > 1) {
			raster{p.Pix, p.Width, p.Height, 3}.scaleRows(width, height, m, mode, emit)
			return
		}
		kx, ky = m.samplesPerPixel(width, height)
	}
	row := make([]float32, 3*width)
	left, top := int(m[2]), int(m[5])
	isCopy := m == Affine(1, 0, float64(left), 0, 1, float64(top)) && min(left, top) >= 0 && left <= p.Width-width && top <= p.Height-height
	for y := range height {
		if isCopy {
			C.gh_unpack(cFloats(row), cBytes(p.Pix[3*((top+y)*p.Width+left):]), C.int64_t(width), hasAVX2())
		} else {
			C.gh_sample(cFloats(row), C.int32_t(width), C.int32_t(y), cBytes(p.Pix), C.int32_t(p.Width), C.int32_t(p.Height),
				(*C.double)(&m[0]), C.int32_t(kx), C.int32_t(ky), C.int32_t(mode&Replicate), hasAVX2())
		}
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
