package printed

import (
	"context"
	"maps"
	"math"
	"slices"
	"strings"
	"sync"

	"gatehouse/engine/document/geom"
	"gatehouse/engine/document/layout"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/document/ocr"
)

// ReadByLayout returns the fields that interpret finds on a sheet without an MRZ. The general recogniser reads the doubtful
// lines in the type of values, and every line that gives a value. It reads the other doubtful lines only if something is then missing.
func (s *Sheet) ReadByLayout(ctx context.Context, interpret func([]layout.Line) layout.Reading) layout.Reading {
	small := smallType * s.valueHeight()
	s.read(ctx, func(l *Line) bool {
		return l.isDoubtful() && (l.hasNumber() || (l.Ratio() <= longRatio && !l.isProse() && l.Short >= small))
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
	switch {
	case slices.ContainsFunc([]string{layout.Surname, layout.GivenNames, layout.Birth, layout.Number}, lacks), read.Type == "":
		readMore(s.doubtfulLines())
	case lacks(layout.Expiry) && !read.Lifelong:
		readMore(s.datesAndCaptions(read))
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

// datesAndCaptions returns whether a line may be an expiry that a reading lacks, or its caption.
func (s *Sheet) datesAndCaptions(read layout.Reading) func(*Line) bool {
	wanted := map[*Line]bool{}
	for _, l := range s.Lines {
		if l.hasNumber() && !l.holds(read.Fields[layout.Birth], read.Fields[layout.Number]) {
			wanted[l] = true
			if caption := s.captionLine(l); caption != nil && caption.isDoubtful() {
				wanted[caption] = true
			}
		}
	}
	return func(l *Line) bool { return wanted[l] || (l.names == fieldExpiry && l.isDoubtful()) }
}

// readValues interprets the sheet until no value comes from a rough or a contested line.
func (s *Sheet) readValues(ctx context.Context, interpret func([]layout.Line) layout.Reading) layout.Reading {
	for {
		read := interpret(s.uprightLines())
		values := slices.AppendSeq([]layout.Value{{Printed: read.LifelongText}}, maps.Values(read.Fields))
		values = slices.AppendSeq(values, maps.Values(read.Uncertain))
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
	for _, l := range s.levelLines() {
		line := s.upright(l)
		line.Rivals, line.Foreign = l.rivals(), l.first.Unknown >= foreignShare
		line.CutOff = s.reachesEdge(l)
		if !l.rough && !l.isProse() {
			line.Hidden, line.HiddenBelow = s.isBesideCover(l)
			line.Hidden = line.Hidden || s.fadesIntoGlare(l)
		}
		line.Small = line.Score < legibleScore && l.Short > smallBox && s.letterHeight(l) < smallerType*digits()
		out = append(out, line)
	}
	return out
}

// reachesEdge reports whether less than a letter's gap lies between an end of a line and the edge of the picture.
func (s *Sheet) reachesEdge(l *Line) bool {
	const gap = 0.1 // of the height of its box, which includes a margin
	half := l.Along.Times(l.Long/2 + gap*l.Short)
	left, right := l.Centre.Sub(half), l.Centre.Add(half)
	return s.LeavesPicture(geom.Quad{left, right, right, left})
}

// levelLines returns the lines that may be a card's captions and values.
func (s *Sheet) levelLines() []*Line {
	return slices.DeleteFunc(slices.Clone(s.Lines), func(l *Line) bool {
		isSentence := l.isProse() && l.Ratio() > 3*longRatio
		return isSentence || math.Abs(l.Along.Dot(s.Right)) <= sidewaysCosine
	})
}

// upright returns a line's text and place, without what takes a look at its pixels.
func (s *Sheet) upright(l *Line) layout.Line {
	k, down := s.Picture.Reduction(), s.Right.Normal()
	read := l.forLayout()
	return layout.Line{
		Text:   spellIl(read.Text),
		Places: read.Places,
		Score:  read.Score,
		Slope:  l.Along.Dot(down) / l.Along.Dot(s.Right),
		X:      k * (l.Centre.Dot(s.Right) - l.Long/2),
		Y:      k * (l.Centre.Dot(down) - l.Short/2),
		W:      k * l.Long,
		H:      k * l.Short,
	}
}

// forLayout returns a line's text and score. The first reader may lower the score, and may supply a blurred caption, but never a value.
func (l *Line) forLayout() ocr.Reading {
	const sure, noValue = 0.95, 0.79 // Layouts take values from 0.8.
	best := l.Readings[0]
	switch {
	case l.first.Unknown == 1 && l.first.Score > sure && len(best.Text) > 1 && best.Text == mrz.Transliterate(best.Text):
		best.Score = min(best.Score, minTextScore) // another script or an ornament, read as Latin letters
	case l.isProse() && l.first.Unknown == 0 && best.Score < min(l.first.Score, noValue) && captionOf(best.Text) == "":
		best = l.first
		best.Score = min(best.Score, noValue)
	default:
		best.Score *= 1 - best.Unknown
	}
	return best
}
