// Package usertext keeps what users write from being taken for more than text. In a log, a terminal or a page, a
// control character could forge a line or reverse the text around it. In a spreadsheet, a cell could be a formula.
package usertext

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// IsOneLine reports whether s is UTF-8 without control characters, line separators, and the characters that override or
// isolate the direction of writing. These are the characters that the audit log refuses. Joiners and direction marks
// are allowed, because names in Arabic and Indic scripts need them.
func IsOneLine(s string) bool { return utf8.ValidString(s) && !strings.ContainsFunc(s, isForbidden) }

// OneLine replaces with a space each character that IsOneLine refuses.
func OneLine(s string) string {
	return strings.Map(func(r rune) rune {
		if isForbidden(r) {
			return ' '
		}
		return r
	}, s)
}

// WithoutOverrides drops the characters that override or isolate the direction of writing, with which a name can reverse the
// text after it. Arabic and Hebrew letters have their own direction, and keep their joiners and direction marks.
func WithoutOverrides(s string) string {
	return strings.Map(func(r rune) rune {
		if isOverride(r) {
			return -1
		}
		return r
	}, s)
}

func isOverride(r rune) bool {
	return (r >= '\u202a' && r <= '\u202e') || (r >= '\u2066' && r <= '\u2069')
}

func isForbidden(r rune) bool {
	return unicode.IsControl(r) || r == '\u2028' || r == '\u2029' || isOverride(r)
}
