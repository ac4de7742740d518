package printed

import (
	"context"
	"slices"
	"time"

	"gatehouse/engine/document/geom"
	"gatehouse/engine/document/layout"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/document/ocr"
	"gatehouse/engine/picture"
)

// Fit returns the learned layout whose design the sheet shows, or nil. The first reader is enough for marks in Latin letters. whole is the
// picture that the sheet is a view of.
func (s *Sheet) Fit(ctx context.Context, c *layout.Catalogue, own []*layout.Layout, whole *picture.Picture) *layout.Fit {
	var cyrillic, others []*layout.Layout
	for _, l := range own {
		if l.IsCyrillic() {
			cyrillic = append(cyrillic, l)
		} else if l.IsLearned() {
			others = append(others, l)
		}
	}

	fit := c.Fit(s.roughLines(), others)
	if fit == nil && slices.ContainsFunc(others, (*layout.Layout).HasForeignMarks) && s.read(ctx, (*Line).isMostlyForeign) {
		s.read(ctx, func(*Line) bool { return s.isHan })
		fit = c.Fit(s.roughLines(), others)
	}
	if fit == nil && cyrillic != nil && slices.ContainsFunc(s.Lines, (*Line).isMostlyForeign) {
		fit = c.Fit(s.romanisedLines(ctx, whole), cyrillic)
	}
	return fit
}

// romanisedLines is roughLines with each word that may be Cyrillic as a speller reads it.
func (s *Sheet) romanisedLines(ctx context.Context, whole *picture.Picture) []layout.Line {
	r := s.clone().cyrillicRespelling(whole, "")
	for _, l := range r.levelLines() {
		if r.mayBeName(l) && !l.isPlainlyLatin() {
			r.replace(l, r.spell(ctx, l))
		}
	}
	return r.roughLines()
}

func (l *Line) isMostlyForeign() bool { return l.first.Unknown >= 0.25 }

func (s *Sheet) roughLines() (all []layout.Line) {
	for _, l := range s.levelLines() {
		all = append(all, s.upright(l))
	}
	return all
}

// ReadByBoxes reads the lines in the boxes of a fit, and no others. Like RespellNames, it also returns the names that a speller is
// certain of. whole is the picture that the sheet is a view of.
func (s *Sheet) ReadByBoxes(ctx context.Context, fit *layout.Fit, whole *picture.Picture, today time.Time) (_ layout.Reading, certain []string) {
	usesOf := func() map[*Line]layout.Use {
		uses, lines := map[*Line]layout.Use{}, s.levelLines()
		for i, use := range fit.Uses(s.roughLines()) {
			uses[lines[i]] = use
		}
		return uses
	}
	uses := usesOf()
	s.divideLines(ctx, func(l *Line) bool { return uses[l].Protrudes })
	uses = usesOf()

	r, isCyrillic := s.cyrillicRespelling(whole, fit.Issuer()), false
	for _, l := range s.Lines {
		s.isHan = s.isHan || uses[l].Script == layout.Han
		if uses[l].Script == layout.Cyrillic && !l.isPlainlyLatin() {
			own := r.spell(ctx, l)
			own.Legible = own.Certain // No MRZ would notice a wrong letter.
			r.replace(l, own)
			isCyrillic = true
		}
	}
	s.read(ctx, func(l *Line) bool { return uses[l].IsValue })
	interpret := func(lines []layout.Line) layout.Reading { return fit.Read(lines, today) }
	read := s.readValues(ctx, interpret)
	if read.Fields[layout.Number].Value == "" && s.cutOutNumber(ctx, fit) {
		read = s.readValues(ctx, interpret)
	}
	switch {
	case isCyrillic:
		return r.inOwnLetters(read)
	case AlphabetOf(fit.Issuer()).Script == ocr.Cyrillic || fit.Issuer() == "":
		return read, nil
	}
	return s.RespellNames(ctx, whole, read, interpret)
}

// cutOutNumber replaces the line of a number that is joined to a caption by the number alone, and reports whether there was one. A legible
// line stays, because then the doubt is about the number's own characters.
func (s *Sheet) cutOutNumber(ctx context.Context, fit *layout.Fit) bool {
	const legible = 0.8 // Layouts take values from this score.
	i, from, to, ok := fit.JoinedNumber(s.roughLines())
	if !ok {
		return false
	}
	whole := s.levelLines()[i]
	if s.upright(whole).Score >= legible {
		return false
	}

	part := whole.Box
	if s.IsFlipped(part) {
		part.Along = part.Along.Times(-1)
	}
	part.Centre = part.Centre.Add(part.Along.Times(part.Long * (from + to - 1) / 2))
	part.Long *= to - from
	alone := NewSheet(ctx, s.work, s.View, []geom.Box{part}, s.Right).Lines
	s.Lines = append(slices.DeleteFunc(slices.Clone(s.Lines), func(l *Line) bool { return l == whole }), alone...)
	s.read(ctx, func(l *Line) bool { return slices.Contains(alone, l) })
	return true
}

func (s *Sheet) cyrillicRespelling(whole *picture.Picture, state string) respelling {
	r := respelling{s, whole, AlphabetOf(state), mrz.RomanisationOf("").Write}
	if r.alphabet.Script != ocr.Cyrillic {
		r.alphabet = anyCyrillic()
	}
	return r
}

// LinesToLearn returns the lines as a learned layout will see them, and with every possible value read. script is that of the holder's name.
func (s *Sheet) LinesToLearn(ctx context.Context, whole *picture.Picture, script string) []layout.Line {
	s = s.clone()
	small := smallType * s.valueHeight()
	s.isHan = script == layout.Han
	s.read(ctx, func(l *Line) bool {
		return s.isHan || l.isMostlyForeign() || l.hasNumber() || (l.Short >= small && !l.isProse() && l.isDoubtful())
	})
	if script == layout.Cyrillic {
		return s.romanisedLines(ctx, whole)
	}
	return s.roughLines()
}

// ToWholePicture returns where a point of the lines that a layout has got lies in the whole picture.
func (s *Sheet) ToWholePicture(x, y float64) geom.Vec {
	return s.Right.Times(x).Add(s.Right.Normal().Times(y)).Times(1 / s.Picture.Reduction()).Through(s.ToWhole)
}
