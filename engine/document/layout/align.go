package layout

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"
)

// sighting is a place in a picture where a mark's text is printed.
type sighting struct {
	mark, line  int
	first, last point
	weight      float64
	isClear     bool // the text is long and nearly exact
}

// alignment is the way in which a picture's lines fit some marks.
type alignment struct {
	toDesign affine
	inPlace  []sighting
	pairs    []pair // from which refine has made toDesign
	// isContradicted means that a mark stands clearly elsewhere, as on another edition.
	isContradicted bool
}

func (a alignment) weight() (sum float64) {
	for _, s := range a.inPlace {
		sum += s.weight
	}
	return sum
}

func sight(marks []mark, lines []Line) (all []sighting) {
	const clearWeight, clearShare = 6, 8 // letters, and letters for each error
	spellings := make([]spelling, len(lines))
	for i := range lines {
		spellings[i] = spell(lines[i].Text)
	}
	for m := range marks {
		phrase := spell(marks[m].Text)
		n := len(phrase.letters)
		for i := range lines {
			l := &lines[i]
			if at, ok := spellings[i].find(phrase, (n-1)/3); ok && at.last > at.first {
				all = append(all, sighting{
					mark:    m,
					line:    i,
					first:   l.pointAt(l.xAt(at.first)),
					last:    l.pointAt(l.xAt(at.last)),
					weight:  float64(phrase.weight()) * (1 - 2*float64(at.errs)/float64(n)),
					isClear: phrase.weight() >= clearWeight && clearShare*at.errs <= n,
				})
			}
		}
	}
	slices.SortStableFunc(all, func(a, b sighting) int { return cmp.Compare(b.weight, a.weight) })
	return all
}

// align returns the alignment that puts the most of the marks' text in place. Each of the clearest sightings is tried as its start.
func align(marks []mark, lines []Line) (best alignment) {
	const starts = 6
	all := sight(marks, lines)
	for _, start := range all[:min(len(all), starts)] {
		a := alignment{inPlace: []sighting{start}}
		for _, tolerance := range []float64{2.5, 1.5, 1, 1} {
			if len(a.inPlace) > 0 {
				a.toDesign = fitAffine(pairsOf(marks, a.inPlace))
				a.inPlace = inPlace(marks, all, a.toDesign, tolerance)
			}
		}
		if a.weight() > best.weight() && a.toDesign.isPlausible() {
			best = a
		}
	}

	near := inPlace(marks, all, best.toDesign, 2)
	elsewhere := slices.DeleteFunc(all, func(s sighting) bool {
		return !s.isClear || slices.ContainsFunc(near, func(o sighting) bool { return o.mark == s.mark || (o.line == s.line && o.weight >= s.weight) })
	})
	best.isContradicted = slices.ContainsFunc(elsewhere, func(s sighting) bool {
		for i, l := range lines { // A card repeats words, so the mark has moved only if its own place cannot hold it.
			isOther := slices.ContainsFunc(elsewhere, func(o sighting) bool { return o.line == i })
			if !isOther && marks[s.mark].mayBe(l.through(best.toDesign)) {
				return false
			}
		}
		return true
	})
	return best
}

// mayBe reports whether a line in the design's frame could be the mark, however badly it was read.
func (m mark) mayBe(l Line) bool {
	if !m.isUnder(l, m.At[3]) {
		return false
	}
	phrase, text := spell(m.Text), spell(l.Text)
	if len(text.letters) < len(phrase.letters) { // The line may be a part of it.
		phrase, text = text, phrase
	}
	limit := len(phrase.letters) / 2
	if l.Score >= sureScore {
		limit = len(phrase.letters) / 3
	}
	_, isLike := text.find(phrase, limit)
	return isLike || l.Score < minScore
}

// lacksWordIn reports whether a legible line that spans the mark has nothing like one of its words, as another edition's title may.
func (m mark) lacksWordIn(l Line) bool {
	const shortest = 5 // letters
	if l.Score < minScore || l.X > m.At.left() || l.X+l.W < m.At.right() {
		return false
	}
	return slices.ContainsFunc(strings.Fields(m.Text), func(text string) bool {
		word := spell(text)
		_, isLike := spell(l.Text).find(word, len(word.letters)/2)
		return len(word.letters) >= shortest && !isLike
	})
}

// isUnder reports whether a line in the design's frame passes the middle of the mark within a distance.
func (m mark) isUnder(l Line, distance float64) bool {
	x := (m.At.left() + m.At.right()) / 2
	return x >= l.X && x <= l.X+l.W && math.Abs(l.pointAt(x).y-m.At.middle()) <= distance
}

// isConvincing reports whether enough of the marks are in place, and few have other print in theirs. Large ones count more: they are legible
// in any usable picture, whereas the small "Date of birth" is on every card.
func (a alignment) isConvincing(f *file, lines []Line) bool {
	const fewestLetters, leastShare, mostAgainst, legible = 16, 0.25, 0.2, 0.9
	const word, captionSize = 6, 0.9 // letters, and a share of the values' size
	valueSize, top := math.Inf(1), math.Inf(1)
	for _, r := range f.Fields {
		valueSize, top = min(valueSize, r.Size), min(top, r.Boxes[0].top())
	}

	var letters, all, found, against float64
	for i, m := range f.Marks {
		n := float64(spell(m.Text).weight())
		weight := n * m.At[3] * m.At[3]
		letters, all = letters+n, all+weight
		replaced := 0.0 // the score of other print in its place
		own := slices.IndexFunc(a.inPlace, func(s sighting) bool { return s.mark == i })
		for k, l := range lines {
			if own >= 0 && a.inPlace[own].line != k { // The rows of a caption in two languages overlap.
				continue
			}
			l = l.through(a.toDesign)
			if m.isUnder(l, m.At[3]/2) && (!m.mayBe(l) || m.lacksWordIn(l)) {
				replaced = max(replaced, l.Score)
			}
		}

		isHeading, isCaption := m.At.middle() < top && m.At[3] > smallType*valueSize, m.At[3] < captionSize*valueSize
		hasOtherHeading := isHeading && replaced > 0
		hasOtherCaption := isCaption && replaced >= sureScore
		switch {
		case n >= word && (hasOtherHeading || hasOtherCaption):
			return false
		case own >= 0:
			found += weight
		case replaced >= legible: // It may be a value that most holders share.
			against += weight
		}
	}
	return a.weight() >= min(fewestLetters, letters/2) && found >= leastShare*all && against <= mostAgainst*found
}

// isPlausible reports whether a map keeps a card upright and about in its shape.
func (t affine) isPlausible() bool {
	const most = 0.3
	return t[0][0] > 0 && math.Abs(t[1][1]/t[0][0]-1) < most && max(math.Abs(t[0][1]), math.Abs(t[1][0])) < most*t[0][0]
}

func pairsOf(marks []mark, all []sighting) (pairs []pair) {
	for _, s := range all {
		at, weight := marks[s.mark].At, math.Sqrt(s.weight)
		pairs = append(pairs, pair{s.first, point{at.left(), at.middle()}, weight}, pair{s.last, point{at.right(), at.middle()}, weight})
	}
	return pairs
}

// inPlace returns for each mark the best sighting that a map puts on it.
func inPlace(marks []mark, all []sighting, t affine, tolerance float64) (found []sighting) {
	const across, down = 1.5, 0.6 // heights. A lost letter moves an end.
	for _, s := range all {
		at := marks[s.mark].At
		first, last := t.apply(s.first), t.apply(s.last)
		dx, dy := max(math.Abs(first.x-at.left()), math.Abs(last.x-at.right())), math.Abs((first.y+last.y)/2-at.middle())
		isNew := !slices.ContainsFunc(found, func(o sighting) bool { return o.mark == s.mark })
		if isNew && dx < tolerance*(across*at[3]+0.05*at[2]) && dy < tolerance*down*at[3] {
			found = append(found, s)
		}
	}
	return found
}

// refine adds what the marks cannot tell if only a heading is legible: the lines that have the place and the length of the others.
func (a *alignment) refine(marks []mark, lines []Line) {
	all := slices.Clone(a.inPlace)
	for range 2 {
		for m := range marks {
			at := marks[m].At
			for i := range lines {
				l, ends := lines[i].through(a.toDesign), 0.45*lines[i].H
				isFree := !slices.ContainsFunc(all, func(s sighting) bool { return s.mark == m || s.line == i })
				if isFree && math.Abs(l.Y+l.H/2-at.middle()) < 0.5*at[3] && max(math.Abs(l.X-at.left()), math.Abs(l.X+l.W-at.right())) < 1.5*at[3] {
					own := &lines[i]
					all = append(all, sighting{mark: m, line: i, first: own.pointAt(own.X + ends), last: own.pointAt(own.X + own.W - ends), weight: 2})
				}
			}
		}
		a.pairs = pairsOf(marks, all)
		a.toDesign = fitAffine(a.pairs)
	}
}

// settle adds the rows of the values, because marks in a heading say little about the far end of a card. A line counts if it begins in
// a box, has its size, and is nearer to it than to any other row.
func (a *alignment) settle(fields map[string]rule, lines []Line) {
	const reach, weight = 0.6, 2 // sizes, and as much as a short mark
	for range 2 {
		pairs := slices.Clone(a.pairs)
		for _, field := range slices.Sorted(maps.Keys(fields)) {
			r := fields[field]
			for _, b := range r.Boxes {
				for i := range lines {
					l, y := lines[i].through(a.toDesign), b.top()+r.Size/2
					isLegible := l.Text != "" && l.Score >= minScore
					beginsAtBox := math.Abs(l.X-b.left()) < 2*r.Size && math.Abs(l.pointAt(l.X).y-y) <= reach*r.Size
					if !isLegible || !r.hasSizeOf(l) || !beginsAtBox {
						continue
					}

					s, _ := clip(&l, b, r.Size)
					x := l.xAt(min(s.from, len(l.Text)-1))
					from := lines[i].pointAt(lines[i].X + (x-l.X)/l.W*lines[i].W)
					if r.Start != 0 && math.Abs(x-r.Start) < 2*reach*r.Size {
						x = r.Start
					}
					pairs = append(pairs, pair{from, point{x, y}, weight})
				}
			}
		}
		a.toDesign = fitAffine(pairs)
	}
}
