package picture

// #include "sample.h"
import "C"

import "math"

// filterTaps returns the source columns or rows, with weights, for each of n destination pixels, and the
// number of taps per pixel. It uses exact area weights when shrinking (scale > 1), and the two neighbours
// otherwise.
func filterTaps(n, size int, scale, offset float64, mode Mode) (all []C.gh_tap, each int) {
	each = int(min(math.Ceil(max(scale, 1))+1, float64(size+2)))
	all = make([]C.gh_tap, n*each) // unused taps have weight 0
	for i := range n {
		list := all[i*each:][:0:each]
		add := func(at int, w float64) {
			if w <= 0 || mode&Replicate == 0 && (at < 0 || at >= size) {
				return
			}
			list = append(list, C.gh_tap{at: C.int32_t(max(0, min(at, size-1))), weight: C.float(w)})
		}
		c := float64(i)*scale + offset
		if scale <= 1 {
			f := math.Floor(c)
			add(int(f), 1-(c-f))
			add(int(f)+1, c-f)
		} else {
			from, to := c+0.5-scale/2, c+0.5+scale/2 // in pixel edges
			// More than one pixel outside, all values are the edge pixel or black.
			lo, hi := max(math.Floor(from), -1), min(math.Ceil(to), float64(size+1))
			if lo >= hi { // wholly outside
				add(int(max(-1, min(lo, float64(size)))), 1)
			}
			for j := lo; j < hi; j++ {
				left, right := max(from, j), min(to, j+1)
				if j == lo {
					left = from
				}
				if j == hi-1 {
					right = to
				}
				add(int(j), (right-left)/scale)
			}
		}
	}
	return all, each
}

// raster holds the pixels of a picture, or of a level of its grey pyramid.
type raster struct {
	pix                     []byte
	width, height, channels int
}

// scaleRows implements resampleRows for an axis-aligned transform. It filters vertically first, which
// vectorises over whole rows, and then horizontally.
func (r raster) scaleRows(width, height int, m Transform, mode Mode, emit func(y int, row []float32)) {
	columns, across := filterTaps(width, r.width, m[0], m[2], mode)
	rows, down := filterTaps(height, r.height, m[4], m[5], mode)
	first, n := rebaseTaps(columns, C.int32_t(r.channels))
	line, row := make([]float32, n+3), make([]float32, r.channels*width)
	for y := range height {
		C.gh_flatten(cFloats(line), n, cBytes(r.pix[first:]), C.int64_t(r.channels*r.width), &rows[y*down], C.int32_t(down), hasAVX2())
		C.gh_narrow(cFloats(row), C.int32_t(width), C.int32_t(r.channels), cFloats(line), &columns[0], C.int32_t(across))
		emit(y, row)
	}
}

// rebaseTaps returns the range of a row's values that taps read, at least one pixel's, and turns the taps' columns into
// offsets from its start.
func rebaseTaps(taps []C.gh_tap, channels C.int32_t) (first, n C.int32_t) {
	first, last := C.int32_t(math.MaxInt32), C.int32_t(0)
	for _, t := range taps {
		if t.weight != 0 {
			first, last = min(first, t.at), max(last, t.at)
		}
	}
	first = min(first, last)
	for i, t := range taps {
		taps[i].at = channels * max(t.at-first, 0)
	}
	return channels * first, channels * (last - first + 1)
}
