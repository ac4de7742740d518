package textfile

import (
	"bytes"
	"encoding/binary"
	"io"
	"maps"
	"slices"
	"unicode/utf16"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// These are the encodings, by the names that users are shown.
const (
	UTF8        = "UTF-8"
	UTF16LE     = "UTF-16LE"
	UTF16BE     = "UTF-16BE"
	Windows1252 = "Windows-1252"
)

// EncodingOf tells UTF-16 by its byte order mark, or by the zero bytes of its first two characters. It never guesses
// Windows1252, which any bytes are: only the reader of a table may, because a person sees the result.
func EncodingOf(head []byte) string {
	switch {
	case bytes.HasPrefix(head, []byte("\xff\xfe")):
		return UTF16LE
	case bytes.HasPrefix(head, []byte("\xfe\xff")):
		return UTF16BE
	case len(head) < 4:
		return UTF8
	case head[0] != 0 && head[1] == 0 && head[3] == 0:
		return UTF16LE
	case head[1] != 0 && head[0] == 0 && head[2] == 0:
		return UTF16BE
	}
	return UTF8
}

// ToUTF8 is like Decode, but keeps the line ends and any mark except the first.
func ToUTF8(file []byte) []byte {
	switch EncodingOf(file) {
	case UTF16LE:
		return fromUTF16(file, binary.LittleEndian)
	case UTF16BE:
		return fromUTF16(file, binary.BigEndian)
	}
	return bytes.Clone(TrimMark(file))
}

// fromUTF16 converts a file, or only copies it if it is not valid UTF-16: a random secret may begin like it.
func fromUTF16(file []byte, order binary.ByteOrder) []byte {
	if len(file)%2 != 0 {
		return bytes.Clone(file)
	}

	text := make([]byte, 0, len(file)/2*3) // a code unit takes at most three bytes
	for rest := file; len(rest) > 0; rest = rest[2:] {
		char := rune(order.Uint16(rest))
		if utf16.IsSurrogate(char) && len(rest) >= 4 {
			rest = rest[2:]
			if pair := utf16.DecodeRune(char, rune(order.Uint16(rest))); pair != utf8.RuneError {
				char = pair
			}
		}
		if utf16.IsSurrogate(char) {
			clear(text)
			return bytes.Clone(file)
		}
		text = utf8.AppendRune(text, char)
	}
	return TrimMark(text)
}

// FromWindows1252 converts from the code page in which Excel saves CSV in western countries.
func FromWindows1252(file []byte) (text []byte) {
	for _, b := range file {
		text = utf8.AppendRune(text, charmap.Windows1252.DecodeByte(b))
	}
	return text
}

// CodePages returns the encodings of one byte that NewReader knows. A person must name any but Windows1252.
func CodePages() []string { return slices.Sorted(maps.Keys(codePages())) }

func codePages() map[string]*charmap.Charmap {
	return map[string]*charmap.Charmap{
		"CP850":        charmap.CodePage850,
		"ISO-8859-2":   charmap.ISO8859_2,
		"Macintosh":    charmap.Macintosh,
		"Windows-1250": charmap.Windows1250,
		"Windows-1251": charmap.Windows1251,
		Windows1252:    charmap.Windows1252,
		"Windows-1253": charmap.Windows1253,
		"Windows-1254": charmap.Windows1254,
		"Windows-1255": charmap.Windows1255,
		"Windows-1256": charmap.Windows1256,
		"Windows-1257": charmap.Windows1257,
	}
}

// NewReader converts a file to UTF-8 while it is read, and keeps its line ends. A byte order mark overrides the
// encoding, and is dropped. Invalid UTF-16 becomes U+FFFD, so r may end in the middle of a character.
func NewReader(r io.Reader, encoding string) io.Reader {
	var decoder transform.Transformer = transform.Nop
	switch encoding {
	case UTF16LE:
		decoder = unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM).NewDecoder()
	case UTF16BE:
		decoder = unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM).NewDecoder()
	default:
		if page := codePages()[encoding]; page != nil {
			decoder = page.NewDecoder()
		}
	}
	return transform.NewReader(r, unicode.BOMOverride(decoder))
}
