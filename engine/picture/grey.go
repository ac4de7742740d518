package picture

// #include "sample.h"
import "C"

import (
	"image"
	"sync"
)

// pyramid holds a picture in grey at its full size, at half of that, and so on, as far as they were needed.
type pyramid struct {
	of     *Picture
	mu     sync.Mutex
	levels []raster
}

// Frozen returns a picture with the pixels of p, for which all calls of Grey and Luma share one grey pyramid. Nothing may draw
// on the pixels while it is in use. A copy of its struct is not frozen, because it may be given other pixels.
func (p *Picture) Frozen() *Picture {
	if p.pyramid != nil && p.pyramid.of == p {
		return p
	}
	frozen := *p
	frozen.pyramid = &pyramid{of: &frozen}
	return &frozen
}

// Bounds returns the rectangle of all pixels.
func (p *Picture) Bounds() image.Rectangle { return image.Rect(0, 0, p.Width, p.Height) }

// Grey returns a part of the picture in 8-bit grey, scaled to width × height.
func (p *Picture) Grey(part image.Rectangle, width, height int) []byte {
	out := make([]byte, width*height)
	p.greyRows(part, width, height, func(y int, row []float32) {
		C.gh_round(cBytes(out[y*width:]), cFloats(row), C.int64_t(width), hasAVX2())
	})
	return out
}

// Brightest returns the brightest channel of each pixel.
func (p *Picture) Brightest() []byte {
	out := make([]byte, len(p.Pix)/3)
	C.gh_brightest(cBytes(out), cBytes(p.Pix), C.int64_t(len(out)), hasAVX2())
	return out
}

// FromGrey returns the picture that has the given grey levels.
func FromGrey(width, height int, grey []byte) *Picture {
	p := New(width, height)
	C.gh_from_grey(cBytes(p.Pix), cBytes(grey[:width*height]), C.int64_t(width*height), hasAVX2())
	return p
}

// Luma returns the picture in grey, scaled to width × height.
func (p *Picture) Luma(width, height int) []float32 {
	out := make([]float32, width*height)
	if width == p.Width && height == p.Height { // The pyramid's rounding would not average out, and would count as sharpness.
		p.Warp(out, &Target{Width: width, Height: height, Colour: Grey, Mean: []float32{0}, Std: []float32{1}}, Identity(), Replicate)
		return out
	}
	p.greyRows(p.Bounds(), width, height, func(y int, row []float32) { copy(out[y*width:], row) })
	return out
}

func (p *Picture) greyRows(part image.Rectangle, width, height int, emit func(y int, row []float32)) {
	x, y, w, h := float64(part.Min.X), float64(part.Min.Y), float64(part.Dx()), float64(part.Dy())
	level := p.Frozen().pyramid.level(min(w/float64(width), h/float64(height)))
	k := float64(level.width) / float64(p.Width)
	level.scaleRows(width, height, Crop(k*x, k*y, k*w, k*h, width, height), Replicate, emit)
}

// level returns the smallest level from which the picture can be shrunk by a factor.
func (y *pyramid) level(factor float64) raster {
	const oversampling = 2.5 // A level that is closer to the result would blur it.
	y.mu.Lock()
	defer y.mu.Unlock()
	if y.levels == nil {
		full := newGreyRaster(y.of.Width, y.of.Height)
		C.gh_grey(cBytes(full.pix), cBytes(y.of.Pix[:3*len(full.pix)]), C.int64_t(len(full.pix)), hasAVX2())
		y.levels = append(y.levels, full)
	}
	l := y.levels[0]
	for i := 1; factor >= 2*oversampling && l.width%2 == 0 && l.height%2 == 0; i++ {
		if i == len(y.levels) {
			half := newGreyRaster(l.width/2, l.height/2)
			C.gh_halve(cBytes(half.pix), cBytes(l.pix), C.int64_t(l.width), C.int64_t(l.height))
			y.levels = append(y.levels, half)
		}
		l, factor = y.levels[i], factor/2
	}
	return l
}

func newGreyRaster(width, height int) raster {
	return raster{make([]byte, width*height), width, height, 1}
}
