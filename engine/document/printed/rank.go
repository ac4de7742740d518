package printed

import (
	"cmp"
	"math"
	"slices"
	"strings"
	"unicode"

	"gatehouse/engine/document/mrz"
	"gatehouse/engine/document/ocr"
)

// rankedLine is a line with its resemblance to the search text, from 0 to 1.
type rankedLine struct {
	line       *Line
	similarity float64
}

// rankLines ranks the lines by their first reading's resemblance to any of the texts.
func (s *Sheet) rankLines(texts ...string) (ranked []rankedLine) {
	const lookAlike, around = 0.3, 0.08 // A bare value ranks above a sentence that contains it.
	for _, l := range s.Lines {
		k, skimmed := rankedLine{line: l}, ocr.Alphanumeric(l.first.Text)
		for _, t := range texts {
			k.similarity = max(k.similarity, resemblance(skimmed, t, lookAlike, around))
		}
		if !looksLikeMRZ(l.first.Text) {
			ranked = append(ranked, k)
		}
	}
	slices.SortStableFunc(ranked, func(a, b rankedLine) int { return cmp.Compare(b.similarity, a.similarity) })
	return ranked
}

// resemblance returns how well want matches the best-fitting substring of a skimmed text, from 0 to 1.
// A confusable character costs lookAlike, and each character outside the substring costs around.
func resemblance(skimmed, want string, lookAlike, around float64) float64 {
	if want = ocr.Alphanumeric(want); want == "" {
		return 0
	}
	row := make([]float64, len(skimmed)+1)
	for k := range row {
		row[k] = around * float64(k)
	}
	for i := range len(want) {
		diagonal := row[0]
		row[0]++
		for k := range len(skimmed) {
			change := 1.0
			if skimmed[k] == want[i] {
				change = 0
			} else if mrz.Confusable(skimmed[k], want[i]) {
				change = lookAlike
			}
			diagonal, row[k+1] = row[k+1], min(diagonal+change, row[k+1]+1, row[k]+0.7)
		}
	}
	cost := math.Inf(1)
	for k, c := range row {
		cost = min(cost, c+around*float64(len(skimmed)-k))
	}
	return max(0, 1-cost/float64(len(want)))
}

// mayCaptionName reports whether the first reader saw something like the caption of a name. The limits are set on the tuning pictures
// by the captions that only the general recogniser understood.
func (l *Line) mayCaptionName() bool {
	text := ocr.Alphanumeric(l.first.Text)
	if len(text) < len("PRENOM") {
		return resemblance(text, "NOM", 1, 0) > 0.6 || resemblance(text, "NAME", 1, 0) > 0.6
	}
	least := 0.45
	if l.first.Score < 0.7 { // Illegible print resembles much by chance.
		least = 0.55
	}
	words := []string{"SURNAME", "LASTNAME", "APELLIDO", "GIVENNAME", "FIRSTNAME", "FORENAME", "PRENOM", "NOMBRE", "VORNAME"}
	return l.Ratio() < 2*longRatio && slices.ContainsFunc(words, func(w string) bool { return resemblance(text, w, 1, 0) > least })
}

// isNumeric reports whether the first reader saw a date or a number.
func (l *Line) isNumeric() bool {
	text := ocr.Alphanumeric(l.first.Text)
	n := len(ocr.DigitsOf(text))
	return n >= 4 && len(text) >= 6 && 3*n >= len(text) && !looksLikeMRZ(l.first.Text)
}

// isDoubtful reports whether the general recogniser may well read a line otherwise than the first reader did.
func (l *Line) isDoubtful() bool {
	const sure = 0.95
	return l.first.Score < sure || l.first.Unknown > 0
}

// valueHeight returns the median height of the dates and numbers, which are values in any language, or 0.
func (s *Sheet) valueHeight() float64 {
	numeric := slices.DeleteFunc(slices.Clone(s.Lines), func(l *Line) bool { return !l.isNumeric() })
	if len(numeric) == 0 {
		return 0
	}
	return numeric[len(numeric)/2].Short
}

const (
	// longRatio is about how many times as wide as it is high a value of 20 capitals is.
	longRatio = 12
	// smallType is the height of a box, relative to that of the dates, below which it holds a caption.
	smallType = 0.8
)

// isProse reports whether the first reader saw mostly small letters that are no name, as in a caption or a sentence.
func (l *Line) isProse() bool {
	text, small := l.first.Text, 0
	for _, r := range text {
		if unicode.IsLower(r) {
			small++
		}
	}
	return 2*small > len(text) && (strings.Contains(text, "/") || slices.ContainsFunc(strings.Fields(text), func(word string) bool {
		return len(word) > len("van") && unicode.IsLower(rune(word[0]))
	}))
}

// hasNumber reports whether a line may hold a date, a number or a group of its digits. A blurred caption has a few digits by chance.
func (l *Line) hasNumber() bool {
	n := len(ocr.DigitsOf(l.first.Text))
	return (n >= 6 || n >= 3 && !l.isProse()) && !looksLikeMRZ(l.first.Text)
}
