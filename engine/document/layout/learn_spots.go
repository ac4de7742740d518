package layout

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"unicode"
)

// placedValue is a printedValue in the design's frame.
type placedValue struct {
	printedValue
	of                   *lesson
	left, right, y, size float64
}

func (l *lesson) place(v printedValue) placedValue {
	const half = 0.45 // heights, from the middle of a character to the edge of its box
	line := &l.Lines[v.line]
	left, right := max(line.X, line.xAt(v.from)-half*line.H), min(line.X+line.W, line.xAt(v.to-1)+half*line.H)
	return placedValue{v, l, left, right, line.pointAt(left).y, line.H}
}

// role returns whether a part of a name is Surname or GivenNames, by the known surname or else by the general reader. Anything else
// means that it is both or neither.
func (v placedValue) role() string {
	own, guess := spell(v.of.Lines[v.line].Text[v.from:v.to]), v.of.Guess
	if surname := spell(v.of.Known.Surname); len(surname.letters) > 0 {
		_, isPart := surname.find(own, len(own.letters)/5)
		_, holdsIt := own.find(surname, len(surname.letters)/5)
		switch {
		case isPart:
			return Surname
		case holdsIt:
			return fullName
		}
		return GivenNames
	}

	role := ""
	for _, field := range []string{Surname, GivenNames} {
		name := cmp.Or(guess.Fields[field].Value, guess.Uncertain[field].Value)
		if _, ok := spell(name).find(own, len(own.letters)/5); ok {
			role += field
		}
	}
	return role
}

// spot is a place where the cards of several holders print the same field.
type spot struct {
	field   string
	values  []placedValue
	y, size float64
}

// findSpots returns the places that at least half of the holders share, the most often and most exactly read first.
func findSpots(all []*lesson) (spots []*spot) {
	var values []placedValue
	for _, l := range all {
		for _, v := range l.values {
			values = append(values, l.place(v))
		}
	}
	for _, seed := range values {
		s := &spot{field: seed.field}
		for _, v := range values {
			if v.field == seed.field && math.Abs(v.y-seed.y) < 0.4*seed.size && v.left < seed.right && seed.left < v.right {
				s.values = append(s.values, v)
			}
		}
		s.y, s.size = s.median(func(v placedValue) float64 { return v.y }), s.median(func(v placedValue) float64 { return v.size })
		if 2*s.holders() >= countHolders(all) && s.holders() > 1 {
			spots = append(spots, s)
		}
	}
	slices.SortStableFunc(spots, func(a, b *spot) int { return cmp.Compare(b.worth(), a.worth()) })

	var distinct []*spot
	for _, s := range spots {
		if !slices.ContainsFunc(distinct, func(o *spot) bool { return o.field == s.field && o.overlaps(s) }) {
			distinct = append(distinct, s)
		}
	}
	return distinct
}

func (s *spot) holders() int {
	var of []*lesson
	for _, v := range s.values {
		of = append(of, v.of)
	}
	return countHolders(of)
}

// worth is higher for the print of a value than for its ghost or a signature, which are read less often and less surely.
func (s *spot) worth() (sum float64) {
	for _, v := range s.values {
		sum += v.of.Lines[v.line].Score / float64(1+v.errs)
	}
	return sum
}

func (s *spot) median(of func(placedValue) float64) float64 {
	var all []float64
	for _, v := range s.values {
		all = append(all, of(v))
	}
	slices.Sort(all)
	return all[len(all)/2]
}

func (s *spot) left() float64  { return s.median(func(v placedValue) float64 { return v.left }) }
func (s *spot) right() float64 { return s.median(func(v placedValue) float64 { return v.right }) }
func (s *spot) usualYear() float64 {
	return s.median(func(v placedValue) float64 { return float64(v.year) })
}
func (s *spot) wordOrder() float64 {
	return s.median(func(v placedValue) float64 { return float64(v.words[0]) })
}

// isLeftAligned reports whether the values begin in one place, and agree on that more than on their middle or their end.
func (s *spot) isLeftAligned() bool {
	spread := func(of func(placedValue) float64) (sum float64) {
		usual := s.median(of)
		for _, v := range s.values {
			sum += math.Abs(of(v)-usual) / float64(len(s.values))
		}
		return sum / s.size
	}
	const noise = 0.15 // sizes
	left := spread(func(v placedValue) float64 { return v.left })
	return left < 2*noise && left < noise+spread(func(v placedValue) float64 { return v.right }) &&
		left < noise+spread(func(v placedValue) float64 { return (v.left + v.right) / 2 })
}

func (s *spot) overlaps(o *spot) bool {
	return math.Abs(s.y-o.y) < 0.5*s.size && s.left() < o.right() && o.left() < s.right()
}

func (s *spot) isAmong(chosen map[string][]*spot) bool {
	for _, some := range chosen {
		if slices.ContainsFunc(some, s.overlaps) {
			return true
		}
	}
	return false
}

// addsWordsTo reports whether a spot mostly holds words of the name that none of the others does. A signature adds none.
func (s *spot) addsWordsTo(others []*spot) bool {
	added := 0
	for _, v := range s.values {
		isKnown := slices.ContainsFunc(others, func(o *spot) bool {
			return slices.ContainsFunc(o.values, func(w placedValue) bool { return w.of.Holder == v.of.Holder && slices.Contains(w.words, v.words[0]) })
		})
		if !isKnown {
			added++
		}
	}
	return 2*added > len(s.values)
}

// room returns the box of a spot. That of a name reaches as far as the print around it, because other holders have longer ones.
func (s *spot) room(all []*lesson, chosen map[string][]*spot, mayGrow, growsLeft bool) Box {
	const edge, fourLines = 1050, 4.4 // the card's, and in sizes
	first := slices.MinFunc(s.values, func(a, b placedValue) int { return cmp.Compare(a.left, b.left) }).left
	last := slices.MaxFunc(s.values, func(a, b placedValue) int { return cmp.Compare(a.right, b.right) }).right
	left, top := first-s.size, s.y-s.size/2
	right, bottom := last+2*s.size, top+s.size
	if mayGrow {
		right, bottom = max(right, edge), top+fourLines*s.size
	}
	if growsLeft {
		left = min(left, designWidth-edge)
	}

	// The margin of a value may hold the first letter of a caption that touches it, and the box must end before that.
	const overlap = 0.7 // sizes, which the margins of both may share
	shortest := last
	if !mayGrow {
		shortest -= s.size / 4
	}

	// One picture's neighbour may be a stain, so each edge is the nearest that a second picture bears out.
	var lefts, rights, bottoms []float64
	for _, l := range all {
		own := Box{left, 0, right, bottom} // as edges
		for _, o := range l.neighbours(s, chosen) {
			switch dy := o.middle() - s.y; {
			case math.Abs(dy) < 0.5*s.size && o.right() < first+s.size/2:
				own[0] = max(own[0], min((o.right()+first)/2, first))
			case math.Abs(dy) < 0.5*s.size && o.left() > s.right()-overlap*s.size:
				own[2] = min(own[2], max(o.left()-s.size/4, shortest))
			case dy > 0.5*s.size && o.left() < last && o.right() > first:
				own[3] = min(own[3], max(o.top(), top+s.size))
			}
		}
		lefts = append(lefts, -own[0])
		rights = append(rights, own[2])
		bottoms = append(bottoms, own[3])
	}
	second := func(edges []float64) float64 { return slices.Sorted(slices.Values(edges))[1] }
	left = -second(lefts)
	return Box{left, top, second(rights) - left, second(bottoms) - top}
}

// neighbours returns the print of an example that is not the value of a spot, nor more of that name.
func (l *lesson) neighbours(s *spot, chosen map[string][]*spot) (all []Box) {
	for i := range l.Lines {
		line := &l.Lines[i]
		k := slices.IndexFunc(l.values, func(v printedValue) bool { return v.line == i && v.field == s.field })
		if k < 0 {
			if line.Score >= minLegible || line.W > 3*line.H {
				all = append(all, Box{line.X, line.Y, line.W, line.H})
			}
			continue
		}

		v := l.place(l.values[k])
		own := &spot{values: []placedValue{v}, y: v.y, size: v.size}
		if own.isAmong(chosen) && !own.overlaps(s) {
			all = append(all, Box{v.left, line.Y, v.right - v.left, line.H})
		}
		if before := strings.TrimSpace(line.Text[:v.from]); before != "" {
			all = append(all, Box{line.X, line.Y, line.xAt(len(before)-1) - line.X, line.H})
		}
		if after := strings.TrimSpace(line.Text[v.to:]); len(spell(after).letters) > 1 {
			x := line.xAt(len(line.Text) - len(after))
			all = append(all, Box{x, line.Y, line.X + line.W - x, line.H})
		}
	}
	return all
}

// numberForm returns a pattern for the numbers of a spot, without their punctuation. It has only kinds of characters, because a fixed one could be somebody's.
func (s *spot) numberForm() string {
	const letter, digit, either = "[A-Z]", `\d`, "[A-Z0-9]"
	classOf := func(r byte) string { return map[bool]string{true: digit, false: letter}[isDigit(r)] }
	first := s.values[0].text
	shortest, longest := len(first), len(first)
	isMixed, hasLetters := false, false
	for _, v := range s.values {
		shortest, longest = min(shortest, len(v.text)), max(longest, len(v.text))
		hasLetters = hasLetters || strings.ContainsFunc(v.text, unicode.IsLetter)
		for i := range min(len(v.text), len(first)) {
			isMixed = isMixed || classOf(v.text[i]) != classOf(first[i])
		}
	}

	var pattern string
	repeat := func(class string, least, most int) {
		switch {
		case least != most:
			pattern += fmt.Sprintf("%s{%d,%d}", class, least, most)
		case least > 1:
			pattern += fmt.Sprintf("%s{%d}", class, least)
		default:
			pattern += class
		}
	}
	switch {
	case !hasLetters:
		repeat(digit, shortest, longest)
	case isMixed || shortest != longest:
		repeat(either, shortest, longest)
	default:
		for from, to := 0, 1; to <= len(first); to++ {
			if to == len(first) || classOf(first[to]) != classOf(first[from]) {
				repeat(classOf(first[from]), to-from, to-from)
				from = to
			}
		}
	}
	return pattern
}
