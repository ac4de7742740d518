package document

import (
	"cmp"
	"context"
	"math"
	"slices"
	"strings"

	"gatehouse/engine/document/layout"
	"gatehouse/engine/picture"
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
func (r *Reader) detectUpright(ctx context.Context, on *side) (*sheet, error) {
	if p := on.detections.p; on.rectified {
		boxes, err := on.detections.textLines(ctx, r)
		return r.newUprightSheet(p, slices.DeleteFunc(slices.Clone(boxes), func(b box) bool { return isInMargin(p, b) }), vec{1, 0}), err
	}
	s, err := r.detectTextLines(ctx, on.detections, nil)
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
	return r.newUprightSheet(s.p, boxes, right), nil
}

// isInMargin reports whether a line of a rectified card's picture belongs to whatever the card lies on.
func isInMargin(p *picture.Picture, b box) bool {
	const margin = 0.03 // of the picture's width: about the margin that rectifying leaves
	w, h := float64(p.Width), float64(p.Height)
	return min(b.c.x, w-b.c.x, b.c.y, h-b.c.y) < margin*w
}

// newUprightSheet is like newSheet, but turns the boxes that do not show their direction.
func (r *Reader) newUprightSheet(p *picture.Picture, boxes []box, right vec) *sheet {
	for i, b := range boxes {
		if b.ratio() < squareRatio && math.Abs(b.u.dot(right)) < sidewaysCosine {
			boxes[i].u, boxes[i].long, boxes[i].short = b.v(), b.short, b.long
		}
	}
	return r.newSheet(p, boxes, right)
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

// readCardLines reads every line. It squeezes the long ones, which cost the most and are mostly headings or captions.
func (s *sheet) readCardLines(ctx context.Context) error {
	const longRatio = 12 // A value of 20 capitals is about so many times as wide as it is high.
	for _, l := range s.lines[:min(len(s.lines), maxSheetLines)] {
		if l.ratio() > longRatio {
			if err := s.read(ctx, l, narrowStretch); err != nil {
				return err
			}
		}
	}
	return s.readAll(ctx)
}

// rereadDoubtfulValues reads the names again, and those values and lines of digits that have an uncertain character, and
// lets the readings vote. No check digit will catch an error in them, and a name can lose a letter without any doubt.
func (s *sheet) rereadDoubtfulValues(ctx context.Context, read layout.Reading) error {
	const most, fewDigits = 10, 5 // lines; digits of a date that has lost one
	n := 0
	for _, l := range s.legibleLines() {
		first := l.readings[0]
		holds := func(field string) bool {
			printed := read.Fields[field].Printed
			return len(printed) > 1 && len(first.text) > 1 && (strings.Contains(first.text, printed) || strings.Contains(printed, first.text))
		}
		doubtful := len(first.alternatives) > 0 && (len(digitsOf(first.text)) >= fewDigits || holds(layout.Number))
		if !doubtful && !holds(layout.Surname) && !holds(layout.GivenNames) || n == most {
			continue
		}
		n++
		if err := s.reread(ctx, l); err != nil {
			return err
		}
		votes := &line{readings: slices.Clone(l.readings)}
		slices.SortStableFunc(l.readings, func(a, b reading) int { // The recogniser drops spaces, and rarely invents them.
			return cmp.Or(cmp.Compare(votes.votesFor(b), votes.votesFor(a)), strings.Count(b.text, " ")-strings.Count(a.text, " "))
		})
	}
	return nil
}

// votesFor weighs the readings of a line that have the letters and digits of r. One sure reading outweighs two unsure ones.
func (l *line) votesFor(r reading) (weight float64) {
	const leastDoubt = 0.01 // Scores above 0.99 tell nothing apart.
	for _, other := range l.readings {
		if alphanumeric(other.text) == alphanumeric(r.text) {
			weight += 1 / max(1-other.score, leastDoubt)
		}
	}
	return weight
}

// rivals returns the readings of a line that lost the vote narrowly, and the second choices of an unsure one.
func (l *line) rivals() (texts []string) {
	const (
		clearVote = 4   // times the rival's weight. A year that was misread by 20 years won by 2.5.
		unsure    = 0.9 // the score of ten characters of which two are a toss-up
	)
	best := l.readings[0]
	for _, r := range l.readings[1:] {
		if alphanumeric(r.text) != alphanumeric(best.text) && clearVote*l.votesFor(r) > l.votesFor(best) {
			texts = append(texts, r.text)
		}
	}
	if best.score < unsure {
		texts = append(texts, best.alternatives...)
	}
	return texts
}

// uprightLines returns the lines that were read, legible or not, in the document's own frame and in original pixels.
func (s *sheet) uprightLines() []layout.Line {
	var out []layout.Line
	k := s.p.Reduction()
	for _, l := range s.lines {
		if len(l.readings) > 0 && math.Abs(l.u.dot(s.right)) > sidewaysCosine {
			x, y := l.c.dot(s.right)-l.long/2, l.c.dot(s.right.normal())-l.short/2
			best := l.readings[0]
			out = append(out, layout.Line{Text: best.text, Score: best.score, Rivals: l.rivals(),
				X: k * x, Y: k * y, W: k * l.long, H: k * l.short})
		}
	}
	return out
}
