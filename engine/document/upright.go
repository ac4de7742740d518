package document

import (
	"context"
	"math"
	"slices"
	"strings"
	"unicode"

	"gatehouse/engine/document/layout"
)

const (
	// fillsFrame is the share of the picture's long side from which the text is large enough for one detection.
	fillsFrame = 0.65
	// levelSine is the sine of the largest tilt at which one detection is enough. The detector joins
	// neighbouring lines that are tilted more.
	levelSine = 0.06
	// squareRatio is the aspect ratio below which a box, such as that of "1." or "M", does not show its direction.
	squareRatio = 1.8
)

// detectUpright finds the lines of a document that has no MRZ to give its place. If the document is tilted or
// small in the picture, its part of the picture is searched again, upright and enlarged.
func (r *Reader) detectUpright(ctx context.Context, seen *detections) (*sheet, error) {
	s, err := r.detectTextLines(ctx, seen, nil)
	if err != nil {
		return nil, err
	}
	var boxes []box
	for _, l := range s.lines {
		boxes = append(boxes, l.box)
	}
	right := meanDirection(boxes, s.right)
	origin, size := textExtent(boxes, right)
	if long := max(size.x, size.y); long > 0 && (long < fillsFrame*float64(max(s.p.Width, s.p.Height)) || right.x < 0 || math.Abs(right.y) > levelSine) {
		w, h := roundToStride(size.x*textSide/long), roundToStride(size.y*textSide/long)
		if boxes, err = r.detectTextInRegion(ctx, s.p, w, h, origin, right.times(size.x/float64(w)), right.normal().times(size.y/float64(h))); err != nil {
			return nil, err
		}
		right = meanDirection(boxes, right)
	}
	for i, b := range boxes {
		if b.ratio() < squareRatio && math.Abs(b.u.dot(right)) < sidewaysCosine {
			boxes[i].u, boxes[i].long, boxes[i].short = b.v(), b.short, b.long
		}
	}
	return r.newSheet(s.p, boxes, right), nil
}

// isAlong reports whether b is a line of several characters that runs roughly along right.
func (b box) isAlong(right vec) bool { return b.ratio() > 3 && math.Abs(b.u.dot(right)) > 0.95 }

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

// rereadDoubtfulValues reads those lines again that may be values and have an uncertain character, and lets the
// readings vote. No check digit will catch an error in them.
func (s *sheet) rereadDoubtfulValues(ctx context.Context) error {
	const most, longest = 10, 32 // lines, bytes
	n := 0
	for _, l := range s.legibleLines() {
		first := l.readings[0]
		isCaption := strings.ContainsFunc(first.text, unicode.IsLower) && strings.Contains(first.text, "/") && !strings.ContainsAny(first.text, "0123456789")
		if len(first.alternatives) == 0 || len(first.text) > longest || isCaption || n == most {
			continue
		}
		n++
		if err := s.reread(ctx, l); err != nil {
			return err
		}
		votes := &line{readings: slices.Clone(l.readings)}
		slices.SortStableFunc(l.readings, func(a, b reading) int { return votes.votesFor(b) - votes.votesFor(a) })
	}
	return nil
}

// votesFor counts the readings of a line that have the letters and digits of r.
func (l *line) votesFor(r reading) (n int) {
	for _, other := range l.readings {
		if alphanumeric(other.text) == alphanumeric(r.text) {
			n++
		}
	}
	return n
}

// uprightLines returns the lines that were read, legible or not, in the document's own frame and in original pixels.
func (s *sheet) uprightLines() []layout.Line {
	var out []layout.Line
	k := s.p.Reduction()
	for _, l := range s.lines {
		if len(l.readings) > 0 && math.Abs(l.u.dot(s.right)) > sidewaysCosine {
			x, y := l.c.dot(s.right)-l.long/2, l.c.dot(s.right.normal())-l.short/2
			best := l.readings[0]
			out = append(out, layout.Line{Text: best.text, Score: best.score, Disputed: l.votesFor(best) < len(l.readings),
				X: k * x, Y: k * y, W: k * l.long, H: k * l.short})
		}
	}
	return out
}
