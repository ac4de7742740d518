// Package word transliterates the words of a name from any script to Latin letters, and classifies how two
// words match. It knows nothing about lists.
package word

import (
	"bytes"
	_ "embed"
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/mozillazg/go-unidecode"
	"golang.org/x/text/unicode/norm"
)

//go:embed letters.txt
var lettersText string

//go:embed titles.txt
var titlesText string

//go:embed alike.txt
var alikeText string

//go:embed mandarin.txt
var mandarinText string

// Kind is the role of a word in a name.
type Kind uint8

// These are the kinds of word.
const (
	Name Kind = iota
	Initial
	Particle // van, al, de la
	Title    // may also be a name
	Form     // legal form of a company: Ltd, GmbH
	Generic  // frequent in the names of organisations: Trading, Bank
	Number
)

// Word is one word of a name, with its lookup keys.
type Word struct {
	Text     string // lower-case Latin letters and digits
	Loose    bool   // from a script that leaves vowels out
	Kind     Kind
	Numeral  bool   // in an organisation's name, it stands for a number: Six, VII
	Sound    string // phonetic key
	Skeleton string // consonant skeleton

	vowels   string   // vowel masks between the consonants
	readings []string // possible pinyin readings
	families []int16  // nickname groups
}

// Reader splits names into words. It is safe for concurrent use.
type Reader struct {
	letters   map[rune]string
	kinds     map[string]Kind
	families  map[string][]int16 // nickname groups, keyed by nicknameKey
	syllables syllableTree
	phrases   map[string][]phrase
	sounds    *replacer
	vowels    *replacer
}

// NewReader returns a Reader with the embedded tables.
func NewReader() (*Reader, error) {
	r := &Reader{
		letters:  map[rune]string{},
		kinds:    map[string]Kind{},
		families: map[string][]int16{},
		phrases:  parsePhrases(phrasesText),
		sounds:   newSoundReplacer(),
		vowels:   newVowelReplacer(),
	}
	for _, f := range parseLines(lettersText) {
		silent := false
		for _, w := range f[1:] {
			letter, latin, _ := strings.Cut(w, "=")
			c, _ := utf8.DecodeRuneInString(letter)
			switch {
			case w == "-":
				silent = true
			case silent == (latin != ""):
				return nil, fmt.Errorf("letters.txt: invalid entry %q in %s", w, f[0])
			default:
				r.letters[c] = latin
			}
		}
	}
	for _, f := range parseLines(titlesText) {
		k := map[string]Kind{"title": Title, "particle": Particle, "form": Form, "generic": Generic}[f[0]]
		if k == Name {
			return nil, fmt.Errorf("titles.txt: %q", f[0])
		}
		for _, w := range f[1:] {
			if r.kinds[w] == Name {
				r.kinds[w] = k
			}
		}
	}
	for _, f := range parseLines(mandarinText) {
		for _, w := range f {
			all := strings.Split(w, "/")
			for _, s := range all {
				r.syllables.add(s, all[0])
			}
		}
	}
	for i, f := range parseLines(alikeText) {
		for _, w := range f {
			if s := nicknameKey(w, r.phoneticKey(w)); !slices.Contains(r.families[s], int16(i)) {
				r.families[s] = append(r.families[s], int16(i))
			}
		}
	}
	return r, nil
}

// parseLines returns the words of each line, skipping comments.
func parseLines(text string) (all [][]string) {
	for line := range strings.Lines(text) {
		if f := strings.Fields(line); len(f) > 0 && f[0] != "#" {
			all = append(all, f)
		}
	}
	return all
}

// maxWordLen exceeds the length of any word in a real name. Longer words are truncated.
const maxWordLen = 40

const digits = "0123456789"

// Text is one word of a name, in Latin letters.
type Text struct {
	Latin string
	Loose bool // see Word
}

// Normalise returns the words with one spelling for what can be written in several ways. Unlike in a person's name, single letters
// in any other form one word (A.B.C.), and legal forms, numbers and usual abbreviations are unified.
func (r *Reader) Normalise(plain []Text, person bool) []Text {
	words := joinAbdNames(slices.Clone(plain))
	if person {
		return words
	}
	return r.replacePhrases(r.joinLetters(words))
}

// SplitPlain splits a name into its words. No word depends on its neighbours.
func (r *Reader) SplitPlain(name string) []Text {
	out, b := make([]Text, 0, 4), make([]byte, 0, maxWordLen)
	loose := false
	end := func() {
		if len(b) > 0 {
			out = append(out, Text{fixOCRDigits(b), loose})
		}
		b, loose = b[:0], false
	}
	add := func(s string) {
		for i := 0; i < len(s) && len(b) < maxWordLen; i++ {
			if c := s[i] | 0x20; 'a' <= c && c <= 'z' || '0' <= s[i] && s[i] <= '9' {
				b = append(b, c)
			}
		}
	}
	for _, c := range norm.NFKC.String(name) {
		switch { // most names need no table
		case c == ' ':
			end()
			continue
		case c < utf8.RuneSelf && (unicode.IsLetter(c) || unicode.IsDigit(c)):
			add(string(c))
			continue
		}
		latin, known := r.letters[unicode.ToLower(c)]
		if !known && unicode.In(c, unicode.Latin, unicode.Greek, unicode.Cyrillic) { // a letter with marks
			c, _ = utf8.DecodeRuneInString(norm.NFD.String(string(c)))
			latin, known = r.letters[unicode.ToLower(c)]
		}
		switch {
		case known:
			// An ayn within a word adds no vowel.
			if loose = loose || unicode.In(c, unicode.Arabic, unicode.Hebrew); c != 'ع' || len(b) == 0 {
				add(latin)
			}
		case strings.ContainsRune("'’‘ʿʾʼ`´", c), unicode.Is(unicode.Cf, c), unicode.Is(unicode.Mn, c) && !unicode.Is(unicode.Devanagari, c):
		case unicode.In(c, unicode.Han, unicode.Hangul):
			end()
			add(unidecode.Unidecode(string(c)))
			end()
		case unicode.IsLetter(c), unicode.IsMark(c):
			loose = loose || unicode.Is(unicode.Devanagari, c)
			add(unidecode.Unidecode(string(c)))
		case c == '/' && len(b) == 1: // M/V, A/S
		default:
			end()
		}
	}
	end()
	return out
}

// fixOCRDigits replaces digits in a word with the letters that OCR confuses them with. An ordinal such as 21st
// becomes its number.
func fixOCRDigits(b []byte) string {
	if suffix := bytes.TrimLeft(b, digits); len(suffix) < len(b) && slices.Contains([]string{"st", "nd", "rd", "th"}, string(suffix)) {
		return string(b[:len(b)-len(suffix)])
	}
	letters := 0
	for _, c := range b {
		if c >= 'a' {
			letters++
		}
	}
	if letters > 1 && letters < len(b) {
		for i, c := range b {
			if k := strings.IndexByte("01258", c); k >= 0 {
				b[i] = "oizsb"[k]
			}
		}
	}
	return string(b)
}

// joinAbdNames joins and normalises names that begin with Abd ("servant of"). Abd al-Rahman, Abdul Rahman and
// Abdurrahman all become abdrahman.
func joinAbdNames(in []Text) []Text {
	out := in[:0]
	for i := 0; i < len(in); i++ {
		t := in[i]
		if rest, ok := strings.CutPrefix(t.Latin, "abd"); ok {
			article := len(rest) == 0 || len(rest) <= 2 && strings.IndexByte("aeou", rest[0]) >= 0
			k := i + 1
			for article && k < len(in)-1 && len(in[k].Latin) == 2 && strings.IndexByte("aeu", in[k].Latin[0]) >= 0 {
				k++ // al, el, ur, as
			}
			switch {
			case article && k < len(in) && len(in[k].Latin) > 2:
				master := in[k].Latin
				if len(master) > 4 {
					master = strings.TrimPrefix(master, "al")
				}
				t.Latin, i = "abd"+master, k
			case !article && len(rest) > 3 && strings.IndexByte("aeou", rest[0]) >= 0 && (rest[1] == 'l' || rest[1] == rest[2]):
				t.Latin = "abd" + rest[2:]
			}
		}
		out = append(out, t)
	}
	return out
}

// Word returns a word with all its lookup keys.
func (r *Reader) Word(t Text) Word {
	t.Latin = t.Latin[:min(len(t.Latin), maxWordLen)]
	w := Word{Text: t.Latin, Loose: t.Loose, Kind: r.kinds[t.Latin], Sound: r.phoneticKey(t.Latin)}
	w.Skeleton, w.vowels = r.skeleton(t.Latin)
	if !strings.ContainsFunc(w.Text, func(c rune) bool { return c < '0' || c > '9' }) {
		w.Kind = Number
	} else if len(w.Text) == 1 {
		w.Kind = Initial
	}
	w.Numeral = slices.ContainsFunc(r.phrases[w.Text], func(p phrase) bool { return len(p.words) == 1 && p.short[0] <= '9' })
	w.families = r.families[nicknameKey(w.Text, w.Sound)]
	if !t.Loose {
		w.readings = r.pinyinReadings(w.Text)
	}
	return w
}
