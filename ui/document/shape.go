package document

import (
	"cmp"
	"slices"
	"unicode"

	"github.com/go-text/typesetting/bidi"
	"github.com/go-text/typesetting/font"
	"github.com/go-text/typesetting/font/opentype"
	"github.com/go-text/typesetting/harfbuzz"
	"github.com/go-text/typesetting/language"
	"github.com/go-text/typesetting/segmenter"
	classes "golang.org/x/text/unicode/bidi"
)

// maxPiece is how many characters are shaped at once. It keeps the time linear in the length of a paragraph.
const maxPiece = 2000

// glyph is a shaped glyph. Its lengths are in ems.
type glyph struct {
	face            *face
	text            string // what a reader gets who copies the glyph
	advance, dx, dy float32
	id              uint16
	level           uint8 // its bidi level: odd is right to left
	flagged         bool  // it is part of a code point that stands for a character
	// A line should break before a word, and can break before a grapheme.
	startsWord, startsGrapheme bool
}

// face is a typeface as one document uses it.
type face struct {
	*typeface
	metrics *font.Face
	shaper  *harfbuzz.Font
}

// shaper turns the texts of one document into glyphs.
type shaper struct {
	fonts   *Fonts
	builtIn [mono + 1][]*typeface // for each cut, in order of preference
	broken  map[string]bool       // the paths of fonts to leave out
	faces   map[*typeface]*face
	chosen  map[choice]*face
	missing map[rune]bool
	err     error // the first failure of a font

	buffer    *harfbuzz.Buffer
	bidi      bidi.Paragraph
	segmenter segmenter.Segmenter
}

type choice struct {
	char rune
	cut  cut
}

func newShaper(fonts *Fonts, broken map[string]bool) (*shaper, error) {
	all, err := fonts.builtIn()
	if err != nil {
		return nil, err
	}
	s := &shaper{fonts: fonts, broken: broken, faces: map[*typeface]*face{}, chosen: map[choice]*face{}, missing: map[rune]bool{},
		buffer: harfbuzz.NewBuffer()}
	for c := range s.builtIn {
		s.builtIn[c] = append(slices.DeleteFunc(slices.Clone(all), func(t *typeface) bool { return t.cut != cut(c) }), all...)
	}
	return s, nil
}

// faceFor returns the preferred font that has a glyph for r, or nil.
func (s *shaper) faceFor(r rune, c cut) *face {
	f, ok := s.chosen[choice{r, c}]
	if !ok {
		if f = s.firstWith(r, s.builtIn[c]); f == nil {
			folder, _ := s.fonts.folder()
			f = s.firstWith(r, folder)
		}
		s.chosen[choice{r, c}] = f
	}
	return f
}

func (s *shaper) firstWith(r rune, candidates []*typeface) *face {
	for _, t := range candidates {
		if s.broken[t.path] || !s.has(t, r) {
			continue
		}
		if s.faces[t] == nil {
			s.faces[t] = &face{typeface: t}
		}
		return s.faces[t]
	}
	return nil
}

func (s *shaper) has(t *typeface, r rune) bool {
	var id font.GID
	s.err = cmp.Or(s.err, guard(t.path, func() error {
		id, _ = t.NominalGlyph(r)
		return nil
	}))
	return id != 0
}

// shape returns the glyphs of a paragraph in logical order.
func (s *shaper) shape(paragraph string, c cut, rightToLeft bool) []glyph {
	runes, flagged := reveal(paragraph, func(r rune) bool {
		if s.faceFor(r, c) == nil {
			s.missing[r] = true
			return false
		}
		return true
	})
	glyphs := make([]glyph, 0, len(runes))
	for len(runes) > 0 {
		n := len(runes)
		if n > maxPiece {
			for n = maxPiece; n > maxPiece/2 && runes[n-1] != ' '; {
				n--
			}
		}
		glyphs = s.shapePiece(glyphs, runes[:n], flagged[:n], c, rightToLeft)
		runes, flagged = runes[n:], flagged[n:]
	}
	return glyphs
}

// character is what is known about a character before it is shaped.
type character struct {
	run
	startsWord, startsGrapheme bool
}

// run is what the characters that are shaped together have in common.
type run struct {
	face    *face
	script  language.Script
	level   uint8
	flagged bool
}

func (s *shaper) shapePiece(glyphs []glyph, runes []rune, flagged []bool, c cut, rightToLeft bool) []glyph {
	chars := make([]character, len(runes))
	s.segmenter.Init(runes)
	for it := s.segmenter.LineIterator(); it.Next(); {
		chars[it.Line().Offset].startsWord = true
	}
	for it := s.segmenter.GraphemeIterator(); it.Next(); {
		chars[it.Grapheme().Offset].startsGrapheme = true
	}
	s.setLevels(chars, runes, flagged, rightToLeft)
	last := run{face: s.faceFor(' ', c), script: language.Common}
	for i, r := range runes {
		ch := &chars[i]
		ch.face, ch.script, ch.flagged = s.faceFor(r, c), language.LookupScript(r), flagged[i]
		if ch.script == language.Common || ch.script == language.Inherited {
			ch.script = last.script
		}
		// A mark or a joiner takes effect only in the font of its letter.
		if isJoiner(r) || !ch.startsGrapheme && s.has(last.face.typeface, r) {
			ch.face = last.face
		}
		if flagged[i] && r == '[' {
			ch.startsWord = true
		}
		last = ch.run
	}
	for start, end := 0, 0; start < len(runes); start = end {
		for end < len(runes) && chars[end].run == chars[start].run {
			end++
		}
		s.err = cmp.Or(s.err, guard(chars[start].face.path, func() error {
			glyphs = s.shapeRun(glyphs, runes, chars, start, end)
			return nil
		}))
	}
	return glyphs
}

// setLevels applies the Unicode bidirectional algorithm.
func (s *shaper) setLevels(chars []character, runes []rune, flagged []bool, rightToLeft bool) {
	direction := bidi.LeftToRight
	if rightToLeft {
		direction = bidi.RightToLeft
	}
	// A code point in brackets is read from left to right, like a Latin word.
	runes = slices.Clone(runes)
	for i := range runes {
		if flagged[i] {
			runes[i] = 'x'
		}
	}
	runs := s.bidi.Segment(runes, direction)
	for n := range runs.NumRuns() {
		r := runs.Run(n)
		// The library joins a number within right-to-left text (level 2) to the left-to-right text next to it (level 0).
		isMixed, inNumber := !rightToLeft && r.IsLeftToRight(), r.Level == 2
		for i := r.Start; i < r.End; i++ {
			inNumber = inNumber && isInNumber(runes, i)
			switch {
			case !isMixed:
				chars[i].level = uint8(r.Level)
			case inNumber || isArabicNumber(runes, i):
				chars[i].level = 2
			}
		}
	}
}

func isInNumber(runes []rune, i int) bool {
	switch bidiClass(runes[i]) {
	case classes.EN, classes.AN, classes.ET, classes.NSM:
		return true
	case classes.CS, classes.ES:
		return i+1 < len(runes) && unicode.IsDigit(runes[i+1])
	}
	return false
}

func isArabicNumber(runes []rune, i int) bool {
	digit := func(i int) bool { return i >= 0 && i < len(runes) && bidiClass(runes[i]) == classes.AN }
	return digit(i) || digit(i-1) && digit(i+1)
}

// shapeRun appends the glyphs of runes[start:end].
func (s *shaper) shapeRun(glyphs []glyph, runes []rune, chars []character, start, end int) []glyph {
	r, b := chars[start].run, s.buffer
	if r.face.shaper == nil {
		r.face.metrics = font.NewFace(r.face.Font)
		r.face.shaper = harfbuzz.NewFont(r.face.metrics)
	}
	b.Clear()
	b.Props = harfbuzz.SegmentProperties{Direction: harfbuzz.LeftToRight, Script: r.script}
	if r.level%2 == 1 {
		b.Props.Direction = harfbuzz.RightToLeft
	}
	b.AddRunes(runes, start, end-start)
	// Optional ligatures would only make names and ids harder to compare letter by letter.
	b.Shape(r.face.shaper, []harfbuzz.Feature{{Tag: opentype.MustNewTag("liga"), End: harfbuzz.FeatureGlobalEnd}})
	if r.level%2 == 1 {
		b.Reverse()
	}
	em := float32(r.face.Upem())
	for i, next := 0, 0; i < len(b.Info); i = next {
		from, to := b.Info[i].Cluster, end
		for next < len(b.Info) && b.Info[next].Cluster == from {
			next++
		}
		if next < len(b.Info) {
			to = b.Info[next].Cluster
		}
		// The glyphs of a cluster stand for one of its characters each, and the last one for the rest.
		for k := i; k < next; k++ {
			text := runes[min(from+k-i, to):min(from+k-i+1, to)]
			if k == next-1 {
				text = runes[min(from+k-i, to):to]
			}
			glyphs = append(glyphs, glyph{face: r.face, id: uint16(b.Info[k].Glyph), text: visual(text, r.level), level: r.level, flagged: r.flagged,
				advance: float32(b.Pos[k].XAdvance) / em, dx: float32(b.Pos[k].XOffset) / em, dy: float32(b.Pos[k].YOffset) / em,
				startsWord: k == i && chars[from].startsWord, startsGrapheme: k == i && chars[from].startsGrapheme})
		}
	}
	return glyphs
}

// visual returns a glyph's characters from left to right. Viewers reverse right-to-left text as a whole when they copy it.
func visual(text []rune, level uint8) string {
	if level%2 == 1 && len(text) > 1 {
		text = slices.Clone(text)
		slices.Reverse(text)
	}
	return string(text)
}
