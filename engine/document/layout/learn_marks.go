package layout

import (
	"cmp"
	"math"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// designWidth is the width of a learned design's print.
const designWidth = 1000

// alignLessons moves the lessons into one frame, and returns those that show the commonest design.
func alignLessons(all []*lesson) (aligned []*lesson) {
	all = slices.DeleteFunc(slices.Clone(all), func(l *lesson) bool {
		return !slices.ContainsFunc(l.values, func(v printedValue) bool { return v.field == fullName || v.field == Birth || v.field == Number })
	})
	var reference *lesson
	most := 0.0
	for _, l := range all {
		marks, sum := l.wholeLines(), 0.0
		for _, o := range all {
			if o.Holder != l.Holder {
				sum += math.Sqrt(align(marks, o.Lines).weight())
			}
		}
		if sum > most {
			reference, most = l, sum
		}
	}
	if reference == nil {
		return nil
	}

	reference.normalise()
	aligned = alignAll(reference.wholeLines(), all)
	if marks := learnMarks(aligned); len(marks) >= fewestMarks { // They have the legible captions of all pictures.
		aligned = alignAll(marks, all)
	}
	return aligned
}

func alignAll(marks []mark, all []*lesson) (aligned []*lesson) {
	const leastWeight = 12
	for _, l := range all {
		if a := align(marks, l.Lines); a.weight() >= leastWeight {
			a.refine(marks, l.Lines)
			l.move(a.toDesign)
			aligned = append(aligned, l)
		}
	}
	return aligned
}

func (l *lesson) move(t affine) {
	for i := range l.Lines {
		l.Lines[i] = l.Lines[i].through(t)
	}
}

// normalise moves the legible print into the design's frame, and makes it level.
func (l *lesson) normalise() {
	left, top := math.Inf(1), math.Inf(1)
	right := math.Inf(-1)
	var slope, length float64
	for _, line := range l.Lines {
		if line.Score >= minLegible && line.W > 3*line.H {
			left, top = min(left, line.X), min(top, line.Y)
			right = max(right, line.X+line.W)
			slope, length = slope+line.Slope*line.W, length+line.W
		}
	}
	if length > 0 {
		k := designWidth / (right - left)
		turn := k * slope / length
		l.move(affine{{k, turn, -k*left - turn*top}, {-turn, k, turn*left - k*top}})
	}
}

// word is a word of a line that is none of its holder's known values.
type word struct {
	line     *Line
	from, to int
}

// wordsOfAnyScript takes each character of Chinese and Japanese for a word, because they have no spaces.
var wordsOfAnyScript = regexp.MustCompile(`[\p{Han}\p{Hiragana}\p{Katakana}]|[\p{Latin}\p{Greek}\p{Cyrillic}\pM\d]+`)

// words returns the words of each line. A zero word stands for one that may be somebody's data.
func (l *lesson) words() (lines [][]word) {
	name := strings.Fields(strings.ReplaceAll(l.Known.Name, ",", " "))
	for i := range l.Lines {
		line := &l.Lines[i]
		var words []word
		for _, at := range wordsOfAnyScript.FindAllStringIndex(line.Text, -1) {
			for _, v := range l.values { // The detector may have joined it to its caption.
				if v.line == i && v.from < at[1] && at[0] < v.to {
					at[1] = max(at[0], v.from)
				}
			}
			text := line.Text[at[0]:at[1]]
			isName := slices.ContainsFunc(name, func(part string) bool { return slices.Equal(spell(part).letters, spell(text).letters) })
			if text == "" || isName || line.isJoined || countFunc(text, unicode.IsDigit) > 1 {
				words = append(words, word{})
			} else {
				words = append(words, word{line, at[0], at[1]})
			}
		}
		lines = append(lines, words)
	}
	return lines
}

// marksOf returns a mark for each run of words that are kept.
func marksOf(words []word, keep func(word) bool) (marks []mark) {
	const long = 14 // bytes. Glare, or the detector, may divide a longer mark.
	for from, to := 0, 0; from < len(words); from = max(to, from+1) {
		to = from
		for to < len(words) && words[to].line != nil && keep(words[to]) {
			if w := words[to]; w.from-words[from].from >= long && len(w.line.Text)-w.from >= long/2 {
				break
			}
			to++
		}
		if to == from {
			continue
		}
		l, text := words[from].line, words[from].line.Text[words[from].from:words[to-1].to]
		s := spell(text)
		if s.isLongEnough() && len(text) <= maxPhrase {
			left, right := l.xAt(words[from].from+s.at[0]), l.xAt(words[from].from+s.at[len(s.at)-1])
			if at := (Box{left, l.pointAt((left+right)/2).y - l.H/2, right - left, l.H}); at.isValid() {
				marks = append(marks, mark{text, at})
			}
		}
	}
	return marks
}

// wholeLines returns all print of one example as marks, to align the others with it.
func (l *lesson) wholeLines() (marks []mark) {
	for _, words := range l.words() {
		marks = append(marks, marksOf(words, func(w word) bool { return w.line.Score >= minLegible })...)
	}
	return marks
}

// learnMarks returns the print that the cards share. Each of its words stands in the same place on the cards of several holders, and no
// card clearly has another there, as it would if that were a place of birth.
func learnMarks(all []*lesson) (marks []mark) {
	type rated struct {
		mark
		weight float64
	}
	var candidates []rated
	for _, l := range all {
		for _, words := range l.words() {
			for _, m := range marksOf(words, func(w word) bool { return isShared(w, all) }) {
				c := rated{mark: m}
				for _, o := range all {
					for _, s := range inPlace([]mark{m}, sight([]mark{m}, o.Lines), affine{{1, 0, 0}, {0, 1, 0}}, 1) {
						c.weight += s.weight
					}
				}
				candidates = append(candidates, c)
			}
		}
	}

	slices.SortStableFunc(candidates, func(a, b rated) int { return cmp.Compare(b.weight, a.weight) })
	for _, c := range candidates {
		isCovered := slices.ContainsFunc(marks, func(m mark) bool {
			return math.Abs(m.At.middle()-c.At.middle()) < 0.6*min(m.At[3], c.At[3]) && m.At.left() < c.At.right() && c.At.left() < m.At.right()
		})
		if !isCovered && len(marks) < mostMarks {
			marks = append(marks, c.mark)
		}
	}
	return marks
}

func isShared(w word, all []*lesson) bool {
	own := spell(w.line.Text[w.from:w.to])
	at := w.line.pointAt((w.line.xAt(w.from) + w.line.xAt(w.to-1)) / 2)
	var with []*lesson
	for _, l := range all {
		for i := range l.Lines {
			line := &l.Lines[i]
			if line.isJoined || at.x < line.X || at.x > line.X+line.W || math.Abs(line.pointAt(at.x).y-at.y) > 0.4*w.line.H {
				continue
			}
			var near strings.Builder
			for k, r := range line.Text {
				if x := line.xAt(k); x > w.line.xAt(w.from)-w.line.H && x < w.line.xAt(w.to-1)+w.line.H {
					near.WriteRune(r)
				}
			}
			found, isLike := spell(near.String()).find(own, len(own.letters)/2)
			switch {
			case isLike && 4*found.errs <= len(own.letters):
				with = append(with, l)
			case !isLike && own.isLongEnough() && line.Score >= sureScore:
				return false
			}
		}
	}
	// Relatives share a parent's name. What looks like a value must therefore be on nearly every card.
	n := countHolders(with)
	return n >= fewestHolders && (!w.isInValuesType(all) || 4*n > 3*countHolders(all))
}

// holdsValue reports whether a mark begins in the box of a name. Relatives share a surname, and its look-alikes are not known.
func (f *file) holdsValue(m mark) bool {
	const reach = 6 // sizes
	for field, r := range f.Fields {
		if isName(field) && slices.ContainsFunc(r.Boxes, func(b Box) bool {
			return m.At.left() > b.left() && m.At.left() < b.left()+reach*r.Size && math.Abs(m.At.middle()-b.top()-r.Size/2) < r.Size/3
		}) {
			return true
		}
	}
	return false
}

// isInValuesType reports whether a word has the size of a name, and stands among the fields.
func (w word) isInValuesType(all []*lesson) bool {
	const rowsAbove = 3 // heights, for a parent's name above the holder's
	return slices.ContainsFunc(all, func(l *lesson) bool {
		return slices.ContainsFunc(l.values, func(v printedValue) bool {
			value := &l.Lines[v.line]
			return v.field == fullName && math.Abs(w.line.H/value.H-1) < 0.2 && w.line.Y > value.Y-rowsAbove*value.H
		})
	})
}
