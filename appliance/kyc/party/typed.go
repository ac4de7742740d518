package party

import (
	"strings"
)

// ParseTypedDate parses a date as people type it, such as 1962-11-23, 23.11.1962 or 23 Nov 1962. It refuses
// 03/04/1962, whose order is unknown.
func ParseTypedDate(text string) (Date, bool) {
	text = strings.TrimSpace(text)
	if d, ok := ParseDate(text); ok {
		return d, true
	}
	var r DateReader
	d, err := r.Parse(text, 0)
	return d, err == nil && r.Guessed == ""
}
