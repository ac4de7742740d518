package document

// greyImage is an 8-bit greyscale image.
type greyImage struct {
	w, h int
	px   []byte
}

func newGreyImage(w, h int) greyImage { return greyImage{w, h, make([]byte, w*h)} }

// reflectIndex mirrors an index at the borders, without repeating the border pixels.
func reflectIndex(i, n int) int {
	if n == 1 {
		return 0
	}
	if i < 0 {
		return -i
	}
	if i >= n {
		return 2*n - 2 - i
	}
	return i
}

// blur is a 3×3 binomial filter.
func (g greyImage) blur() greyImage {
	out := newGreyImage(g.w, g.h)
	sum := make([]uint16, g.w) // weighted sum of three rows
	for y := range g.h {
		a, b, c := g.rowWithNeighbours(y)
		for x := range sum {
			sum[x] = uint16(a[x]) + 2*uint16(b[x]) + uint16(c[x])
		}
		o := out.px[y*g.w:][:g.w]
		for x := 1; x < g.w-1; x++ {
			o[x] = byte((sum[x-1] + 2*sum[x] + sum[x+1] + 8) / 16)
		}
		for _, x := range []int{0, g.w - 1} {
			o[x] = byte((sum[reflectIndex(x-1, g.w)] + 2*sum[x] + sum[reflectIndex(x+1, g.w)] + 8) / 16)
		}
	}
	return out
}

// rowWithNeighbours returns row y and the rows above and below it.
func (g greyImage) rowWithNeighbours(y int) (above, row, below []byte) {
	at := func(y int) []byte { return g.px[reflectIndex(y, g.h)*g.w:][:g.w] }
	return at(y - 1), at(y), at(y + 1)
}

// dilate and erode take the maximum and minimum over a w × h window (both odd), ignoring pixels outside the
// image.
func (g greyImage) dilate(w, h int) greyImage { return g.rankFilter(w, h, 0, maxOf) }
func (g greyImage) erode(w, h int) greyImage  { return g.rankFilter(w, h, 255, minOf) }

func (g greyImage) morphClose(w, h int) greyImage { return g.dilate(w, h).erode(w, h) }
func (g greyImage) morphOpen(w, h int) greyImage  { return g.erode(w, h).dilate(w, h) }

// rankFilter applies a minimum or maximum filter along rows, then columns. It doubles the window in each
// pass: the result for n pixels is combined from two overlapping windows whose size is a power of two. The
// borders are padded with the value outside, which must never affect the result.
func (g greyImage) rankFilter(w, h int, outside byte, pick func(dst, a, b []byte)) greyImage {
	pad, above := w/2, h/2*g.w
	line, all := make([]byte, g.w+2*pad), make([]byte, len(g.px)+2*above)
	for y := range g.h {
		for i := range pad {
			line[i], line[pad+g.w+i] = outside, outside
		}
		copy(line[pad:], g.px[y*g.w:][:g.w])
		have := 1
		for ; 2*have <= w; have *= 2 {
			n := len(line) - have
			pick(line[:n], line, line[have:])
		}
		pick(all[above+y*g.w:][:g.w], line, line[w-have:])
	}
	for i := range above {
		all[i], all[above+len(g.px)+i] = outside, outside
	}
	have := 1
	for ; 2*have <= h; have *= 2 {
		n := len(all) - have*g.w
		pick(all[:n], all, all[have*g.w:])
	}
	out := greyImage{g.w, g.h, all[:len(g.px)]}
	pick(out.px, all, all[(h-have)*g.w:])
	return out
}

// blackHat returns the black top-hat transform: dark marks smaller than w × h.
func (g greyImage) blackHat(w, h int) greyImage {
	out := g.morphClose(w, h)
	for i := range out.px {
		out.px[i] -= g.px[i]
	}
	return out
}

// edgeMagnitude returns the magnitude of the horizontal Scharr derivative, scaled to 0..255. It is 0 at the
// left and right borders.
func (g greyImage) edgeMagnitude() greyImage {
	edges := make([]uint16, len(g.px))
	const most = 16 * 255
	lo, hi := uint16(most), uint16(0)
	sum := make([]int32, g.w) // weighted sum of three rows
	for y := range g.h {
		a, b, c := g.rowWithNeighbours(y)
		for x := range sum {
			sum[x] = 3*(int32(a[x])+int32(c[x])) + 10*int32(b[x])
		}
		o := edges[y*g.w:][:g.w]
		for x := 1; x < g.w-1; x++ {
			d := sum[x+1] - sum[x-1]
			o[x] = uint16(max(d, -d))
		}
		for _, v := range o {
			lo, hi = min(lo, v), max(hi, v)
		}
	}
	out := newGreyImage(g.w, g.h)
	if hi > lo {
		var spread [most + 1]byte
		for v := lo; v <= hi; v++ {
			spread[v] = byte(255 * int32(v-lo) / int32(hi-lo))
		}
		for i, v := range edges {
			out.px[i] = spread[v]
		}
	}
	return out
}

// otsuThreshold returns the threshold that best splits the histogram (Otsu 1979). Pixels above it are
// foreground.
func (g greyImage) otsuThreshold() byte {
	var hist [256]float64
	for _, v := range g.px {
		hist[v]++
	}
	n, sum := float64(len(g.px)), 0.0
	for v, c := range hist {
		sum += float64(v) * c
	}
	var best, below, belowSum float64
	threshold := 0
	for v, c := range hist {
		below += c
		belowSum += float64(v) * c
		if below == 0 || below == n {
			continue
		}
		d := belowSum/below - (sum-belowSum)/(n-below)
		if between := below * (n - below) * d * d; between > best {
			best, threshold = between, v
		}
	}
	return byte(threshold)
}

// levelAtRank returns the value that would have the index rank if the pixels were sorted.
func (g greyImage) levelAtRank(rank int) int {
	var hist [256]int
	for _, v := range g.px {
		hist[v]++
	}
	level := 0
	for rank -= hist[0]; rank >= 0 && level < 255; rank -= hist[level] {
		level++
	}
	return level
}

// binarise returns an image that is 255 wherever p exceeds the threshold.
func (g greyImage) binarise(threshold byte) greyImage {
	out := newGreyImage(g.w, g.h)
	for i, v := range g.px {
		if v > threshold {
			out.px[i] = 255
		}
	}
	return out
}

func (g greyImage) mask() []bool {
	m := make([]bool, len(g.px))
	for i, v := range g.px {
		m[i] = v != 0
	}
	return m
}
