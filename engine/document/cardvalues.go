package document

import (
	"cmp"
	"context"
	"maps"
	"math"
	"slices"
	"strings"

	"gatehouse/engine/document/layout"
	"gatehouse/engine/document/mrz"
)

// readByLayout returns the fields that interpret finds on a sheet without an MRZ. The general recogniser reads the doubtful lines in
// the type of values, every line that gives a value, and the small print only while a field is missing.
func (s *sheet) readByLayout(ctx context.Context, interpret func([]layout.Line) layout.Reading) layout.Reading {
	small := smallType * s.valueHeight()
	s.read(ctx, 1, func(l *line) bool { return l.isDoubtful() && l.short >= small && l.ratio() <= longRatio })
	read := s.readValues(ctx, interpret)
	if slices.ContainsFunc([]string{layout.Surname, layout.Birth, layout.Number}, func(f string) bool { return read.Fields[f].Value == "" }) {
		s.readDoubtful(ctx)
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
func (s *sheet) valueHeight() float64 {
	numeric := slices.DeleteFunc(slices.Clone(s.lines), func(l *line) bool { return !l.isNumeric() })
	if len(numeric) == 0 {
		return 0
	}
	return numeric[len(numeric)/2].short
}

// readDoubtful reads all that the first reader is not sure of. It squeezes the long lines, which are mostly headings or captions.
func (s *sheet) readDoubtful(ctx context.Context) {
	s.read(ctx, 1, func(l *line) bool { return l.isDoubtful() && l.ratio() <= longRatio })
	s.read(ctx, narrowStretch, func(l *line) bool { return l.isDoubtful() && !looksLikeMRZ(l.first.text) })
}

// readValues interprets the sheet until no value comes from a rough or a contested line.
func (s *sheet) readValues(ctx context.Context, interpret func([]layout.Line) layout.Reading) layout.Reading {
	for {
		read := interpret(s.uprightLines())
		isValue := func(l *line) bool { return l.holds(slices.Collect(maps.Values(read.Fields))...) }
		if !s.read(ctx, 1, isValue) && !s.voteOnValues(ctx, read) {
			return read
		}
	}
}

// holds reports whether a line may be where one of the values was read.
func (l *line) holds(values ...layout.Value) bool {
	text := l.readings[0].text
	return slices.ContainsFunc(values, func(v layout.Value) bool {
		if len(v.Printed) < 2 || len(text) < 2 {
			return v.Printed != "" && slices.Contains(strings.Fields(text), v.Printed)
		}
		return strings.Contains(text, v.Printed) || strings.Contains(v.Printed, text)
	})
}

// voteOnValues reads names and uncertain numbers again unless both recognisers agree on them, and lets the readings vote. No check digit
// will catch an error in them, and a name can lose a letter without any doubt. It reports whether there were any.
func (s *sheet) voteOnValues(ctx context.Context, read layout.Reading) bool {
	const fewDigits = 5 // of a date that has lost one
	contested := slices.DeleteFunc(s.legibleLines(), func(l *line) bool {
		best := l.readings[0]
		uncertain := len(best.alternatives) > 0 && (len(digitsOf(best.text)) >= fewDigits || l.holds(read.Fields[layout.Number]))
		disputed := l.holds(read.Fields[layout.Surname], read.Fields[layout.GivenNames]) && (len(best.alternatives) > 0 || !isSameName(best.text, l.first.text))
		return l.rough || l.reread || len(read.Fields) == 0 || !uncertain && !disputed
	})
	s.rereadLines(ctx, contested...)
	for _, l := range contested {
		votes := &line{readings: slices.Clone(l.readings)}
		slices.SortStableFunc(l.readings, func(a, b reading) int { // The recogniser drops spaces, and rarely invents them.
			return cmp.Or(cmp.Compare(votes.votesFor(b), votes.votesFor(a)), strings.Count(b.text, " ")-strings.Count(a.text, " "))
		})
	}
	return len(contested) > 0
}

// isSameName reports whether two texts have the same words, accents aside.
func isSameName(a, b string) bool {
	return slices.Contains(mrz.TransliterateAll(a), mrz.Transliterate(b))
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
		if math.Abs(l.u.dot(s.right)) > sidewaysCosine {
			x, y := l.c.dot(s.right)-l.long/2, l.c.dot(s.right.normal())-l.short/2
			best := l.readings[0]
			out = append(out, layout.Line{Text: best.text, Score: best.score, Rivals: l.rivals(),
				X: k * x, Y: k * y, W: k * l.long, H: k * l.short})
		}
	}
	return out
}
