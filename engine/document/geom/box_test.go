package geom

import (
	"math/rand/v2"
	"slices"
	"testing"
)

func TestConnectedComponentsMatchFloodFill(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for round := range 300 {
		w, h, density := 1+r.IntN(20), 1+r.IntN(20), r.Float64()
		mask := make([]bool, w*h)
		for i := range mask {
			mask[i] = r.Float64() < density
		}
		got, want := ConnectedComponents(mask, w, h), floodFill(mask, w, h)
		if !slices.EqualFunc(got, want, func(a, b component) bool { return slices.Equal(a.Ends, b.Ends) }) {
			t.Fatalf("round %d: got %v, want %v", round, got, want)
		}
	}
}

// floodFill finds the components pixel by pixel, and clears the mask.
func floodFill(mask []bool, w, h int) (found []component) {
	columns := map[int][]int{} // of the current component, by row
	var visit func(x, y int)
	visit = func(x, y int) {
		if x < 0 || y < 0 || x >= w || y >= h || !mask[y*w+x] {
			return
		}
		mask[y*w+x], columns[y] = false, append(columns[y], x)
		for k := range 9 {
			visit(x+k%3-1, y+k/3-1)
		}
	}
	for i, on := range mask {
		if !on {
			continue
		}
		clear(columns)
		visit(i%w, i/w)
		var c component
		for y := i / w; columns[y] != nil; y++ {
			c.Ends = append(c.Ends, Vec{float64(slices.Min(columns[y])), float64(y)}, Vec{float64(slices.Max(columns[y])), float64(y)})
		}
		found = append(found, c)
	}
	return found
}
