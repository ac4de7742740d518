package face

import (
	"context"
	"image"
	"slices"

	"gatehouse/engine/picture"
)

// Limits that tell a digital bar from a photographed bezel or wall. Differences are in levels of the channel that differs most.
const (
	flatLevel   = 2  // what compression leaves in an area of one colour
	rippleLevel = 48 // what it leaves next to an edge
	rippleReach = 18 // how far that spreads, in pixels: a JPEG block of colour
	// A step is an edge if it reaches edgeLevel, and is not rippleRatio times lower than the contrast further in.
	edgeLevel, rippleRatio = 5, 4
	// wholeShare of a line allows for a few stray pixels, and markedShare for the clock and icons of a screenshot.
	wholeShare, markedShare = 0.98, 0.7
	// edgeShare of a line must differ from the bar at once. The rest may have the bar's colour by chance.
	edgeShare = 0.4
	// lineSamples bounds the cost for a large picture.
	lineSamples = 256
)

// withoutPadding returns the upright picture without digital bars and borders, and the part of it that this is. The liveness models
// would take them for a bezel. What remains is judged like a picture that was cropped so: painting over a bezel gains no more than cropping.
func (f *Face) withoutPadding(p *picture.Picture) (content *picture.Picture, part image.Rectangle) {
	p = p.Rotate(f.quarterTurns)
	part = findContent(p)
	if part == p.Bounds() || !image.Pt(int(f.box.X+f.box.W/2), int(f.box.Y+f.box.H/2)).In(part) {
		return p, p.Bounds()
	}
	return p.Extract(part.Dx(), part.Dy(), picture.Affine(1, 0, float64(part.Min.X), 0, 1, float64(part.Min.Y)), picture.Replicate), part
}

// locateInContent returns the result of withoutPadding, and the face's box in it. Padding makes a face smaller for the detector, whose
// box then differs enough to change a verdict, so the face is detected again.
func (a *Analyser) locateInContent(ctx context.Context, p *picture.Picture, f *Face) (*picture.Picture, Box, error) {
	content, part := f.withoutPadding(p)
	if part.Min == (image.Point{}) { // bars come in pairs, so there are none
		return content, f.box, nil
	}
	x, y := f.box.X-float64(part.Min.X), f.box.Y-float64(part.Min.Y)
	before, v := scoredBox{x, y, x + f.box.W, y + f.box.H, f.Score}, newRotatedView(content, 0)
	boxes, err := a.detectBoxes(ctx, v, picture.Identity(), v.small.Width, v.small.Height)
	for _, b := range boxes {
		if b = b.scaled(v.scale); intersectionOverUnion(b, before) > maxOverlap {
			return content, b.box(), nil
		}
	}
	return content, before.box(), err
}

// findContent returns the part of p that lies between bars. Bars come in opposite pairs, and all have the colour of the corners.
// Only this one layer is padding, so that a bezel inside it stays.
func findContent(p *picture.Picture) image.Rectangle {
	r := p.Bounds()
	if r.Empty() {
		return r
	}
	bar, row := [3]byte(p.Pix), 3*p.Width
	for range 2 { // a border's edge may be long enough only once the other pair is gone
		if r.Dx() == p.Width {
			left, right := measureBars(margin{p.Pix, bar, r.Min.Y * row, 3, row, p.Width, r.Dy()})
			r.Min.X, r.Max.X = left, p.Width-right
		}
		if r.Dy() == p.Height {
			top, bottom := measureBars(margin{p.Pix, bar, 3 * r.Min.X, row, 3, p.Height, r.Dx()})
			r.Min.Y, r.Max.Y = top, p.Height-bottom
		}
	}
	return r
}

// measureBars returns the depths of the bars at m and opposite it, or zeros. Dark clothes can hide the edge of one black bar, which
// is then taken to be as deep as the other.
func measureBars(m margin) (near, far int) {
	opposite := m
	opposite.origin, opposite.inward = m.origin+(m.lines-1)*m.inward, -m.inward
	nearFlat, farFlat := m.flatDepth(), opposite.flatDepth()
	if nearFlat == 0 || farFlat == 0 {
		return 0, 0
	}
	near, far = m.edgeAfter(nearFlat), opposite.edgeAfter(farFlat)
	switch {
	case near == 0 && far <= nearFlat+rippleReach:
		near = far
	case far == 0 && near <= farFlat+rippleReach:
		far = near
	}
	if near == 0 || far == 0 || near+far >= m.lines {
		return 0, 0
	}
	return near, far
}

// margin is a picture as lines that are parallel to one of its sides, counted from that side.
type margin struct {
	pix                   []byte
	bar                   [3]byte
	origin, inward, along int // the first pixel's offset in pix, and the steps to the next line and the next pixel
	lines, length         int
}

// flatDepth returns the number of lines that have the bar's colour, apart from marks. The outermost has none.
func (m margin) flatDepth() (depth int) {
	if m.shareOfBar(0, flatLevel) < wholeShare {
		return 0
	}
	for depth < m.lines && m.shareOfBar(depth, flatLevel) >= markedShare {
		depth++
	}
	return depth
}

// edgeAfter returns the first line of the content, or 0 if the flat lines do not end at an edge that is exactly parallel to the side.
// A plain wall ends at the outline of a person, and a bezel at an edge that is tilted or bent.
func (m margin) edgeAfter(flat int) int {
	var heights, shares []float64
	for line := flat; line < min(flat+rippleReach, m.lines); line++ {
		height, share := m.stepInto(line)
		heights, shares = append(heights, height), append(shares, share)
	}
	if len(heights) == 0 {
		return 0
	}
	steep := slices.Max(heights) / 2 // ripples are lower
	i := slices.IndexFunc(heights, func(h float64) bool { return h >= steep })
	if shares[i] < edgeShare || m.shareOfBar(max(0, flat+i-2), rippleLevel) < wholeShare {
		return 0
	}
	if i+1 < len(heights) && heights[i+1] >= steep { // scaling has blended a line
		i++
	}
	return flat + i
}

// shareOfBar returns the share of a line that is within level of the bar's colour.
func (m margin) shareOfBar(line, level int) float64 {
	n, same := min(m.length, lineSamples), 0
	for i := range n {
		if colourDifference(m.sample(line, i, n), m.bar) <= level {
			same++
		}
	}
	return float64(same) / float64(n)
}

// stepInto returns the mean difference between a line and the one before, and the share of it that is an edge.
func (m margin) stepInto(line int) (height, share float64) {
	n := min(m.length, lineSamples)
	var sum, edges int
	for i := range n {
		d := colourDifference(m.sample(line, i, n), m.sample(line-1, i, n))
		contrast := colourDifference(m.sample(min(line+rippleReach, m.lines-1), i, n), m.bar)
		sum += d
		if d >= max(edgeLevel, contrast/rippleRatio) {
			edges++
		}
	}
	return float64(sum) / float64(n), float64(edges) / float64(n)
}

// sample returns pixel i of n that are spread along a line.
func (m margin) sample(line, i, n int) [3]byte {
	return [3]byte(m.pix[m.origin+line*m.inward+i*m.length/n*m.along:])
}

func colourDifference(a, b [3]byte) (most int) {
	for c := range a {
		most = max(most, int(max(a[c], b[c])-min(a[c], b[c])))
	}
	return most
}
