package challenge

import (
	"math"
	"math/rand/v2"
	"testing"

	"gatehouse/engine/picture"
)

// shot describes a picture of a patterned wall: its shift in pixels, its gain, and the phase of a lamp's bands.
type shot struct{ shift, gain, bands float64 }

func film(random *rand.Rand, frames int, shoot func(i int) shot) (pictures []*picture.Picture) {
	for i := range frames {
		s, p := shoot(i), picture.New(MinSide, MinSide)
		for k := range p.Width * p.Height {
			x, y := float64(k%p.Width), float64(k/p.Width)
			v := (110 + 50*math.Sin((x+s.shift)/23)*math.Sin(y/19)) * s.gain * (1 + 0.05*math.Sin(y/30+s.bands))
			grey := uint8(v + 6*random.Float64())
			p.Pix[3*k], p.Pix[3*k+1], p.Pix[3*k+2] = grey, grey, grey
		}
		pictures = append(pictures, p)
	}
	return pictures
}

func TestOrder(t *testing.T) {
	random := rand.New(rand.NewPCG(5, 5))
	sway := func(i int) float64 { return 8 * math.Sin(float64(i)/3) }
	for _, c := range []struct {
		name      string
		frames    int
		shoot     func(i int) shot
		scrambled bool
	}{
		{"a swaying hand", 19, func(i int) shot { return shot{sway(i), 1, 0} }, false},
		{"a trembling hand", 19, func(i int) shot { return shot{sway(i) + 2*random.NormFloat64(), 1, 0} }, false},
		{"a fixed camera", 19, func(int) shot { return shot{0, 1, 0} }, false},
		{"a jolt", 19, func(i int) shot { return shot{sway(i) + map[int]float64{9: 70}[i], 1, 0} }, false},
		{"a fixed camera that is knocked", 19, func(i int) shot { return shot{map[int]float64{9: 70}[i], 1, 0} }, false},
		{"hunting exposure", 19, func(i int) shot { return shot{sway(i), 0.8 + 0.4*float64(i%2), 0} }, false},
		{"a flickering lamp", 19, func(i int) shot { return shot{sway(i), 1, 2.5 * float64(i)} }, false},
		{"a slow phone", 7, func(i int) shot { return shot{sway(5 * i), 1, 0} }, false},
		{"shuffled", 19, func(i int) shot { return shot{sway(i * 7 % 19), 1, 0} }, true},
	} {
		if o := measureOrder(film(random, c.frames, c.shoot)); o.isScrambled() != c.scrambled {
			t.Errorf("%s: %+v, scrambled %t", c.name, o, o.isScrambled())
		}
	}
}
