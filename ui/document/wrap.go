package document

import "slices"

// style is the look of a text.
type style struct {
	cut    cut
	size   float64 // in points, like all lengths on a page
	colour colour
}

// leading is the height of a line in ems. It leaves room for stacked Vietnamese accents and for Arabic.
const leading = 1.45

// shaped is a paragraph whose lines are not yet broken.
type shaped struct {
	style
	glyphs      []glyph // in logical order
	rightToLeft bool
}

// line is a line of text.
type line struct {
	style
	glyphs []glyph // from left to right
	// toRight aligns the line to the right.
	toRight bool
}

func (l line) height() float64 { return l.size * leading }

func (l line) width() float64 { return advance(l.glyphs) * l.size }

func advance(glyphs []glyph) (ems float64) {
	for _, g := range glyphs {
		ems += float64(g.advance)
	}
	return ems
}

// text shapes a text, which has no paragraphs if it is empty.
func (s *shaper) text(text string, st style) (all []shaped) {
	if text == "" {
		return nil
	}
	for _, p := range paragraphs(text) {
		rightToLeft := isRightToLeft(p)
		all = append(all, shaped{st, s.shape(p, st.cut, rightToLeft), rightToLeft})
	}
	return all
}

// extent returns the widths of the longest word and of the longest paragraph.
func extent(text []shaped) (word, paragraph float64) {
	for _, p := range text {
		start := 0
		for i := 1; i <= len(p.glyphs); i++ {
			if i == len(p.glyphs) || p.glyphs[i].startsWord {
				word, start = max(word, advance(trimSpaces(p.glyphs[start:i]))*p.size), i
			}
		}
		paragraph = max(paragraph, advance(p.glyphs)*p.size)
	}
	return word, paragraph
}

func trimSpaces(glyphs []glyph) []glyph {
	for len(glyphs) > 0 && glyphs[len(glyphs)-1].text == " " {
		glyphs = glyphs[:len(glyphs)-1]
	}
	return glyphs
}

// wrap breaks a text into lines of at most the given width. It reorders the glyphs in place.
func wrap(text []shaped, width float64) (lines []line) {
	for _, p := range text {
		for rest := p.glyphs; ; {
			n := fitting(rest, width/p.size)
			lines = append(lines, line{p.style, reorder(trimSpaces(rest[:n])), p.rightToLeft && n < len(p.glyphs)})
			if rest = rest[n:]; len(rest) == 0 {
				break
			}
		}
	}
	return lines
}

// fitting returns how many glyphs go on a line: whole words if possible, and at least one grapheme.
func fitting(glyphs []glyph, ems float64) int {
	const rounding = 1e-3
	word, grapheme := 0, 0
	for i, g := range glyphs {
		if g.startsGrapheme {
			grapheme = i
		}
		if g.startsWord {
			word = i
		}
		if ems -= float64(g.advance); ems > -rounding || g.text == " " {
			continue
		}
		if word > 0 {
			return word
		}
		if grapheme > 0 {
			return grapheme
		}
	}
	return len(glyphs)
}

// reorder puts a line into visual order, by rule L2 of the Unicode bidirectional algorithm. Levels do not exceed
// two, because embeddings and overrides never reach the algorithm.
func reorder(glyphs []glyph) []glyph {
	for level := uint8(2); level > 0; level-- {
		for start := 0; start < len(glyphs); start++ {
			end := start
			for end < len(glyphs) && glyphs[end].level >= level {
				end++
			}
			slices.Reverse(glyphs[start:end])
			start = end
		}
	}
	return glyphs
}
