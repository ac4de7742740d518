package document

import (
	"context"
	"math"

	"gatehouse/engine/picture"
)

// Parameters of the text band finder. With these values it finds the MRZ in all 16 specimen photographs, in
// 2–8 ms and without a model.
const (
	bandSide      = 700 // long side, pixels; all sizes below are at this scale
	bandMinRatio  = 6
	bandMinLong   = 150
	bandMinShort  = 4
	bandGrowLong  = 8
	bandGrowShort = 6
)

// detections caches the text found in a picture. The MRZ search and the search for additional MRZs share it.
type detections struct {
	p        *picture.Picture
	small    *greyImage
	banded   [2][]box
	done     [2]bool
	lines    []box
	detected bool
	outlines []scoredQuad
	outlined bool
}

// quads returns the possible outlines in the picture, best first, searching for them on first use.
func (o *detections) quads() []scoredQuad {
	if !o.outlined && !isTooSmall(o.p) {
		o.outlines, o.outlined = newEdgeMap(o.p).quads(), true
	}
	return o.outlines
}

// textLines returns the lines of text in the whole picture, detecting them on first use.
func (o *detections) textLines(ctx context.Context, r *Reader) (_ []box, err error) {
	if !o.detected {
		o.lines, err = r.detectText(ctx, o.p, textSide)
		o.detected = err == nil
	}
	return o.lines, err
}

// bands finds dark, dense lines of text, such as an MRZ, after rotating the picture clockwise by the given
// number of quarter turns. Boxes are in the unrotated picture's coordinates.
func (o *detections) bands(quarters int) []box {
	if !o.done[quarters] {
		o.banded[quarters], o.done[quarters] = o.findBands(quarters), true
	}
	return o.banded[quarters]
}

func (o *detections) findBands(quarters int) []box {
	p := o.p
	scale := float64(bandSide) / float64(max(p.Width, p.Height))
	w, h := max(1, int(float64(p.Width)*scale)), max(1, int(float64(p.Height)*scale))
	if o.small == nil {
		o.small = &greyImage{w, h, p.Grey(p.Bounds(), w, h)}
	}
	g := *o.small
	if quarters == 1 {
		g = g.rotate90()
	}
	marks := g.blur().blackHat(17, 7).edgeMagnitude().morphClose(21, 3)
	marks = marks.binarise(marks.otsuThreshold()).morphOpen(5, 3)
	sx, sy := float64(p.Width)/float64(w), float64(p.Height)/float64(h)
	var found []box
	for _, c := range connectedComponents(marks.mask(), marks.w, marks.h) {
		b := minimumBox(c.ends)
		if b.short < bandMinShort || b.long < bandMinLong || b.ratio() < bandMinRatio {
			continue
		}
		b.long += bandGrowLong
		b.short += bandGrowShort
		b.score = 1
		found = append(found, b.transform(func(q vec) vec {
			if quarters == 1 {
				q = vec{q.y, float64(h-1) - q.x}
			}
			return vec{(q.x+0.5)*sx - 0.5, (q.y+0.5)*sy - 0.5}
		}))
	}
	return found
}

// rotate90 returns the image rotated 90° clockwise.
func (g greyImage) rotate90() greyImage {
	out := newGreyImage(g.h, g.w)
	for y := range g.h {
		for x := range g.w {
			out.px[x*g.h+g.h-1-y] = g.px[y*g.w+x]
		}
	}
	return out
}

// bounds returns the pixel range that the box covers in a w × h picture.
func (b box) bounds(w, h int) (x0, y0, x1, y1 int) {
	minX, minY, maxX, maxY := math.Inf(1), math.Inf(1), math.Inf(-1), math.Inf(-1)
	for _, c := range b.corners() {
		minX, minY, maxX, maxY = min(minX, c.x), min(minY, c.y), max(maxX, c.x), max(maxY, c.y)
	}
	return max(0, int(math.Floor(minX))), max(0, int(math.Floor(minY))), min(w-1, int(math.Ceil(maxX))), min(h-1, int(math.Ceil(maxY)))
}
