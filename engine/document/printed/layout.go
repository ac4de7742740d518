package printed

import (
	"context"
	"maps"
	"math"
	"slices"
	"strings"
	"sync"

	"gatehouse/engine/document/layout"
	"gatehouse/engine/document/mrz"
)

// ReadByLayout returns the fields that interpret finds on a sheet without an MRZ. The general recogniser reads the numbers, the doubtful
// lines in their type, and every line that gives a value. It reads the other doubtful lines only if something is then missing.
func (s *Sheet) ReadByLayout(ctx context.Context, interpret func([]layout.Line) layout.Reading) layout.Reading {
	small := smallType * s.valueHeight()
	s.read(ctx, func(l *Line) bool {
		return l.hasNumber() || l.Ratio() <= longRatio && !l.isProse() && l.isDoubtful() && l.Short >= small
	})
	read := s.readValues(ctx, interpret)
	readMore := func(wanted func(*Line) bool) {
		if s.read(ctx, wanted) {
			read = s.readValues(ctx, interpret)
		}
	}
	if len(read.Fields) > 0 && (read.Type == "" || read.Issuer == "") { // A heading may say them.
		readMore(func(l *Line) bool {
			return l.isDoubtful() && !l.isProse() && l.Short >= small && !looksLikeMRZ(l.first.Text)
		})
	}
	lacks := func(field string) bool { return read.Fields[field].Value == "" }
	if slices.ContainsFunc([]string{layout.Surname, layout.GivenNames, layout.Birth, layout.Number}, lacks) ||
		lacks(layout.Expiry) && !read.Lifelong || read.Type == "" {
		readMore(s.doubtfulLines())
	}
	if lacks(layout.Surname) { // The first reader lacks signs, such as those of the caption "[a] Name".
		readMore(func(l *Line) bool { return l.names != "" })
	}
	return read
}

// ReadDoubtful reads the numbers and what the first reader is not sure of. It leaves out prose, unless that may be a value's caption, and
// lines that are too long for a document's field.
func (s *Sheet) ReadDoubtful(ctx context.Context) { s.read(ctx, s.doubtfulLines()) }

func (s *Sheet) doubtfulLines() func(*Line) bool {
	captions := map[*Line]bool{}
	for _, l := range s.Lines {
		if !l.isProse() {
			captions[s.captionLine(l)] = true
		}
	}
	return func(l *Line) bool {
		return (captions[l] || !l.isProse()) && l.Ratio() < 2*longRatio && (l.hasNumber() || l.isDoubtful() && !looksLikeMRZ(l.first.Text))
	}
}

// readValues interprets the sheet until no value comes from a rough or a contested line.
func (s *Sheet) readValues(ctx context.Context, interpret func([]layout.Line) layout.Reading) layout.Reading {
	for {
		read := interpret(s.uprightLines())
		values := append(slices.Collect(maps.Values(read.Fields)), layout.Value{Printed: read.LifelongText})
		isValue := func(l *Line) bool { return l.holds(values...) }
		if !s.read(ctx, isValue) && !s.voteOnValues(ctx, read) {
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

// uprightLines returns the lines that were read, legible or not, in the document's own frame and in original pixels.
func (s *Sheet) uprightLines() []layout.Line {
	const foreignShare = 0.25                 // Blur makes the first reader give up on one letter of a Latin name.
	const legibleScore, captionBox = 0.8, 0.6 // The type of other lines shows in their text, or in their box.
	digits := sync.OnceValue(s.digitHeight)
	smallBox := captionBox * s.valueHeight()
	var out []layout.Line
	k := s.Picture.Reduction()
	for _, l := range s.Lines {
		if isSentence := l.isProse() && l.Ratio() > 3*longRatio; !isSentence && math.Abs(l.Along.Dot(s.Right)) > sidewaysCosine {
			x, y := l.Centre.Dot(s.Right)-l.Long/2, l.Centre.Dot(s.Right.Normal())-l.Short/2
			text, score := l.forLayout()
			out = append(out, layout.Line{
				Text:    spellIl(text),
				Score:   score,
				Rivals:  l.rivals(),
				Foreign: l.first.Unknown >= foreignShare,
				Hidden:  !l.rough && !l.isProse() && s.fadesIntoGlare(l),
				Small:   score < legibleScore && l.Short > smallBox && s.letterHeight(l) < smallerType*digits(),
				X:       k * x, Y: k * y, W: k * l.Long, H: k * l.Short})
		}
	}
	return out
}

// forLayout returns a line's text and score. The first reader may lower the score, and may supply a blurred caption, but never a value.
func (l *Line) forLayout() (text string, score float64) {
	const sure, noValue = 0.95, 0.79 // Layouts take values from 0.8.
	switch best := l.Readings[0]; {
	case l.first.Unknown == 1 && l.first.Score > sure && len(best.Text) > 1 && best.Text == mrz.Transliterate(best.Text):
		return best.Text, min(best.Score, minTextScore) // another script or an ornament, read as Latin letters
	case l.isProse() && l.first.Unknown == 0 && best.Score < min(l.first.Score, noValue) && captionOf(best.Text) == "":
		return l.first.Text, min(l.first.Score, noValue)
	default:
		return best.Text, best.Score * (1 - best.Unknown)
	}
}
