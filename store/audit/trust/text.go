package trust

import (
	"bytes"
	"strings"
	"unicode"
	"unicode/utf8"

	"gatehouse/store/textfile"
)

// PlainText undoes what Windows editors and mail programs do to a policy, key or checkpoint. It returns UTF-8 with
// ordinary spaces, in which each line ends in one line feed. The parsers stay strict, so call it where a user's file enters.
func PlainText(b []byte) []byte {
	b = textfile.Decode(b)
	if !utf8.Valid(b) {
		b = bytes.ReplaceAll(b, []byte{0xa0}, []byte{' '}) // the no-break space of Windows code pages
	}

	text := strings.Map(func(r rune) rune {
		switch {
		case r == '\u200b', r == '\u00ad': // zero-width space, soft hyphen
			return -1
		case unicode.Is(unicode.Zs, r):
			return ' '
		}
		return r
	}, textfile.DropMarks(strings.ToValidUTF8(string(b), string(utf8.RuneError))))

	var out []byte
	for line := range strings.Lines(strings.TrimRight(text, " \t\n")) {
		out = append(append(out, strings.TrimRight(line, " \t\n")...), '\n')
	}
	return out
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
