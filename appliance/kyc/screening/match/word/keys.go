package word

import (
	"slices"
	"strings"
)

// newSoundReplacer returns a replacer that unifies the spellings of one sound across languages. Longer
// patterns come first, because the first match wins.
func newSoundReplacer() *replacer {
	return newReplacer(
		"schtsch", "sc", "shch", "sc", "tsch", "c", "tch", "c", "sch", "s", "tsh", "c", "dzh", "j", "dsch", "j",
		"cz", "c", "dj", "j", "sh", "s", "ch", "c", "zh", "j", "kh", "k", "gh", "g", "ph", "f", "th", "t", "dh", "d", "bh", "b",
		"ck", "k", "ct", "kt", "cr", "kr", "cl", "kl", "cq", "k", "qu", "k", "q", "k", "tz", "ts", "x", "ks", "w", "v",
		"ij", "i", "iy", "i", "yi", "i", "ii", "i", "ee", "i", "ie", "i", "ye", "i", "oo", "u", "ou", "u", "oe", "u",
		"ue", "u", "eo", "u", "ae", "a", "aa", "a",
		"ay", "ai", "ei", "ai", "ey", "ai", "aw", "au", "ow", "au", "ao", "au", "oy", "u",
		"yu", "iu", "ju", "iu", "ya", "ia", "ja", "ia", "yo", "iu", "jo", "iu")
}

// newVowelReplacer returns a replacer that reduces vowels to three, as in Arabic, and merges vowel pairs.
func newVowelReplacer() *replacer {
	return newReplacer("ai", "a", "ae", "a", "ay", "a", "ei", "a", "ia", "a", "ie", "a", "ya", "a", "au", "u",
		"ao", "u", "iu", "u", "io", "u", "yu", "u", "e", "a", "o", "u", "y", "i")
}

// phoneticKey returns a key that is the same for most spellings of a name.
func (r *Reader) phoneticKey(s string) string {
	if len(s) < 2 {
		return s
	}
	s = trimArticle(s)
	if strings.HasPrefix(s, "ye") || strings.HasPrefix(s, "je") { // Yevgeny, Evgeny
		s = s[1:]
	}
	if stem, ok := strings.CutSuffix(s, "ez"); ok && len(stem) > 2 { // Pérez, Peres
		s = stem + "es"
	}
	var sounds, key [maxWordLen]byte
	b := slices.Compact(r.vowels.appendReplaced(key[:0], r.sounds.appendReplaced(sounds[:0], []byte(s))))
	b = b[:min(len(b), maxWordLen)]
	if n := len(b); n > 2 && b[n-1] == 'h' {
		b = b[:n-1]
	}
	return string(b)
}

// nicknameKey returns the key in the nickname table of a name with the given phonetic key. Short names must match exactly.
func nicknameKey(s, sound string) string {
	if len(s) < 5 {
		return s
	}
	return sound
}

// trimArticle removes the article from a name of origin written as one word, such as Alhashimi.
func trimArticle(s string) string {
	if len(s) > 5 && (s[:2] == "al" || s[:2] == "el") && strings.IndexByte("aeiouyl", s[2]) < 0 && strings.IndexByte("iye", s[len(s)-1]) >= 0 {
		return s[2:]
	}
	return s
}

// skeleton returns a word's consonants, merging those that are easily confused, and for each a mask of the
// vowels that follow it.
func (r *Reader) skeleton(text string) (bones, vowels string) {
	b, v := make([]byte, 0, maxWordLen), make([]byte, 0, maxWordLen)
	s := r.sounds.appendReplaced(make([]byte, 0, maxWordLen), []byte(trimArticle(text)))
	for i := range len(s) {
		c, sound := s[i], byte(0)
		switch c {
		case 'a':
			sound = 1
		case 'e':
			sound = 1 | 2
		case 'i', 'y':
			sound = 2
		case 'o', 'u', 'v', 'w': // Arabic writes u as w
			sound = 4
		case 'g', 'q':
			c = 'k'
		case 'z', 'c', 'j', 'x':
			c = 's'
		case 'd':
			c = 't'
		case 'p':
			c = 'b'
		case 'h':
			if i > 0 && i == len(s)-1 {
				continue
			}
		}
		switch {
		case sound > 0 && i > 0:
			v[len(v)-1] |= sound
			continue
		case c == 'v' || c == 'w':
			c = 'f'
		case sound > 0:
			c = 'a'
		}
		if len(b) == 0 || b[len(b)-1] != c {
			b, v = append(b, c), append(v, 0)
		}
	}
	return string(b), string(v)
}

// vowelsMatch reports whether the Latin word has the vowels that the other script writes. That script omits
// short vowels.
func vowelsMatch(loose, latin string) bool {
	for i := range len(loose) {
		if loose[i] != 0 && loose[i]&latin[i] == 0 {
			return false
		}
	}
	return true
}

const (
	maxSyllables   = 3  // of a Chinese name
	maxSyllableLen = 6  // as in zhuang
	maxReadings    = 24 // a word rarely has more than four
)

// syllableTree finds the Mandarin syllables with which a text begins.
type syllableTree struct {
	pinyin []string // of the syllables that end here
	next   [26]*syllableTree
}

// add adds a spelling of a syllable. One that is not all lower-case letters is in no word.
func (t *syllableTree) add(spelling, pinyin string) {
	for i := range len(spelling) {
		letter := spelling[i] - 'a'
		if int(letter) >= len(t.next) {
			return
		}
		if t.next[letter] == nil {
			t.next[letter] = &syllableTree{}
		}
		t = t.next[letter]
	}
	t.pinyin = append(t.pinyin, pinyin)
}

// pinyinReadings returns the pinyin of each way to read a word as one to three Mandarin syllables.
func (r *Reader) pinyinReadings(s string) []string {
	if len(s) < 2 {
		return nil
	}
	return r.appendReadings(nil, s, [maxSyllables]string{}, 0)
}

// appendReadings appends the readings that begin with the first n syllables of read, longest syllables first.
func (r *Reader) appendReadings(all []string, rest string, read [maxSyllables]string, n int) []string {
	if rest == "" {
		if text := read[0] + read[1] + read[2]; !slices.Contains(all, text) {
			all = append(all, text)
		}
		return all
	}
	if len(rest) > (maxSyllables-n)*maxSyllableLen {
		return all
	}
	var found [maxSyllableLen][]string
	for i, t := 0, &r.syllables; i < min(len(rest), maxSyllableLen); i++ {
		letter := rest[i] - 'a'
		if int(letter) >= len(t.next) || t.next[letter] == nil {
			break
		}
		t = t.next[letter]
		found[i] = t.pinyin
	}
	for i := len(found) - 1; i >= 0 && len(all) < maxReadings; i-- {
		for _, read[n] = range found[i] {
			all = r.appendReadings(all, rest[i+1:], read, n+1)
		}
	}
	return all
}
