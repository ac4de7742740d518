package ocr

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"
)

const (
	// certainMargin is the lead that an accent needs over the next. It is set like legibleMargin.
	certainMargin = 3.0
	// stackedMargin is that for a Vietnamese letter with a hat, whose tone mark is tiny, and stackedPixels the least height of its
	// capitals. In smaller print, the speller read Ẩ as Ấ without any doubt.
	stackedMargin, stackedPixels = 4.0, 22
	// hatHeight is how far a hat without a tone mark reaches, in heights of a capital.
	hatHeight = 0.35

	lowAccents = "\u0323\u0326\u0327\u0328" // dot, comma, cedilla and ogonek
	hats       = "\u0302\u0306"             // circumflex and breve
	horn       = "\u031b"
)

// variant is one way to accent a letter.
type variant struct {
	letter rune
	score  float64
}

func accentsOf(r rune) string { return string([]rune(norm.NFD.String(string(r)))[1:]) }

func (v variant) isLow() bool { return strings.ContainsAny(accentsOf(v.letter), lowAccents) }

// addAccents returns the best text with the likeliest accent on each letter, and whether all are beyond doubt.
func (v *vote) addAccents(line *strip) (text string, certain bool) {
	letters := make([][]variant, len(v.best))
	for i := range letters {
		letters[i] = v.variantsAt(i)
	}
	above, below := line.findMarks()
	certain = v.Script == Cyrillic || placeLowAccents(letters, len(below))
	for _, variants := range letters {
		best, margin := variants[0], certainMargin
		if v.Script == Vietnamese && strings.ContainsAny(accentsOf(best.letter), hats) || best.letter == 'Ã' { // A blurred Ằ looks like it.
			margin = stackedMargin
			certain = certain && line.capitalPixels() >= stackedPixels
		}
		certain = certain && !v.isForeign(best.letter) && (len(variants) == 1 || best.score-variants[1].score >= margin)
		text += string(best.letter)
	}
	return text, certain && (v.Script == Cyrillic || explainsMarks(text, above))
}

// variantsAt returns the variants of one letter of the best text, the likeliest first.
func (v *vote) variantsAt(i int) (all []variant) {
	const foreignCost = 4 // A foreigner's name may have a letter that the alphabet lacks.
	text := slices.Clone(v.best)
	for column, letter := range v.symbols {
		if v.baseOf[column] != v.best[i] {
			continue
		}
		text[i] = len(v.symbols) + column
		score := v.likelihood(text)
		if v.isForeign(letter) {
			score -= foreignCost
		}
		all = append(all, variant{letter, score})
	}
	slices.SortStableFunc(all, func(a, b variant) int { return cmp.Compare(b.score, a.score) })
	return all
}

// placeLowAccents gives the marks below the line to the likeliest letters, and reports whether that choice is clear. The spellers have
// seen few capitals with a dot or a comma below, and leave it out without any doubt.
func placeLowAccents(letters [][]variant, marks int) bool {
	const leastGain = -12 // Below it, the mark is a speck or a comma.
	gains, tails := make([]float64, len(letters)), 0
	for i, variants := range letters {
		gains[i] = math.Inf(-1)
		low, other := slices.IndexFunc(variants, variant.isLow), slices.IndexFunc(variants, func(v variant) bool { return !v.isLow() })
		if low >= 0 && other >= 0 {
			gains[i] = variants[low].score - variants[other].score
		}
		if strings.ContainsRune("JQ", variants[0].letter) { // These have a tail in some typefaces.
			tails++
		}
	}
	ranked := slices.Concat(gains, []float64{math.Inf(1), math.Inf(-1)}) // The nth best is at n.
	slices.Sort(ranked)
	slices.Reverse(ranked)
	seen := slices.IndexFunc(ranked, func(gain float64) bool { return gain < 0 }) - 1
	n := max(seen, marks-tails)
	if seen > marks || n > len(letters) || ranked[n] < leastGain || ranked[n]-ranked[n+1] < certainMargin || n < marks && ranked[n+1] > -2*certainMargin {
		return false
	}
	for i, gain := range gains {
		if !math.IsInf(gain, -1) {
			letters[i] = slices.DeleteFunc(letters[i], func(v variant) bool { return v.isLow() != (gain >= ranked[n]) })
		}
	}
	return true
}

// explainsMarks reports whether a text has an accent for each mark above the line, given their heights, and a tone mark on each
// hat that is too high to be without one.
func explainsMarks(text string, heights []float64) bool {
	var accents []string
	for _, r := range text {
		if above := strings.Trim(accentsOf(r), lowAccents); above != "" {
			accents = append(accents, above)
		}
	}
	if len(accents) > len(heights) { // In most typefaces, a horn is too low to count.
		accents = slices.DeleteFunc(accents, func(a string) bool { return a == horn })
	}
	return slices.EqualFunc(accents, heights, func(a string, height float64) bool { return !strings.Contains(hats, a) || height <= hatHeight })
}
