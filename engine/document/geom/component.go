package geom

import "slices"

// component is a connected set of pixels, stored as the end points of its rows, which determine its convex
// hull.
type component struct{ Ends []Vec }

// ConnectedComponents finds the 8-connected sets of true pixels.
func ConnectedComponents(mask []bool, w, h int) []component {
	unvisited := slices.Clone(mask)
	// Row end points of the current component, which touches every row between its first and last.
	left, right := make([]int, h), make([]int, h)
	var found []component
	var stack []int
	for start, on := range unvisited {
		if !on {
			continue
		}
		stack = append(stack[:0], start)
		top, bottom := start/w, start/w-1
		for len(stack) > 0 {
			i := stack[len(stack)-1]
			if stack = stack[:len(stack)-1]; !unvisited[i] {
				continue
			}
			y := i / w
			first, last := clearRun(unvisited[y*w:][:w], i%w)
			for ; bottom < y; bottom++ {
				left[bottom+1], right[bottom+1] = w, -1
			}
			// The scan reaches a component at its top row first, so top needs no update.
			left[y], right[y] = min(left[y], first), max(right[y], last)
			for _, ny := range [...]int{max(y-1, 0), min(y+1, h-1)} { // Push one pixel of each run that touches this one.
				from, to := ny*w+max(first-1, 0), ny*w+min(last+1, w-1)
				for j := from; j <= to; j++ {
					if unvisited[j] && (j == from || !unvisited[j-1]) {
						stack = append(stack, j)
					}
				}
			}
		}
		var c component
		for y := top; y <= bottom; y++ {
			c.Ends = append(c.Ends, Vec{float64(left[y]), float64(y)}, Vec{float64(right[y]), float64(y)})
		}
		found = append(found, c)
	}
	return found
}

// clearRun clears the run of set pixels around row[x], and returns its ends.
func clearRun(row []bool, x int) (first, last int) {
	first, last = x, x
	for first > 0 && row[first-1] {
		first--
	}
	for last+1 < len(row) && row[last+1] {
		last++
	}
	clear(row[first : last+1])
	return first, last
}
