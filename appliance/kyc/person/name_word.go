package person

import (
	"slices"
	"strings"
	"unicode"

	"github.com/mozillazg/go-unidecode"
	"golang.org/x/text/unicode/norm"

	"gatehouse/engine/document/mrz"
)

// script classifies writing systems by how much spelling survives transliteration.
type script int

const (
	latin    script = iota
	nonLatin        // has several romanisations
	abjad           // writes no short vowels
)

// word is one word of a name, in the letters A to Z.
type word struct {
	latin  string
	script script // original script
}

// split returns the words of a name. An apostrophe joins, as in an MRZ (Doc 9303-3, 4.6).
func split(name string) []word {
	var words []word
	var w word
	end := func() {
		if w.latin != "" {
			words = append(words, w)
		}
		w = word{}
	}
	for _, r := range norm.NFKC.String(name) {
		switch {
		case strings.ContainsRune("'’‘ʼ`", r):
		case unicode.In(r, unicode.Han, unicode.Hangul): // written without spaces
			end()
			w = word{romanise(r), nonLatin}
			end()
		case unicode.In(r, unicode.Arabic, unicode.Hebrew):
			w = word{w.latin + romanise(r), abjad}
		case unicode.IsLetter(r) && !unicode.Is(unicode.Latin, r):
			w = word{w.latin + romanise(r), max(w.script, nonLatin)}
		case unicode.IsLetter(r), unicode.IsMark(r):
			w.latin += romanise(r)
		default:
			end()
		}
	}
	end()
	return words
}

// romanise returns the letters A to Z for one letter of any script.
func romanise(r rune) string {
	if s := mrz.Transliterate(string(r)); s != "" {
		return s
	}
	return strings.ReplaceAll(mrz.Transliterate(unidecode.Unidecode(string(r))), " ", "")
}

func join(words []word) (joined word) {
	for _, w := range words {
		joined = word{joined.latin + w.latin, max(joined.script, w.script)}
	}
	return joined
}

func (w word) equals(inMRZ word) bool {
	return w.key(w.script) == inMRZ.key(w.script)
}

func (w word) startsWith(inMRZ word) bool {
	return strings.HasPrefix(w.key(w.script), inMRZ.key(w.script))
}

// key returns a spelling that is the same for all transliterations from a script.
func (w word) key(from script) string {
	// Doc 9303-3, 6.A allows Ü as UE, U or UXX, and so on; romanisations disagree on Y and I.
	s := replace(w.latin, "UXX", "U", "NXX", "N", "AE", "A", "OE", "O", "UE", "U", "AA", "A", "Y", "I", "II", "I")
	if from == latin {
		return s
	}
	s = replace(s, "J", "I", "X", "KS", "W", "V", "KH", "H", "CH", "H", "PH", "F", "OU", "U", "IE", "E")
	if from == abjad {
		s = replace(s, "Q", "K", "A", "", "E", "", "I", "", "O", "", "U", "", "V", "")
	}
	return string(slices.Compact([]byte(s)))
}

// replace applies pairs of old and new text one after the other.
func replace(s string, pairs ...string) string {
	for pair := range slices.Chunk(pairs, 2) {
		s = strings.ReplaceAll(s, pair[0], pair[1])
	}
	return s
}
