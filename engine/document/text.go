package document

import (
	"cmp"
	"context"
	"math"
	"slices"

	"gatehouse/engine/picture"
)

const (
	// minTextScore filters out lines that are more likely background pattern than text.
	minTextScore = 0.5
	// sidewaysCosine is the cosine of the angle to the page's direction below which a line's reading
	// direction is ambiguous.
	sidewaysCosine = 0.5
	// narrowStretch squeezes a line for the general recogniser, which cuts the cost by a third. Values remain
	// readable, but not small captions.
	narrowStretch = 0.65
)

// rereadCrops are the crops with which a line is read again before it may contradict the MRZ.
var rereadCrops = []crop{{stretch: 1, widen: 0.6}, {stretch: 1.2, grow: -0.15}}

// sheet holds the lines of text in one view of a picture, and what has been read of them.
type sheet struct {
	view
	work  *work
	right vec     // reading direction
	lines []*line // the largest first
	// obstructed is true if a part of a field's line is hidden.
	obstructed bool
}

// line is one detected line of a sheet.
type line struct {
	box
	frame pageRect
	// first is what the first reader saw.
	first reading
	// readings has one entry for each crop that the general recogniser has read, the best first. Until then the line is rough, and
	// first is its only entry.
	readings      []reading
	rough, reread bool
	names         string // the field whose caption the line holds, if any
}

// maxSheetLines bounds the lines of a sheet. The busiest of 45 public specimens has about 60.
const maxSheetLines = 120

// newSheet reads all lines with the first reader, in one batch.
func newSheet(ctx context.Context, w *work, v view, boxes []box, right vec) *sheet {
	s := &sheet{view: v, work: w, right: right}
	var cuts []cut
	for _, b := range largestFirst(boxes) {
		if b.ratio() < squareRatio && math.Abs(b.u.dot(right)) < sidewaysCosine {
			b.u, b.long, b.short = b.v(), b.short, b.long
		}
		cuts = append(cuts, cut{b, crop{flipped: s.isFlipped(b), stretch: firstStretch}})
	}
	for i, got := range w.read(ctx, w.first, s.p, cuts) {
		s.lines = append(s.lines, newLine(cuts[i].box, right, got))
	}
	return s
}

// newLine returns a line with its first reading, on a page that is read along right.
func newLine(b box, right vec, first reading) *line {
	l := &line{box: b, frame: pageRectOf(b, right), first: first, rough: true}
	l.addReading(first)
	return l
}

func largestFirst(boxes []box) []box {
	boxes = slices.SortedStableFunc(slices.Values(boxes), func(a, b box) int { return cmp.Compare(b.short, a.short) })
	return boxes[:min(len(boxes), maxSheetLines)]
}

func (l *line) addReading(r reading) {
	l.readings, l.names = append(l.readings, r), cmp.Or(captionOf(r.text), l.names)
	slices.SortStableFunc(l.readings, func(a, b reading) int { return cmp.Compare(b.score, a.score) })
}

// isFlipped reports whether a line is read against the direction of its box.
func (s *sheet) isFlipped(l box) bool { return l.u.dot(s.right) < -sidewaysCosine }

func (s *sheet) cuts(lines []*line, c crop) (cuts []cut) {
	for _, l := range lines {
		c.flipped = s.isFlipped(l.box)
		cuts = append(cuts, cut{l.box, c})
	}
	return cuts
}

// read gives the rough lines that are wanted to the general recogniser, in one batch. It reports whether there were any.
func (s *sheet) read(ctx context.Context, stretch float64, wanted func(*line) bool) bool {
	lines := slices.DeleteFunc(slices.Clone(s.lines), func(l *line) bool { return !l.rough || !wanted(l) })
	s.readWithCrop(ctx, lines, crop{stretch: stretch})
	return len(lines) > 0
}

// readAll leaves no line rough.
func (s *sheet) readAll(ctx context.Context) { s.read(ctx, 1, func(*line) bool { return true }) }

// rereadLines reads lines with further crops, so that a single OCR error is not taken for the printed text.
func (s *sheet) rereadLines(ctx context.Context, lines ...*line) {
	lines = slices.DeleteFunc(slices.Clone(lines), func(l *line) bool { return l.reread })
	for _, c := range rereadCrops {
		s.readWithCrop(ctx, lines, c)
	}
	for _, l := range lines {
		l.reread = true
	}
}

func (s *sheet) readWithCrop(ctx context.Context, lines []*line, c crop) {
	for i, got := range s.work.read(ctx, s.work.general, s.p, s.cuts(lines, c)) {
		if lines[i].rough {
			lines[i].readings, lines[i].rough = nil, false
		}
		lines[i].addReading(got)
	}
}

// isDoubtful reports whether the general recogniser may well read a line otherwise than the first reader did.
func (l *line) isDoubtful() bool {
	const sure = 0.95
	return l.first.score < sure || l.first.unknown > 0
}

// boxes returns the boxes of all lines, mapped by a transform.
func (s *sheet) boxes(t picture.Transform) (all []box) {
	for _, l := range s.lines {
		all = append(all, l.through(t))
	}
	return all
}

// legibleLines returns the lines that were read, from top to bottom, except those that score below
// minTextScore.
func (s *sheet) legibleLines() []*line {
	read := slices.DeleteFunc(slices.Clone(s.lines), func(l *line) bool {
		return l.readings[0].text == "" || l.readings[0].score < minTextScore
	})
	down := s.right.normal()
	slices.SortStableFunc(read, func(a, b *line) int { return cmp.Compare(a.c.dot(down), b.c.dot(down)) })
	return read
}
