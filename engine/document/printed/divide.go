package printed

import (
	"cmp"
	"context"
	"regexp"
	"slices"
	"strings"

	"gatehouse/engine/document/geom"
	"gatehouse/engine/document/ocr"
)

// Sizes of type, relative to the capitals of the same line. Small letters have about 0.72.
const (
	// smallerType is a caption wherever small letters are not to be expected.
	smallerType = 0.8
	// smallLetters is less than most fonts give them.
	smallLetters = 0.68
	// muchSmallerType is a caption anywhere.
	muchSmallerType = 0.6
)

// typeRun is a stretch of a line in one type.
type typeRun struct {
	blots
	isCaption bool
}

// numberedField matches the start of a licence's line. Such a number is too short to be read apart from its value.
var numberedField = regexp.MustCompile(`^\d\d?[a-e]?([.,) ]\D|[A-Z]{2})|^\d[a-e]?[.,) ]`)

// DivideByType separates the captions that the detector has joined to their values. It goes by the height and the weight of the ink,
// because a caption that is small enough to be joined is often too small to be read, and its remains pass for a part of the value.
func (s *Sheet) DivideByType(ctx context.Context) {
	s.divideLines(ctx, func(*Line) bool { return true })
}

func (s *Sheet) divideLines(ctx context.Context, wanted func(*Line) bool) {
	small := smallType * s.valueHeight()
	var lines []*Line
	for _, l := range s.Lines {
		parts := []*Line{l}
		// Trying to divide a few lines of a letter would cost more than a whole passport.
		isRunningText := l.isProse() && !l.hasNumber() && l.Ratio() >= 2*longRatio
		mayBeJoined := l.rough && l.Short >= small && l.IsAlong(s.Right) && !isRunningText
		if mayBeJoined && wanted(l) && !numberedField.MatchString(l.first.Text) && !looksLikeMRZ(l.first.Text) {
			parts = s.divide(ctx, l)
		}
		lines = append(lines, parts...)
	}
	slices.SortStableFunc(lines, func(a, b *Line) int { return cmp.Compare(b.Short, a.Short) })
	s.Lines = lines
}

// divide returns the parts of a line, or the line itself if it has one type or reads better as a whole.
func (s *Sheet) divide(ctx context.Context, l *Line) []*Line {
	whole := l.Box
	if s.IsFlipped(whole) {
		whole.Along = whole.Along.Times(-1)
	}
	runs := typeRuns(blotsIn(s.Picture, whole), l.hasNumber())
	if len(runs) < 2 {
		return []*Line{l}
	}
	parts := NewSheet(ctx, s.work, s.View, boxesOf(runs, whole), s.Right).Lines
	slices.SortFunc(parts, func(a, b *Line) int { return cmp.Compare(a.frame.left, b.frame.left) })
	value := slices.MaxFunc(parts, func(a, b *Line) int { return cmp.Compare(a.valueRank(), b.valueRank()) })
	if !l.readsBetterAs(parts) || s.losesCharacter(ctx, l, value) {
		return []*Line{l}
	}
	return parts
}

// valueRank is highest for the part of a line that has the most digits, or else is large and legible.
func (l *Line) valueRank() float64 {
	if l.isNumeric() {
		return l.Short * float64(len(ocr.DigitsOf(l.first.Text)))
	}
	return l.Short * l.first.Score
}

// readsBetterAs reports whether the first reader bears out a division, which would otherwise risk a value's first or last character.
func (l *Line) readsBetterAs(parts []*Line) bool {
	const noise = 0.02 // of a score, between two crops
	var texts []string
	dates, best := 0, 0.0
	for _, part := range parts {
		texts = append(texts, part.first.Text)
		dates += len(datesIn(part.first.Text, true))
		best = max(best, part.first.Score)
	}
	divided := strings.Join(texts, "\n")
	return best >= l.first.Score-noise && dates >= len(datesIn(l.first.Text, true)) && !cutNumber.MatchString(divided)
}

// particle matches the start of a name such as "van Dijk", whose small letters are as low as a caption.
var particle = regexp.MustCompile(`^(\p{Ll}{1,3}[ '-]?){1,2}\p{Lu}`)

// losesCharacter reports whether the general recogniser takes something for a part of the value that the division has cut off. Thin
// or faint letters fall apart into blots as low as a caption's.
func (s *Sheet) losesCharacter(ctx context.Context, l, value *Line) bool {
	const (
		few           = 2         // characters
		longestSeries = 3         // letters in a number
		legible, sure = 0.9, 0.98 // scores
	)
	s.readCrops(ctx, []*Line{l, value}, (*Line).usualCrop)
	whole, kept := l.Readings[0], strings.Fields(value.Readings[0].Text)
	isClear := whole.Score > legible && isBeyondDoubt(whole)
	if len(kept) == 0 || !l.hasNumber() && isClear && particle.MatchString(whole.Text) {
		return true
	}
	agreed := isClear && resemblance(plain(l.first.Text), plain(whole.Text), 0, 1) == 1
	isSlight := l.Long-value.Long < 1.2*l.Short
	text, digits := value.Readings[0].Text, len(ocr.DigitsOf(whole.Text))
	isBareNumber := whole.Score > legible && len(plain(whole.Text))-digits <= longestSeries
	switch {
	case !l.hasNumber() && (agreed || whole.Score > sure) && l.names == "" && len(strings.Fields(whole.Text)) <= len(kept):
		return plain(whole.Text) != plain(text) // The cut lies inside a clear word.
	case (isSlight || isBareNumber) && len(datesIn(text, true)) == 0 && digits > len(ocr.DigitsOf(text)):
		return true
	}
	for i, word := range strings.Fields(whole.Text) {
		lost, found := strings.CutSuffix(plain(word), plain(kept[0]))
		fitsValue := !l.hasNumber() || ocr.DigitsOf(lost) == lost || agreed && len(lost) == few && lost[0] != 'N' // a series, and not No or Nr
		if found && lost != "" && len(lost) <= few && fitsValue && (i > 0 || isSlight || agreed) {
			return true
		}
	}
	return false
}

// cutNumber matches digits on both sides of a division.
var cutNumber = regexp.MustCompile(`\d\n\d`)

// typeRuns divides a line's ink into captions and the rest. numeric says that the line has a date or a number.
func typeRuns(all blots, numeric bool) (runs []typeRun) {
	const space, lighter = 0.4, 0.7 // of the capitals' height and darkness
	capitals := all.capitals()
	if len(capitals) == 0 {
		return nil
	}
	tall, dark := capitals.typical()
	isLow := func(b blot) bool { // Two rows of a caption are as high as a broken letter, but wider.
		return b.height() < smallerType*tall || b.piece < smallerType*tall && b.width() > 1.1*tall
	}
	done := 0
	for from := 0; from < len(all); from++ {
		if from > 0 && all[from].left-all[from-1].right < space*tall {
			continue
		}
		to := from
		for to < len(all) && (isLow(all[to]) || all[to].piece < muchSmallerType*tall || all[to].darkness < lighter*dark) {
			to++
		}
		for to > from && !isLow(all[to-1]) { // It may be the value's first character.
			to--
		}
		if to == from || !all[from:to].isCaptionBetween(all[done:from], all[to:], numeric) {
			continue
		}
		if from > done {
			runs = append(runs, typeRun{all[done:from], false})
		}
		runs = append(runs, typeRun{all[from:to], true})
		from, done = to, to
	}
	if done < len(all) {
		runs = append(runs, typeRun{all[done:], false})
	}
	return runs
}

// isCaptionBetween reports whether low blots are in another type than their neighbours, and are not small letters as in "van",
// punctuation or a faint character.
func (all blots) isCaptionBetween(before, after blots, numeric bool) bool {
	const letter, word, phrase, dot = 1.0, 1.5, 3.2, 0.33 // in capitals' heights
	value := after
	if len(value) == 0 {
		value = before
	}
	if len(value.capitals()) == 0 {
		return false
	}
	tall, dark := value.capitals().typical()
	usual, _ := value.typical()
	height, darkness := all.typical()
	r, weight := all.extent(), min(darkness/dark, 1)
	width, size := r.width()/tall, height/tall*weight
	switch {
	case value.extent().width() < word*tall, height > smallerType*tall:
		return false
	case len(before) > 0:
		return numeric && (width > phrase || width > word && height < muchSmallerType*usual)
	case width < letter: // The box may reach into the caption next to it.
		return height > dot*tall && size < muchSmallerType && (r.left == 0 || r.height() < smallerType*usual)
	}
	return width > phrase || height*weight < smallerType*usual && (numeric || height < smallLetters*tall)
}

// boxesOf returns a box for each run of a line, with the detector's margin as far as the neighbours leave room. It leaves out a
// caption's stray letter.
func boxesOf(runs []typeRun, line geom.Box) (boxes []geom.Box) {
	const margin = inkRows / 5
	k := line.Short / inkRows
	for i, run := range runs {
		ink := run.extent()
		if run.isCaption && ink.width() < inkRows/2 {
			continue
		}
		r := pageRect{0, max(ink.top-margin, 0), line.Long / k, min(ink.bottom+margin, inkRows)}
		if run.isCaption {
			r.top, r.bottom = ink.top-margin/2, ink.bottom+margin/2
		}
		if i > 0 {
			r.left = min(ink.left, max(ink.left-margin, runs[i-1].extent().right+1))
		}
		if i+1 < len(runs) {
			r.right = max(ink.right, min(ink.right+margin, runs[i+1].extent().left-1))
		}
		b := line
		b.Centre = line.Corners()[0].Add(line.Along.Times(k * (r.left + r.right) / 2)).Add(line.Across().Times(k * (r.top + r.bottom) / 2))
		b.Long, b.Short = k*r.width(), k*r.height()
		boxes = append(boxes, b)
	}
	return boxes
}
