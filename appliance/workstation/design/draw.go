package design

import (
	"image"
	"image/color"
	"image/draw"
	"math"

	"golang.org/x/image/font"
	"golang.org/x/image/font/inconsolata"
	"golang.org/x/image/math/fixed"

	"gatehouse/engine/document/layout"
	"gatehouse/engine/picture"
)

// drawBoxes returns the part of a picture around the boxes, upright, with each box and the name of its field.
func drawBoxes(p *picture.Picture, boxes []layout.FieldBox) *image.RGBA {
	const width, margin = 1200, 0.25 // pixels, and a share of the boxes' extent
	first := boxes[0].Corners
	sin, cos := math.Sincos(math.Atan2(first[1][1]-first[0][1], first[1][0]-first[0][0]))
	upright := func(c [2]float64) (x, y float64) { return c[0]*cos + c[1]*sin, c[1]*cos - c[0]*sin }

	left, top := math.Inf(1), math.Inf(1)
	right, bottom := math.Inf(-1), math.Inf(-1)
	for _, b := range boxes {
		for _, corner := range b.Corners {
			x, y := upright(corner)
			left, top = min(left, x), min(top, y)
			right, bottom = max(right, x), max(bottom, y)
		}
	}
	pad := margin * max(right-left, bottom-top)
	left, top = left-pad, top-pad
	step := (max(right-left, bottom-top) + pad) / width // original pixels for each of the drawing's

	k := 1 / p.Reduction()
	toPicture := picture.Affine(k*step*cos, -k*step*sin, k*(left*cos-top*sin), k*step*sin, k*step*cos, k*(left*sin+top*cos))
	img := p.Extract(int((right+pad-left)/step), int((bottom+pad-top)/step), toPicture, picture.Replicate).Image()
	for _, b := range boxes {
		var corners [4]image.Point
		for i, corner := range b.Corners {
			x, y := upright(corner)
			corners[i] = image.Pt(int((x-left)/step), int((y-top)/step))
		}
		drawBox(img, corners, b.Field)
	}
	return img
}

func drawBox(img *image.RGBA, corners [4]image.Point, field string) {
	ink := image.NewUniform(color.RGBA{R: 210, B: 60, A: 255})
	for i, from := range corners {
		along := corners[(i+1)%len(corners)].Sub(from)
		steps := max(along.X, -along.X, along.Y, -along.Y, 1)
		for n := range steps {
			at := from.Add(along.Mul(n).Div(steps))
			draw.Draw(img, image.Rect(at.X-1, at.Y-1, at.X+1, at.Y+1), ink, image.Point{}, draw.Src)
		}
	}

	face := inconsolata.Bold8x16
	label := image.Rect(-face.Advance*len(field)-4, 0, 0, face.Height+2).Add(corners[1])
	draw.Draw(img, label, ink, image.Point{}, draw.Src)
	writer := font.Drawer{Dst: img, Src: image.White, Face: face, Dot: fixed.P(label.Min.X+2, label.Min.Y+face.Ascent)}
	writer.DrawString(field)
}
