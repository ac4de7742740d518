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
		if i := runePosition("ØŁĐÐÞÆŒßĦƏº", unicode.ToUpper(r)); i >= 0 {
			return [...]string{"O", "L", "D", "D", "TH", "AE", "OE", "SS", "H", "E", ""}[i]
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
