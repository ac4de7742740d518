package printed

import (
	"cmp"
	"context"
	"maps"
	"math"
	"slices"
	"strings"

	"gatehouse/engine/document/layout"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/document/ocr"
)

// ReadByLayout returns the fields that interpret finds on a sheet without an MRZ. The general recogniser reads the doubtful lines in
// the type of values, every line that gives a value, and the small print only while a field is missing.
func (s *Sheet) ReadByLayout(ctx context.Context, interpret func([]layout.Line) layout.Reading) layout.Reading {
	small := smallType * s.valueHeight()
	s.read(ctx, 1, func(l *Line) bool { return l.isDoubtful() && l.Short >= small && l.Ratio() <= longRatio })
	read := s.readValues(ctx, interpret)
	if slices.ContainsFunc([]string{layout.Surname, layout.Birth, layout.Number}, func(f string) bool { return read.Fields[f].Value == "" }) {
		s.ReadDoubtful(ctx)
		read = s.readValues(ctx, interpret)
	}
	return read
}

const (
	// longRatio is about how many times as wide as it is high a value of 20 capitals is.
	longRatio = 12
	// smallType is the height of a box, relative to that of the dates, below which it holds a caption.
	smallType = 0.8
)

// valueHeight returns the median height of the dates and numbers, which are values in any language, or 0.
func (s *Sheet) valueHeight() float64 {
	numeric := slices.DeleteFunc(slices.Clone(s.Lines), func(l *Line) bool { return !l.isNumeric() })
	if len(numeric) == 0 {
		return 0
	}
	return numeric[len(numeric)/2].Short
}

// ReadDoubtful reads all that the first reader is not sure of. It squeezes the long lines, which are mostly headings or captions.
func (s *Sheet) ReadDoubtful(ctx context.Context) {
	s.read(ctx, 1, func(l *Line) bool { return l.isDoubtful() && l.Ratio() <= longRatio })
	s.read(ctx, narrowStretch, func(l *Line) bool { return l.isDoubtful() && !looksLikeMRZ(l.first.Text) })
}

// readValues interprets the sheet until no value comes from a rough or a contested line.
func (s *Sheet) readValues(ctx context.Context, interpret func([]layout.Line) layout.Reading) layout.Reading {
	for {
		read := interpret(s.uprightLines())
		isValue := func(l *Line) bool { return l.holds(slices.Collect(maps.Values(read.Fields))...) }
		if !s.read(ctx, 1, isValue) && !s.voteOnValues(ctx, read) {
			return read
		}
	}
}

// holds reports whether a line may be where one of the values was read.
func (l *Line) holds(values ...layout.Value) bool {
	text := l.Readings[0].Text
	return slices.ContainsFunc(values, func(v layout.Value) bool {
		if len(v.Printed) < 2 || len(text) < 2 {
			return v.Printed != "" && slices.Contains(strings.Fields(text), v.Printed)
		}
		return strings.Contains(text, v.Printed) || strings.Contains(v.Printed, text)
	})
}

// voteOnValues reads names and uncertain numbers again unless both recognisers agree on them, and lets the readings vote. No check digit
// will catch an error in them, and a name can lose a letter without any doubt. It reports whether there were any.
func (s *Sheet) voteOnValues(ctx context.Context, read layout.Reading) bool {
	const fewDigits = 5 // of a date that has lost one
	contested := slices.DeleteFunc(s.LegibleLines(), func(l *Line) bool {
		best := l.Readings[0]
		uncertain := len(best.Alternatives) > 0 && (len(ocr.DigitsOf(best.Text)) >= fewDigits || l.holds(read.Fields[layout.Number]))
		disputed := l.holds(read.Fields[layout.Surname], read.Fields[layout.GivenNames]) && (len(best.Alternatives) > 0 || !isSameName(best.Text, l.first.Text))
		return l.rough || l.reread || len(read.Fields) == 0 || !uncertain && !disputed
	})
	s.rereadLines(ctx, contested...)
	for _, l := range contested {
		votes := &Line{Readings: slices.Clone(l.Readings)}
		slices.SortStableFunc(l.Readings, func(a, b ocr.Reading) int { // The recogniser drops spaces, and rarely invents them.
			return cmp.Or(cmp.Compare(votes.votesFor(b), votes.votesFor(a)), strings.Count(b.Text, " ")-strings.Count(a.Text, " "))
		})
	}
	return len(contested) > 0
}

// isSameName reports whether two texts have the same words, accents aside.
func isSameName(a, b string) bool {
	return slices.Contains(mrz.TransliterateAll(a), mrz.Transliterate(b))
}

// votesFor weighs the readings of a line that have the letters and digits of r. One sure reading outweighs two unsure ones.
func (l *Line) votesFor(r ocr.Reading) (weight float64) {
	const leastDoubt = 0.01 // Scores above 0.99 tell nothing apart.
	for _, other := range l.Readings {
		if ocr.Alphanumeric(other.Text) == ocr.Alphanumeric(r.Text) {
			weight += 1 / max(1-other.Score, leastDoubt)
		}
	}
	return weight
}

// rivals returns the readings of a line that lost the vote narrowly, and the second choices of an unsure one.
func (l *Line) rivals() (texts []string) {
	const (
		clearVote = 4   // times the rival's weight. A year that was misread by 20 years won by 2.5.
		unsure    = 0.9 // the score of ten characters of which two are a toss-up
	)
	best := l.Readings[0]
	for _, r := range l.Readings[1:] {
		if ocr.Alphanumeric(r.Text) != ocr.Alphanumeric(best.Text) && clearVote*l.votesFor(r) > l.votesFor(best) {
			texts = append(texts, r.Text)
		}
	}
	if best.Score < unsure {
		texts = append(texts, best.Alternatives...)
	}
	return texts
}

// uprightLines returns the lines that were read, legible or not, in the document's own frame and in original pixels.
func (s *Sheet) uprightLines() []layout.Line {
	var out []layout.Line
	k := s.Picture.Reduction()
	for _, l := range s.Lines {
		if math.Abs(l.Along.Dot(s.Right)) > sidewaysCosine {
			x, y := l.Centre.Dot(s.Right)-l.Long/2, l.Centre.Dot(s.Right.Normal())-l.Short/2
			best := l.Readings[0]
			out = append(out, layout.Line{Text: best.Text, Score: best.Score, Rivals: l.rivals(),
				X: k * x, Y: k * y, W: k * l.Long, H: k * l.Short})
		}
	}
	return out
}
