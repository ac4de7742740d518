package face

import (
	"math"
	"math/rand/v2"
	"testing"
)

func TestBlurIsTwoBoxFilters(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for round := range 100 {
		p, radius := newFloatImage(1+r.IntN(12), 1+r.IntN(12)), r.IntN(6)
		for i := range p.pix {
			p.pix[i] = 255 * r.Float32()
		}
		got, want := p.blur(radius), boxMeans(boxMeans(p, radius), radius)
		for i := range want.pix {
			if math.Abs(float64(got.pix[i]-want.pix[i])) > 0.01 {
				t.Fatalf("round %d: pixel %d is %v, want %v", round, i, got.pix[i], want.pix[i])
			}
		}
	}
}

// boxMeans returns the mean of the square around each pixel. The image's edges repeat.
func boxMeans(p floatImage, radius int) floatImage {
	out, side := newFloatImage(p.width, p.height), 2*radius+1
	for i := range out.pix {
		for k := range side * side {
			x, y := min(max(i%p.width+k%side-radius, 0), p.width-1), min(max(i/p.width+k/side-radius, 0), p.height-1)
			out.pix[i] += p.pix[y*p.width+x] / float32(side*side)
		}
	}
	return out
}
