package layout

import (
	"math"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"
)

// edgeReach is how far a character may stand from where the design has it, in sizes. It is about the width of one: values are printed
// after the blank card, the alignment has an error, and so has the place at which the recogniser sees a character.
const edgeReach = 0.6

// cut is a place where a number may begin or end.
type cut struct {
	at int // an offset in the text of its line
	// isClear means that a space, a sign or the start of a word in small letters shows it, and not only the box's edge.
	isClear bool
}

// numberBox returns the number's box as far as the first mark in its right half. Layouts of release 0.7.0 reach over a caption that touches it.
func (f *Fit) numberBox() Box {
	r := f.layout.file.Fields[Number]
	b := r.Boxes[0]
	for _, m := range f.layout.file.Marks {
		if math.Abs(m.At.middle()-b.top()-r.Size/2) < r.Size/2 && m.At.left() > b.left()+r.Boxes[0][2]/2 {
			b[2] = min(b[2], m.At.left()-r.Size/4-b.left())
		}
	}
	return b
}

// JoinedNumber returns the line in which the number is joined to other print, and the number's ends as shares of its length. An illegible
// caption lowers the score of the whole line, so that part is worth reading alone.
func (f *Fit) JoinedNumber(lines []Line) (line int, from, to float64, ok bool) {
	p, size := f.catalogue.newPage(f.layout, time.Time{}), f.layout.file.Fields[Number].Size
	if p.patterns[Number] == nil || !f.layout.HasBox(Number) {
		return 0, 0, 0, false
	}
	moved, b := f.move(lines), f.numberBox()
	inside := linesIn(moved, b, size)
	if len(inside) == 0 {
		return 0, 0, 0, false
	}

	l := inside[0]
	l.Score = 1
	printed := p.numberIn(inside[:1], b, size).Printed
	before, after, isFound := strings.Cut(l.Text, printed)
	if printed == "" || !isFound || before+after == "" {
		return 0, 0, 0, false
	}

	// The cut lies a little over half a character beyond the middle of the outer ones.
	first, last := l.xAt(len(before)), l.xAt(len(before)+len(printed)-1)
	margin := 0.6 * (last - first) / float64(max(len(printed)-1, 1))
	from, to = 0, 1
	if before != "" {
		from = max(0, (first-margin-l.X)/l.W)
	}
	if after != "" {
		to = min(1, (last+margin-l.X)/l.W)
	}
	for &moved[line] != l {
		line++
	}
	return line, from, to, from < to
}

// numberIn returns the only text in a box that has the layout's pattern. The detector joins a caption that touches a number to it, and
// no edge is exact enough to part them, so the pattern chooses among the places near the edges. Print further inside belongs to the number.
func (p *page) numberIn(inside []*Line, b Box, size float64) candidate {
	for n := range inside {
		row, last := joinRow(inside[:n+1]), inside[n]
		var all, clear []candidate
		for _, start := range startsIn(inside[0], b, size) {
			for _, end := range endsIn(last, b, size) {
				found := p.candidates(row.excerpt(start.at, len(row.Text)-len(last.Text)+end.at), Number)
				all = append(all, found...)
				if start.isClear && end.isClear {
					clear = append(clear, found...)
				}
			}
		}

		for _, some := range [][]candidate{all, clear} {
			if len(some) > 0 && !slices.ContainsFunc(some, func(c candidate) bool { return c.Value.Value != some[0].Value.Value }) {
				return some[0]
			}
		}
		if len(all) > 0 {
			break
		}
	}
	return candidate{}
}

// joinRow returns the text of some lines as one line, with a rival for each of theirs.
func joinRow(lines []*Line) Line {
	row := *lines[0]
	row.Places, row.Rivals = nil, nil
	var texts []string
	for _, l := range lines {
		texts = append(texts, l.Text)
		row.Score, row.Hidden = min(row.Score, l.Score), row.Hidden || l.Hidden
		row.CutOff = row.CutOff || l.CutOff
	}
	row.Text = strings.Join(texts, " ")

	for i, l := range lines {
		for _, rival := range l.Rivals {
			row.Rivals = append(row.Rivals, strings.Join(slices.Concat(texts[:i], []string{rival}, texts[i+1:]), " "))
		}
	}
	return row
}

// excerpt returns some bytes of a line as a line of their own. Its rivals are cut likewise, or a caption would hide that they differ.
func (l Line) excerpt(from, to int) *segment {
	whole, rivals := l.Text, l.Rivals
	l.Text, l.Rivals = narrow(whole[from:max(from, to)]), nil
	own := spell(l.Text)
	for _, rival := range rivals {
		if at, ok := spell(rival).find(own, len(own.letters)/3); ok && len(own.letters) < len(spell(whole).letters) {
			rival = rival[at.first:at.end(rival)]
		}
		l.Rivals = append(l.Rivals, rival)
	}
	return &segment{line: &l, to: len(l.Text)}
}

// startsIn returns the places in a line where the number of a box may begin.
func startsIn(l *Line, b Box, size float64) (all []cut) {
	clipped, _ := clip(l, b, size) // It knows what ends a caption, such as a colon.
	for _, at := range spell(l.Text).at {
		if start, ok := cutAt(l.Text, at); ok && l.xAt(at) > b.left()-edgeReach*size {
			all = append(all, start)
		}
		if at >= clipped.from && !mayBeFixedPrint(l.Text[at], (l.xAt(at)-b.left())/size) {
			break
		}
	}
	return all
}

// endsIn returns the places in a line where the number of a box may end.
func endsIn(l *Line, b Box, size float64) (all []cut) {
	isOpen := b.right() > designWidth
	for _, at := range slices.Backward(spell(l.Text).at) {
		_, n := utf8.DecodeRuneInString(l.Text[at:])
		if strings.HasPrefix(l.Text[at+n:], ")") { // of a check digit
			n++
		}
		if end, ok := cutAt(l.Text, at+n); ok && (isOpen || l.xAt(at) < b.right()+edgeReach*size) {
			all = append(all, end)
		}
		if !mayBeFixedPrint(l.Text[at], (b.right()-l.xAt(at))/size) {
			break
		}
	}
	return all
}

// mayBeFixedPrint reports whether a character that stands some sizes inside a box may be of the caption next to it. A digit is rather a
// part of a number that is longer than those which the layout has seen.
func mayBeFixedPrint(first byte, depth float64) bool {
	return depth < 0 || (depth < edgeReach && !isDigit(first))
}

// cutAt returns the cut at an offset of a text, or false if that lies within a word in small letters.
func cutAt(text string, at int) (_ cut, ok bool) {
	isCharacter := func(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) }
	before, _ := utf8.DecodeLastRuneInString(text[:at])
	next, n := utf8.DecodeRuneInString(text[at:])
	afterNext, _ := utf8.DecodeRuneInString(text[at+n:])
	if unicode.IsLetter(before) && unicode.IsLower(next) {
		return cut{}, false
	}
	isAtWord := unicode.IsLower(before) || unicode.IsLower(next) || (unicode.IsLetter(next) && unicode.IsLower(afterNext))
	return cut{at, isAtWord || !isCharacter(before) || !isCharacter(next)}, true
}
