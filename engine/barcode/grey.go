package barcode

// #cgo CFLAGS: -O3
// #include "grey.h"
import "C"

import (
	"image"
	"math"

	"gatehouse/engine/picture"
)

// point is a position or a direction. The centre of the first pixel is at 0.5, 0.5.
type point struct{ x, y float64 }

func (p point) plus(q point) point    { return point{p.x + q.x, p.y + q.y} }
func (p point) minus(q point) point   { return point{p.x - q.x, p.y - q.y} }
func (p point) times(k float64) point { return point{k * p.x, k * p.y} }
func (p point) dot(q point) float64   { return p.x*q.x + p.y*q.y }
func (p point) cross(q point) float64 { return p.x*q.y - p.y*q.x }
func (p point) length() float64       { return math.Sqrt(p.dot(p)) }
func (p point) unit() point           { return p.times(1 / p.length()) }

// grey is an 8-bit picture with tightly packed rows.
type grey struct {
	width, height int
	pix           []byte
}

func newGrey(p *picture.Picture, part image.Rectangle, scale float64) *grey {
	width, height := max(1, int(scale*float64(part.Dx()))), max(1, int(scale*float64(part.Dy())))
	return &grey{width, height, p.Grey(part, width, height)}
}

// at interpolates the brightness at p. Outside the picture it is white, which gives a tightly cropped symbol its quiet zone.
func (g *grey) at(p point) float64 {
	if !(p.x >= 0 && p.y >= 0 && p.x < float64(g.width) && p.y < float64(g.height)) { // also if p is not a number
		return 255
	}
	x, y := int(p.x+0.5), int(p.y+0.5)
	fx, fy := p.x+0.5-float64(x), p.y+0.5-float64(y)
	left, right := max(x-1, 0), min(x, g.width-1)
	above, below := g.pix[max(y-1, 0)*g.width:], g.pix[min(y, g.height-1)*g.width:]
	return (1-fy)*((1-fx)*float64(above[left])+fx*float64(above[right])) + fy*((1-fx)*float64(below[left])+fx*float64(below[right]))
}

// extract returns a picture whose every pixel is taken from the position that source gives for it.
func (g *grey) extract(width, height int, source func(point) point) *grey {
	out := &grey{width, height, make([]byte, width*height)}
	for y := range height {
		for x := range width {
			out.pix[y*width+x] = byte(g.at(source(point{float64(x) + 0.5, float64(y) + 0.5})))
		}
	}
	return out
}

// blur returns the mean of the pixels within a radius of at most 7, horizontally and vertically.
func (g *grey) blur(radius int) *grey {
	out := &grey{g.width, g.height, make([]byte, len(g.pix))}
	sums := make([]C.uint16_t, 2*(g.width+radius))
	C.gh_box_blur(out.cRow(0), g.cRow(0), C.int64_t(g.width), C.int64_t(g.height), C.int(radius), &sums[0])
	return out
}

// sharpen applies an unsharp mask, which restores the contrast that narrow bars lose to blur.
func (g *grey) sharpen(radius, amount int) *grey {
	out := g.blur(radius)
	C.gh_unsharp(out.cRow(0), g.cRow(0), C.int64_t(len(g.pix)), C.int16_t(amount))
	return out
}

func (g *grey) cRow(y int) *C.uint8_t { return (*C.uint8_t)(&g.pix[y*g.width]) }
