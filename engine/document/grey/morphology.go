// Package grey filters greyscale images, for the stages of the document reader that need no model.
package grey

// #cgo CFLAGS: -O3
// #include "morphology.h"
import "C"

import (
	"bytes"
	"unsafe"
)

// Image is an 8-bit greyscale image.
type Image struct {
	W, H int
	Pix  []byte
}

// New returns a black image.
func New(w, h int) Image { return Image{w, h, make([]byte, w*h)} }

func cBytes[T byte | bool](b []T) *C.uint8_t {
	return (*C.uint8_t)(unsafe.Pointer(unsafe.SliceData(b)))
}

// reflectIndex mirrors an index at the borders, without repeating the border pixels.
func reflectIndex(i, n int) int {
	if n == 1 {
		return 0
	}
	if i < 0 {
		return -i
	}
	if i >= n {
		return 2*n - 2 - i
	}
	return i
}

// Blur is a 3×3 binomial filter.
func (g Image) Blur() Image {
	out := New(g.W, g.H)
	if g.W == 0 {
		return out
	}
	for y := range g.H {
		a, b, c := g.rowWithNeighbours(y)
		C.gh_binomial(cBytes(out.Pix[y*g.W:]), cBytes(a), cBytes(b), cBytes(c), C.size_t(g.W))
	}
	return out
}

// rowWithNeighbours returns row y and the rows above and below it.
func (g Image) rowWithNeighbours(y int) (above, row, below []byte) {
	at := func(y int) []byte { return g.Pix[reflectIndex(y, g.H)*g.W:][:g.W] }
	return at(y - 1), at(y), at(y + 1)
}

// dilate and erode take the maximum and minimum over a w × h window (both odd), ignoring pixels outside the
// image.
func (g Image) dilate(w, h int) Image { return g.rankFilter(w, h, 0, maxOf) }

// Erode takes the minimum over a window, as dilate takes the maximum.
func (g Image) Erode(w, h int) Image { return g.rankFilter(w, h, 255, minOf) }

// Close removes the dark marks that are smaller than w × h.
func (g Image) Close(w, h int) Image { return g.dilate(w, h).Erode(w, h) }

// Open removes the light marks that are smaller than w × h.
func (g Image) Open(w, h int) Image { return g.Erode(w, h).dilate(w, h) }

// rankFilter applies a minimum or maximum filter along rows, then columns. It doubles the window in each
// pass: the result for n pixels is combined from two overlapping windows whose size is a power of two. The
// borders are padded with the value outside, which must never affect the result.
func (g Image) rankFilter(w, h int, outside byte, pick func(px []byte, ahead int)) Image {
	stride := g.W + w/2 // Two rows share the padding between them.
	all := bytes.Repeat([]byte{outside}, (g.H+h)*stride)
	for y := range g.H {
		copy(all[(y+h/2)*stride+w/2:], g.Pix[y*g.W:][:g.W])
	}
	for have := 1; have < w; have *= 2 {
		pick(all, min(have, w-have))
	}
	for have := 1; have < h; have *= 2 {
		pick(all, min(have, h-have)*stride)
	}
	for y := range g.H {
		copy(all[y*g.W:], all[y*stride:][:g.W])
	}
	return Image{g.W, g.H, all[:len(g.Pix)]}
}

// maxOf and minOf replace each pixel by the maximum and minimum of itself and the one that lies so far ahead.
func maxOf(px []byte, ahead int) {
	C.gh_larger(cBytes(px), cBytes(px[ahead:]), C.size_t(len(px)-ahead))
}
func minOf(px []byte, ahead int) {
	C.gh_smaller(cBytes(px), cBytes(px[ahead:]), C.size_t(len(px)-ahead))
}

// BlackHat returns the black top-hat transform: dark marks smaller than w × h.
func (g Image) BlackHat(w, h int) Image {
	out := g.Close(w, h)
	C.gh_subtract(cBytes(out.Pix), cBytes(g.Pix), C.size_t(len(g.Pix)))
	return out
}

// Divide returns the image relative to a background, which gets the given level.
func (g Image) Divide(background Image, level byte) Image {
	out := New(g.W, g.H)
	C.gh_divide(cBytes(out.Pix), cBytes(g.Pix), cBytes(background.Pix[:len(g.Pix)]), C.size_t(len(g.Pix)), C.float(level))
	return out
}

// EdgeMagnitude returns the magnitude of the horizontal Scharr derivative, scaled to 0..255. It is 0 at the
// left and right borders.
func (g Image) EdgeMagnitude() Image {
	edges, most := make([]C.int16_t, len(g.Pix)), C.int16_t(1)
	for y := range g.H {
		a, b, c := g.rowWithNeighbours(y)
		most = max(most, C.gh_scharr(&edges[y*g.W], cBytes(a), cBytes(b), cBytes(c), C.size_t(g.W)))
	}
	out := New(g.W, g.H)
	C.gh_stretch(cBytes(out.Pix), &edges[0], C.size_t(len(edges)), most)
	return out
}

// histogram counts the pixels of each level. Neighbours, which are often equal, have separate counters, so that they do not wait
// for each other.
func (g Image) histogram() (hist [256]float64) {
	var counts [256][4]uint32
	for i, v := range g.Pix {
		counts[v][i&3]++
	}
	for v, c := range &counts {
		hist[v] = float64(c[0] + c[1] + c[2] + c[3])
	}
	return hist
}

// OtsuThreshold returns the threshold that best splits the histogram (Otsu 1979). Pixels above it are
// foreground.
func (g Image) OtsuThreshold() byte {
	hist := g.histogram()
	n, sum := float64(len(g.Pix)), 0.0
	for v, c := range hist {
		sum += float64(v) * c
	}
	var best, below, belowSum float64
	threshold := 0
	for v, c := range hist {
		below += c
		belowSum += float64(v) * c
		if below == 0 || below == n {
			continue
		}
		d := belowSum/below - (sum-belowSum)/(n-below)
		if between := below * (n - below) * d * d; between > best {
			best, threshold = between, v
		}
	}
	return byte(threshold)
}

// LevelAtRank returns the value that would have the index rank if the pixels were sorted.
func (g Image) LevelAtRank(rank int) int {
	hist, level := g.histogram(), 0
	for below := hist[0]; below <= float64(rank) && level < 255; below += hist[level] {
		level++
	}
	return level
}

// Binarise returns an image that is 255 wherever p exceeds the threshold.
func (g Image) Binarise(threshold byte) Image {
	out := New(g.W, g.H)
	C.gh_binarise(cBytes(out.Pix), cBytes(g.Pix), C.size_t(len(g.Pix)), C.uint8_t(threshold), 255)
	return out
}

// Mask reports for each pixel whether it is not black.
func (g Image) Mask() []bool {
	m := make([]bool, len(g.Pix))
	C.gh_binarise(cBytes(m), cBytes(g.Pix), C.size_t(len(g.Pix)), 0, 1)
	return m
}

// Rotate90 returns the image rotated 90° clockwise.
func (g Image) Rotate90() Image {
	out := New(g.H, g.W)
	for y := range g.H {
		for x := range g.W {
			out.Pix[x*g.H+g.H-1-y] = g.Pix[y*g.W+x]
		}
	}
	return out
}
