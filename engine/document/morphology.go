package document

// #cgo CFLAGS: -O3
// #include "morphology.h"
import "C"

import (
	"bytes"
	"unsafe"
)

// greyImage is an 8-bit greyscale image.
type greyImage struct {
	w, h int
	px   []byte
}

func newGreyImage(w, h int) greyImage { return greyImage{w, h, make([]byte, w*h)} }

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

// blur is a 3×3 binomial filter.
func (g greyImage) blur() greyImage {
	out := newGreyImage(g.w, g.h)
	if g.w == 0 {
		return out
	}
	for y := range g.h {
		a, b, c := g.rowWithNeighbours(y)
		C.gh_binomial(cBytes(out.px[y*g.w:]), cBytes(a), cBytes(b), cBytes(c), C.size_t(g.w))
	}
	return out
}

// rowWithNeighbours returns row y and the rows above and below it.
func (g greyImage) rowWithNeighbours(y int) (above, row, below []byte) {
	at := func(y int) []byte { return g.px[reflectIndex(y, g.h)*g.w:][:g.w] }
	return at(y - 1), at(y), at(y + 1)
}

// dilate and erode take the maximum and minimum over a w × h window (both odd), ignoring pixels outside the
// image.
func (g greyImage) dilate(w, h int) greyImage { return g.rankFilter(w, h, 0, maxOf) }
func (g greyImage) erode(w, h int) greyImage  { return g.rankFilter(w, h, 255, minOf) }

func (g greyImage) morphClose(w, h int) greyImage { return g.dilate(w, h).erode(w, h) }
func (g greyImage) morphOpen(w, h int) greyImage  { return g.erode(w, h).dilate(w, h) }

// rankFilter applies a minimum or maximum filter along rows, then columns. It doubles the window in each
// pass: the result for n pixels is combined from two overlapping windows whose size is a power of two. The
// borders are padded with the value outside, which must never affect the result.
func (g greyImage) rankFilter(w, h int, outside byte, pick func(px []byte, ahead int)) greyImage {
	stride := g.w + w/2 // Two rows share the padding between them.
	all := bytes.Repeat([]byte{outside}, (g.h+h)*stride)
	for y := range g.h {
		copy(all[(y+h/2)*stride+w/2:], g.px[y*g.w:][:g.w])
	}
	for have := 1; have < w; have *= 2 {
		pick(all, min(have, w-have))
	}
	for have := 1; have < h; have *= 2 {
		pick(all, min(have, h-have)*stride)
	}
	for y := range g.h {
		copy(all[y*g.w:], all[y*stride:][:g.w])
	}
	return greyImage{g.w, g.h, all[:len(g.px)]}
}

// maxOf and minOf replace each pixel by the maximum and minimum of itself and the one that lies so far ahead.
func maxOf(px []byte, ahead int) {
	C.gh_larger(cBytes(px), cBytes(px[ahead:]), C.size_t(len(px)-ahead))
}
func minOf(px []byte, ahead int) {
	C.gh_smaller(cBytes(px), cBytes(px[ahead:]), C.size_t(len(px)-ahead))
}

// blackHat returns the black top-hat transform: dark marks smaller than w × h.
func (g greyImage) blackHat(w, h int) greyImage {
	out := g.morphClose(w, h)
	C.gh_subtract(cBytes(out.px), cBytes(g.px), C.size_t(len(g.px)))
	return out
}

// divide returns the image relative to a background, which gets the given level.
func (g greyImage) divide(background greyImage, level byte) greyImage {
	out := newGreyImage(g.w, g.h)
	C.gh_divide(cBytes(out.px), cBytes(g.px), cBytes(background.px[:len(g.px)]), C.size_t(len(g.px)), C.float(level))
	return out
}

// edgeMagnitude returns the magnitude of the horizontal Scharr derivative, scaled to 0..255. It is 0 at the
// left and right borders.
func (g greyImage) edgeMagnitude() greyImage {
	edges, most := make([]C.int16_t, len(g.px)), C.int16_t(1)
	for y := range g.h {
		a, b, c := g.rowWithNeighbours(y)
		most = max(most, C.gh_scharr(&edges[y*g.w], cBytes(a), cBytes(b), cBytes(c), C.size_t(g.w)))
	}
	out := newGreyImage(g.w, g.h)
	C.gh_stretch(cBytes(out.px), &edges[0], C.size_t(len(edges)), most)
	return out
}

// histogram counts the pixels of each level. Neighbours, which are often equal, have separate counters, so that they do not wait
// for each other.
func (g greyImage) histogram() (hist [256]float64) {
	var counts [256][4]uint32
	for i, v := range g.px {
		counts[v][i&3]++
	}
	for v, c := range &counts {
		hist[v] = float64(c[0] + c[1] + c[2] + c[3])
	}
	return hist
}

// otsuThreshold returns the threshold that best splits the histogram (Otsu 1979). Pixels above it are
// foreground.
func (g greyImage) otsuThreshold() byte {
	hist := g.histogram()
	n, sum := float64(len(g.px)), 0.0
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

// levelAtRank returns the value that would have the index rank if the pixels were sorted.
func (g greyImage) levelAtRank(rank int) int {
	hist, level := g.histogram(), 0
	for below := hist[0]; below <= float64(rank) && level < 255; below += hist[level] {
		level++
	}
	return level
}

// binarise returns an image that is 255 wherever p exceeds the threshold.
func (g greyImage) binarise(threshold byte) greyImage {
	out := newGreyImage(g.w, g.h)
	C.gh_binarise(cBytes(out.px), cBytes(g.px), C.size_t(len(g.px)), C.uint8_t(threshold), 255)
	return out
}

func (g greyImage) mask() []bool {
	m := make([]bool, len(g.px))
	C.gh_binarise(cBytes(m), cBytes(g.px), C.size_t(len(g.px)), 0, 1)
	return m
}

// rotate90 returns the image rotated 90° clockwise.
func (g greyImage) rotate90() greyImage {
	out := newGreyImage(g.h, g.w)
	for y := range g.h {
		for x := range g.w {
			out.px[x*g.h+g.h-1-y] = g.px[y*g.w+x]
		}
	}
	return out
}
