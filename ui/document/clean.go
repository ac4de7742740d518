package document

import (
	"fmt"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/bidi"
	"golang.org/x/text/unicode/norm"
)

// maxMarks is how many combining marks may follow a letter. Pointed Hebrew and Tibetan need up to four; a
// taller stack would cover the lines around it.
const maxMarks = 5

// paragraphs splits a text at its line breaks, in composed form and with tabs as spaces.
func paragraphs(s string) []string {
	s = strings.ReplaceAll(strings.ToValidUTF8(s, "\uFFFD"), "\r\n", "\n")
	s = strings.ReplaceAll(norm.NFC.String(s), "\t", " ")
	return strings.Split(strings.TrimRight(s, "\n"), "\n")
}

// reveal replaces the characters that could hide or disguise text, and those that canShow rejects, by their code
// points. It also reports which of the resulting characters belong to such a replacement.
func reveal(paragraph string, canShow func(rune) bool) (runes []rune, flagged []bool) {
	marks := 0
	for _, r := range paragraph {
		if marks++; r < 0x300 || !unicode.In(r, unicode.Mn, unicode.Me) && !isJoiner(r) {
			marks = 0
		}
		if marks <= maxMarks && !isControl(r) && (isJoiner(r) || canShow(r)) {
			runes, flagged = append(runes, r), append(flagged, false)
			continue
		}
		for _, c := range fmt.Sprintf("[%U]", r) {
			runes, flagged = append(runes, c), append(flagged, true)
		}
	}
	return runes, flagged
}

func anyRune(rune) bool { return true }

// oneLine returns a text for a title bar or a bookmark.
func oneLine(s string) string {
	runes, _ := reveal(strings.Join(paragraphs(s), " "), anyRune)
	return string(runes)
}

// isJoiner reports whether r is invisible but part of ordinary spelling, as in Persian and Hebrew.
func isJoiner(r rune) bool {
	return r >= '\u200C' && r <= '\u200F' || r == '\u061C' || r == '\u034F' ||
		r >= '\uFE00' && unicode.Is(unicode.Variation_Selector, r) // the Mongolian ones before these need a font
}

// isControl reports whether r is invisible or acts on other characters.
func isControl(r rune) bool {
	if r >= ' ' && r <= '~' || isJoiner(r) || unicode.Is(unicode.Prepended_Concatenation_Mark, r) {
		return false
	}
	return unicode.In(r, unicode.Cc, unicode.Cf, unicode.Zl, unicode.Zp, unicode.Noncharacter_Code_Point, unicode.Other_Default_Ignorable_Code_Point)
}

func bidiClass(r rune) bidi.Class {
	p, _ := bidi.LookupRune(r)
	return p.Class()
}

// isRightToLeft reports whether most letters of a paragraph are written from right to left. The usual rule,
// by the first letter, would turn an English sentence around if it started with an Arabic name.
func isRightToLeft(paragraph string) bool {
	balance := 0
	for _, r := range paragraph {
		switch bidiClass(r) {
		case bidi.L:
			balance--
		case bidi.R, bidi.AL:
			balance++
		}
	}
	return balance > 0
}
