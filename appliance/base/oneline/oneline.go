// Package oneline checks names that appear in logs, terminals and pages, where a control character could forge a
// line or reverse the text around it.
package oneline

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// Valid reports whether s is UTF-8 without control characters, line separators, and the characters that override or
// isolate the direction of writing. These are the characters that the audit log refuses. Joiners and direction marks
// are allowed, because names in Arabic and Indic scripts need them.
func Valid(s string) bool { return utf8.ValidString(s) && !strings.ContainsFunc(s, isForbidden) }

// Clean replaces with a space each character that Valid refuses.
func Clean(s string) string {
	return strings.Map(func(r rune) rune {
		if isForbidden(r) {
			return ' '
		}
		return r
	}, s)
}

func isForbidden(r rune) bool {
	return unicode.IsControl(r) || r >= '\u2028' && r <= '\u202e' || r >= '\u2066' && r <= '\u2069'
}
