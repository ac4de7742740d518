package mrz

import (
	"math"
	"slices"
	"strings"
)

// lookAlikes holds pairs of a digit and the letter that many typefaces draw like it.
const lookAlikes = "0O1I"

// LookAlike returns the letter that may be drawn like a digit, or the digit for such a letter.
func LookAlike(char byte) (_ byte, ok bool) {
	i := strings.IndexByte(lookAlikes, char)
	if i < 0 {
		return 0, false
	}
	return lookAlikes[i^1], true
}

// FoldLookAlikes returns a text with digits in place of the letters that look like them.
func FoldLookAlikes(text string) string {
	return strings.Map(func(r rune) rune {
		if i := strings.IndexRune(lookAlikes, r); i >= 0 {
			return rune(lookAlikes[i&^1])
		}
		return r
	}, text)
}

// LookAlikeNumbers returns a number and those that it may be read as: its folded form, and then the others, those with the fewest
// changes first. It returns at most limit, because each look-alike doubles them.
func LookAlikeNumbers(number string, limit int) []string {
	all := slices.Compact([]string{number, FoldLookAlikes(number)})
	for i := 0; i < len(all) && len(all) < limit; i++ {
		for at := range len(number) {
			if next := withLookAlike(all[i], at); !slices.Contains(all, next) {
				all = append(all, next)
			}
		}
	}
	return all[:min(len(all), limit)]
}

// isNumberInDoubt reports whether neither its check digit nor a clear margin confirms the document number of a reading. A check digit
// notices each single look-alike, but two can cancel out, and one that fails or was satisfied by a repair confirms nothing.
func (l *layout) isNumberInDoubt(r *Reading, alternatives [][]Probabilities) bool {
	s := l.number
	number := s.slice(r.Lines)
	if number != s.slice(r.Raw) {
		return true
	}

	holds, digit := VerifyCheckDigits(r.Format, r.Raw)[CheckNumber], r.Raw[s.line][s.to]
	var near []int // characters whose look-alike is nearly as likely
	for i := range len(number) {
		other, ok := LookAlike(number[i])
		if !ok || !l.grammar[s.line][s.from+i].Has(Index(other)) || isZeroAmongDigits(number, i) {
			continue
		}
		if !holds && CheckDigit(withLookAlike(number, i)) == digit {
			return true
		}
		if lead(alternatives[s.line][s.from+i], number[i], other) >= maxMargin {
			continue
		}
		cancels := func(j int) bool { return CheckDigit(withLookAlike(withLookAlike(number, i), j)) == CheckDigit(number) }
		if !holds || slices.ContainsFunc(near, cancels) {
			return true
		}
		near = append(near, i)
	}
	return false
}

// isZeroAmongDigits reports whether a character is a zero between two digits, where issuers avoid the letter O.
func isZeroAmongDigits(number string, i int) bool {
	return i > 0 && i+1 < len(number) && number[i] == '0' && strings.Trim(number[i-1:i+2], "0123456789") == ""
}

// withLookAlike returns a text in which one character, if it has a look-alike, is replaced by that.
func withLookAlike(text string, at int) string {
	if other, ok := LookAlike(text[at]); ok {
		return text[:at] + string(other) + text[at+1:]
	}
	return text
}

// isClear reports whether every character that carries data leads all others by a clear margin, look-alikes aside.
func (l *layout) isClear(lines []string, alternatives [][]Probabilities) bool {
	for i, line := range lines {
		for k, isSignificant := range l.significantPositions(i, line) {
			twin, _ := LookAlike(line[k])
			isRival := func(c rune) bool {
				return byte(c) != line[k] && byte(c) != twin && lead(alternatives[i][k], line[k], byte(c)) < maxMargin
			}
			if line[k] == Unread || (isSignificant && strings.ContainsFunc(Alphabet, isRival)) {
				return false
			}
		}
	}
	return true
}

// lead returns by how many nats one character is likelier than another.
func lead(p Probabilities, char, other byte) float64 {
	return math.Log(max(float64(p[Index(char)]), floorProbability) / max(float64(p[Index(other)]), floorProbability))
}
