package barcode

import (
	"cmp"
	"context"
	"math"
	"slices"
	"strconv"

	"github.com/ericlevine/zxinggo"
	"github.com/ericlevine/zxinggo/bitutil"
	"github.com/ericlevine/zxinggo/pdf417/decoder"
	"github.com/ericlevine/zxinggo/transform"
)

const (
	// maxPairs is the number of possible symbols that are tried in a view, for rows and for columns.
	maxPairs = 3
	// maxModules is the width of the widest symbol: 30 columns of data, two row indicators and the guards.
	maxModules = 34*codewordModules + 1
	// A straightened symbol has modulePixels pixels per module across, and at most maxLines lines between its corners.
	modulePixels = 5
	maxLines     = 300
)

// findPDF417 straightens and decodes the PDF417 symbols of a view.
func (s *scan) findPDF417(ctx context.Context, g *grey, bits *bitutil.BitMatrix) {
	for _, vertical := range []bool{false, true} {
		if s.isOver(ctx) {
			return
		}
		pairs := pairGuards(findGuards(bits, vertical))
		for _, p := range pairs[:min(len(pairs), maxPairs)] {
			if p.start != nil && p.stop != nil {
				s.failure = ErrDamaged
			}
			for _, o := range p.outlines() {
				if s.isOver(ctx) || s.readPDF417(ctx, o.straighten(g)) {
					break
				}
			}
		}
	}
}

// outline is the quadrilateral between the centre lines of a symbol's guards.
type outline struct {
	topLeft, topRight, bottomRight, bottomLeft point
	module                                     float64
}

// outlines returns the likely outlines of a symbol. The corners of both guards undo perspective. The longer guard alone serves
// if the other is partly hidden or missing.
func (p guardPair) outlines() []outline {
	var all []outline
	longer := cmp.Or(p.start, p.stop)
	width := maxModules * longer.module()
	if p.start != nil && p.stop != nil {
		top, bottom := p.start.ends()
		stopTop, stopBottom := p.stop.ends()
		all = append(all, outline{top, stopTop, stopBottom, bottom, (p.start.module() + p.stop.module()) / 2})
		if width = p.stop.centre().minus(p.start.centre()).length(); p.stop.height() > p.start.height() {
			longer = p.stop
		}
	}
	top, bottom := longer.ends()
	way := longer.right().times(width)
	if longer.stop {
		top, bottom = top.minus(way), bottom.minus(way)
	}
	return append(all, outline{top, top.plus(way), bottom.plus(way), bottom, longer.module()})
}

// straighten returns the symbol upright. The margins hold the outer halves of the guards, and the rows in which a slanted line
// crossed only a part of them.
func (o outline) straighten(g *grey) *grey {
	const left = codewordModules * modulePixels
	width := min(o.topRight.minus(o.topLeft).length()/o.module, maxModules) * modulePixels
	modules := o.bottomLeft.minus(o.topLeft).length() / o.module
	height := min(2*modules, maxLines)
	top := height * min(0.25+codewordModules/2/modules, 2)
	t := transform.QuadrilateralToQuadrilateral(left, top, left+width, top, left+width, top+height, left, top+height,
		o.topLeft.x, o.topLeft.y, o.topRight.x, o.topRight.y, o.bottomRight.x, o.bottomRight.y, o.bottomLeft.x, o.bottomLeft.y)
	return g.extract(int(width)+2*left, int(height+2*top)+1, func(p point) point {
		xy := [2]float64{p.x, p.y}
		t.TransformPoints(xy[:])
		return point{xy[0], xy[1]}
	})
}

// readPDF417 decodes an upright symbol, as it is and sharpened.
func (s *scan) readPDF417(ctx context.Context, upright *grey) bool {
	for amount := range 3 {
		g := upright
		if amount > 0 {
			g = upright.blur(1).sharpen(modulePixels-1, 2*amount-1)
		}
		if bits := g.threshold(); bits != nil && !s.isOver(ctx) && s.try(PDF417, func() (string, error) { return decodePDF417(bits) }) {
			return true
		}
	}
	return false
}

func decodePDF417(bits *bitutil.BitMatrix) (string, error) {
	pairs := pairGuards(slices.DeleteFunc(findGuards(bits, false), func(g *guard) bool { return g.reading.x < 0 }))
	if len(pairs) == 0 {
		return "", ErrNotFound
	}
	narrow, wide := math.MaxInt, 0
	innerEdge := func(g *guard, side float64) (top, bottom *zxinggo.ResultPoint) {
		if g == nil {
			return nil, nil
		}
		narrow, wide = min(narrow, int(g.width)-2), max(wide, int(g.width)+2)
		at := func(p point) *zxinggo.ResultPoint {
			return &zxinggo.ResultPoint{X: math.Round(p.x + side*g.width/2), Y: math.Floor(p.y)}
		}
		return at(g.first), at(g.last)
	}
	topLeft, bottomLeft := innerEdge(pairs[0].start, 1)
	topRight, bottomRight := innerEdge(pairs[0].stop, -1)
	r, err := decoder.Decode(bits, topLeft, bottomLeft, topRight, bottomRight, narrow, wide)
	if err != nil {
		return "", err
	}
	if level, err := strconv.Atoi(r.ECLevel); err != nil || !isConfirmed(level, r.ErrorsCorrected, r.Erasures) {
		return "", ErrDamaged
	}
	return toUTF8(r.Text), nil
}

// isConfirmed reports whether two check codewords were left to detect a wrong correction. zxinggo spends them all, so at a low
// level it turns noise into text. An erasure costs one instead of two, except at the levels where chance fits too easily.
func isConfirmed(level, corrected, erasures int) bool {
	spent := 2 * corrected
	if level >= 2 {
		spent -= min(erasures, corrected)
	}
	return spent <= 2<<level-2
}
