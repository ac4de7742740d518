package layout

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"
)

// folded is a text reduced to what OCR gets right: capitals and digits, without diacritics, spaces and punctuation.
type folded struct {
	key string
	// from and to hold, for each byte of key, the offsets of its character in the text.
	from, to []int
	// starts marks the bytes of key that start a word. It has one more entry, for the end.
	starts []bool
}

func fold(text string) folded {
	var f folded
	var key []byte
	var last rune
	for i, r := range text {
		if unicode.IsMark(r) {
			continue
		}
		for j, c := range []byte(baseLetters(r)) {
			// OCR drops spaces, so a change from small letters to capitals or between letters and digits starts a word too.
			start := baseLetters(last) == "" || unicode.IsLower(last) && unicode.IsUpper(r) || unicode.IsDigit(last) != unicode.IsDigit(r)
			key, f.starts = append(key, c), append(f.starts, start && j == 0)
			f.from, f.to = append(f.from, i), append(f.to, i+utf8.RuneLen(r))
		}
		last = r
	}
	f.key, f.starts = string(key), append(f.starts, true)
	return f
}

// baseLetters returns the capitals or the digit that r stands for, or nothing.
func baseLetters(r rune) string {
	if r >= utf8.RuneSelf {
		if i := runePosition("ØŁĐÐÞÆŒßĦƏ", unicode.ToUpper(r)); i >= 0 {
			return [...]string{"O", "L", "D", "D", "TH", "AE", "OE", "SS", "H", "E"}[i]
		}
		r, _ = utf8.DecodeRuneInString(norm.NFD.String(string(r)))
	}
	if r = unicode.ToUpper(r); r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' {
		return string(r)
	}
	return ""
}

// runePosition returns the position of r among the characters of s, or -1.
func runePosition(s string, r rune) int {
	before, _, found := strings.Cut(s, string(r))
	if !found {
		return -1
	}
	return utf8.RuneCountInString(before)
}

func isDigit(c byte) bool { return c >= '0' && c <= '9' }

func countFunc(text string, is func(rune) bool) (n int) {
	for _, r := range text {
		if is(r) {
			n++
		}
	}
	return n
}

// slashes are what a slash is misread as.
const slashes = "IL1"

// isSlash reports whether byte i of the key may be the slash between two languages, misread as a letter.
func (f folded) isSlash(i int) bool {
	return i+1 < len(f.key) && strings.IndexByte(slashes, f.key[i]) >= 0 && f.to[i] == f.from[i+1]
}

// tolerance returns how many OCR errors a phrase of n letters may have. A short one would match names.
func tolerance(n int) int {
	if n < 7 {
		return 0
	}
	return min(3, (n-1)/5)
}

// match compares a phrase with the words that start at byte at of the key. It returns their end and the
// number of errors, or an end of 0.
func (f folded) match(phrase string, at int) (end, errs int) {
	return f.matchWithin(phrase, at, tolerance(len(phrase)))
}

// matchWithin is like match, but allows up to limit errors.
func (f folded) matchWithin(phrase string, at, limit int) (end, errs int) {
	text := f.key[at:min(len(f.key), at+len(phrase)+limit)]
	endsWord := func(i int) bool {
		const unmistakable = 10 // letters
		return f.starts[i] || len(phrase) >= unmistakable || len(phrase) > 3 && f.isSlash(i) && f.starts[i+1]
	}
	if strings.HasPrefix(text, phrase) && endsWord(at+len(phrase)) {
		return at + len(phrase), 0
	}
	if limit == 0 || len(text) < len(phrase)-limit {
		return 0, 0
	}
	var cells [2 * maxPhrase]uint8
	row := cells[:len(text)+1] // edit distances between the phrase so far and each prefix of text
	for j := range row {
		row[j] = uint8(j)
	}
	for i := range len(phrase) {
		diagonal := row[0]
		row[0]++
		least := row[0]
		for j := range len(text) {
			if text[j] != phrase[i] {
				diagonal++
			}
			diagonal, row[j+1] = row[j+1], min(diagonal, row[j]+1, row[j+1]+1)
			least = min(least, row[j+1])
		}
		if int(least) > limit {
			return 0, 0
		}
	}
	errs = limit + 1
	for j, cell := range row {
		if d := int(cell); endsWord(at+j) && (d < errs || (d == errs && end > 0 && f.starts[at+j])) {
			end, errs = at+j, d
		}
	}
	return end, errs
}

// has reports whether one of the phrases occurs as whole words. One of up to three letters must be the whole text.
func (f folded) has(phrases []string) bool {
	for _, p := range phrases {
		for at := range len(f.key) {
			if f.starts[at] && (len(p) > 3 || p == f.key) {
				if end, _ := f.match(p, at); end > 0 {
					return true
				}
			}
		}
	}
	return false
}

func foldAll(phrases []string) []string {
	keys := make([]string, len(phrases))
	for i, p := range phrases {
		keys[i] = fold(p).key
	}
	return keys
}
