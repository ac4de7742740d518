package grey

import (
	"bytes"
	"math/rand/v2"
	"testing"
)

// The window-doubling algorithm matches the definition.
func TestMorphology(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for _, size := range [][2]int{{1, 1}, {1, 40}, {40, 1}, {7, 5}, {64, 33}, {3, 90}} {
		p := New(size[0], size[1])
		for i := range p.Pix {
			p.Pix[i] = byte(r.IntN(256))
		}
		for _, k := range [][2]int{{1, 1}, {3, 3}, {17, 7}, {21, 3}, {5, 3}} {
			high, low := New(p.W, p.H), New(p.W, p.H)
			for y := range p.H {
				for x := range p.W {
					hi, lo := byte(0), byte(255)
					for v := max(0, y-k[1]/2); v <= min(p.H-1, y+k[1]/2); v++ {
						for u := max(0, x-k[0]/2); u <= min(p.W-1, x+k[0]/2); u++ {
							hi, lo = max(hi, p.Pix[v*p.W+u]), min(lo, p.Pix[v*p.W+u])
						}
					}
					high.Pix[y*p.W+x], low.Pix[y*p.W+x] = hi, lo
				}
			}
			if !bytes.Equal(p.dilate(k[0], k[1]).Pix, high.Pix) || !bytes.Equal(p.Erode(k[0], k[1]).Pix, low.Pix) {
				t.Errorf("%v over %v", k, size)
			}
		}
	}
}

// The row-by-row filters match their definitions, also at the borders.
func TestFilters(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for _, size := range [][2]int{{1, 1}, {1, 7}, {7, 1}, {2, 3}, {33, 20}} {
		p, smooth := New(size[0], size[1]), New(size[0], size[1])
		for i := range p.Pix {
			p.Pix[i] = byte(r.IntN(256))
		}
		at := func(x, y int) int { return int(p.Pix[reflectIndex(y, p.H)*p.W+reflectIndex(x, p.W)]) }
		steep, least, most := make([]int, len(p.Pix)), 1<<30, 0
		for i := range p.Pix {
			x, y := i%p.W, i/p.W
			sum := 8
			for j, w := range []int{1, 2, 1} {
				sum += w * (at(x-1, y+j-1) + 2*at(x, y+j-1) + at(x+1, y+j-1))
				steep[i] += []int{3, 10, 3}[j] * (at(x+1, y+j-1) - at(x-1, y+j-1))
			}
			smooth.Pix[i] = byte(sum / 16)
			steep[i] = max(steep[i], -steep[i])
			least, most = min(least, steep[i]), max(most, steep[i])
		}
		if !bytes.Equal(p.Blur().Pix, smooth.Pix) {
			t.Errorf("blur of %v", size)
		}
		for i, v := range p.EdgeMagnitude().Pix {
			if most > least && int(v) != 255*(steep[i]-least)/(most-least) || most == least && v != 0 {
				t.Errorf("edges of %v at %d: %d", size, i, v)
				break
			}
		}
	}
}
