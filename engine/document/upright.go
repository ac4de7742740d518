package document

import (
	"context"
	"math"
	"slices"

	"gatehouse/engine/picture"
)

const (
	// textSide is the long side at which the detector sees a whole picture, large enough for small print.
	textSide = 960
	// fillsFrame is the share of the picture's long side from which the text is large enough for one detection.
	fillsFrame = 0.65
	// levelSine is the sine of the largest tilt at which one detection is enough. The detector joins
	// neighbouring lines that are tilted more.
	levelSine = 0.06
	// squareRatio is the aspect ratio below which a box, such as that of "1." or "M", does not show its direction.
	squareRatio = 1.8
)

// uprightSheet returns the sheet of a whole picture whose lines are known. If the text is tilted or small, its part of the picture is
// searched again, upright and enlarged.
func uprightSheet(ctx context.Context, w *work, v view, boxes []box) *sheet {
	right := meanDirection(boxes, findReadingDirection(ctx, w, v.p, boxes))
	origin, size := textExtent(boxes, right)
	if long := max(size.x, size.y); long > 0 && (long < fillsFrame*float64(max(v.p.Width, v.p.Height)) || right.x < 0 || math.Abs(right.y) > levelSine) {
		boxes = w.detect(ctx, v.p, region{origin, right.times(long / textSide), size.times(textSide / long)})
		right = meanDirection(boxes, right)
	}
	return newSheet(ctx, w, v, boxes, right)
}

// findReadingDirection finds the reading direction of a page without an MRZ. It takes the axis of most of the
// text, and the orientation in which the largest words score better. The general recogniser decides for scripts that the first lacks.
func findReadingDirection(ctx context.Context, w *work, p *picture.Picture, boxes []box) vec {
	const mostWords, sure = 6, 0.6 // a margin of scores; one line may be a signature or an ornament
	boxes = largestFirst(boxes)
	right := mainAxis(boxes)
	// Short lines read alike both ways, and long ones are slow.
	words := slices.DeleteFunc(boxes, func(b box) bool { return !b.isAlong(right) || b.ratio() > 16 })
	words = words[:min(len(words), mostWords)]
	margin := func(model *recogniser, stretch float64, words []box) (better float64) {
		for _, sign := range []float64{1, -1} {
			var cuts []cut
			for _, b := range words {
				cuts = append(cuts, cut{b, crop{flipped: sign*b.u.dot(right) < 0, stretch: stretch}})
			}
			for _, got := range w.read(ctx, model, p, cuts) {
				better += sign * math.Pow(got.score*(1-got.unknown), 4)
			}
		}
		return better
	}
	better := margin(w.first, firstStretch, words) / 2
	for pair := range slices.Chunk(words, 2) {
		if math.Abs(better) <= sure {
			better += margin(w.general, narrowStretch, pair)
		}
	}
	return right.times(math.Copysign(1, better))
}

// mainAxis returns the direction that most of the text follows, in one way or the other.
func mainAxis(boxes []box) vec {
	axis, most := vec{1, 0}, 0.0
	for _, b := range boxes {
		along := 0.0
		for _, other := range boxes {
			if cosine := math.Abs(other.u.dot(b.u)); cosine > 0.95 {
				along += other.long * cosine
			}
		}
		if along > most {
			axis, most = b.u, along
		}
	}
	return axis
}

// meanDirection refines a reading direction with the lines that follow it, the long ones above all.
func meanDirection(boxes []box, right vec) vec {
	sum := right
	for _, b := range boxes {
		if b.isAlong(right) {
			sum = sum.add(b.u.times(math.Copysign(b.long*b.ratio(), b.u.dot(right))))
		}
	}
	return sum.times(1 / sum.length())
}

// textExtent returns the upper left corner and the size of the upright rectangle around the lines, with a
// margin for those that were too small to be found. The size is zero if there are too few lines.
func textExtent(boxes []box, right vec) (origin, size vec) {
	const margin = 0.1
	var xs, ys []float64
	for _, b := range boxes {
		if b.isAlong(right) {
			for _, c := range b.corners() {
				xs, ys = append(xs, c.dot(right)), append(ys, c.dot(right.normal()))
			}
		}
	}
	if len(xs) < 2*4 {
		return vec{}, vec{}
	}
	x, y := slices.Min(xs), slices.Min(ys)
	size = vec{slices.Max(xs) - x, slices.Max(ys) - y}
	pad := margin * max(size.x, size.y)
	return right.times(x - pad).add(right.normal().times(y - pad)), size.add(vec{2 * pad, 2 * pad})
}
