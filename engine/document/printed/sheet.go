// Package printed interprets the print of a document: it compares it with an MRZ, or hands it to a layout. It chooses the lines
// that are worth the general recogniser, and takes no name, date or number from any other.
package printed

import (
	"cmp"
	"context"
	"math"
	"regexp"
	"slices"

	"gatehouse/engine/document/geom"
	"gatehouse/engine/document/ocr"
	"gatehouse/engine/document/outline"
	"gatehouse/engine/picture"
)

const (
	// minTextScore filters out lines that are more likely background pattern than text.
	minTextScore = 0.5
	// sidewaysCosine is the cosine of the angle to the page's direction below which a line's reading
	// direction is ambiguous.
	sidewaysCosine = 0.5
	// narrowStretch squeezes a line for the general recogniser, which cuts the cost by a third.
	narrowStretch = 0.65
)

// rereadCrops are the crops with which a line is read again before it may contradict the MRZ.
var rereadCrops = []ocr.Crop{{Stretch: 1, Widen: 0.6}, {Stretch: 1.2, Grow: -0.15}}

// Sheet holds the lines of text in one view of a picture, and what has been read of them.
type Sheet struct {
	outline.View
	work  *ocr.Work
	Right geom.Vec // reading direction
	Lines []*Line  // the largest first
	// Obstructed is true if a part of a field's line is hidden.
	Obstructed bool
	isHan      bool // it has Chinese or Japanese print, which the first reader may take for Latin letters
}

// Line is one detected line of a sheet.
type Line struct {
	geom.Box
	frame pageRect
	// first is what the first reader saw.
	first ocr.Reading
	// Readings has one entry for each crop that the general recogniser has read, the best first. Until then the line is rough, and
	// first is its only entry.
	Readings      []ocr.Reading
	rough, reread bool
	names         string // the field whose caption the line holds, if any
	// own is the line as a speller read it, if first and Readings hold its romanisation. accented is true if a speller saw accents.
	own      *ocr.Spelling
	accented bool
}

// maxSheetLines bounds the lines of a sheet, which are compared in pairs. The busiest of 45 public specimens has about 60.
const maxSheetLines = 200

// NewSheet reads all lines with the first reader, in one batch.
func NewSheet(ctx context.Context, w *ocr.Work, v outline.View, boxes []geom.Box, right geom.Vec) *Sheet {
	s := &Sheet{View: v, work: w, Right: right}
	if len(boxes) > maxSheetLines {
		w.Exhaust()
	}
	var cuts []ocr.Cut
	for _, b := range largestFirst(boxes) {
		if b.Ratio() < squareRatio && math.Abs(b.Along.Dot(right)) < sidewaysCosine {
			b.Along, b.Long, b.Short = b.Across(), b.Short, b.Long
		}
		cuts = append(cuts, ocr.Cut{Box: b, Crop: ocr.Crop{Flipped: s.IsFlipped(b), Stretch: 1}})
	}
	for i, got := range w.Read(ctx, w.First, s.Picture, cuts) {
		s.Lines = append(s.Lines, NewLine(cuts[i].Box, right, got))
	}
	return s
}

// NewLine returns a line with its first reading, on a page that is read along right.
func NewLine(b geom.Box, right geom.Vec, first ocr.Reading) *Line {
	l := &Line{Box: b, frame: pageRectOf(b, right), first: first, rough: true}
	l.addReading(first)
	return l
}

func largestFirst(boxes []geom.Box) []geom.Box {
	boxes = slices.SortedStableFunc(slices.Values(boxes), func(a, b geom.Box) int { return cmp.Compare(b.Short, a.Short) })
	return boxes[:min(len(boxes), maxSheetLines)]
}

func (l *Line) addReading(r ocr.Reading) {
	l.Readings, l.names = append(l.Readings, r), cmp.Or(captionOf(r.Text), l.names)
	slices.SortStableFunc(l.Readings, func(a, b ocr.Reading) int { return cmp.Compare(b.Score, a.Score) })
}

// IsFlipped reports whether a line is read against the direction of its box.
func (s *Sheet) IsFlipped(l geom.Box) bool { return l.Along.Dot(s.Right) < -sidewaysCosine }

// read gives the rough lines that are wanted to the general recogniser, in one batch. It reports whether there were any.
func (s *Sheet) read(ctx context.Context, wanted func(*Line) bool) bool {
	lines := slices.DeleteFunc(slices.Clone(s.Lines), func(l *Line) bool { return !l.rough || !wanted(l) })
	s.readCrops(ctx, lines, (*Line).usualCrop)
	return len(lines) > 0
}

// usualCrop squeezes numbers and headings. Names would lose their accents, and captions their letters.
func (l *Line) usualCrop() ocr.Crop {
	if !l.isProse() && (l.hasNumber() || l.Ratio() > longRatio) {
		return ocr.Crop{Stretch: narrowStretch}
	}
	return ocr.Crop{Stretch: 1}
}

// reread reads a line with further crops, so that a single OCR error is not taken for the printed text.
func (s *Sheet) reread(ctx context.Context, l *Line) {
	if l.reread {
		return
	}
	l.reread, l.rough = true, l.own == nil // The shrunk recogniser has no say in a dispute.
	for _, c := range append([]ocr.Crop{l.usualCrop()}, rereadCrops...) {
		s.readCrops(ctx, []*Line{l}, func(*Line) ocr.Crop { return c })
	}
}

func (s *Sheet) readCrops(ctx context.Context, lines []*Line, cropOf func(*Line) ocr.Crop) {
	read := func(model *ocr.Recogniser, some []*Line) {
		var cuts []ocr.Cut
		for _, l := range some {
			c := cropOf(l)
			c.Flipped = s.IsFlipped(l.Box)
			cuts = append(cuts, ocr.Cut{Box: l.Box, Crop: c})
		}
		for i, got := range s.work.Read(ctx, model, s.Picture, cuts) {
			if some[i].rough {
				some[i].Readings, some[i].rough = nil, false
			}
			some[i].addReading(got)
			s.isHan = s.isHan || (got.Score > clearHan && hanWord.MatchString(got.Text))
		}
	}

	var full, rest []*Line
	for _, l := range lines {
		switch {
		case l.own != nil:
		case l.isMostlyForeign(), l.first.Text == "", l.reread: // another script, or a line that is in question
			full = append(full, l)
		default:
			rest = append(rest, l)
		}
	}
	read(s.work.General, full)
	if s.isHan {
		read(s.work.General, rest)
	} else {
		read(s.work.Western, rest)
	}
}

// hanWord matches Chinese or Japanese print, if it is read with a score of clearHan. An ornament may be read as one character.
var hanWord = regexp.MustCompile(`\p{Han}.*\p{Han}`)

const clearHan = 0.9

// Boxes returns the boxes of all lines, mapped by a transform.
func (s *Sheet) Boxes(t picture.Transform) (all []geom.Box) {
	for _, l := range s.Lines {
		all = append(all, l.Through(t))
	}
	return all
}

// LegibleLines returns the lines that were read, from top to bottom, except those that score below
// minTextScore.
func (s *Sheet) LegibleLines() []*Line {
	read := slices.DeleteFunc(slices.Clone(s.Lines), func(l *Line) bool {
		return l.Readings[0].Text == "" || l.Readings[0].Score < minTextScore
	})
	down := s.Right.Normal()
	slices.SortStableFunc(read, func(a, b *Line) int { return cmp.Compare(a.Centre.Dot(down), b.Centre.Dot(down)) })
	return read
}
