package document

import (
	"cmp"
	"context"
	"math"
	"slices"

	"gatehouse/engine/picture"
)

const (
	// textSide is the long side of the detector's input, large enough for small print.
	textSide = 960
	// minTextScore filters out lines that are more likely background pattern than text.
	minTextScore = 0.5
	// sidewaysCosine is the cosine of the angle to the page's direction below which a line's reading
	// direction is ambiguous.
	sidewaysCosine = 0.5
	// narrowStretch squeezes a line for its first reading, which cuts the cost by a third. Values remain
	// readable; small captions may need the second reading.
	narrowStretch = 0.65
)

// rereadCrops are the crops with which a line is read again before it may contradict the MRZ.
var rereadCrops = []crop{{stretch: 1, widen: 0.6}, {stretch: 1.2, grow: -0.15}}

// sheet holds the lines of text in one part of a picture, and remembers what has been read.
type sheet struct {
	r     *Reader
	p     *picture.Picture
	right vec // reading direction
	lines []*line
	// toWhole maps the sheet into its picture if it is a second card there, and is otherwise nil.
	toWhole *picture.Transform
	// obstructed is true if a part of a field's line is hidden.
	obstructed bool
}

// line is one detected line of a sheet.
type line struct {
	box
	frame pageRect
	// skimmed is a rough reading that only decides which lines are worth reading.
	skimmed   string
	skimScore float64
	// readings has one entry for each crop that was tried, the best first.
	readings []reading
	reread   bool
}

func (r *Reader) newSheet(p *picture.Picture, boxes []box, right vec) *sheet {
	s := &sheet{r: r, p: p, right: right}
	for _, b := range boxes {
		s.lines = append(s.lines, &line{box: b, frame: pageRectOf(b, right)})
	}
	slices.SortStableFunc(s.lines, func(a, b *line) int { return cmp.Compare(b.short, a.short) })
	return s
}

func (s *sheet) isFlipped(l *line) bool { return l.u.dot(s.right) < -sidewaysCosine }

// skim reads every line roughly. The MRZ model does that in a millisecond or two a line: it
// knows only OCR-B capitals, but gets enough of other fonts right to tell the lines apart.
func (s *sheet) skim(ctx context.Context) error {
	for _, l := range s.lines {
		e, err := cmp.Or(s.r.mrzModel, s.r.text).emissions(ctx, s.p, l.box, crop{flipped: s.isFlipped(l), stretch: 1.1, grow: -0.1})
		if err != nil {
			return err
		}
		l.skimmed, l.skimScore = e.decodeGreedy()
	}
	return nil
}

// read reads a line with the general recogniser, unless that has been done.
func (s *sheet) read(ctx context.Context, l *line, stretch float64) error {
	if len(l.readings) > 0 {
		return nil
	}
	return s.readWithCrop(ctx, l, crop{stretch: stretch})
}

// reread reads a line with further crops, so that a single OCR error is not taken for the printed text.
func (s *sheet) reread(ctx context.Context, l *line) error {
	if l.reread {
		return nil
	}
	l.reread = true
	for _, c := range rereadCrops {
		if err := s.readWithCrop(ctx, l, c); err != nil {
			return err
		}
	}
	return nil
}

func (s *sheet) readWithCrop(ctx context.Context, l *line, c crop) error {
	c.flipped = s.isFlipped(l)
	got, err := s.r.text.read(ctx, s.p, l.box, c)
	if err != nil {
		return err
	}
	got.caption = captionOf(got.text)
	l.readings = append(l.readings, got)
	slices.SortStableFunc(l.readings, func(a, b reading) int { return cmp.Compare(b.score, a.score) })
	return nil
}

// maxSheetLines bounds the lines that are read on a sheet, the largest first. The busiest of 45
// public specimens has about 60.
const maxSheetLines = 120

// readAll reads every line that has not been read.
func (s *sheet) readAll(ctx context.Context) error {
	for _, l := range s.lines[:min(len(s.lines), maxSheetLines)] {
		if err := s.read(ctx, l, 1); err != nil {
			return err
		}
	}
	return nil
}

// legibleLines returns the lines that were read, from top to bottom, except those that score below
// minTextScore.
func (s *sheet) legibleLines() []*line {
	read := slices.DeleteFunc(slices.Clone(s.lines), func(l *line) bool {
		return len(l.readings) == 0 || l.readings[0].text == "" || l.readings[0].score < minTextScore
	})
	down := s.right.normal()
	slices.SortStableFunc(read, func(a, b *line) int { return cmp.Compare(a.c.dot(down), b.c.dot(down)) })
	return read
}

// texts returns the lines that were read, for the caller.
func (s *sheet) texts() []Text {
	out := []Text{}
	for _, l := range s.legibleLines() {
		out = append(out, Text{l.readings[0].text, math.Round(1000*l.readings[0].score) / 1000, l.boundingBox(s.p.Reduction())})
	}
	return out
}

// Parameters for finding a page's reading direction.
const (
	maxDirections = 6   // lines read both ways
	sureDirection = 0.6 // score margin at which the direction is decided
)

// findReadingDirection finds the reading direction of a page without an MRZ. It takes the axis of most of the
// text, and the orientation in which the largest words score better.
func (r *Reader) findReadingDirection(ctx context.Context, p *picture.Picture, boxes []box) (vec, error) {
	right, most := vec{1, 0}, 0.0
	boxes = slices.Clone(boxes)
	slices.SortStableFunc(boxes, func(a, b box) int { return cmp.Compare(b.short, a.short) })
	boxes = boxes[:min(len(boxes), maxSheetLines)]
	parallel := func(a, b vec) bool { return math.Abs(a.dot(b)) > 0.95 }
	for _, b := range boxes {
		along := 0.0
		for _, other := range boxes {
			if parallel(other.u, b.u) {
				along += other.long * math.Abs(other.u.dot(b.u))
			}
		}
		if along > most {
			right, most = b.u, along
		}
	}
	// Short lines read alike both ways, and long ones are slow.
	words := slices.DeleteFunc(boxes, func(b box) bool { return !parallel(b.u, right) || b.ratio() < 3 || b.ratio() > 16 })
	better := 0.0
	for i, b := range words[:min(len(words), maxDirections)] {
		for _, sign := range []float64{1, -1} {
			got, err := r.text.read(ctx, p, b, crop{flipped: sign*b.u.dot(right) < 0, stretch: narrowStretch})
			if err != nil {
				return vec{}, err
			}
			better += sign * math.Pow(got.score, 4)
		}
		if i > 0 && math.Abs(better) > sureDirection { // One line may be a signature or an ornament.
			break
		}
	}
	if better < 0 {
		right = right.times(-1)
	}
	return right, nil
}

// boundingBox returns the axis-aligned bounding box as x, y, w, h in original pixels.
func (b box) boundingBox(reduction float64) [4]float64 {
	minX, minY, maxX, maxY := math.Inf(1), math.Inf(1), math.Inf(-1), math.Inf(-1)
	for _, c := range b.corners() {
		minX, minY, maxX, maxY = min(minX, c.x), min(minY, c.y), max(maxX, c.x), max(maxY, c.y)
	}
	round := func(v float64) float64 { return math.Round(10*v*reduction) / 10 }
	return [4]float64{round(minX), round(minY), round(maxX - minX), round(maxY - minY)}
}
