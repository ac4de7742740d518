package list

import (
	"strings"
)

// ParseTypedDate parses a date as people type it, such as 1962-11-23, 23.11.1962 or 23 Nov 1962. It refuses
// 03/04/1962, whose order is unknown.
func ParseTypedDate(text string) (Date, bool) {
	text = strings.TrimSpace(text)
	if d, ok := parseISODate(text); ok {
		return d, true
	}
	var r dateReader
	d, err := r.parse(text, 0)
	return d, err == nil && r.guessed == ""
}

// ParseKind returns the kind that a word such as company or ship stands for, or "".
func ParseKind(word string) Kind { return kindOfWord(word) }
