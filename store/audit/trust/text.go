package trust

import (
	"bytes"
	"encoding/binary"
	"strings"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"
)

// PlainText undoes what Windows editors and mail programs do to a policy, key or checkpoint. It returns UTF-8 with
// ordinary spaces, in which each line ends in one line feed. The parsers stay strict, so call it where a user's file enters.
func PlainText(b []byte) []byte {
	text := strings.Map(func(r rune) rune {
		switch {
		case r == '\r':
			return '\n'
		case r == '\ufeff', r == '\u200b', r == '\u00ad': // byte order mark, zero-width space, soft hyphen
			return -1
		case unicode.Is(unicode.Zs, r):
			return ' '
		}
		return r
	}, strings.ReplaceAll(decodeText(b), "\r\n", "\n"))
	var out []byte
	for line := range strings.Lines(strings.TrimRight(text, " \t\n")) {
		out = append(append(out, strings.TrimRight(line, " \t\n")...), '\n')
	}
	return out
}

// decodeText converts UTF-16 to UTF-8. Without a byte order mark, it relies on the first character being ASCII.
func decodeText(b []byte) string {
	var order binary.ByteOrder
	switch {
	case len(b) < 2 || len(b)%2 != 0:
	case b[0] == 0xff && b[1] == 0xfe, b[0] != 0 && b[1] == 0:
		order = binary.LittleEndian
	case b[0] == 0xfe && b[1] == 0xff, b[0] == 0 && b[1] != 0:
		order = binary.BigEndian
	}
	if order == nil {
		if !utf8.Valid(b) {
			b = bytes.ReplaceAll(b, []byte{0xa0}, []byte{' '}) // the no-break space of Windows code pages
		}
		return string(b)
	}
	units := make([]uint16, len(b)/2)
	for i := range units {
		units[i] = order.Uint16(b[2*i:])
	}
	return string(utf16.Decode(units))
}

// ParseSaved parses a file that a user has saved. It tries the exact bytes first, because PlainText could alter the
// signed text in a state file or in evidence.
func ParseSaved[T any](b []byte, parse func([]byte) (*T, error)) (*T, error) {
	v, err := parse(b)
	if err == nil || len(b) > maxStateSize { // the largest of these files; the caller may have cut a longer one
		return v, err
	}
	return parse(PlainText(b))
}
