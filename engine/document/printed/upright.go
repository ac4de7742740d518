package printed

import (
	"context"
	"math"
	"slices"

	"gatehouse/engine/document/geom"
	"gatehouse/engine/document/ocr"
	"gatehouse/engine/document/outline"
	"gatehouse/engine/picture"
)

const (
	// TextSide is the long side at which the detector sees a whole picture, large enough for small print.
	TextSide = 960
	// fillsFrame is the share of the picture's long side from which the text is large enough for one detection.
	fillsFrame = 0.65
	// levelSine is the sine of the largest tilt at which one detection is enough. The detector joins
	// neighbouring lines that are tilted more.
	levelSine = 0.06
	// squareRatio is the aspect ratio below which a box, such as that of "1." or "M", does not show its direction.
	squareRatio = 1.8
)

// UprightSheet returns the sheet of a whole picture whose lines are known. If the text is tilted or small, its part of the picture is
// searched again, upright and enlarged.
func UprightSheet(ctx context.Context, w *ocr.Work, v outline.View, boxes []geom.Box) *Sheet {
	right := meanDirection(boxes, FindReadingDirection(ctx, w, v.Picture, boxes))
	origin, size := textExtent(boxes, right)
	long := max(size.X, size.Y)
	if long > 0 && (long < fillsFrame*float64(max(v.Picture.Width, v.Picture.Height)) || right.X < 0 || math.Abs(right.Y) > levelSine) {
		boxes = w.Detect(ctx, v.Picture, ocr.Region{Origin: origin, Pixel: right.Times(long / TextSide), Size: size.Times(TextSide / long)})
		right = meanDirection(boxes, right)
	}
	return NewSheet(ctx, w, v, boxes, right)
}

// FindReadingDirection finds the reading direction of a page without an MRZ. It takes the axis of most of the
// text, and the orientation in which the largest words score better. The general recogniser decides for scripts that the first lacks.
func FindReadingDirection(ctx context.Context, w *ocr.Work, p *picture.Picture, boxes []geom.Box) geom.Vec {
	const mostWords, sure = 6, 0.6 // a margin of scores; one line may be a signature or an ornament
	boxes = largestFirst(boxes)
	right := mainAxis(boxes)
	// Short lines read alike both ways, and long ones are slow.
	words := slices.DeleteFunc(boxes, func(b geom.Box) bool { return !b.IsAlong(right) || b.Ratio() > 16 })
	words = words[:min(len(words), mostWords)]
	margin := func(model *ocr.Recogniser, stretch float64, words []geom.Box) (better float64) {
		for _, sign := range []float64{1, -1} {
			var cuts []ocr.Cut
			for _, b := range words {
				cuts = append(cuts, ocr.Cut{Box: b, Crop: ocr.Crop{Flipped: sign*b.Along.Dot(right) < 0, Stretch: stretch}})
			}
			for _, got := range w.Read(ctx, model, p, cuts) {
				better += sign * math.Pow(got.Score*(1-got.Unknown), 4)
			}
		}
		return better
	}
	better := margin(w.First, 1, words) / 2
	for pair := range slices.Chunk(words, 2) {
		if math.Abs(better) <= sure {
			better += margin(w.General, narrowStretch, pair)
		}
	}
	return right.Times(math.Copysign(1, better))
}

// mainAxis returns the direction that most of the text follows, in one way or the other.
func mainAxis(boxes []geom.Box) geom.Vec {
	axis, most := geom.XY(1, 0), 0.0
	for _, b := range boxes {
		along := 0.0
		for _, other := range boxes {
			if cosine := math.Abs(other.Along.Dot(b.Along)); cosine > 0.95 {
				along += other.Long * cosine
			}
		}
		if along > most {
			axis, most = b.Along, along
		}
	}
	return axis
}

// meanDirection refines a reading direction with the lines that follow it, the long ones above all.
func meanDirection(boxes []geom.Box, right geom.Vec) geom.Vec {
	sum := right
	for _, b := range boxes {
		if b.IsAlong(right) {
			sum = sum.Add(b.Along.Times(math.Copysign(b.Long*b.Ratio(), b.Along.Dot(right))))
		}
	}
	return sum.Times(1 / sum.Length())
}

// textExtent returns the upper left corner and the size of the upright rectangle around the lines, with a
// margin for those that were too small to be found. The size is zero if there are too few lines.
func textExtent(boxes []geom.Box, right geom.Vec) (origin, size geom.Vec) {
	const margin = 0.1
	var xs, ys []float64
	for _, b := range boxes {
		if b.IsAlong(right) {
			for _, c := range b.Corners() {
				xs, ys = append(xs, c.Dot(right)), append(ys, c.Dot(right.Normal()))
			}
		}
	}
	if len(xs) < 2*4 {
		return geom.Vec{}, geom.Vec{}
	}
	x, y := slices.Min(xs), slices.Min(ys)
	size = geom.XY(slices.Max(xs)-x, slices.Max(ys)-y)
	pad := margin * max(size.X, size.Y)
	return right.Times(x - pad).Add(right.Normal().Times(y - pad)), size.Add(geom.XY(2*pad, 2*pad))
}
