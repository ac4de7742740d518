package face

import (
	"cmp"
	"context"
	"math"
	"slices"

	"gatehouse/engine/picture"
)

// DetectInFrame returns the largest face of an upright video frame, and the size of the second largest relative to
// it, or 0 if there is none. Unlike Detect, it runs the detector once whatever the frame shows, so its cost is fixed.
// Error: ErrNoFace.
func (a *Analyser) DetectInFrame(ctx context.Context, p *picture.Picture) (f Face, second float64, err error) {
	v := newRotatedView(p, 0)
	boxes, err := a.detectBoxes(ctx, v, picture.Identity(), v.small.Width, v.small.Height)
	if err != nil {
		return f, 0, err
	}
	slices.SortStableFunc(boxes, func(x, y scoredBox) int { return cmp.Compare(y.area(), x.area()) })
	if len(boxes) == 0 || boxes[0].area() == 0 {
		return f, 0, ErrNoFace
	}
	if len(boxes) > 1 {
		second = math.Sqrt(boxes[1].area() / boxes[0].area())
	}
	b := boxes[0]
	b = scoredBox{b.x1 * v.scale, b.y1 * v.scale, b.x2 * v.scale, b.y2 * v.scale, b.score}
	f = Face{Score: b.score, box: Box{b.x1, b.y1, b.x2 - b.x1, b.y2 - b.y1}}
	// The second pass sees the face straightened, in the same box.
	for range 2 {
		if f.points, err = a.runLandmarkModel(ctx, v, b, picture.Rotation(f.roll(), (b.x1+b.x2)/2, (b.y1+b.y2)/2)); err != nil {
			return f, 0, err
		}
		f.fivePoints = fivePoints(&f.points)
	}
	a.mapToOriginal(v, &f)
	return f, second, nil
}
