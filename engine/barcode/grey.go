package barcode

import (
	"image"
	"math"

	"github.com/ericlevine/zxinggo"
	"github.com/ericlevine/zxinggo/binarizer"
	"github.com/ericlevine/zxinggo/bitutil"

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

func newGrey(p *picture.Picture, scale float64) *grey {
	if scale != 1 {
		p = p.Resize(max(1, int(scale*float64(p.Width))), max(1, int(scale*float64(p.Height))))
	}
	g := &grey{p.Width, p.Height, make([]byte, p.Width*p.Height)}
	for i := range g.pix {
		rgb := p.Pix[3*i : 3*i+3]
		g.pix[i] = byte((77*int(rgb[0]) + 150*int(rgb[1]) + 29*int(rgb[2])) >> 8)
	}
	return g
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

// blur returns the mean of the pixels within radius, horizontally and vertically.
func (g *grey) blur(radius int) *grey {
	out := &grey{g.width, g.height, make([]byte, len(g.pix))}
	row := func(y int) []byte { return g.pix[min(max(y, 0), g.height-1)*g.width:][:g.width] }
	columns := make([]int, g.width)
	for y := -radius - 1; y < radius; y++ {
		for x, v := range row(y) {
			columns[x] += int(v)
		}
	}
	reciprocal := 1 << 16 / ((2*radius + 1) * (2*radius + 1))
	for y := range g.height {
		leaving := row(y - radius - 1)
		for x, v := range row(y + radius) {
			columns[x] += int(v) - int(leaving[x])
		}
		sum := 0
		for x := -radius - 1; x < radius; x++ {
			sum += columns[min(max(x, 0), g.width-1)]
		}
		for x := range g.width {
			sum += columns[min(x+radius, g.width-1)] - columns[max(x-radius-1, 0)]
			out.pix[y*g.width+x] = byte((sum*reciprocal + 1<<15) >> 16)
		}
	}
	return out
}

// sharpen applies an unsharp mask, which restores the contrast that narrow bars lose to blur.
func (g *grey) sharpen(radius, amount int) *grey {
	out := g.blur(radius)
	for i, v := range g.pix {
		out.pix[i] = byte(min(max(int(v)+amount*(int(v)-int(out.pix[i])), 0), 255))
	}
	return out
}

// threshold returns the dark pixels, or nil if the picture is small and has no contrast.
func (g *grey) threshold() *bitutil.BitMatrix {
	source := zxinggo.NewGrayImageLuminanceSource(&image.Gray{Pix: g.pix, Stride: g.width, Rect: image.Rect(0, 0, g.width, g.height)})
	bits, err := binarizer.NewHybrid(source).BlackMatrix()
	if err != nil {
		return nil
	}
	return bits
}

// appendEdges appends the positions at which the colour changes along a row, or along a column if vertical is set. The
// surroundings count as white, so a dark run begins at every even index and ends at the next.
func appendEdges(edges []int, bits *bitutil.BitMatrix, line int, vertical bool) []int {
	length, dark := bits.Width(), false
	if vertical {
		length = bits.Height()
	}
	for i := range length {
		x, y := i, line
		if vertical {
			x, y = line, i
		}
		if bits.Get(x, y) != dark {
			edges, dark = append(edges, i), !dark
		}
	}
	if dark {
		edges = append(edges, length)
	}
	return edges
}
