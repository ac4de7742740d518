package layout

import (
	"slices"
	"unicode"
	"unicode/utf8"
)

// spelling is like folded for any script: the letters and digits of a text, with their offsets in it.
type spelling struct {
	letters []rune
	at      []int
}

func spell(text string) (s spelling) {
	for i, r := range text {
		base := baseLetters(r)
		if base == "" && unicode.IsLetter(r) {
			base = string(unicode.ToUpper(r))
		}
		for _, letter := range base {
			s.letters, s.at = append(s.letters, letter), append(s.at, i)
		}
	}
	return s
}

// weight returns how much a text tells. A Han character tells as much as a short word.
func (s spelling) weight() (n int) {
	for _, r := range s.letters {
		n++
		if unicode.Is(unicode.Han, r) {
			n += 2
		}
	}
	return n
}

// isLongEnough reports whether a text is unlikely to be found by chance in a given place.
func (s spelling) isLongEnough() bool { return s.weight() >= 4 }

// span is a part of a text, with the errors by which it differs from what was looked for.
type span struct {
	first, last int // offsets of its first and last character
	errs        int
}

// end returns the offset after the span in its text.
func (s span) end(text string) int {
	_, size := utf8.DecodeRuneInString(text[s.last:])
	return s.last + size
}

// find returns the part of s that is most like a phrase, if it has at most limit errors.
func (s spelling) find(phrase spelling, limit int) (_ span, ok bool) {
	if len(phrase.letters) == 0 || len(s.letters) < max(len(phrase.letters)-limit, 1) {
		return span{}, false
	}
	type cell struct{ errs, start int }
	row := make([]cell, len(s.letters)+1) // the best way to end the phrase so far after each letter of s
	for j := range row {
		row[j].start = j
	}
	for _, letter := range phrase.letters {
		diagonal := row[0]
		row[0].errs++
		for j, own := range s.letters {
			best := diagonal
			if own != letter {
				best.errs++
			}
			for _, c := range []cell{row[j], row[j+1]} {
				if c.errs+1 < best.errs {
					best = cell{c.errs + 1, c.start}
				}
			}
			diagonal, row[j+1] = row[j+1], best
		}
	}

	least := slices.MinFunc(row[1:], func(a, b cell) int { return a.errs - b.errs }).errs
	end := len(row) - 1
	for row[end].errs != least { // Of equal ones, the longest has a misread last letter instead of none.
		end--
	}
	if least > limit || row[end].start >= end {
		return span{}, false
	}
	return span{s.at[row[end].start], s.at[end-1], least}, true
}

// xAt returns where the character at an offset of the text stands.
func (l *Line) xAt(offset int) float64 {
	if len(l.Places) == len(l.Text) && offset < len(l.Places) {
		return l.X + l.W*l.Places[offset]
	}
	const padding = 0.2 // heights, at each end
	share := (float64(utf8.RuneCountInString(l.Text[:offset])) + 0.5) / float64(max(utf8.RuneCountInString(l.Text), 1))
	return l.X + padding*l.H + share*(l.W-2*padding*l.H)
}

// pointAt returns the point of the line's middle at x.
func (l *Line) pointAt(x float64) point { return point{x, l.Y + l.H/2 + l.Slope*(x-l.X-l.W/2)} }
