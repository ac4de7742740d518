package face

import (
	"math"

	"gatehouse/engine/picture"
)

// floatImage is a single-channel floating-point image.
type floatImage struct {
	width, height int
	pix           []float32
}

func newFloatImage(width, height int) floatImage {
	return floatImage{width, height, make([]float32, width*height)}
}

// lumaImage samples the luminance of p. m maps the result's pixels to p's.
func lumaImage(p *picture.Picture, width, height int, m picture.Transform) floatImage {
	out := newFloatImage(width, height)
	t := picture.Target{Width: width, Height: height, Colour: picture.Grey, Mean: []float32{0}, Std: []float32{1}}
	p.Warp(out.pix, &t, m, picture.Replicate)
	return out
}

// toPicture rounds and clips the image to a grey picture.
func (f floatImage) toPicture() *picture.Picture {
	grey := make([]byte, len(f.pix))
	for i, v := range f.pix {
		grey[i] = byte(min(max(int(v+0.5), 0), 255))
	}
	return picture.FromGrey(f.width, f.height, grey)
}

// at interpolates bilinearly. Outside the image it returns the nearest pixel.
func (f floatImage) at(x, y float64) float64 {
	x, y = min(max(x, 0), float64(f.width)-1.001), min(max(y, 0), float64(f.height)-1.001)
	i, fx, fy := int(y)*f.width+int(x), x-float64(int(x)), y-float64(int(y))
	top := float64(f.pix[i])*(1-fx) + float64(f.pix[i+1])*fx
	bottom := float64(f.pix[i+f.width])*(1-fx) + float64(f.pix[i+f.width+1])*fx
	return top*(1-fy) + bottom*fy
}

// gradient returns the central differences at a pixel that is not on the border.
func (f floatImage) gradient(x, y int) (dx, dy float64) {
	i := y*f.width + x
	return float64(f.pix[i+1]-f.pix[i-1]) / 2, float64(f.pix[i+f.width]-f.pix[i-f.width]) / 2
}

func (f floatImage) mirror() floatImage {
	out := newFloatImage(f.width, f.height)
	for y := range f.height {
		for x := range f.width {
			out.pix[y*f.width+x] = f.pix[(y+1)*f.width-1-x]
		}
	}
	return out
}

// blur approximates a Gaussian blur by two box filters in each direction, so that its cost
// does not depend on the radius. Its sigma is sqrt(2·radius·(radius+1)/3).
func (f floatImage) blur(radius int) floatImage {
	across, out := newFloatImage(f.width, f.height), newFloatImage(f.width, f.height)
	for _, from := range []floatImage{f, out} {
		from.boxFilterRows(across, radius)
		across.boxFilterColumns(out, radius)
	}
	return out
}

// row returns row y, or the nearest row if y is outside the image.
func (f floatImage) row(y int) []float32 { return f.pix[min(max(y, 0), f.height-1)*f.width:][:f.width] }

// boxFilterRows writes the means along the rows to out.
func (f floatImage) boxFilterRows(out floatImage, radius int) {
	scale, last := 1/float64(2*radius+1), f.width-1
	for y := range f.height {
		row, means := f.row(y), out.row(y)
		var sum float64
		for x := -radius - 1; x < radius; x++ {
			sum += float64(row[min(max(x, 0), last)])
		}
		for x := range means {
			sum += float64(row[min(x+radius, last)]) - float64(row[max(x-radius-1, 0)])
			means[x] = float32(sum * scale)
		}
	}
}

// boxFilterColumns writes the means along the columns to out. It keeps a sum for each column, so that it reads and
// writes memory in order.
func (f floatImage) boxFilterColumns(out floatImage, radius int) {
	scale, sums := 1/float64(2*radius+1), make([]float64, f.width)
	for y := -radius; y < radius; y++ {
		for x, v := range f.row(y) {
			sums[x] += float64(v)
		}
	}
	for y := range f.height {
		entering, leaving, means := f.row(y+radius), f.row(y-radius), out.row(y)
		for x, sum := range sums {
			sum += float64(entering[x])
			means[x], sums[x] = float32(sum*scale), sum-float64(leaving[x])
		}
	}
}

// normaliseContrast subtracts the background and divides by the root mean square of the remainder within the
// radius. floor, in grey levels, keeps noise in flat areas from being amplified.
func (f floatImage) normaliseContrast(background floatImage, radius int, floor float64) floatImage {
	out := newFloatImage(f.width, f.height)
	for i, v := range f.pix {
		out.pix[i] = (v - background.pix[i]) * (v - background.pix[i])
	}
	for i, meanSquare := range out.blur(radius).pix {
		out.pix[i] = (f.pix[i] - background.pix[i]) / float32(math.Sqrt(math.Abs(float64(meanSquare))+floor*floor))
	}
	return out
}
