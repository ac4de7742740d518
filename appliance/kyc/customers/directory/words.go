package directory

import (
	"slices"
	"strings"
	"unicode"

	"github.com/mozillazg/go-unidecode"
	"golang.org/x/text/unicode/norm"

	"gatehouse/engine/document/mrz"
)

// Marks keep dates of birth and short IDs from matching the beginning of a name or number.
const (
	birthMark = "@"
	idMark    = "#"
)

// strangerMark begins the words of a stranger who has come under a customer's reference, and the session's short ID follows it. They
// find the case of that session, but neither the customer nor their other cases.
const strangerMark = "!"

// shortIDLength is the length of the end of an ID that the console prints.
const shortIDLength = 8

// words holds the folded words by which one customer is found.
type words []string

func (w *words) addID(id string) { *w = append(*w, idMark+id[max(0, len(id)-shortIDLength):]) }

func (w *words) addBirth(date string) { *w = append(*w, birthMark+fold(date)) }

func markOfStranger(session string) string {
	return strangerMark + session[max(0, len(session)-shortIDLength):]
}

func (w *words) addStrangers(session string, theirs words) {
	for _, word := range theirs {
		*w = append(*w, markOfStranger(session)+word)
	}
}

// addName adds each word of a name in each of its spellings.
func (w *words) addName(name string) {
	for _, word := range split(name) {
		for _, s := range spellings(word) {
			*w = append(*w, s, contract(s))
		}
	}
}

// addCode adds a reference or number, whole and in its parts, so that punctuation does not matter.
func (w *words) addCode(code string) {
	w.addName(code)
	for _, s := range append(strings.Fields(code), code) {
		if s = fold(s); s != "" {
			*w = append(*w, s)
		}
	}
}

// split returns the runs of letters and digits in text. An apostrophe joins, as in an MRZ.
func split(text string) []string {
	var b strings.Builder
	for _, r := range norm.NFKC.String(text) {
		switch {
		case strings.ContainsRune("'’‘ʼ`", r):
		case unicode.In(r, unicode.Han, unicode.Hangul): // written without spaces
			b.WriteString(" " + string(r) + " ")
		case unicode.IsLetter(r), unicode.IsDigit(r), unicode.IsMark(r):
			b.WriteRune(r)
		default:
			b.WriteByte(' ')
		}
	}
	return strings.Fields(b.String())
}

// fold returns the letters and digits of text in lower-case ASCII, without accents.
func fold(text string) string {
	return strings.Map(func(r rune) rune {
		if r = unicode.ToLower(r); 'a' <= r && r <= 'z' || '0' <= r && r <= '9' {
			return r
		}
		return -1
	}, unidecode.Unidecode(strings.Join(split(text), "")))
}

// spellings returns a word without its accents, and as an MRZ writes it: muller and mueller for Müller.
func spellings(word string) []string {
	all := []string{fold(word)}
	if all[0] == "" { // a script without a romanisation
		return []string{strings.ToLower(word)}
	}
	if !hasDigit(word) && all[0] != strings.ToLower(word) {
		for _, s := range mrz.TransliterateAll(word) {
			if s = fold(s); s != "" && !slices.Contains(all, s) {
				all = append(all, s)
			}
		}
	}
	return all
}

// contract undoes the MRZ's spelling of accents (Doc 9303-3, 6.A): muller for mueller.
func contract(s string) string {
	if hasDigit(s) {
		return s
	}
	for _, long := range []string{"uxx", "nxx", "ae", "oe", "ue", "aa"} {
		s = strings.ReplaceAll(s, long, long[:1])
	}
	return s
}

func hasDigit(s string) bool { return strings.ContainsFunc(s, unicode.IsDigit) }
