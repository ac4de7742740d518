package head

import (
	"math"
	"math/rand/v2"

	"gatehouse/engine/picture"
)

// canvas is a frame being drawn. Its pixels are packed like a texture's.
type canvas struct {
	width, height int
	pix           []uint32
	nearness      []float32 // of the opaque surface in each pixel; 0 is far away
}

func newCanvas(width, height int) *canvas {
	return &canvas{width, height, make([]uint32, width*height), make([]float32, width*height)}
}

// lit multiplies a pixel's channels by factors in 256ths, and makes it opaque.
func lit(p, red, green, blue uint32) uint32 {
	return min((p&255*red+128)>>8, 255) | min((p>>8&255*green+128)>>8, 255)<<8 | min((p>>16&255*blue+128)>>8, 255)<<16 | 255<<24
}

// fill covers the canvas with a texture whose origin is at x, y, with scale millimetres to a pixel.
func (c *canvas) fill(t *texture, x, y, scale float64, shade vector) {
	shaded := *t
	shaded.pix = make([]uint32, len(t.pix))
	for i, p := range t.pix {
		shaded.pix[i] = lit(p, uint32(256*shade[0]), uint32(256*shade[1]), uint32(256*shade[2]))
	}
	const fine = 1 << 16
	first, step := int((-x*scale-t.left)*t.density*fine), int(scale*t.density*fine)
	line := make([]uint32, t.width)
	for j := range c.height {
		row := c.pix[j*c.width:][:c.width]
		if j%2 == 1 { // the room is out of focus
			copy(row, c.pix[(j-1)*c.width:])
			continue
		}
		v := int(((float64(j)-y)*scale - t.top) * t.density * 256)
		for i := range line {
			line[i] = shaded.sample(i<<8, v)
		}
		for i := range row {
			u := min(max((first+i*step)>>8, 0), (t.width-1)<<8-1)
			row[i] = blend(line[u>>8], line[u>>8+1], uint32(u&255))
		}
	}
}

// corner is a projected vertex. Its values are the depth, the place in the texture and the three factors of shading.
type corner struct {
	x, y   float64
	values [6]float64
}

// nearest is the least depth that is drawn.
const nearest = 40

// triangle draws a triangle whose corners run clockwise, and none that faces away. Triangles are so small that
// linear interpolation is as good as perspective.
func (c *canvas) triangle(t *texture, p, q, r *corner) {
	area := (q.x-p.x)*(r.y-p.y) - (r.x-p.x)*(q.y-p.y)
	if area < 1e-6 || p.values[0] < nearest || q.values[0] < nearest || r.values[0] < nearest {
		return
	}
	var perX, perY [6]float64
	for k := range perX {
		toQ, toR := (q.values[k]-p.values[k])/area, (r.values[k]-p.values[k])/area
		perX[k], perY[k] = toQ*(r.y-p.y)-toR*(q.y-p.y), toR*(q.x-p.x)-toQ*(r.x-p.x)
	}
	if p.y > q.y {
		p, q = q, p
	}
	if q.y > r.y {
		q, r = r, q
	}
	if p.y > q.y {
		p, q = q, p
	}
	edge := func(a, b *corner, y float64) float64 { return a.x + (b.x-a.x)*(y-a.y)/(b.y-a.y) }
	for j := max(int(math.Ceil(p.y)), 0); j < min(int(math.Ceil(r.y)), c.height); j++ {
		y := float64(j)
		left, right := edge(p, r, y), 0.0
		if y < q.y {
			right = edge(p, q, y)
		} else {
			right = edge(q, r, y)
		}
		if left > right {
			left, right = right, left
		}
		from, to := max(int(math.Ceil(left)), 0), min(int(math.Ceil(right)), c.width)
		if from >= to {
			continue
		}
		var start [6]float64
		for k := range start {
			start[k] = p.values[k] + perX[k]*(float64(from)-p.x) + perY[k]*(y-p.y)
		}
		c.span(t, j*c.width+from, j*c.width+to, &start, &perX)
	}
}

// span draws a run of pixels in one row.
func (c *canvas) span(t *texture, from, to int, start, step *[6]float64) {
	const far = 1e4
	z, u, v, red, green, blue := start[0], start[1], start[2], start[3], start[4], start[5]
	for i := from; i < to; i++ {
		if nearness := float32(far - z); nearness > c.nearness[i] {
			p := t.sample(int(u), int(v))
			if opacity := p >> 24; opacity == 255 {
				c.pix[i], c.nearness[i] = lit(p, uint32(int(red)), uint32(int(green)), uint32(int(blue))), nearness
			} else if opacity > 0 {
				c.pix[i] = blend(c.pix[i], lit(p, uint32(int(red)), uint32(int(green)), uint32(int(blue))), opacity)
			}
		}
		z, u, v, red, green, blue = z+step[0], u+step[1], v+step[2], red+step[3], green+step[4], blue+step[5]
	}
}

// develop applies the camera's blur and noise.
func (c *canvas) develop(camera Camera) *picture.Picture {
	if share := uint32(camera.Blur * 170); share > 0 {
		soft := make([]uint32, len(c.pix))
		soften(soft, c.pix, 1, share)
		soften(c.pix, soft, c.width, share)
	}
	// Drawing noise for every pixel would dominate the run time, so each row takes its own stretch of one strip.
	r := rand.New(rand.NewPCG(camera.Seed, 1))
	strip := make([][3]int32, 8*c.width)
	for i := range strip {
		common := r.NormFloat64() // half of the power, as after demosaicing
		for k := range strip[i] {
			strip[i][k] = int32(math.Round((common + r.NormFloat64()) * camera.Noise / math.Sqrt2))
		}
	}
	out := picture.New(c.width, c.height)
	for j := range c.height {
		noise, row := strip[r.IntN(len(strip)-c.width):][:c.width], out.Pix[3*j*c.width:]
		for i, p := range c.pix[j*c.width:][:c.width] {
			px := row[3*i : 3*i+3]
			px[0] = uint8(min(max(int32(p&255)+noise[i][0], 0), 255))
			px[1] = uint8(min(max(int32(p>>8&255)+noise[i][1], 0), 255))
			px[2] = uint8(min(max(int32(p>>16&255)+noise[i][2], 0), 255))
		}
	}
	return out
}

// soften mixes each pixel with the mean of its two neighbours, which are stride apart.
func soften(out, in []uint32, stride int, share uint32) {
	copy(out, in)
	for i := stride; i < len(in)-stride; i++ {
		a, b := in[i-stride], in[i+stride]
		out[i] = blend(in[i], a&b+(a^b)&0xfefefefe>>1, share)
	}
}
