package head

import (
	"math"
	"math/rand/v2"

	"gatehouse/engine/picture"
)

// texture is an image on a plane. A pixel holds red in its lowest byte, then green, blue and opacity.
type texture struct {
	width, height int
	pix           []uint32
	left, top     float64 // millimetres
	density       float64 // pixels per millimetre
}

func newTexture(left, top, right, bottom, density float64) *texture {
	t := &texture{width: int((right - left) * density), height: int((bottom - top) * density), left: left, top: top, density: density}
	t.pix = make([]uint32, t.width*t.height)
	return t
}

// paint sets every pixel from its place in millimetres.
func (t *texture) paint(colourAt func(x, y float64) uint32) {
	for i := range t.pix {
		t.pix[i] = colourAt(t.left+float64(i%t.width)/t.density, t.top+float64(i/t.width)/t.density)
	}
}

// sample interpolates bilinearly at a place in 256ths of a pixel. The edges extend outwards.
func (t *texture) sample(u, v int) uint32 {
	u, v = min(max(u, 0), (t.width-1)<<8-1), min(max(v, 0), (t.height-1)<<8-1)
	i, across := v>>8*t.width+u>>8, uint32(u&255)
	return blend(blend(t.pix[i], t.pix[i+1], across), blend(t.pix[i+t.width], t.pix[i+t.width+1], across), uint32(v&255))
}

// blend mixes two pixels, with share 256ths of b. It computes two channels in each multiplication.
func blend(a, b, share uint32) uint32 {
	const mask, half = 0x00ff00ff, 0x00800080
	return (a&mask*(256-share)+b&mask*share+half)>>8&mask | (a>>8&mask*(256-share)+b>>8&mask*share+half)&^mask
}

func pack(c vector, opacity float64) uint32 {
	channel := func(v float64) uint32 { return uint32(min(max(v, 0), 255)) }
	return channel(c[0]) | channel(c[1])<<8 | channel(c[2])<<16 | channel(255*opacity)<<24
}

func unpack(p uint32) vector {
	return vector{float64(p & 255), float64(p >> 8 & 255), float64(p >> 16 & 255)}
}

// The extent of the skin.
const skinLeft, skinTop, skinBottom = -240, -180, 450

// newSkin cuts the person out of the portrait. A plain backdrop is removed by its colour, which keeps ears and hair;
// any other, by the outline of the shape.
func newSkin(portrait *picture.Picture, toPortrait picture.Transform, s *shape) *texture {
	source := &texture{width: portrait.Width, height: portrait.Height, pix: make([]uint32, portrait.Width*portrait.Height)}
	for i := range source.pix {
		source.pix[i] = uint32(portrait.Pix[3*i]) | uint32(portrait.Pix[3*i+1])<<8 | uint32(portrait.Pix[3*i+2])<<16
	}
	colourAt := func(x, y float64) vector {
		u, v := toPortrait.Apply(x, y)
		return unpack(source.sample(int(256*u), int(256*v)))
	}
	backdrop, plain := backdropColour(colourAt)
	skin := newTexture(skinLeft, skinTop, -skinLeft, skinBottom, 1.7)
	skin.paint(func(x, y float64) uint32 {
		c := colourAt(x, y)
		if y > s.chinY+90 && math.Abs(x) < 190 {
			return pack(c, 1)
		}
		outside := s.outside(x, y)
		if !plain {
			return pack(c, smoothstep(13, 7, outside))
		}
		difference := c.sub(backdrop)
		keyed := smoothstep(45, 100, math.Sqrt(difference.dot(difference))) * smoothstep(60, 45, outside)
		return pack(c, max(keyed, smoothstep(-3, -9, outside), smoothstep(0, -3, outside)*smoothstep(s.chinY-10, s.chinY+10, y)))
	})
	return skin
}

// backdropColour returns the mean colour on both sides of the head, and whether it is about the same all over and
// unlike skin.
func backdropColour(colourAt func(x, y float64) vector) (mean vector, plain bool) {
	var samples []vector
	for _, y := range spaced(-140, 40, 20) {
		samples = append(samples, colourAt(-150, y), colourAt(150, y), colourAt(-115, y), colourAt(115, y))
	}
	for _, c := range samples {
		mean = mean.add(c.scale(1 / float64(len(samples))))
	}
	similar := 0
	for _, c := range samples {
		if d := c.sub(mean); d.dot(d) < 45*45 {
			similar++
		}
	}
	return mean, 5*similar >= 4*len(samples) && mean[0]-mean[2] < 20
}

// roomDepth is the distance from the eyes to the wall behind them.
const roomDepth = 1400

// newRoom paints a wall with a few pieces of furniture, out of focus.
func newRoom(r *rand.Rand) *texture {
	type piece struct {
		x, y, halfWidth, halfHeight float64
		colour                      vector
	}
	colour := func(low, high, tint float64) vector {
		level := between(r, low, high)
		return vector{level + between(r, -tint/2, tint), level + between(r, -tint/2, tint/2), level + between(r, -tint, tint/2)}
	}
	wall, slope := colour(130, 205, 14), between(r, -1, 1)/9000
	pieces := make([]piece, 9)
	for i := range pieces {
		pieces[i] = piece{between(r, -1500, 1500), between(r, -700, 1300), between(r, 50, 330), between(r, 60, 480), colour(55, 215, 30)}
	}
	room := newTexture(-1800, -1800, 1800, 1800, 0.08)
	room.paint(func(x, y float64) uint32 {
		c := wall
		for _, p := range pieces {
			c = c.mix(p.colour, smoothstep(8, -8, max(math.Abs(x-p.x)-p.halfWidth, math.Abs(y-p.y)-p.halfHeight)))
		}
		return pack(c.scale((1+slope*x-y/14000)*between(r, 0.985, 1.015)), 1)
	})
	return room
}
